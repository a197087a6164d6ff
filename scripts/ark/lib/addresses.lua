-- Finds the owner of an IP address: a container with an address of its own, or a host.
local answers = require "ark.lib.answers"
local lists = require "ark.lib.lists"
local site = require "ark.site"

local M = {}

-- Removes the prefix length, so that "10.0.1.33/24" matches 10.0.1.33 exactly, and not 10.0.1.3.
local function bare(address)
  return (address:gsub("/%d+$", ""))
end

local function fixed_in(document)
  for _, network in pairs(document.NetworkSettings and document.NetworkSettings.Networks or {}) do
    if network.IPAMConfig and network.IPAMConfig.IPv4Address then return network.IPAMConfig.IPv4Address end
  end
  return nil
end

--- The fixed address of a container, which it keeps while it is stopped; nil if the engine chooses one.
function M.given(engine, container)
  if container.is_host_down then return container.last_address end
  return fixed_in(engine:container(container.id):inspect())
end

--- The address at which a container serves: its own, or its host's if it uses the host's network; nil: unknown.
--- `document`: of `inspect`, if the caller has it.
function M.of(engine, container, document)
  local _, address = next(container.addresses)
  if address and address ~= "" then return address end
  if container.is_host_down then return container.last_address end
  document = document or engine:container(container.id):inspect()
  local shares_network = document.HostConfig and document.HostConfig.NetworkMode == "host"
  if not shares_network or container.class == "base" then return fixed_in(document) end
  if document.Node then return document.Node.IP end
  for _, node in ipairs(answers.swarm_nodes(engine:info())) do
    if node.name == container.host then return node.address end
  end
  return nil
end

--- Whether a container has lost the network with which it was created. `document`: of `inspect`.
function M.is_disconnected(document)
  local mode = document.HostConfig and document.HostConfig.NetworkMode or ""
  local networks = document.NetworkSettings and document.NetworkSettings.Networks or {}
  return mode:find(site.vlan) ~= nil and networks[mode] == nil
end

--- The running containers of the platform that have lost their network. `containers`: from ark.lib.survey.
function M.disconnected(engine, containers)
  local list = {}
  for _, container in ipairs(containers) do
    local is_suspect = container.running and container.class ~= "base" and container.class ~= "unknown"
    for network in pairs(container.addresses) do is_suspect = is_suspect and not network:find(site.vlan) end
    if is_suspect and M.is_disconnected(engine:container(container.id):inspect()) then list[#list + 1] = container end
  end
  return list
end

--- Whether a running container serves at this address, in any of its networks.
function M.is_at(engine, container, address)
  for _, has in pairs(container.addresses) do
    if has == address then return true end
  end
  return M.of(engine, container) == address
end

local function of_running(containers, address)
  local found = {}
  for _, container in ipairs(containers) do
    for network, has in pairs(container.addresses) do
      if bare(has) == address then
        found[#found + 1] = {
          kind = "container", host = container.host, name = container.name, state = container.status, network = network,
        }
      end
    end
  end
  return found
end

local function of_stopped(engine, containers, address)
  return lists.collect(containers, function(container)
    return not container.running and M.given(engine, container) == address
      and { kind = "container", host = container.host, name = container.name, state = container.status }
  end)
end

-- The endpoints of the networks whose containers have addresses of their own: a list of {id, name, address, network}.
local function endpoints(engine)
  local list = {}
  for _, summary in ipairs(engine:networks()) do
    -- Swarm calls a network of the local scope "HOST/NAME".
    local name = summary.name:match("[^/]*$")
    if name:find(site.vlan) then
      local key = name == summary.name and name or summary.id
      for id, endpoint in pairs(engine:network(key):inspect().Containers or {}) do
        list[#list + 1] = { id = id, name = endpoint.Name, address = bare(endpoint.IPv4Address or ""),
          network = name }
      end
    end
  end
  return list
end

-- Finds endpoints of a network whose container no engine knows any more.
local function detached(engine, containers, address)
  local known = {}
  for _, container in ipairs(containers) do known[container.id] = true end
  return lists.collect(endpoints(engine), function(endpoint)
    return not known[endpoint.id] and endpoint.address == address
      and { kind = "detached", name = endpoint.name, state = "unknown to every engine", network = endpoint.network }
  end)
end

local function of_hosts(hosts, address)
  local host = lists.find(hosts, function(one) return one.address == address end)
  return { host and { kind = "host", host = host.name, name = host.name } }
end

--- All addresses that containers have, also stopped ones and those that no engine knows any more: {address = name}.
function M.used(engine, containers)
  local used = {}
  for _, endpoint in ipairs(endpoints(engine)) do used[endpoint.address] = endpoint.name end
  for _, container in ipairs(containers) do
    for _, address in pairs(container.addresses) do used[bare(address)] = container.name end
    local given = not container.running and M.given(engine, container)
    if given then used[given] = container.name end
  end
  used[""] = nil
  return used
end

--- Everything in `known` ({containers, hosts}) that has the address: a list of {kind, host, name, state, network}.
--- `kind` is "container", "host", or "detached" for an endpoint whose container no engine knows. Empty: the address is
--- unused.
function M.find(engine, known, address)
  local found = of_running(known.containers, address)
  if #found == 0 then found = of_hosts(known.hosts, address) end
  if #found == 0 then found = of_stopped(engine, known.containers, address) end
  if #found == 0 then found = detached(engine, known.containers, address) end
  return found
end

return M
