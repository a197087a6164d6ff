-- The rollback of a run with old rules (has_old_rules in host/runtime/journal/run_state.hpp). A replay of its script
-- could take another course than the run did, so an empty procedure stands in for it. Each step then counts as dropped:
-- dropped_undos.lua undoes the ready steps on paths from the journal, and reports the others as obstacles.
local native = ...

local Run = native.internal("journal/run")
local text = native.internal("front/text")

local old_run = {}

--- Gives the empty procedure the permissions and the hosts of the run.
---@param definition table
function old_run.complete(definition)
  local history = Run.read(native.run_folder())
  local later_targets = text.map(history:records_of("target"), function(target) return target.name end)
  definition.has_old_rules = true
  definition.summary, definition.uses = history.start.summary, history.start.uses
  definition.recorded_targets = text.unique(text.append(later_targets, history.start.targets))
  -- A module asks its hosts about the commands that may still be running.
  for _, module in ipairs(text.keys(definition.uses)) do native.globals.require(module) end
end

return old_run
