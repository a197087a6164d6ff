-- The state behind the `site` of one test, and its commands.
local native = ...

local codec = native.internal("test/seam/codec")
local disk = native.internal("test/disk")
local model = native.internal("test/model/host")
local process = native.internal("test/site/process")
local script_line = native.internal("test/position")
local stubs = native.internal("test/site/stubs")
local values = native.internal("test/values")

---@class test.Site
---@field test test.Case
---@field now number virtual seconds
---@field date_shift number seconds that the date has advanced in addition to `now`
---@field fault test.Fault?
---@field servers test.Servers? only in a failure test
---@field stubs test.Stub[]
---@field targets table<string, table>
---@field hosts table<string, test.Host>
---@field changes { call: test.Call, applied: boolean }[]
---@field first_change integer of the latest run
---@field unsent { call: test.Call, after: integer }? a crash came before this change, and after so many others
---@field history table[] the outcome of each command
---@field tracked table<string, table> applied commands, by the key of their change
---@field jobs table<any, test.Reply> by host and name
---@field logins table<string, string>
---@field statements table<string, string[]> of open transactions
---@field env table<string, string>
---@field answers table those of the run, which its resume gets too
---@field scratch string
---@field replay test.Replay?
---@field plans boolean?
---@field resumes boolean?
---@field first_replies table<string, test.Reply> to the reads outside of steps
---@field unstable_read test.Call?
---@field call test.Call the one that is being answered
---@field last_read test.Call?
---@field failure any
---@field end_blocks (fun(site: test.Site): string[])? only in a crash test; returns their paths
---@field is_repaired boolean? an operator has ended a block by hand
---@field perform fun(site: test.Site, words: string[], decides_doubts: boolean): table tests with points replace it
local Site = {}
Site.__index = Site

--- Seconds between a run and its resume: the day, the hour, the minute and the second all differ.
local RESUME_DELAY = 86400 + 3600 + 60 + 1
--- Recorded answers contain times, such as the start of a container, which a procedure compares with the clock.
local RESUME_DELAY_IN_REPLAY = 1

---@param test test.Case
---@return test.Site
function Site.new(test)
  return setmetatable({ test = test, now = 0, stubs = {}, targets = {}, hosts = {}, changes = {}, first_change = 1,
    history = {}, tracked = {}, jobs = {}, logins = {}, statements = {}, env = {}, answers = {},
    date_shift = 0, perform = process.run }, Site)
end

---@param name string
---@param how "on"|"once"|"allow"
---@param method string
---@param ... any leading arguments, then the answer
function Site:add_stub(name, how, method, ...)
  local count = math.max(select("#", ...) - 1, 0)
  local stub = { name = name, method = method, arguments = { n = count, ... }, answer = (select(count + 1, ...)),
    at = script_line(), once = how == "once" }
  table.insert(self.stubs, stub)
  if how ~= "allow" then self.test.expected[stub.at] = stub end
end

--- Adds the stubs of a model. Those of the test answer first.
---@param name string
---@param answers table<string, function> by method
---@param ... any only for calls with these first arguments
function Site:add_model(name, answers, ...)
  for method, answer in pairs(answers) do
    table.insert(self.stubs, 1, { name = name, method = method, arguments = { n = select("#", ...), ... },
      answer = answer, at = "the model of " .. name })
  end
end

