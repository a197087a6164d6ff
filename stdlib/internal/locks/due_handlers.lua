-- A failure that the script catches can leave out a handler whose body has made changes. No later run finds these
-- changes to make, so the handler stays due: this run names it, and so does the next one (earlier_run.lua).
local native = ...

local handler_rounds = native.internal("journal/handler_rounds")
local held = native.internal("process/held_locks")
local left = native.internal("journal/left")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local text = native.internal("front/text")

local due_handlers = {}

--- This file in a run's folder spares later runs from reading the journals of all finished runs.
local MARKER = "/due-handlers"

---@return string[]
local function find()
  local has_ended, due = {}, {}
  for _, handler in ipairs(run.handlers) do has_ended[handler.path] = handler.has_ended end
  for _, step in ipairs(native.recorded_steps("")) do
    for _, path in ipairs(step.changed and step.handlers or {}) do
      local round = not has_ended[path] and (handler_rounds.last_round(path) or {})
      if round and not (round.finished and round.ended > native.step_state(step.path).last_change) then
        due[path] = true
      end
    end
  end
  for _, path in ipairs(held.inherited_handlers()) do
    due[path] = due[path] or not (handler_rounds.last_round(path) or {}).finished or nil
  end
  return text.keys(due)
end

local function report()
  local folder, due = native.run_folder(), find()
  if not due[1] then return left.set("due_handlers", nil) end
  notes.handlers_left_due(run.shard and folder.id):record_value(due, true)
  local failure = native.put_file(folder.path .. MARKER, "", tonumber("644", 8), true)
  local is_inherited = notes.inherited_handler(due[1]):read()
  left.set("due_handlers", ("these handlers are still due, because %s. Do their work by hand: %s%s"):format(is_inherited
    and "a replaced run has left them, and this run has not reached them, or may not repeat them"
    or "the script has continued after a failure in them or in their bodies", table.concat(due, ", "),
    failure and ". The next run cannot name them again: " .. failure or ""))
end

---@param folder { path: string }
---@return boolean
function due_handlers.is_marked(folder) return native.path_exists(folder.path .. MARKER) end

points.plug("locks/due_handlers", { run_done = report })

return due_handlers
