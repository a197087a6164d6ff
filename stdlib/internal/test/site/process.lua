-- Runs `opshost run`, `plan` or `resume` as a mocked child, and serves its calls.
local native = ...

local codec = native.internal("test/seam/codec")
local coverage = native.internal("test/coverage")
local disk = native.internal("test/disk")
local replies = native.internal("test/site/replies")
local step_kind = native.internal("step_kind")
local stubs = native.internal("test/site/stubs")
local values = native.internal("test/values")

local process = {}

--- In real seconds.
local SILENCE = 10
local MOST_CALLS = 200000
local PARTIAL = 7
local PLAN_HAS_CHANGES = 10
--- 2030-01-01T00:00:00Z, the date of a test without a recording.
local EPOCH = 1893456000

--- By the kind of the child's message. `outcome` collects how the child ends.
---@type table<string, fun(site: test.Site, message: table, outcome: table): table?>
local handlers = { call = replies.to }

handlers.hello = function(site, _, outcome)
  local stubbed, header = {}, site.replay and site.replay.header or {}
  for _, stub in ipairs(site.stubs) do stubbed[stub.method] = true end
  return { now = site.now, epoch = (header.epoch or EPOCH) + site.date_shift, seed = 1 + site.date_shift,
    stubbed = stubbed, secrets = header.secrets or {}, texts = header.texts,
    contexts = header.contexts or {}, coverage = site.test.options.coverage ~= nil,
    decides_doubts = outcome.decides_doubts, is_repaired = site.is_repaired }
end
handlers["has stub"] = function(site, call) return { found = stubs.find(site.stubs, call) ~= nil } end
handlers.planned = function(site, call)
  local stub = stubs.find(site.stubs, call)
  if stub then site.test.used[stub.at] = true end
  replies.note_change(site, call, true)
end
handlers.fail = function(_, message) error(message.text, 0) end
handlers.bye = function(site, message) coverage.add(message.lines, site.test.folder) end
handlers.ended = function(_, message, outcome)
  local as_text = function(form) return form.name or "***" end
  outcome.value, outcome.error = codec.decode(message.value, as_text), codec.decode(message.error, as_text)
  if outcome.error then outcome.error.at = message.at end
end
handlers.finished = function(_, message, outcome) outcome.run, outcome.state = message.run, message.state end
handlers.doubt = function(site, message)
  -- The earlier changes of its function say nothing about a change that a crash has prevented.
  local unsent = message.is_about_last and site.unsent
  local ignored = unsent and unsent.call.part == message.part and not unsent.call.repeatable and unsent.after or 0
  for i = #site.changes, math.max(site.first_change, ignored + 1), -1 do
    local change = site.changes[i]
    -- The calls of an undo belong to no part.
    local is_own = change.call.part == message.part or step_kind.is_undo(message.part)
    if message.is_about_last and is_own and not change.call.repeatable then
      return { answer = change.applied and "skip" or "retry" }
    end
    if change.call.part == message.part and change.applied and not change.call.repeatable then
      return { answer = "skip" }
    end
  end
  return { answer = "retry" }
end

--- Gives the site a call that a child has made before.
---@param site test.Site
---@param message table
function process.feed(site, message)
  site.now = message.now
  handlers[message.kind](site, message, {})
end

---@param site test.Site
---@param child userdata
---@param outcome table
local function serve(site, child, outcome)
  local last
  for _ = 1, MOST_CALLS do
    local ok, line = pcall(require("ops").deadline, SILENCE,
      function() return native.read_child(child) end)
    if not ok then
      error(("the procedure has made no call for %d real seconds%s; look for an infinite loop"):format(SILENCE,
        last and " after " .. replies.place_of(last) or ""), 0)
    end
    if not line then return end
    local message = codec.read(line)
    site.now = message.now or site.now
    -- A resume loads the procedure by its absolute path. Built-in scripts have none.
    for _, name in ipairs { "at", "guard" } do
      local at = message[name] or ""
      if at:find(":") and not at:find("^scripts/") and not at:find("^%.%.%.") then
        message[name] = disk.resolve(site.test.folder, at)
      end
    end
    if message.kind == "call" or message.kind == "planned" then
      outcome.calls[#outcome.calls + 1], last = message, message
    end
    native.write_child(child, codec.write(handlers[message.kind](site, message, outcome) or {}))
  end
  error(("the procedure has made %d calls, the limit of a test; the last one is at %s"):format(MOST_CALLS,
    replies.place_of(last)), 0)
end

--- The child gets none of this process's variables, so a test does not depend on who runs it.
---@param site test.Site
---@return string[]
local function environment(site)
  local variables = { TZ = "UTC", ASAN_OPTIONS = os.getenv("ASAN_OPTIONS"),
    LD_LIBRARY_PATH = os.getenv("LD_LIBRARY_PATH") }
  for name, value in pairs(site.env) do variables[name] = value end
  variables.HOME, variables.OPSHOST_STATE = site.scratch, site.scratch .. "/state"
  local list = {}
  for i, name in ipairs(values.sorted_keys(variables)) do list[i] = name .. "=" .. variables[name] end
  return list
end

--- The output of `opshost show --json`.
---@param site test.Site
---@param run string
---@return table
local function show(site, run)
  local output = site.scratch .. "/show-" .. #site.history
  local child = native.start_child({ "opshost", "show", run, "--json" }, environment(site), site.test.folder, output)
  native.read_child(child)  -- it sends nothing, so this waits for its end
  if native.end_child(child, false) ~= 0 then error(disk.read(output .. ".err"), 0) end
  return codec.read(disk.read(output .. ".out"))
end

---@param site test.Site
---@param words string[] the command, and what follows it
---@param decides_doubts boolean
---@return table outcome exit_code, run, state, pending, value, error, output, calls
function process.run(site, words, decides_doubts)
  local output = site.scratch .. "/output-" .. #site.history
  native.create_file(output .. ".out", "")
  local child = native.start_child({ "opshost", words[1], "--mock-fd", "3", unpack(words, 2) }, environment(site),
    site.test.folder, output)
  local outcome = { calls = {}, decides_doubts = decides_doubts }
  local ok, failure = native.pcall(serve, site, child, outcome)
  outcome.exit_code = native.end_child(child, not ok)
  if not ok then
    -- The test fails also if its own code catches this.
    site.failure = failure
    error(failure, 0)
  end
  local errors = disk.read(output .. ".err")
  outcome.output = disk.read(output .. ".out") .. errors
  local is_plan_with_changes = words[1] == "plan" and outcome.exit_code == PLAN_HAS_CHANGES
  local is_partial = words[1] == "resume" and outcome.exit_code == PARTIAL
  -- Only the journal has the pending work, and the state that a refusal has kept.
  if site.resumes and outcome.exit_code ~= 0 and outcome.run then
    local shown = show(site, outcome.run)
    outcome.state, outcome.pending = shown.state, shown.pending
  end
  if outcome.exit_code == 0 or is_plan_with_changes or is_partial then
    outcome.error = nil
  elseif not outcome.error then
    outcome.error = { code = errors:match("%[([%l%d_]+%.[%l_]+)%]") or "exit", message = errors:match("^.*%S")
      or ("exit code " .. outcome.exit_code) }
  end
  return outcome
end

return process
