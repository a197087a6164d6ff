-- Copies what is due in a replaced run into this journal: the ctx:during blocks that it has in effect, and its
-- handlers. engine/block.lua and ctx/handler.lua then treat them as in a resume.
local native = ...

local held = native.internal("process/held_locks")
local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local inherited = {}

---@param old history.Run
---@return string[]  their paths
function inherited.blocks(old) return text.map(old.owed, function(cleanup) return cleanup.block end) end

--- The hosts in the path of a block.
---@param old history.Run
---@param block string
---@return string[]
function inherited.hosts(old, block)
  return text.map(native.run_hosts { id = old.id, path = old.path }, function(host)
    return ("/" .. block):find("/" .. host .. "/", 1, true) and host
  end)
end

--- A variable that `enter` has set. `leave` may need it, and a new run does not have it.
---@param old history.Run
---@param block string
---@return string?
function inherited.lost_variable(old, block)
  return notes.variables:map(old, function(path, mark)
    local is_of_enter = text.starts(path:gsub(step_kind.UNDO, ""), step_kind.of_block(block, "enter"))
    return is_of_enter and (mark.names or mark.lost or {})[1]
  end)[1]
end

--- Returns the paths of the copied steps.
---@param old history.Run
---@param block string
---@return string[]
local function copy_rounds(old, block)
  local paths, values = {}, {}
  for _, record in ipairs(old:records_of("acted", "end")) do
    values[record.path] = record.value or values[record.path]
  end
  local function find(path) return old.step[path] or old.step[step_kind.undo_of(path)] or {} end
  local function copy(path, seen)
    local step, ending = find(path), { path = path, state = "already", seen = seen }
    local value = step.finished and values[step.path]
    paths[#paths + 1] = path
    native.append("step", { path = path, parts = step.own_parts, block = true })
    if not value then return native.record("end", ending) end
    native.record_value("end", ending, native.stored_value(old.path, value))
  end
  for round = 1, math.huge do
    local enter_path, leave_path = step_kind.of_block(block, "enter", round), step_kind.of_block(block, "leave", round)
    local enter, leave = find(enter_path), find(leave_path)
    if not enter.finished and not enter.changed then break end
    local is_partial = not enter.finished or leave.changed and not leave.finished
    copy(enter_path, is_partial and "partly in effect" or (enter.seen or {})[1])
    if leave.finished then copy(leave_path) end
  end
  return paths
end

--- A second call after a kill completes the first one.
---@param old history.Run
---@param is_same_procedure boolean
function inherited.copy(old, is_same_procedure)
  for _, block in ipairs(inherited.blocks(old)) do
    local path = step_kind.of_block(block, "leave")
    local is_own = native.cleanup_state(path) and not notes.inherited_block(path):read()
    -- An equal name does not show that it is the same state.
    local name = (is_own or not is_same_procedure) and ("%s of %s"):format(block, old.id) or block
    path = step_kind.of_block(name, "leave")
    if not native.cleanup_state(path) then
      local steps = name == block and copy_rounds(old, block) or {}
      local known = notes.block(block):all_in(old)[1]
        or notes.inherited_block(step_kind.of_block(block, "leave")):all_in(old)[1] or {}
      notes.inherited_block(path):append { block = name, from = old.id, steps = steps,
        is_left_on_failure = known.is_left_on_failure }
      notes.phase(name):append { value = "working" }
      native.record("cleanup", { path = path, group = path, state = "registered" })
    end
  end
end

--- Those that follow its own changes, and those that it has inherited itself and not run.
---@param old history.Run
---@return string[]  their paths
function inherited.due_handlers(old)
  return text.unique(text.append(notes.inherited_handler:map(old, function(path)
    return not (old.step[path] or {}).finished and path
  end), old.due_handlers))
end

--- True if a change of the handler has or may have taken effect.
---@param old history.Run
---@param path string
---@return boolean
local function has_begun(old, path)
  for _, id in ipairs((old.step[path] or {}).changes or {}) do
    local change = old.change[id]
    if change.sent and not change.repeatable and (not change.error or change.error.maybe_applied) then return true end
  end
  return (notes.inherited_handler(path):last_in(old) or {}).has_begun == true
end

--- Makes the due handlers of a run of the same procedure due in this one.
---@param old history.Run
---@param may_run boolean  false: they are only named at the end
function inherited.copy_handlers(old, may_run)
  local paths = inherited.due_handlers(old)
  if not paths[1] then return end
  for _, path in ipairs(paths) do
    if not notes.inherited_handler(path):read() then
      notes.inherited_handler(path):append { may_run = may_run, has_begun = has_begun(old, path) or nil }
    end
  end
  local earlier = held.inherited_handlers()
  notes.inherited_handlers():record { paths = text.unique(text.append(paths, earlier)) }
end

return inherited
