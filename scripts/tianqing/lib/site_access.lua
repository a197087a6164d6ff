-- The machines and the cluster of a Tianqing site, from the inventory.
local inventory = require "ops.inventory"
local k8s = require "k8s"
local machine = require "tianqing.lib.machine"
local ops = require "ops"
local shared = require "shared.machine"
local site = require "tianqing.site"

local M = {}

--- Opens the site of the cluster `target`, a host of the inventory. `groups`: instead of `site.groups`; an access point
--- has only the group `app`. Returns a world with
---   app, db, bigdata   the machines of each group, as `tianqing.lib.machine`, in the order of the inventory
---   data               those of db and bigdata, each once
---   all                all machines, each once
---   first              the first application server
---   cluster            the cluster, as `k8s`
---   is_upgrading       set by tianqing.upgrade, for which the console may be down
function M.open(ctx, target, groups)
  local world, problem = M.of_hosts(ctx:fact("hosts", inventory.hosts), target, groups)
  return world or ctx:refuse(problem)
end

--- The same outside of a procedure. Returns the world, or nil and the reason.
function M.of_hosts(hosts, target, groups)
  groups = groups or site.groups
  local world = { name = target, app = {}, db = {}, bigdata = {}, data = {}, all = {} }
  for _, host in ipairs(hosts) do
    local one
    if host.name == target then world.cluster = k8s.connect(host) end
    for _, role in ipairs { "app", "db", "bigdata" } do
      if groups[role] and ops.list.contains(host.groups, groups[role]) then
        one = one or machine.open(host)
        table.insert(world[role], one)
      end
    end
    if one then table.insert(world.all, one) end
    if one and (world.db[#world.db] == one or world.bigdata[#world.bigdata] == one) then
      table.insert(world.data, one)
    end
  end
  if not world.cluster then return nil, "the inventory has no host " .. target end
  if #world.app == 0 then return nil, ("the group %s of the inventory is empty or missing"):format(groups.app) end
  world.first = world.app[1]
  return world
end

--- Whether the nodes of the cluster are the application servers, and what was seen. It finds a wrong context, a wrong
--- inventory, and a node that nobody listed.
function M.nodes_match(world)
  local wanted, problems = {}, {}
  for _, one in ipairs(world.app) do wanted[one.address] = one.name end
  for _, node in ipairs(world.cluster:nodes()) do
    if not wanted[node.address] then
      problems[#problems + 1] = ("the node %s (%s) is not one of them"):format(node.name, node.address or "no address")
    end
    wanted[node.address or ""] = nil
  end
  for address, name in pairs(wanted) do
    problems[#problems + 1] = ("%s (%s) is not a node"):format(name, address)
  end
  table.sort(problems)
  return #problems == 0, #problems == 0 and ("%d nodes"):format(#world.app) or table.concat(problems, "; ")
    .. "; check --inventory, --limit, k8s_context, and tianqing_address of the hosts"
end

--- Requires `nodes_match`.
function M.check_nodes(ctx, world)
  ctx:require("the nodes of the cluster are the application servers", function() return M.nodes_match(world) end)
end

M.ask_all = shared.ask_all

--- Calls fn(machine) with steps for each, at the same time, each in a group of its own. All come to their end, also if
--- one fails; then the first error is raised.
function M.each(ctx, machines, fn)
  local results = ctx:each(machines, { on_error = "collect" }, fn)
  if #results.failed > 0 then error(results.failed[1].error, 0) end
end

--- For preconditions on many machines: fn(machine) returns a problem or nil. Returns whether there is none, and all of
--- them as one text.
function M.all_hold(machines, fn)
  local problems = {}
  for i, result in ipairs(ops.each(machines, {}, fn)) do
    if result.value then problems[#problems + 1] = machines[i].name .. ": " .. result.value end
  end
  return #problems == 0, #problems == 0 and "all of them" or table.concat(problems, "; ")
end

return M
