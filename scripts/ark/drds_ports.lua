-- Checks the ports of a DRDS node. The node's machine may be unable to reach its own containers, and this machine may
-- be unable to reach their network. So a middleware container on another machine does the check.
local ops = require "ops"
local site = require "ark.site"
local survey = require "ark.survey"

local M = {}

-- Exit code of `timeout` for its own errors; an engine uses higher ones for a missing program.
local CANNOT_TELL = 125

--- "3306 and 3406"
function M.words()
  local words = {}
  for _, port in ipairs(site.drds_ports) do words[#words + 1] = tostring(port) end
  return table.concat(words, " and ")
end

--- A command that prints those ports of a node that are closed, and nothing where it cannot tell.
function M.command(address)
  local command = { "sh", "-c", ('for port in %s; do "$@" "$port" 2>/dev/null || [ $? -ge %d ] || echo "$port"; done')
    :format(table.concat(site.drds_ports, " "), CANNOT_TELL), "sh" }
  for _, word in ipairs(site.commands.connect) do command[#command + 1] = word end
  command[#command + 1] = address
  return command
end

local function on_vlan(container)
  for network in pairs(container.addresses) do
    if network:find(site.vlan) then return true end
  end
  return false
end

-- The DRDS-Manager, which can reach every node, or another container in the same network.
local function find_looker(world)
  local found
  for _, container in ipairs(survey.select(survey.containers(world.swarm), { class = "middleware", running = true })) do
    if container.host ~= world.before.node and on_vlan(container) then
      if container.component == site.components.drds_manager then return container end
      found = found or container
    end
  end
  return found
end

local function is_open(world, looker, address, port)
  local command = {}
  for _, word in ipairs(site.commands.connect) do command[#command + 1] = word end
  command[#command + 1], command[#command + 2] = address, tostring(port)
  local result = survey.ask(world.swarm, looker, command)
  if not result or result.exit_code >= CANNOT_TELL then return nil end
  return result.exit_code == 0
end

-- Returns whether all ports are open (or closed, by `wanted`), and what was seen. If they cannot be checked, it returns
-- true and says so.
local function all_are(world, address, wanted, seen)
  local looker = address and find_looker(world)
  if not looker then return true, seen .. "; its ports cannot be checked" end
  local looks = ops.each(site.drds_ports, {}, function(port)
    return { open = is_open(world, looker, address, port) }
  end)
  local words, as_wanted = {}, true
  for index, port in ipairs(site.drds_ports) do
    local open = looks[index].value.open
    if open == nil then return true, ("%s; %s cannot check its ports"):format(seen, looker.name) end
    as_wanted = as_wanted and open == wanted
    words[index] = port .. (open and " is open" or " is closed")
  end
  return as_wanted, ("%s; of %s %s"):format(seen, address, table.concat(words, ", "))
end

--- Whether all ports are open. `seen`: what else is known about the node, shown before the result.
function M.open(world, address, seen) return all_are(world, address, true, seen) end

--- Whether all ports are closed.
function M.closed(world, address, seen) return all_are(world, address, false, seen) end

return M
