-- The state of a site before a machine is stopped: what the stop must not affect elsewhere, and what the start has to
-- restore. Plain data, because it is stored in the journal.
local addresses = require "ark.lib.addresses"
local lists = require "ark.lib.lists"
local ops = require "ops"
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

--- The restart policy in the format of `docker run --restart`.
function M.policy(document)
  local policy = document.HostConfig and document.HostConfig.RestartPolicy or {}
  if not policy.Name or policy.Name == "" then return "no" end
  local most = policy.MaximumRetryCount or 0
  return most > 0 and policy.Name .. ":" .. most or policy.Name
end

local function mounts(document)
  return ops.list.map(document.Mounts or {}, function(mount)
    return (mount.Source or "") .. ":" .. (mount.Destination or "")
  end)
end

-- The address in each network; "" for one that does not run, and of which a list does not name the networks.
local function networks(document, container)
  local addresses_of = {}
  for name in pairs(document.NetworkSettings and document.NetworkSettings.Networks or {}) do
    addresses_of[name] = container.addresses[name] or ""
  end
  return addresses_of
end

--- A container of ark.lib.survey with what only its engine knows: {id, host, name, class, why, component, product,
--- pair, labels, running, status, policy, mounts, address, networks, is_disconnected}. `address`: see
--- ark.lib.addresses.
function M.describe(swarm, container)
  local document = swarm:container(container.id):inspect()
  return {
    id = container.id, host = container.host, name = container.name, class = container.class, why = container.why,
    component = container.component, product = container.product, pair = container.pair, labels = container.labels,
    running = container.running, status = container.status, policy = M.policy(document), mounts = mounts(document),
    address = addresses.of(swarm, container, document), networks = networks(document, container),
    is_disconnected = addresses.is_disconnected(document) or nil,
    is_manager = survey.have_manager({ container }) or nil,
  }
end

-- Swarm has its own names for machines, so compare their addresses.
local function node_of(nodes, machine)
  local node = lists.find(nodes, function(one) return one.address == machine.address or one.name == machine.name end)
  return (node or machine).name
end

local function nodes_of_drds(containers)
  return ops.list.map(survey.select(containers, { class = "drds_server", running = true }), function(container)
    return container.host .. "/" .. container.name
  end)
end

local function of_machine(machine)
  return {
    module = machine:has_module(site.network_module),
    socket = machine:unit(site.docker.socket) == "running",
    client_node = machine:first_path(site.client_node),
  }
end

--- Returns {node, machine, containers, databases, brokers, managers, ensembles, drds}. `containers`
--- has only those of the machine; the other fields describe the whole site.
function M.take(swarm, machine)
  local node = node_of(survey.hosts(swarm), machine)
  -- An earlier stop has the containers of a host whose Docker is stopped.
  local listed = ops.list.filter(survey.containers(swarm), function(container)
    return container.host ~= node or not container.is_host_down
  end)
  local found = survey.read(swarm, listed)
  local of_node = survey.select(found.containers, { host = node })
  local looks = ops.each(of_node, {}, function(container) return M.describe(swarm, container) end)
  local containers = ops.list.map(looks, function(look) return look.value end)
  return {
    node = node, machine = of_machine(machine),
    containers = containers, databases = found.databases, brokers = found.brokers.brokers, managers = found.managers,
    ensembles = require("ark.lib.ensembles").read(swarm, found), drds = nodes_of_drds(found.containers),
  }
end

local function by(list, field)
  local map = {}
  for _, item in ipairs(list) do map[item[field]] = item end
  return map
end

local function merged_containers(before, now)
  local known, containers = by(before, "name"), {}
  for _, container in ipairs(now) do
    local earlier = known[container.name]
    if earlier then
      container.running = container.running or earlier.running
      container.policy, container.address = earlier.policy, earlier.address or container.address
      known[container.name] = nil
    end
    containers[#containers + 1] = container
  end
  -- Containers that are not listed now: Docker is stopped, or they were deleted.
  for _, container in ipairs(before) do
    if known[container.name] then containers[#containers + 1] = container end
  end
  table.sort(containers, function(one, other) return one.name < other.name end)
  return containers
end

local function merged_side(earlier, now)
  if not earlier then return now end
  if not now then
    earlier.container_runs, earlier.server_runs = false, false
    return earlier
  end
  now.role = now.role or earlier.role
  return now
end

local function merged_databases(before, now)
  local earlier = by(before, "name")
  for _, pair in ipairs(now) do
    local then_sides = earlier[pair.name] and by(earlier[pair.name].sides, "container") or {}
    for index, side in ipairs(pair.sides) do
      pair.sides[index] = merged_side(then_sides[side.container], side)
      then_sides[side.container] = nil
    end
    for _, side in pairs(then_sides) do pair.sides[#pair.sides + 1] = merged_side(side, nil) end
    -- The pair's other problems follow from a server that an earlier stop has stopped.
    pair.partly_stopped = lists.find(pair.sides, function(side) return not side.server_runs end) ~= nil
  end
  return now
end

--- Completes the current state (`now`, which it modifies) with the snapshot of an earlier stop that had no start after
--- it. What ran before that stop has to run again.
function M.merge(before, now)
  if not before then return now end
  now.containers = merged_containers(before.containers, now.containers)
  now.databases = merged_databases(before.databases, now.databases)
  now.brokers, now.drds, now.machine.module = before.brokers, before.drds, before.machine.module
  now.machine.socket = before.machine.socket
  return now
end

--- Gives containers on the host's network its address, which a stored stop may lack. `nodes`: that stop's DRDS nodes.
function M.complete(snapshot, machine, nodes)
  for _, container in ipairs(snapshot.containers) do
    if container.networks and container.networks.host then container.address = container.address or machine.address end
  end
  for _, node in ipairs(nodes or {}) do node.address = node.address or M.container(snapshot, node.container).address end
end

--- The containers of a class.
function M.of_class(snapshot, class) return survey.select(snapshot.containers, { class = class }) end

--- The container with this name.
function M.container(snapshot, name) return survey.select(snapshot.containers, { name = name })[1] end

--- The names of all containers.
function M.names(snapshot)
  return ops.list.map(snapshot.containers, function(container) return container.name end)
end

local ROLE_ORDER = { RO = 1, RW = 2 }

local function read_only_first(one, other)
  return (ROLE_ORDER[one.side.role] or 0) < (ROLE_ORDER[other.side.role] or 0)
end

--- The sides of a control database on this machine, the read-only one first: a list of {pair, side, other}. `other` is
--- the partner; nil if there is none.
function M.sides(snapshot, pair_name)
  local found = {}
  for _, pair in ipairs(survey.select(snapshot.databases, { name = pair_name })) do
    for index, side in ipairs(pair.sides) do
      if side.host == snapshot.node then
        found[#found + 1] = { pair = pair, side = side, other = pair.sides[3 - index] }
      end
    end
  end
  table.sort(found, read_only_first)
  return found
end

return M
