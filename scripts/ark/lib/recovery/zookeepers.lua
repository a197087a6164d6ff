-- ZooKeeper servers of a site, each asked where it is: this machine may reach neither the hosts' ports nor the
-- containers' network.
local addresses = require "ark.lib.addresses"
local ensembles = require "ark.lib.ensembles"
local lists = require "ark.lib.lists"
local ops = require "ops"
local patience = require "shared.patience"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"
local zk = require "zk"

local M = {}

local SERVES = { leader = true, follower = true, standalone = true }

-- Swarm's, on the hosts ----------------------------------------------------------------------------------------------

--- The servers in the arguments of Swarm's managers: a list of "HOST:PORT".
function M.of_swarm(world, containers) return ensembles.swarm_servers(survey.managers(world.swarm, containers)) end

local function host_of(world, server)
  local address = server:match("^(.*):%d+$")
  return lists.find(world.machines, function(machine) return machine.address == address or machine.name == address end)
end

--- Whether one of these servers is on the machine that the steps change.
function M.has_server(world, servers)
  return lists.find(servers, function(server) return host_of(world, server) == world.machine end) ~= nil
end

-- The state of a server, as zk.ensemble has it. `machine`: its host; nil: the inventory lacks it.
local function mode_of(server, machine)
  local function ask(via)
    return zk.ensemble({ server }, { via = via, timeout = "5s", connect_timeout = "3s" }).servers[1].mode
  end
  local mode = machine and ask(machine.ssh) or "unreachable"
  -- Its host may forward no ports.
  return mode == "unreachable" and ask(nil) or mode
end

--- The states of Swarm's servers: a list of {server, host, mode, is_out}. `host` is nil if the inventory lacks it. A
--- server that only lacks a quorum is not out: it serves again once the others are back. Those on hosts that are down
--- are not listed. `servers`: from M.of_swarm.
function M.look(world, servers)
  local asked, serves = {}, false
  for _, server in ipairs(servers) do
    local machine = host_of(world, server)
    if not machine or world.swarm.units[machine.name] ~= "unreachable" then
      asked[#asked + 1] = { server = server, host = machine and machine.name, machine = machine }
    end
  end
  local looks = ops.each(asked, {}, function(one) return { mode = mode_of(one.server, one.machine) } end)
  for index, one in ipairs(asked) do
    one.machine, one.mode = nil, looks[index].value.mode
    serves = serves or SERVES[one.mode] == true
  end
  for _, one in ipairs(asked) do
    one.is_out = one.mode == "unreachable" or one.mode == "not_serving" and serves
  end
  return asked
end

-- In containers -------------------------------------------------------------------------------------------------------

local function serves(servers, via)
  local health = zk.ensemble(servers, { via = via, timeout = "5s", connect_timeout = "3s" })
  return lists.find(health.servers, function(server) return SERVES[server.mode] end) ~= nil
end

--- A client of the ensemble, through the first host from which a server serves. A host may reach only the containers of
--- others. Nil and the reason if there is none. `servers`: default is the middleware's.
function M.connect(world, servers)
  servers = servers or ensembles.middleware_servers(world.swarm, survey.containers(world.swarm))
  if #servers == 0 then return nil, "the site has no ZooKeeper of the middleware" end
  local ways, names = {}, {}
  for _, machine in ipairs(world.machines) do
    if world.swarm.answered[machine.name] then
      ways[#ways + 1], names[#names + 1] = { via = machine.ssh }, machine.name
    end
  end
  -- Last, because its network may have other servers at these addresses.
  ways[#ways + 1] = {}
  local looks = ops.each(ways, {}, function(way) return { serves = serves(servers, way.via) } end)
  for index, way in ipairs(ways) do
    if looks[index].value.serves then return zk.connect({ hosts = servers, via = way.via }) end
  end
  return nil, ("no ZooKeeper of the middleware serves, neither from %s nor from this machine: %s"):format(
    table.concat(names, ", "), table.concat(servers, ", "))
end

--- The ensemble of a ZooKeeper container, as ark.lib.ensembles has it.
function M.ensemble_of(world, container)
  for _, ensemble in ipairs(ensembles.in_containers(world.swarm, survey.containers(world.swarm))) do
    local own = survey.select(ensemble.members, { name = container.name, host = container.host })[1]
    if own then return ensemble, own end
  end
  return { name = container.name, members = {} }, container
end

-- The state of a server, asked in its container.
local function mode_in(world, container, port)
  local command = { unpack(settings.commands.zookeeper_state) }
  if port and tonumber(command[#command]) then command[#command] = tostring(port) end
  if not container.running then return "unreachable" end
  local result, problem = survey.ask(world.swarm, container, command)
  -- A check that cannot start says nothing about the server.
  local cannot_start = result and (result.exit_code == 126 or result.exit_code == 127)
    or problem and problem:find("there is no program", 1, true)
  if cannot_start then return "unknown" end
  if not result or result.exit_code ~= 0 then return "unreachable" end
  -- Other texts, such as a refusal of the command, do not tell that it only lacks a quorum.
  return result.stdout:match("Mode: (%S+)%s") or result.stdout:find("not currently serving", 1, true) and "not_serving"
    or "unknown"
end

-- The modes that the servers of an ensemble have, as a set; `serves` is true if any serves.
local function modes_in(world, ensemble)
  local modes = {}
  ops.each(ensemble.members, {}, function(member)
    local mode = mode_in(world, member, ensemble.port)
    modes[mode], modes.serves = true, modes.serves or SERVES[mode]
  end)
  return modes
end

--- Whether a server runs and only waits for a quorum. Returns a boolean and what was seen.
function M.waits_for_others(world, container)
  local ensemble, member = M.ensemble_of(world, container)
  local own = mode_in(world, member, ensemble.port)
  if own ~= "not_serving" then return false, own end
  if modes_in(world, ensemble).serves then return false, "it does not serve, and others do" end
  return true, "it runs, and none of the " .. #ensemble.members .. " servers has a quorum"
end

local function state_of(world, container)
  local ensemble, member = M.ensemble_of(world, container)
  local own = mode_in(world, member, ensemble.port)
  if SERVES[own] or own == "observer" then return { is = "well", seen = "it is a " .. own } end
  local modes, seen = modes_in(world, ensemble), "its ZooKeeper is " .. own:gsub("_", " ")
  if own == "unknown" or not modes.serves and not modes.not_serving then
    return { is = "unknown", seen = ("no ZooKeeper reports its mode at port %s; check zookeeper_ports in ark.site")
      :format(ensemble.port) }
  end
  if own == "not_serving" and not modes.serves then
    return { is = "unknown", seen = "it runs, and its ensemble has no quorum", waits = true }
  end
  return { is = "failing", seen = seen }
end

-- Seconds for a server that has just started to join its ensemble.
local JOIN = 20

--- The state of a running server without a probe: {is, seen, waits}. `is` is "well", "failing" or "unknown"; `waits`:
--- it only lacks a quorum.
function M.settled_state(world, container)
  return (select(2, patience.look(JOIN, function()
    local state = state_of(world, container)
    return state.is == "well", state
  end)))
end

--- What `ls /` shows on this server, as text.
function M.top_nodes(world, container)
  local ensemble, member = M.ensemble_of(world, container)
  if not SERVES[mode_in(world, member, ensemble.port)] then return "not listed, because it does not serve yet" end
  local address = addresses.of(world.swarm, member)
  local client = address and M.connect(world, { address .. ":" .. ensemble.port })
  if not client then return "not listed, because no host reaches it" end
  local names = client:children("/")
  client:close()
  return table.concat(names, ", ")
end

return M
