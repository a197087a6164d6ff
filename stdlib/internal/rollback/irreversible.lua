-- The steps without an undo that a rollback passes. It asks about an `irreversible` one: it might make the old primary
-- writable again, while the new one stays promoted.
local native = ...

local doubt = native.internal("operator/questions/doubt")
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

--- The one question about all such steps; nil: the rollback passes none.
---@param entries procedure.Undo[]
---@return procedure.Asked?
function irreversible.question(entries)
  local paths = text.map(native.steps_to_undo(), function(path)
    return loss_of(path) and rejected.may_have_changed(path) and undo_before(path, entries) and path
  end)
  table.sort(paths, function(a, b) return native.step_state(a).last_change > native.step_state(b).last_change end)
  if not paths[1] then return nil end
  local lines = text.map(paths, function(path) return ('"%s": %s'):format(path, loss_of(path)) end)
  local name = paths[1] .. " (irreversible)"
  return { path = name, key = doubt.key(paths[1], native.step_state(paths[1]).last_change, "irreversible"),
    text = ('The rollback would undo earlier steps, such as "%s", but cannot undo:%s\n'):format(
      native.internal("step_kind").forward(assert(undo_before(paths[1], entries)).path),
      text.listing(lines, MOST_NAMED)),
    choices = { "continue" }, in_tests = "continue",
    meanings = { continue = "you have checked that this does no harm: roll back the other steps" } }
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
