-- Plays one rollout as an operator, and judges each end of a run by what the hosts have. It never reads a journal, and
-- the output of opshost counts only as the naming of a difference.
local questions = require "stdlib.property.questions"
local sites = require "stdlib.property.rollouts.site"
local subjects = require "stdlib.property.rollouts.subjects"

local operator = {}
operator.__index = operator

local RULES = {
  "a run ends with the wanted release on disk and loaded, apart from what its last command names",
  "no data is lost, and a later run is not overwritten unasked",
  "a difference that is reported is there",
  "without a fault, the commands that opshost prints lead to an end",
}

local DIFFERENCE, QUESTION, REFUSED = 2, 3, 5
local FIRST_RELEASE, LATER_RELEASE = 1, 9
local ANSWERS = { { "--edited" }, { "--in-doubt=", "retry" }, { "--yes" } }

local function violation(rule, format, ...) error({ rule = rule, kind = format, text = format:format(...) }, 0) end

local function names(result, text) return result.text:find(text, 1, true) ~= nil end

function operator:reach(what) self.reached[what] = (self.reached[what] or 0) + 1 end

function operator:has_ended() return self.report.state == "done" or self.report.state == "rolled_back" end

function operator:catches() return self.case.fan_out == "collect" or self.case.fan_out == "try" end

-- Without a restart, the run sends nothing but the changes of its paths.
function operator:has_only_paths()
  for _, kind in ipairs(self.site.kinds) do
    if subjects[kind].fails_midway then return false end
  end
  return not self.case.body[1]
end

-- Calls fn(host, kind, release on disk, release that the service has loaded) for each subject.
function operator:each_subject(fn)
  local hosts = self.site:observe()
  for _, host in ipairs(self.case.hosts) do
    for _, kind in ipairs(self.site.kinds) do fn(host, kind, hosts[host].disk[kind], hosts[host].loaded[kind]) end
  end
end

-- A rollback answers only for the subjects that the run has changed, and nobody answers for the failure that a script
-- has caught, or for a subject that a later run has changed.
function operator:is_excused(host, kind, seen)
  return self.has_later_run and (seen == LATER_RELEASE or self.has_reverted) or self.caught[host]
    or self.report.state == "rolled_back" and not self.changed[host .. kind]
end

function operator:check_end(result, skipped_host)
  local wanted = self.report.state == "rolled_back" and FIRST_RELEASE or self.site.release
  local differs = false
  self:each_subject(function(host, kind, disk, loaded)
    differs = differs or disk ~= wanted or loaded ~= nil and loaded ~= wanted
    if self:is_excused(host, kind, disk) then return end
    if disk ~= wanted then
      if not result.text:find(host .. "/[%l/]*" .. kind) then
        violation(1, "%s has %s of its %s instead of %d, and the output does not name that step", host, disk, kind,
          wanted)
      end
      -- Without its backup, opshost cannot recognise the old state. Then a restart may have made the difference.
      local is_recognised = self:has_only_paths()
        or not (self.lacks_backups or self.has_later_run or subjects[kind].fails_midway) and self.changed[host .. kind]
      if result.exit_code ~= DIFFERENCE and disk == FIRST_RELEASE and is_recognised and host ~= skipped_host then
        violation(1, "%s is back at the old %s, but the exit code is 0", host, kind)
      end
      self:reach(result.exit_code == DIFFERENCE and "difference with exit code 2" or "difference as a warning")
    elseif loaded and loaded ~= wanted and not names(result, host) then
      violation(1, "the service of %s runs %s of its %s instead of %d, and the output does not name the host", host,
        loaded, kind, wanted)
    end
  end)
  if not differs and result.exit_code ~= 0 then
    violation(3, "the run has reached its goal with exit code %s", result.exit_code)
  end
end

-- Takes note of what a command has changed. Returns whether it has changed anything.
function operator:follow(before)
  local has_changed = false
  self:each_subject(function(host, kind, disk)
    if disk == "lost" then violation(2, "the %s of %s runs without its data", kind, host) end
    if disk ~= before[host].disk[kind] then self.changed[host .. kind], has_changed = true, true end
  end)
  return has_changed
end

-- Runs a command, and again with each answer that it asks for.
function operator:command(line)
  local before, state = self.site:observe(), self.report.state
  local result = self.site:opshost(line)
  self.report = self.site:report()
  if self:follow(before) and self.is_overtaken and not line:find "%-%-ignore%-later%-runs" then
    violation(2, "the run has changed the work of a later run without a question")
  end
  if self:has_ended() and self.report.state ~= state then
    self:reach("state " .. self.report.state)
    if self.is_broken and self:catches() and self.report.state == "done" then
      self.caught[self.case.fault.host] = true
    end
    self:check_end(result, line:match "%-%-skip%-host (%S+)")
  end
  for _, answer in ipairs((result.exit_code == QUESTION or result.exit_code == REFUSED) and ANSWERS or {}) do
    if names(result, (answer[1]:gsub("=", ""))) and not line:find(answer[1], 1, true) then
      self:reach("answer " .. answer[1])
      return self:command(line .. " " .. table.concat(answer))
    end
  end
  for _, question in ipairs(result.exit_code == QUESTION and questions.printed_in(result.text) or {}) do
    local word = questions.first_of(question, { "retry", self.case.repeats and "repeat" or "continue", "continue" })
    if word and not line:find(question.key, 1, true) then
      self:reach("answer " .. word)
      return self:command(line .. " " .. questions.option(question, word))
    end
  end
  if self.has_later_run and names(result, "--ignore-later-runs") and not line:find "%-%-ignore%-later%-runs" then
    self:reach "answer --ignore-later-runs"
    self.is_overtaken = false
    return self:command(line .. " --ignore-later-runs")
  end
  return result
