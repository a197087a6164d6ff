-- The steps without an undo that a rollback passes. It asks about an `irreversible` one: it might make the old primary
-- writable again, while the new one stays promoted.
local native = ...

local doubt = native.internal("operator/questions/doubt")
local no_return = native.internal("engine/no_return")
local notes = native.internal("journal/notes")
local points = native.internal("process/points")
local rejected = native.internal("journal/rejected")
local run = native.internal("process/run")
local skips = native.internal("operator/questions/skips")
local text = native.internal("front/text")
local undo_order = native.internal("journal/undo_order")

local irreversible = {}

local MOST_NAMED = 10

--- The options of the steps without an undo that are `irreversible` or `needs_no_undo`, by path.
---@type table<string, table?>
local without_undo = {}

--- What the step's `irreversible` says; nil: a rollback may pass it. The mark is for a step that the replay has not
--- reached, because its host is skipped or the script is edited (engine/step.lua).
---@param path string
---@return string?
local function loss_of(path)
  if run.undos[path] then return nil end
  local options = without_undo[path]
  if options then return not options.needs_no_undo and options.irreversible or nil end
  return (notes.irreversible(path):read() or {}).what
end

---@param path string
---@param entries procedure.Undo[]
---@return procedure.Undo?  the first undo of an earlier step
local function undo_before(path, entries)
  local order = undo_order.of(path, native.step_state(path))
  return text.first(entries, function(entry)
    local takes_back = not entry.block_action and (not entry.handler or entry.handler.options.undo)
    -- A skipped host keeps its own steps, so only the shared ones concern it.
    local is_related = not (skips.steps_of_items[path] and entry.frame.item)
    return takes_back and is_related and entry.order < order and entry
  end)
end

--- The one question about all such steps, and about the points of no return that the run may have passed after its
--- failure; nil: the rollback passes none.
---@param entries procedure.Undo[]
---@return procedure.Asked?
function irreversible.question(entries)
  local steps = text.map(native.steps_to_undo(), function(path)
    return loss_of(path) and rejected.may_have_changed(path) and undo_before(path, entries)
      and { path = path, record = native.step_state(path).last_change }
  end)
  local function is_newer(one, other) return one.record > other.record end
  table.sort(steps, is_newer)
  local doubtful = native.rolling_back() and {} or no_return.doubtful
  local lines = text.map(text.append({}, doubtful, MOST_NAMED), function(one)
    return ("The run had reached the point of no return %s. It then failed, and %s. A rollback would discard what has"
      .. " happened since.\n"):format(one.point, one.what)
  end)
  if doubtful[MOST_NAMED + 1] then table.insert(lines, ("That holds for %d more.\n"):format(#doubtful - MOST_NAMED)) end
  if steps[1] then
    local losses = text.map(steps, function(step) return ('"%s": %s'):format(step.path, loss_of(step.path)) end)
    table.insert(lines, ('The rollback would undo earlier steps, such as "%s", but cannot undo:%s\n'):format(
      native.internal("step_kind").forward(assert(undo_before(steps[1].path, entries)).path),
      text.listing(losses, MOST_NAMED)))
  end
  local all = text.append(steps, doubtful)
  if not all[1] then return nil end
  table.sort(all, is_newer)
  -- Somebody may end a further block by hand, which leaves no record.
  local subject = doubtful[1] and all[2]
    and table.concat(text.map(all, function(one) return one.path .. one.record end))
  return doubt.about("irreversible", { path = all[1].path .. " (irreversible)", name = all[1].path,
    record = all[1].record, subject = subject, frame = not all[2] and all[1].frame or nil, text = table.concat(lines),
    choices = { "continue" }, in_tests = "continue" })
end

--- True for a step that the plan and the report of a rollback leave out.
---@param path string
---@return boolean
function irreversible.is_unlisted(path)
  local options = without_undo[path]
  return options ~= nil and options.needs_no_undo == true and not options.irreversible
end

--- For host/cli/run/failure_report.cpp and journal/run.lua.
---@param paths string[]  of steps whose changes remain
function irreversible.record_unlisted(paths)
  for _, path in ipairs(paths) do
    local mark = notes.needs_no_undo(path)
    if irreversible.is_unlisted(path) and not mark:read() then mark:set() end
  end
end

points.plug("rollback/irreversible", {
  step_reached = function(step)
    local options = step.options
    if options.undo or step.frame.is_left_out then return end
    if options.irreversible or options.needs_no_undo then without_undo[step.path] = options end
  end,
})

return irreversible
