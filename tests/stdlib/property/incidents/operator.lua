-- Plays one incident as an operator: starts the run, takes the actions of the case, repairs all faults, and then
-- follows the commands that opshost prints. The oracle judges every command.
local ledger = require "stdlib.property.incidents.ledger"
local model = require "stdlib.property.incidents.model"
local oracle = require "stdlib.property.incidents.oracle"
local questions = require "stdlib.property.questions"
local sites = require "stdlib.property.incidents.site"
local source = require "stdlib.property.incidents.source"

local violation = ledger.violation

local operator = {}
operator.__index = operator

local RESUME, ROLLBACK = "opshost resume $run", "opshost resume $run --rollback"

-- The answer to whether the run may pass its point of no return while hosts are skipped.
local WITHOUT_HOSTS = "%-%-answer '[^'\n]+ without [^'\n]+=yes'"

-- A resume or a rollback, then a clean-up. Answers, and commands after the repair of a file, do not count.
local MOST_FINAL_COMMANDS = 2

local function choose(list, pick) return list[pick % math.max(#list, 1) + 1] end

function operator:reach(what) self.reached[what] = (self.reached[what] or 0) + 1 end

local IS_ABOUT_CLEANUP = { reopened = true, reverted = true }

-- The path of a step -> the answer to whether a clean-up has undone it.
local function answers_about_cleanups(line)
  local answers = {}
  for _, question in ipairs(questions.printed_in(line)) do
    if IS_ABOUT_CLEANUP[question.kind] then answers[question.path] = next(question.words) end
  end
  return answers
end

-- What a command line asks for and permits.
function operator:parse(line)
  local function has(option) return line:find(option, 1, true) ~= nil end
  local rolls_back = has "--rollback" or self.run.rolls_back
  return { verb = line:match("opshost (%l+)"), yes = has "--yes", edited = has "--edited",
    rolls_back = rolls_back, may_roll_back = rolls_back or self.case.auto_rollback,
    skip_host = line:match("%-%-skip%-host (%w+)"), skip_step = line:match("%-%-skip%-step '(.-)'"),
    in_doubt = line:match("%-%-in%-doubt=(%l+)"), reopened = answers_about_cleanups(line),
    obstacles = line:match("%-%-obstacles[= ](%l+)"), ignores_later_runs = has "--ignore-later-runs",
    lacks_backups = self.lacks_backups, passes_without_hosts = line:find(WITHOUT_HOSTS) ~= nil }
end

-- The option that a question or a refusal names. "skip" is a claim that the change is there, so it has to be true.
function operator:answer(result, pick, fault)
  if not oracle.asks(result) and result.exit_code ~= 5 then return nil end
  local is_missing = fault or self.run:find(function(step)
    local record = self.run.rolls_back and step.undone or step.apply
    return (record.sent or step.is_parallel) and not record.applied
  end)
  for _, option in ipairs { "--in-doubt=", "--edited", "--ignore-later-runs", "--yes" } do
    -- A refusal also prints the answers that the next command will need.
    local is_named = result.text:find((option:gsub("=", "")), 1, true) and (oracle.asks(result) or not option:find "=")
    if is_named and not result.line:find(option, 1, true) then
      self:reach("answer " .. option)
      if option == "--in-doubt=" then return option .. (is_missing and "retry" or choose({ "skip", "retry" }, pick)) end
      return option
    end
  end
  local options = { not result.line:find(WITHOUT_HOSTS) and result.text:match(WITHOUT_HOSTS) or nil }
  for _, question in ipairs(oracle.asks(result) and questions.printed_in(result.text) or {}) do
    -- Any other question is about something that has changed meanwhile, and the operator accepts that.
    local word = questions.first_of(question,
      IS_ABOUT_CLEANUP[question.kind] and { choose({ "skip", "skip", "retry" }, pick) } or { "continue" })
    if word and not result.line:find(question.key .. "=", 1, true) then
      self:reach("answer " .. (IS_ABOUT_CLEANUP[question.kind] and "about a clean-up" or word))
      options[#options + 1] = questions.option(question, word)
    end
  end
  return options[1] and table.concat(options, " ")
end

function operator:count(result, obstacle)
  if obstacle then self:reach("refusal for " .. obstacle) end
  if result.code then self:reach("error " .. result.code) end
  if result.report.state then self:reach("state " .. result.report.state) end
  for _, call in ipairs(result.calls) do
    local step = self.run.steps[call.host .. " " .. call.id]
    if call.fault then self:reach("fault " .. call.fault) end
    if step and call.applied then self:reach(call.verb .. " " .. (step.hook_of and "hook" or step.kind)) end
  end
end

-- Runs a command, and again with each answer that it asks for.
function operator:command(line, action)
  local command = self:parse(line)
  local result = self.site:opshost(line .. (command.verb == "run" and "" or " --json"), action.fault)
  if command.verb == "run" then self.site:follow_latest_run() end
  local obstacle = oracle.judge(self.run, command, result, self.site, self.case)
  self:count(result, obstacle)
  if command.ignores_later_runs then self.run.later = {} end
  self.report = result.report
  -- on_failure = "rollback" also follows a question without an answer.
  if self.run.state == "rolled_back" then return result, obstacle end
  local answer = command.verb ~= "run" and self:answer(result, action.pick, action.fault)
  if answer then return self:command(line .. " " .. answer, action) end
  return result, obstacle
end

function operator:run_line(number)
  return ("opshost run --json deploy.lua --hosts %s --number %d"):format(table.concat(self.case.hosts, ","), number)
end

function operator:start(action)
  local earlier = self.run or { number = 0, version = 1, steps = {} }
  self.run = ledger.new(self.case, self.site:files(), earlier.number + 1, earlier.version)
  self.run.later = {}
  for i, step in ipairs(earlier.steps) do self.run.steps[i].was_due = step.is_due and not earlier.rolls_back end
  self.site.run = nil
  self.site:note("run=")
  self:command(self:run_line(self.run.number), action)
end

-- A run that has failed before its first change holds no locks, and the advice is to run it again.
function operator:has_sent()
  return self.run:find(function(step) return step.apply.sent end) ~= nil
end

-- A change of this file by somebody else is in the way of the run.
function operator:has_changed(file)
  return self.run:find(function(step) return step.file == file and step.apply.applied and not step.undone.sent end)
end

function operator:host_to_skip(pick)
  for _, host in ipairs(self.case.hosts) do
    if self.site:has_flag(host, "dead") then return host end
  end
  return choose(self.case.hosts, pick)
end

-- The step whose undo has failed in the latest command, or has its first obstacle.
function operator:failed_undo()
  local obstacle = oracle.obstacles(self.report)[1]
  return obstacle and self.run.steps[obstacle.step]
    or self.report.step and self.run.steps[self.report.step.path:match("^undo: (.*)") or ""]
end

-- A text file of the procedure, and a new line for it.
function operator:foreign_edit(pick)
  local files = {}
  for _, step in ipairs(self.run.steps) do
    if step.kind ~= "own" and (self.run.files[step.file or ""] or ""):find("\n$") then files[#files + 1] = step.file end
  end
  self.edits = self.edits + 1
  return choose(files, pick) or self.case.hosts[1] .. "/conf", "foreign " .. self.edits
end

function operator:edit_code(pick)
  return ('require("local").edit("hosts/%s", function(text) return text .. "%s\\n" end)')
    :format(self:foreign_edit(pick))
end

function operator:by_hand(line)
  if self.site:opshost(line).exit_code ~= 0 then violation(4, "a repair by hand has failed") end
end

function operator:check_locked(result)
  if result.exit_code == 0 then violation(3, "the unfinished run has lost its locks") end
  local difference = model.difference(self.run.files, self.site:files())
  if difference then violation(3, "after a refused run, %s", difference) end
  oracle.check_unchanged(self.run, result, self.site)
  self:reach("refusal for a lock")
end

-- kind -> function(operator, action). It returns false if the action makes no sense now.
local ACTIONS = {}

function ACTIONS.resume(self, action) self:command(RESUME, action) end
function ACTIONS.rollback(self, action) self:command(ROLLBACK, action) end
function ACTIONS.cleanup(self, action) self:command("opshost cleanup $run", action) end
function ACTIONS.repair(self) self.site:shell("rm -f flags/*/dead flags/*/unhealthy") end
ACTIONS["interrupt resume"], ACTIONS["interrupt rollback"] = ACTIONS.resume, ACTIONS.rollback

ACTIONS["skip host"] = function(self, action)
  self:command(RESUME .. " --skip-host " .. self:host_to_skip(action.pick), action)
end

ACTIONS["skip host in rollback"] = function(self, action)
  self:command(ROLLBACK .. " --skip-host " .. self:host_to_skip(action.pick), action)
end

ACTIONS["skip step"] = function(self, action)
  local open = {}
  for _, step in ipairs(self.run.steps) do
    if step.apply.applied and not step.undone.sent and (step.kind ~= "own" or step.undo) then open[#open + 1] = step end
  end
  local step = self:failed_undo() or not self.run.rolls_back and choose(open, action.pick)
  if not step then return false end
  self:command(("%s --skip-step '%s'"):format(ROLLBACK, step.name), action)
end

ACTIONS["rollback without backups"] = function(self, action)
  self.site:shell("mv backups unmounted")
  self.lacks_backups = true
  self:command(ROLLBACK, action)
  self.lacks_backups = false
  self.site:shell("rm -rf backups; mv unmounted backups")
end

ACTIONS["edit template"] = function(self)
  if not self.run:find(function(step) return step.kind == "template" end) then return false end
  self.run.version = self.run.version + 1
  self.site:write_template(self.run.version)
end

ACTIONS["edit file"] = function(self, action)
  local file, line = self:foreign_edit(action.pick)
  self.site:shell(("echo %s >>hosts/%s"):format(line, file))
end

ACTIONS["one-liner"] = function(self, action)
  self:by_hand(("opshost eval '%s'"):format(self:edit_code(action.pick)))
end

function ACTIONS.script(self, action)
  local code = self:edit_code(action.pick)
  self.site:write("script.lua", code .. "\n")
  self:by_hand("opshost run script.lua")
  self.run.later.script = self.run.later.script
    or self.run.state == "done" and self:has_changed(code:match('hosts/(.-)"'))
  self.run.has_later_script = true
end

ACTIONS["other procedure"] = function(self, action)
  local run, file, line = self.run, self:foreign_edit(action.pick)
  local variant = choose({ "no host", "no host", "same host", "spare host", "no change" }, action.pick)
  if variant == "spare host" then file = "spare/conf" end
  local host = (variant == "same host" or variant == "spare host") and file:match("^%w+")
  self.site:write("other.lua", source.OTHER)
  local result = self.site:opshost("opshost run --json other.lua --file hosts/" .. file
    .. (host and " --host " .. host or "") .. (variant == "no change" and "" or " --line '" .. line .. "'"))
  local is_locked = self:has_sent() and not oracle.has_ended(run) and not run.has_skipped
  if host and host:find("^web") and (is_locked or result.exit_code ~= 0) then return self:check_locked(result) end
  -- An unfinished run also locks the files to which it has sent a change.
  local has_sent = run:find(function(step) return step.file == file and step.apply.sent end)
  if result.exit_code == 5 and has_sent and not oracle.has_ended(run) then return self:check_locked(result) end
  if result.exit_code ~= 0 then violation(4, "a procedure on a free host has failed") end
  if variant == "no change" then return end
  -- All hosts are on one machine, so opshost may take a run on another host as overlapping.
  run.may_be_blocked = true
  run.later.procedure = run.later.procedure or self:has_changed(file)
end

ACTIONS["run again"] = function(self)
  if oracle.has_ended(self.run) or self.run.has_skipped_step or not self:has_sent() then return false end
  self:check_locked(self.site:opshost(self:run_line(self.run.number + 1)))
end

function operator:abandon()
  oracle.check_abandon(self.run, self.site:opshost("opshost abandon $run --reason incident"))
  local difference = model.difference(self.run.files, self.site:files())
  if difference then violation(2, "after abandon, %s", difference) end
end

function ACTIONS.abandon(self, action)
  if oracle.has_ended(self.run) then return false end
  self:abandon()
  self:start(action)
end

-- Takes away the foreign content that has stopped an undo. Returns false if there is none.
function operator:repair_file()
  local step = self:failed_undo()
  local content = step and self.run.files[step.file or ""] or ""
  if content == model.DIRECTORY and step.kind == "absent" then
    self.site:shell("rm -r hosts/" .. step.file)
  elseif content:find("foreign %d+\n$") then
    self.site:shell("sed -i '$d' hosts/" .. step.file)
  else
    return false
  end
  self.run:accept(self.site:files())
  return true
end

-- The printed command that leads to the wanted end, or else to another one. nil: nothing is left to do.
function operator:printed_command()
  local report = self.report.commands and self.report or self.site:opshost("opshost show $run --json").report
  local printed = {}
  for _, entry in ipairs(report.commands) do printed[entry.action] = printed[entry.action] or entry.command end
  if oracle.has_ended(self.run) then return printed.cleanup end
  return printed[self.case.ending] or printed.resume or printed.rollback
    or violation(4, "no command is printed that continues a run in the state %s", self.run.state)
end

function operator:finish()
  ACTIONS.repair(self)
  if self.report.command == "" and not oracle.has_ended(self.run) and not self:has_sent() then self:start {} end
  if self.run.state == "done" and self.case.ending == "rollback" then self:command(ROLLBACK, { pick = 0 }) end
  local count = 0
  for line in self.printed_command, self do
    if count == MOST_FINAL_COMMANDS then violation(4, "the printed commands do not end the run") end
    local result, obstacle = self:command(line, { pick = #self.case.actions })
    if obstacle then violation(4, "a printed command is refused for " .. obstacle) end
    -- One answer has to cover all obstacles. Without one, the operator repairs the files.
    local answer = oracle.obstacles(result.report)[1] and not self.case.forbid_skips
      and choose({ false, "keep", "restore" }, #self.case.actions)
    if answer then
      self:reach("answer --obstacles " .. answer)
      result = self:command(ROLLBACK .. " --obstacles " .. answer, { pick = #self.case.actions })
      if oracle.obstacles(result.report)[1] then violation(4, "an obstacle remains after the answer %s", answer) end
    end
    -- The oracle has accepted that this undo cannot be verified. No repair changes that.
    if result.code == "ensure.no_backup" then return self:abandon() end
    if not self:repair_file() then count = count + 1 end
  end
  local flag = self.run:find(function(step) return step.apply.applied and self.site:has_flag(step.host, step.id) end)
  if flag then violation(4, "no command is printed for the pending clean-up %s", flag.cleanup) end
end

function operator:play()
  self:start { fault = self.case.fault }
  for _, action in ipairs(self.case.actions) do
    if self.run.state == "rolled_back" then break end
    if ACTIONS[action.kind](self, action) ~= false then self:reach("action " .. action.kind) end
    self.run:accept(self.site:files())
  end
  self:finish()
end

--- Returns nil, or the violation: { rule =, kind =, text =, script = }. Counts in `reached` what has happened.
return function(case, reached)
  local site = sites.new(case)
  local ok, failure = pcall(operator.play, setmetatable({ case = case, site = site, reached = reached, edits = 0 },
    operator))
  site:delete()
  if ok or failure == model.IMPOSSIBLE then return nil end
  if type(failure) ~= "table" or not rawget(failure, "rule") then error(failure, 0) end
  site:note((("The last output:\n" .. (site.last_output or "")):gsub("[^\n]+", "# %0")))
  failure.script = ("# Rule %d: %s.\n# Seen: %s\n%s"):format(failure.rule, oracle.RULES[failure.rule], failure.text,
    table.concat(site.transcript, "\n"))
  return failure
end
