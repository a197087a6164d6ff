-- Finds settings that have the right type, but cannot work.
local kinds = require "ark.lib.recovery.kinds"
local ops = require "ops"
local part_order = require "ark.lib.maintenance.part_order"
local settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

--- The components that `recoveries` names, in their order.
---@return string[]
local function recovered_components()
  local list = {}
  for _, entry in ipairs(settings.recoveries) do
    for _, component in ipairs(entry.components or {}) do list[#list + 1] = component end
  end
  return list
end

---@param component string
---@return boolean
local function has_own_steps(component)
  for _, pair in ipairs(site.databases) do
    if pair.component == component then return true end
  end
  return component == site.components.broker or component == site.components.drds_server
    or ops.list.contains(recovered_components(), component)
end

---@param component string
---@param field string
---@param declared ark.ContainerType
---@return string?
local function field_problem(component, field, declared)
  local value = declared[field]
  if field == "probe" and value == true then return "is true; give a command, or false for no probe" end
  if type(value) == "string" and not value:find("%S") then return "is empty; give a value, or remove it" end
  if field ~= "probe" and has_own_steps(component) then
    return ("is not allowed, because %s has a recovery of its own; set only its probe"):format(component)
  end
  if field == "start" and not declared.probe then
    return "needs a probe that shows whether the server runs; add the field probe"
  end
  if field == "recover_before" and not ops.list.contains(recovered_components(), value) then
    return ('has "%s"; use one of %s'):format(value, table.concat(recovered_components(), ", "))
  end
  return nil
end

--- The list `recoveries` is replaced as a whole, and the first entry that matches counts. An entry that names the same
--- component or class replaces a built-in one on purpose.
---@param defaults table
---@return string?
local function hidden_recoveries(defaults)
  local hidden = {}
  for _, entry in ipairs(defaults.recoveries) do
    for _, name in ipairs(entry.components or { entry.class ~= "business_database" and entry.class or nil }) do
      local procedure, _, own = kinds.of({ class = entry.class or "middleware", component = name })
      local is_named = own and (own.components or own.class == name)
      if procedure ~= entry.procedure and not is_named then
        hidden[#hidden + 1] = ("%s (%s instead of %s)"):format(name, procedure, entry.procedure)
      end
    end
  end
  return hidden[1] and ("the setting `recoveries` of ark.recovery hides built-in recoveries: %s. The list is replaced "
    .. "as a whole, and its first matching entry counts. Copy the entries from `opshost help ark.recovery.settings`, "
    .. "and add yours before the last one"):format(table.concat(hidden, ", "))
end

---@param section string
---@param defaults table
---@return string[]
function M.errors(section, defaults)
  if section == "ark.recovery" then return { hidden_recoveries(defaults) } end
  if section ~= "ark" then return {} end
  local errors = part_order.problems("stop_order")
  for _, problem in ipairs(part_order.problems("start_order")) do errors[#errors + 1] = problem end
  for _, name in ipairs { "container_start", "container_stop" } do
    local line = table.concat(site.commands[name] --[[@as table]], " ")
    if line ~= "" and not line:find("%f[%w_]CONTAINER%f[^%w_]") then
      errors[#errors + 1] = ('the setting "commands.%s" lacks CONTAINER; write that in place of the name'):format(name)
    end
  end
  for _, component in ipairs(ops.table.keys(site.container_types)) do
    local declared = site.container_types[component]
    for _, field in ipairs(ops.table.keys(declared)) do
      local problem = field_problem(component, field, declared)
      errors[#errors + 1] = problem and ('the setting "container_types.%s.%s" %s'):format(component, field, problem)
    end
  end
  return errors
end

return M
