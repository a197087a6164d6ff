-- The systemd units of the product on a machine. Changes nothing.
local ops = require "ops"
local site = require "tianqing.site"

local M = {}

--- The units that a machine may have for its roles in a level, in the order of their stop.
---@param world any
---@param machine any
---@param level table  of tianqing.lib.levels
---@return string[]
function M.known(world, machine, level)
  local units = {}
  for _, role in ipairs(level.roles) do
    for _, unit in ipairs(ops.list.contains(world[role], machine) and site.units[role] or {}) do
      if not ops.list.contains(units, unit) then units[#units + 1] = unit end
    end
  end
  return units
end

--- The listeners that the names of these units promise.
---@param units string[]
---@return { port: integer, program: string }[]
function M.ports_in_names(units)
  local listeners = {}
  for _, unit in ipairs(units) do
    local port = tonumber(unit:match("%d%d%d+$"))
    if port then listeners[#listeners + 1] = { port = port, program = unit } end
  end
  return listeners
end

--- What a machine runs:
---   name, listeners
---   app, data         the units of each level that run, in the order of their stop
---   idle              those that are there and do not run, as a list of texts
---   unknown           levels of which no known unit runs, as a list of texts
---@param world any
---@param machine any
---@param levels table[]
---@return table
function M.state_of(world, machine, levels)
  local state = { name = machine.name, listeners = machine:listeners(), idle = {}, unknown = {} }
  for _, level in ipairs(levels) do
    local running, units = {}, M.known(world, machine, level)
    for _, unit in ipairs(units) do
      local now = machine:unit(unit)
      if now == "running" then running[#running + 1] = unit end
      if now and now ~= "running" then
        table.insert(state.idle, ("%s on %s is %s"):format(unit, machine.name, now))
      end
    end
    if #units > 0 and #running == 0 then
      table.insert(state.unknown, ("%s runs none of %s"):format(machine.name, table.concat(units, ", ")))
    end
    state[level.of] = running
  end
  return state
end

return M
