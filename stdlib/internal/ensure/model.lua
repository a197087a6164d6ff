-- The state that the planned changes of ready steps will leave, so that later ready steps of a plan see it.
local native = ...

local model = {}

---@class ensure.Model
---@field paths table<string, ensure.State>  by resolved path
---@field links table<string, string|false>  planned link, as the step names it -> its target; false: it is removed
---@field resources table<string, table>  "user shop" -> its attributes
---@field missing table<string, true>  directories whose absence the plan does not report, or not again
---@field if_reverted table<string, ensure.State>  by resolved path: a file if an open obstacle gets the answer `revert`

---@type table<string, ensure.Model>
local by_target = {}
local modelled_changes = 0

--- Outside of a plan the model is always empty.
---@param target ensure.Target
---@return ensure.Model
function model.of(target)
  local id = target.id .. (target.options.container or "")
  local known = by_target[id] or { paths = {}, links = {}, resources = {}, missing = {}, if_reverted = {} }
  if native.is_plan() then by_target[id] = known end
  return known
end

--- Ends the plan with which a rollback looks ahead.
function model.forget() by_target, modelled_changes = {}, 0 end

function model.count_change() modelled_changes = modelled_changes + 1 end

--- False after a planned change whose effect the model lacks, such as a command.
---@return boolean
function model.is_complete() return not native.is_plan() or native.planned_changes() == modelled_changes end

--- The path that a probe declares. While the model is complete, no planned change makes a probe uncertain.
---@param path string?
---@return string?
function model.read_path(path) return native.is_plan() and model.is_complete() and "/dev/null" or path end

return model
