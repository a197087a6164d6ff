-- Finds the plain steps whose undo takes a service down. An undo is not called in advance, so its source and the calls
-- of the step have to tell. The checks before any other step, such as "the column is missing", stop no rollback.
local native = ...

local run = native.internal("process/run")
local points = native.internal("process/points")
local source_text = native.internal("journal/source_text")
local step_kind = native.internal("step_kind")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

local restarts = {}

---@alias procedure.Verb "restart"|"stop"|"start"

--- a word of a command, or the name of a method -> what it does to a service
---@type table<string, procedure.Verb?>
local VERBS = { restart = "restart", reboot = "restart", stop = "stop", shutdown = "stop", down = "stop",
  start = "start", up = "start" }

--- The name of a call, and the command that it runs. The journal has only the size of a long or sensitive argument.
---@param change table  of native.sent_changes
---@return string
local function text_of(change)
  local name, command = (change.called or ""):match("[%w_]*$"), (change.arguments or {})[1]
  if name ~= "run" and name ~= "exec" then return VERBS[name] and name or "" end
  local words = type(command) == "table" and command or { command }
  return table.concat(text.map(words, function(word) return type(word) == "string" and word end), " ")
end

---@class procedure.ServiceChange
---@field step string
---@field record integer
---@field verb procedure.Verb

--- What the steps of the run have done to services, in their order.
---@return procedure.ServiceChange[]
local function service_changes()
  local found, changes = {}, native.sent_changes(0)
  table.sort(changes, function(one, other) return one.record < other.record end)
  for _, change in ipairs(changes) do
    for word in (step_kind.reverts(change.step) and "" or text_of(change)):gmatch("%a+") do
      found[#found + 1] = VERBS[word] and { step = change.step, record = change.record, verb = VERBS[word] }
    end
  end
  return found
end

---@param entry procedure.Undo
---@return table?  the step of the site's own script that this entry undoes, if checks may concern it
local function plain_step(entry)
  local step = not entry.handler and not entry.block_action and run.undos[step_kind.forward(entry.path)]
  return step and step.protecting_checks and source_text.is_of_site(step.options.undo) and step or nil
end

--- True for the undo of an edit that also loads the old file.
---@param undo function
---@return boolean
local function names_restart(undo)
  local code = (source_text.of { undo } or ""):gsub("%-%- [^\n]*", "")
  return code:find("%f[%a]restart%f[%A]") ~= nil
end

--- The record of the first start or restart in the group of this step, from the step on. Without one, the step may have
--- restarted the service in a way that its calls do not show.
---@param step table
---@param changes procedure.ServiceChange[]
---@return integer
local function next_start(step, changes)
  local prefix, begun = step.frame.path == "" and "" or step.frame.path .. "/", subjects.position(step.path)
  local start = text.first(changes, function(change)
    return change.record > begun and change.verb ~= "stop" and text.starts(change.step, prefix) and change.record
  end)
  return start or native.step_state(step.path).last_change
end

--- Sets `restarts`, `restarted_at` and `protecting_checks`. If one step has stopped a service and a later one has
--- started it, the undo of the start takes it down, and the checks before the stop protect that.
---@param entries procedure.Undo[]
---@param host_of fun(frame: table): string
function restarts.mark(entries, host_of)
  local own = text.map(entries, function(entry) return plain_step(entry) and entry end)
  local changes, stop_on = own[1] and service_changes() or {}, {}
  local by_step = text.grouped(changes, function(change) return change.step end)
  for position = #own, 1, -1 do
    local entry = own[position]
    local step, host = assert(plain_step(entry)), host_of(entry.frame)
    local first = names_restart(step.options.undo) and step
    for _, change in ipairs(by_step[step.path] or {}) do
      first = change.verb == "start" and stop_on[host] or change.verb == "restart" and step or first
      stop_on[host] = change.verb == "stop" and (stop_on[host] or step) or nil
    end
    -- The undo of a stop brings the service back, whatever its command is.
    if first and stop_on[host] ~= step then
      entry.restarts, entry.protecting_checks = true, first.protecting_checks
      entry.restarted_at = next_start(step, changes)
    end
  end
end

points.plug("rollback/restarts", {
  step_reached = function(step)
    if not step.options.undo or step.frame.is_left_out then return end
    step.protecting_checks = native.internal("resume/protecting_checks").current()
  end,
})

return restarts
