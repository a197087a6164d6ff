-- Checks the ports of a DRDS node. The node's machine may be unable to reach its own containers, and this machine may
-- be unable to reach their network. So a middleware container on another machine does the check.
local lists = require "ark.lib.lists"
local network = require "ark.lib.network"
local ops = require "ops"
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

-- Exit code of `timeout` for its own errors; an engine uses higher ones for a missing program.
local CANNOT_TELL = 125

--- "3306 and 3406"
function M.words() return table.concat(site.drds_ports, " and ") end

--- A command that prints those ports of a node that are closed, and fails if it cannot check them.
function M.command(address)
  local script = 'for port in %s; do "$@" "$port" || { [ $? -lt %d ] || exit 2; echo "$port"; }; done'
  local shell = { "sh", "-c", script:format(table.concat(site.drds_ports, " "), CANNOT_TELL), "sh" }
  return lists.with(shell, unpack(lists.with(site.commands.connect, address)))
end

-- The containers that may check, the best first: the DRDS-Manager, which reaches every node; then others in its
-- network; then those on their host's network.
local function find_lookers(world)
  local found, on_hosts = {}, {}
  for _, container in ipairs(survey.select(survey.containers(world.swarm), { class = "middleware", running = true })) do
    local list = network.vlan_of(container.addresses) and found or next(container.addresses) == nil and on_hosts
    if list and container.host ~= world.before.node then
      table.insert(list, container.component == site.components.drds_manager and 1 or #list + 1, container)
    end
  end
  return #found > 0 and found or on_hosts
end

local function is_open(world, looker, address, port)
  local result = survey.ask(world.swarm, looker, lists.with(site.commands.connect, address, tostring(port)))
  if not result or result.exit_code >= CANNOT_TELL then return nil end
  return result.exit_code == 0
end

-- Returns whether all ports are open (or closed, by `wanted`), and what was seen; nil: the container cannot check.
local function check_from(world, looker, address, wanted, seen)
  local looks = ops.each(site.drds_ports, {}, function(port)
    return { open = is_open(world, looker, address, port) }
  end)
  local words, as_wanted = {}, true
  for index, port in ipairs(site.drds_ports) do
    local open = looks[index].value.open
    if open == nil then return nil end
    as_wanted = as_wanted and open == wanted
    words[index] = port .. (open and " is open" or " is closed")
  end
  return as_wanted, ("%s; of %s %s"):format(seen, address, table.concat(words, ", "))
end

-- The same from the first container that can check. If none can, the third result is true.
local function all_are(world, address, wanted, seen)
  for _, looker in ipairs(address and find_lookers(world) or {}) do
    local as_wanted, text = check_from(world, looker, address, wanted, seen)
    if as_wanted ~= nil then return as_wanted, text end
  end
  return false, seen .. (address and "; no middleware container on another host can check its ports"
    or "; its address is unknown"), true
end

--- Whether all ports are open. `seen`: what else is known about the node, shown before the result.
function M.open(world, address, seen) return all_are(world, address, true, seen) end

--- Whether all ports are closed.
function M.closed(world, address, seen) return all_are(world, address, false, seen) end

return M
