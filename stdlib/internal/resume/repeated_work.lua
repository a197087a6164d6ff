-- Asks before a step that is new to the journal repeats the work of a step that the edited script has not reached. A
-- renamed step looks like an added one until the script ends, but it sends the same change.
local native = ...

local dropped = native.internal("resume/dropped_steps")
local effects = native.internal("journal/effects")
local file_effects = native.internal("file_effects")
local frames = native.internal("process/frame")
local points = native.internal("process/points")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

--- These ready steps replace all that later steps have put at their path.
local REPLACES = { file = true, template = true, copy = true, download = true, link = true, absent = true,
  archive = true, tree = true }

--- By the path of a new step: returns the recorded steps whose work a change of it would repeat.
---@type table<string, (fun(change: string, ...): procedure.RecordedStep[])?>
local watched = {}

---@param change string
---@param first any
---@param second any
---@return string  what the change does, without its options
local function summary_of(change, first, second)
  -- The journal has the data of a node as a table, with its size and checksum.
  local counts = type(second) == "string" or file_effects.of(change).action == "set_node"
  return change .. native.masked_arguments({ first, counts and second or nil }, change)
end

--- The summaries of all sent changes, with their functions -> those changes.
---@type table<string, { step: string, subject: string? }[]?>?
local sent

---@param change string  "Host:run"
---@param ... any  its arguments
---@return procedure.RecordedStep[]
local function steps_with_change(change, ...)
  sent = sent or text.grouped(native.sent_changes(0), function(old)
    return old.called and dropped.recorded(old.step) and summary_of(old.called, old.arguments[1], old.arguments[2])
  end)
  local handle = change:find(":", 1, true) and tostring((...))
  return text.map(sent[summary_of(change, select(handle and 2 or 1, ...))] or {}, function(old)
    local is_same_server = not handle or handle == "<" .. (old.subject or ""):gsub(" > .*", "") .. ">"
    return is_same_server and dropped.recorded(old.step)
  end)
end

--- The recorded steps on this path that other steps have followed.
---@param subject string  the id of the target, and the path
---@param path string
---@return procedure.RecordedStep[]
local function steps_on_path(subject, path)
  local target = subject:sub(1, -#path - 2)
  local own = effects.normalized(target, path)
  return text.map(dropped.changed, function(step, position)
    local other = text.starts(step.subjects[1] or "", target .. " ") and step.subjects[1]:sub(#target + 2)
    local is_same = other and effects.normalized(target, other) == own
    local kind = is_same and (subjects.changes_of(step.path)[1] or {}).kind
    return REPLACES[kind] and dropped.changed[position + 1] and step
  end)
end

---@param change string
---@param ... any
local function before_change(change, ...)
  local repeats = watched[native.step_path() or ""]
  -- The site's `on_finish` has no frame, and a step may have that name.
  if not repeats or native.frame() == 0 then return end
  local frame = frames.current()
  local missing = text.map(repeats(change, ...), function(step)
    -- The same step of another host may send the same change.
    local is_own_item = not frame.item or ("/" .. step.path):find("/" .. frame.item .. "/", 1, true)
    return is_own_item and step.counts and dropped.is_missing(step) and step
  end)
  native.internal("resume/dropped_check").before_repetition(text.unique(missing), frame)
end

local is_watching = false

--- This question comes before all other refusals of a change.
local function watch_changes()
  local other_hooks = native.before_change
  ---@param ... any
  function native.before_change(...)
    before_change(...)
    other_hooks(...)
  end
  is_watching = true
end

---@param path string
---@param _ boolean
---@param options table?  StepOptions
local function watch_step(path, _, options)
  if not options or (native.step_state(path) or {}).changed then return end
  if not is_watching then watch_changes() end
  if not options.is_ready_step then
    watched[path] = not options.repeatable and steps_with_change or nil
  elseif REPLACES[options.kind] then
    watched[path] = function() return steps_on_path(options.subjects[1], options.subject) end
  end
end

points.plug("resume/repeated_work", { before_work = watch_step })

return {}
