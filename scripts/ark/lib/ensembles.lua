-- Finds the ZooKeeper ensembles of an Ark site: Swarm's, from the arguments of its managers, and those in containers:
-- the middleware's, and others such as ADHA's.
local addresses = require "ark.lib.addresses"
local container_class = require "ark.lib.container_class"
local lists = require "ark.lib.lists"
local ops = require "ops"
local site = require "ark.site"
local zk = require "zk"

local M = {}

--- The servers in the arguments of Swarm's managers: a list of "HOST:PORT".
function M.swarm_servers(managers)
  local servers = {}
  for _, manager in ipairs(managers) do servers = lists.with(servers, unpack(manager.servers or {})) end
  return lists.unique(servers)
end

local DEFAULT_PORT = 2181

-- The product, with the component if that is not the usual one. Without a product: the name without its number.
local function key_of(container)
  local named = container_class.parse_name(container.name or "")
  local component = named and named.component or container.component
  if not container.product then return ((container.name or ""):gsub("[-_.%d]+$", "")) end
  return component == site.components.zookeeper and container.product or component .. "_" .. container.product
end

local function port_of(engine, group)
  if site.zookeeper_ports[group.name] then return site.zookeeper_ports[group.name] end
  if group.name == "middleware" then return site.zookeeper_port end
  for _, member in ipairs(group.members) do
    for _, variable in ipairs(not member.is_host_down and engine:container(member.id):inspect().Config.Env or {}) do
      local port = variable:match("^zookeeper%.port=(%d+)$")
      if port then return tonumber(port) end
    end
  end
  return DEFAULT_PORT
end

--- The ensembles in containers: a list of {name, members, port}. A site's only one is the middleware's, whatever its
--- product. `containers`: from ark.lib.survey.
function M.in_containers(engine, containers)
  local servers = ops.list.filter(containers, function(one) return one.component == site.components.zookeeper end)
  local groups = ops.list.map(lists.groups(servers, key_of), function(members)
    return { name = members.key, members = { unpack(members) } }
  end)
  local main = #groups == 1 and groups[1]
    or lists.find(groups, function(one) return one.name == site.zookeeper_product end)
  if main then main.name = "middleware" end
  table.sort(groups, function(one, other) return one.name < other.name end)
  for _, group in ipairs(groups) do group.port = port_of(engine, group) end
  return groups
end

-- A list of "HOST:PORT", and why it is incomplete; nil: it is complete.
local function servers_of(engine, group)
  local servers, problem = {}, nil
  for _, member in ipairs(group.members) do
    local address = addresses.of(engine, member)
    if address then
      servers[#servers + 1] = address .. ":" .. group.port
    else
      problem = ("the address of %s on %s is unknown"):format(member.name, member.host)
    end
  end
  return servers, problem
end

--- The servers of the middleware's ensemble: a list of "HOST:PORT". `containers`: from ark.lib.survey.
function M.middleware_servers(engine, containers)
  for _, group in ipairs(M.in_containers(engine, containers)) do
    if group.name == "middleware" then return (servers_of(engine, group)) end
  end
  return {}
end

--- The ensembles whose servers are in a survey of ark.lib.survey: a list of {name, servers, health, problem}. `health`
--- is the result of zk.ensemble. `problem`: why not all its servers are known. One in containers has the set `hosts`.
function M.read(engine, survey)
  local ensembles = {}
  if #survey.managers > 0 then
    local servers = M.swarm_servers(survey.managers)
    ensembles[1] = { name = "swarm", servers = servers,
      problem = #servers == 0 and "no Swarm manager has an argument zk://" or nil }
  end
  for _, group in ipairs(M.in_containers(engine, survey.containers)) do
    local servers, problem = servers_of(engine, group)
    local hosts = {}
    for _, member in ipairs(group.members) do hosts[member.host or ""] = true end
    ensembles[#ensembles + 1] = { name = group.name, servers = servers, problem = problem, hosts = hosts }
  end
  local looks = ops.each(ensembles, {}, function(known)
    if #known.servers == 0 then return { servers = {}, quorum = false } end
    return zk.ensemble(known.servers, { timeout = "5s", connect_timeout = "3s" })
  end)
  for index, known in ipairs(ensembles) do known.health = looks[index].value end
  return ensembles
end

return M
