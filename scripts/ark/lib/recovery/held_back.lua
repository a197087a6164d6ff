-- Databases and brokers that an ark.maintenance.stop on another machine may have held back. Their restart policy is
-- "no", as for a container that was stopped on purpose, so only the operator can tell the two apart.
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

---@alias ark.HeldBack { host: string, containers: string[] }

-- Only the console brings a DRDS node back.
---@param containers table[]
---@param host string
---@return string[]
local function names_on(containers, host)
  local names = {}
  for _, one in ipairs(survey.select(containers, { host = host })) do
    if site.held_back[one.class] and one.class ~= "drds_server" then names[#names + 1] = one.name end
  end
  table.sort(names)
  return names
end

--- The hosts on which all of them are held back, as a stop leaves them.
---@param world any
---@param containers table[]  those of the site
---@param stopped table[]  those that are stopped with the restart policy "no"
---@return ark.HeldBack[]
function M.find(world, containers, stopped)
  local list = {}
  for _, machine in ipairs(world.machines) do
    local names = names_on(stopped, machine.name)
    if names[1] and #names == #names_on(containers, machine.name) then
      list[#list + 1] = { host = machine.name, containers = names }
    end
  end
  return list
end

--- Those that concern the target, and are not known to be in maintenance.
---@param world any
---@param list ark.HeldBack[]
---@param asked table<string, boolean>  hosts that this run has asked about
---@return ark.HeldBack[]
function M.unasked(world, list, asked)
  local target, found = world.target, {}
  for _, one in ipairs(list) do
    local is_meant = not target or target.host == one.host and not target.container and not target.port
    if is_meant and not world.away[one.host] and not asked[one.host] then found[#found + 1] = one end
  end
  return found
end

return M