end

function operator:start(environment)
  local before = self.site:observe()
  local result = self.site:opshost("opshost run deploy.lua", environment)
  self.site:follow_latest_run()
  self.report, self.changed, self.caught = self.site:report(), {}, {}
  self:follow(before)
  return result
end

function operator:repair()
  if self.is_broken then self.site:repair(self.case.fault) end
  self.is_broken = false
end

-- kind -> function(operator, host)
local ACTIONS = {}

function ACTIONS.resume(self) self:command("opshost resume " .. self.site.run) end
function ACTIONS.rollback(self) self:command("opshost resume " .. self.site.run .. " --rollback") end

ACTIONS["edit the setting"] = function(self) self.site:want(3) end

ACTIONS["skip host"] = function(self)
  self:command(("opshost resume %s --skip-host %s"):format(self.site.run, self.case.fault.host))
end

ACTIONS["revert by hand"] = function(self, host)
  self.site:set(host, self.site.kinds, FIRST_RELEASE)
  self.site:restart(host)
end

ACTIONS["revert one subject"] = function(self, host) self.site:set(host, { self.site.kinds[1] }, FIRST_RELEASE) end

ACTIONS["return with old files"] = function(self, host)
  ACTIONS["revert by hand"](self, host)
  self.site:on(host, "rm -rf backups")
  self.lacks_backups = true
end

ACTIONS["later run"] = function(self)
  self:repair()
  local result = self.site:opshost("opshost run deploy.lua --if-locked beside --release " .. LATER_RELEASE)
  if result.exit_code ~= 0 and result.exit_code ~= DIFFERENCE then violation(4, "a later run has failed") end
  self.has_later_run, self.is_overtaken = true, true
end

-- A caught failure leaves no unfinished run, so only the next run can make up for what it has left out.
function operator:run_again()
  self.has_later_run, self.is_overtaken = false, false
  local result = self:start()
  if not self:has_ended() then violation(4, "a new run has failed") end
  self:each_subject(function(host, kind, disk, loaded)
    if disk ~= self.site.release then violation(1, "a new run leaves %s of the %s on %s", disk, kind, host) end
    if loaded and loaded ~= disk and self.due == host and not names(result, host) then
      violation(1, "the next run has neither restarted nor named %s, whose failure the script had caught", host)
    end
  end)
end

function operator:printed()
  local printed = {}
  for _, entry in ipairs(self.report.commands) do printed[entry.action] = printed[entry.action] or entry.command end
  return printed
end

-- The advice for two errors. Unlike their codes, it is also printed if an item of ctx:each has failed.
local CHANGED, NO_BACKUP = "review that change, then resume", "resume as the user who made the change"

-- nil: a step or its undo has stopped at a state that the run has not left, so the operator has to decide.
function operator:printed_command(result)
  local printed = self:printed()
  local is_foreign = result and ((names(result, CHANGED) or names(result, "--obstacles keep"))
    and (self.has_later_run or self.has_reverted)
    or names(result, NO_BACKUP) and (self.lacks_backups or self.has_reverted))
  if is_foreign then return nil end
  return printed[self.case.ending] or printed.resume or printed.rollback
    or violation(4, "no command is printed that continues a run in the state %s", self.report.state)
end

function operator:finish()
  self:repair()
  -- A run that has stopped before its first change needs no resume: the operator starts another one.
  local printed = self:printed()
  if not (self:has_ended() or next(self.changed) or printed.resume or printed.rollback) then return self:run_again() end
  local result
  for _ = 1, 2 do
    local line = not self:has_ended() and self:printed_command(result)
    if not line then return end
    result = self:command(line)
  end
  if not self:has_ended() and self:printed_command(result) then
    violation(4, "the printed commands do not end the run")
  end
end

function operator:play()
  local fault = self.case.fault
  self.is_broken = fault.at ~= "kill"
  if self.is_broken then self.site:inject(fault) end
  self:start(fault.at == "kill" and "OPSHOST_KILL_AT=" .. fault.point or nil)
  self:reach("fault " .. fault.at)
  if self.is_broken and self:catches() then
    self:reach "a run after a caught failure"
    self.due = fault.host
    self:repair()
    return self:run_again()
  end
  for _, action in ipairs(self.case.actions) do
    if self:has_ended() then return end
    self.has_reverted = self.has_reverted or action.kind:find "^re[vt]"
    ACTIONS[action.kind](self, action.host)
    self:reach("action " .. action.kind)
  end
  self:finish()
end

--- Returns nil, or the violation: { rule =, kind =, text =, script = }. Counts in `reached` what has happened.
return function(case, reached)
  local site = sites.new(case)
  local ok, failure = pcall(operator.play, setmetatable({ case = case, site = site, reached = reached }, operator))
  site:delete()
  if ok then return nil end
  if type(failure) ~= "table" or not rawget(failure, "rule") then error(failure, 0) end
  site:note((("The last output:\n" .. site.last_output):gsub("[^\n]+", "# %0")))
  failure.script = ("# Rule %d: %s.\n# Seen: %s\n%s"):format(failure.rule, RULES[failure.rule], failure.text,
    table.concat(site.transcript, "\n"))
  return failure
end