--- The flags of the parameters of a procedure, or the arguments of a plain script.
---@param procedure any
---@return string[]
local function procedure_words(procedure)
  if type(procedure) == "string" then return { procedure } end
  if type(procedure) ~= "table" or type(procedure[1]) ~= "string" then
    error(native.new_error("usage.argument",
      'expected a procedure with its parameters: { "deploy.lua", release = "1.1" }'), 0)
  end
  local words, flags = { unpack(procedure) }, {}
  for name, value in pairs(procedure) do
    if type(name) == "string" then
      flags[#flags + 1] = ("--%s=%s"):format(name:gsub("_", "-"),
        type(value) == "table" and table.concat(value, ",") or tostring(value))
    end
  end
  table.sort(flags)
  for _, flag in ipairs(flags) do words[#words + 1] = flag end
  return words
end

---@param command "run"|"plan"|"resume"|"rollback"
---@param procedure any
---@param options table
---@return string[]
function Site:command_line(command, procedure, options)
  local words = command == "rollback" and { "resume", "--rollback" } or { command }
  local add = function(name, value) words[#words + 1] = value and "--" .. name:gsub("_", "-") .. "=" .. value or nil end
  if procedure then
    local recorded = self.replay and self.replay.header or {}
    self.answers, self.env = { yes = recorded.yes, by_path = recorded.answers }, {}
    add("scripts", options.scripts and disk.resolve(self.test.folder, options.scripts))
    add("scripts", self.test.library_root)
    for _, folder in ipairs(native.surroundings(true).script_folders) do add("scripts", folder) end
    -- A test must not depend on the team's inventory.
    add("project", "none")
    add("sudo_user", options.sudo_user or recorded.sudo)
  end
  for name, value in pairs(options.env or {}) do self.env[name] = tostring(value) end
  if options.yes ~= nil then self.answers.yes = options.yes end
  words[#words + 1] = self.answers.yes and "--yes" or nil
  self.answers.by_path = require("ops.table").merge(self.answers.by_path or {}, options.answers or {})
  if next(self.answers.by_path) then
    local file = self.scratch .. "/answers-" .. #self.history
    native.create_file(file, codec.write(self.answers.by_path))
    add("answers", file)
  end
  for _, name in ipairs { "inventory", "limit", "on_failure", "obstacles", "if_locked" } do add(name, options[name]) end
  for _, name in ipairs { "skip_host", "skip_step" } do
    local list = type(options[name]) == "string" and { options[name] } or options[name] or {}
    for _, value in ipairs(native.normalize("string[]", list, name)) do add(name, value) end
  end
  words[#words + 1] = options.ignore_later_runs and "--ignore-later-runs" or nil
  add("in_doubt", options.in_doubt ~= "correct" and options.in_doubt)
  for _, word in ipairs(procedure and procedure_words(procedure) or { options.run or "last" }) do
    words[#words + 1] = word
  end
  return words
end

---@param command string
---@param outcome table
---@param wanted string? an error code
local function check_ending(command, outcome, wanted)
  local cause, failure = outcome.error, outcome.error
  while cause and cause.code ~= wanted do cause = cause.cause end
  if cause or not failure and not wanted then return end
  local seen = not failure and "succeeded" or ("%s: %s%s [%s]"):format(
    failure.code == "answer.needed" and "asks an operator" or "failed", failure.at and failure.at .. ": " or "",
    failure.message, failure.code)
  error(("%s: the %s %s%s"):format(script_line(), command,
    wanted and "should fail with " .. wanted .. ", but it " or "",
    seen), 0)
end

--- By default only the date advances. So the resume still meets the commands that run and the servers that start.
---@param after number?
function Site:advance_clock(after)
  if after then
    self.now = self.now + after
  elseif self.test.kind then
    self.date_shift = self.date_shift + (self.replay and RESUME_DELAY_IN_REPLAY or RESUME_DELAY)
  end
end

---@param by_hand fun(blocks: string[])
function Site:repair(by_hand)
  if not self.end_blocks then error(native.new_error("usage.argument", "`by_hand` needs t.crash_test"), 0) end
  local blocks = self:end_blocks()
  if not blocks[1] then return end
  self.is_repaired = true
  by_hand(blocks)
end

---@param command "run"|"plan"|"resume"|"rollback"
---@param procedure any nil for the last two
---@param options table
---@return table result
function Site:execute(command, procedure, options)
  self.scratch, self.plans = self.scratch or disk.scratch(), command == "plan"
  if options.by_hand then self:repair(options.by_hand) end
  local first = #self.changes + 1
  self.resumes = not procedure
  if procedure then self.first_change, self.first_replies = first, {} end
  if self.resumes then self:advance_clock(options.after) end
  for _, host in pairs(self.hosts) do model.check(host) end
  if self.replay then self.replay:begin(command) end
  local outcome = self:perform(self:command_line(command, procedure, options), options.in_doubt == "correct")
  outcome.command, outcome.resumes = command, self.resumes
  table.insert(self.history, outcome)
  if self.test.options.verbose and not self.test.has_baseline then table.insert(self.test.details, outcome.output) end
  if not outcome.is_disturbed then check_ending(command, outcome, options.fails) end
  local changes = codec.list {}
  for i = first, #self.changes do
    local call = self.changes[i].call
    local arguments = stubs.arguments(call)
    arguments.n = nil
    changes[#changes + 1] = { step = call.part, on = call.alias or call.on, method = stubs.method(call),
      arguments = arguments, at = call.at, text = stubs.text_of(call) }
  end
  return { exit_code = outcome.exit_code, value = values.copy(outcome.value), error = values.copy(outcome.error),
    output = outcome.output, changes = changes, run = outcome.run, state = outcome.state,
    pending = values.copy(outcome.pending) or codec.list {} }
end

return Site
