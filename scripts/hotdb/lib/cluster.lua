-- A cluster of compute nodes, as its members see each other. Its conditions return a boolean and what was seen.
local config_checks = require "hotdb.lib.checks.config_db"
local manager = require "hotdb.lib.manager"
local ops = require "ops"
local patience = require "shared.patience"
local precondition = require "hotdb.lib.precondition"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"

local M = {}

--- Asks nodes at the same time which members they see. `before`: their states by name, from `hotdb.lib.snapshot`.
--- Returns a list of views: {name, host, members}, with `problem` instead of `members` if the node did not answer.
--- `host`: the node's own address in the cluster.
function M.look(nodes, before)
  return site_access.ask_all(nodes, function(node)
    local state = before[node.name]
    local members, failure = ops.try(function() return node:manager(state.ports.manager):cluster() end, manager.SILENT)
    return { name = node.name, host = state.cluster.host, members = members, problem = failure and failure.message }
  end)
end

-- What one node sees: the names of members that it misses, those of strangers, and those of primaries.
local function read_view(view, views, names)
  local seen, missing, strangers, primaries = {}, {}, {}, {}
  for _, member in ipairs(view.members) do
    seen[member.host] = member.role == "PRIMARY" or member.role == "SECONDARY"
    if not names[member.host] then strangers[#strangers + 1] = member.host end
    if member.role == "PRIMARY" then primaries[#primaries + 1] = names[member.host] or member.host end
  end
  for _, other in ipairs(views) do
    if not seen[other.host] then missing[#missing + 1] = other.name end
  end
  return missing, strangers, primaries
end

local function problem_of(view, views, names)
  if not view.members then return ("%s does not answer (%s)"):format(view.name, view.problem) end
  local missing, strangers, primaries = read_view(view, views, names)
  if #missing > 0 then return ("%s does not see %s"):format(view.name, table.concat(missing, ", ")) end
  if #strangers > 0 then
    return ("%s also sees %s, which is not one of the given nodes"):format(view.name, table.concat(strangers, ", "))
  end
  if #primaries == 0 then return view.name .. " sees no primary" end
  if #primaries > 1 then return ("%s sees several primaries: %s"):format(view.name, table.concat(primaries, ", ")) end
  return nil, primaries[1]
end

--- Whether nodes see each other and the same one primary. `views`: from `look`. `leaving`: {name, host} of a node that
--- was or will be stopped, which they may see or not; nil: none. The third result is the primary's name.
function M.agree(views, leaving)
  local names, problems, primary = {}, {}, nil
  if leaving then names[leaving.host] = leaving.name end
  for _, view in ipairs(views) do names[view.host] = view.name end
  for _, view in ipairs(views) do
    local problem, its_primary = problem_of(view, views, names)
    if not problem and primary and its_primary ~= primary then
      problem = ("%s has %s as its primary, others have %s"):format(view.name, its_primary, primary)
    end
    problems[#problems + 1] = problem
    primary = primary or its_primary
  end
  if #problems > 0 then return false, table.concat(problems, "; ") end
  return true, ("%d members see each other; the primary is %s"):format(#views, primary), primary
end

--- Whether a majority of a cluster of `size` members is left without one of `count` that run. Without a majority there
--- is no primary, and nobody is served.
function M.has_majority_without_one(count, size)
  return 2 * (count - 1) > size, ("without one node %d of %d members run; a majority is %d"):format(count - 1, size,
    math.floor(size / 2) + 1)
end

--- Whether the given nodes are the members of one cluster, all of them. `states`: from `hotdb.lib.snapshot`, a list.
function M.are_one(states)
  local first = states[1]
  for _, state in ipairs(states) do
    if not state.cluster then
      return false, ("%s is not a member of a cluster (haMode in its server.xml); use hotdb.upgrade.pair or "
        .. "hotdb.upgrade.node"):format(state.name)
    end
    if state.cluster.name ~= first.cluster.name or state.cluster.size ~= first.cluster.size then
      return false, ("%s is a member of %s with %d members, %s one of %s with %d"):format(first.name,
        first.cluster.name, first.cluster.size, state.name, state.cluster.name, state.cluster.size)
    end
  end
  return #states == first.cluster.size, ("%d nodes are given, and %s has %d members (clusterSize)"):format(#states,
    first.cluster.name, first.cluster.size)
end

--- Refuses nodes that are no whole cluster, before their states are recorded.
function M.check(ctx, nodes, before, downtime)
  local states = ops.list.map(nodes, function(node) return before[node.name] end)
  precondition.check(ctx, "the nodes are one cluster", M.are_one(states))
  precondition.check(ctx, "all members see each other and one primary", M.agree(M.look(nodes, before)))
  if downtime then return end
  precondition.check(ctx, "a majority is left without any one node",
    M.has_majority_without_one(#states, states[1].cluster.size))
end

--- All nodes but one, and the view of that one: {name, host}.
function M.without(upgrade, node)
  local others = ops.list.filter(upgrade.nodes, function(other) return other ~= node end)
  return others, { name = node.name, host = upgrade.before[node.name].cluster.host }
end

--- The name of the primary. For facts: what is recorded is what the members agree on.
function M.primary_now(ctx, upgrade)
  local agree, seen, primary = M.agree(M.look(upgrade.nodes, upgrade.before))
  return agree and primary or ctx:refuse("the members of the cluster do not agree; resume when they do", seen)
end

--- Whether all members see each other and one primary, and serve. Returns a boolean and what was seen.
function M.are_complete(upgrade)
  local agree, seen = M.agree(M.look(upgrade.nodes, upgrade.before))
  if not agree then return agree, seen end
  for _, node in ipairs(upgrade.nodes) do
    local port = upgrade.before[node.name].ports.service
    if not node.machine:port_answers(port) then
      return false, ("the service port %d of %s does not answer"):format(port, node.name)
    end
  end
  return agree, seen
end

--- The next node to upgrade, which is the primary only if no other is left: an election may have moved it.
function M.next_node(ctx, upgrade, pending, place)
  local name = ctx:fact("node " .. place, function()
    local primary = M.primary_now(ctx, upgrade)
    return (ops.list.filter(pending, function(node) return node.name ~= primary end)[1] or pending[1]).name
  end)
  for i, node in ipairs(pending) do
    if node.name == name then return table.remove(pending, i) end
  end
end

--- Whether the others serve without a node.
function M.others_serve(upgrade, node)
  local majority, count = M.has_majority_without_one(#upgrade.nodes, upgrade.before[node.name].cluster.size)
  if not majority then return majority, count end
  local others, leaving = M.without(upgrade, node)
  return M.agree(M.look(others, upgrade.before), leaving)
end

-- The same in a rollback. A member that it has just restarted may still be joining, so members that answer get time to
-- agree. A node that does not run has no vote to lose, and its undos bring a member back.
local function may_stop_in_rollback(upgrade, node)
  if #node:processes() == 0 then return true, node.name .. " does not run" end
  local _, serve, seen = patience.look(site.times.election, function()
    local serve, seen = M.others_serve(upgrade, node)
    local views = serve and {} or M.look((M.without(upgrade, node)), upgrade.before)
    return serve or ops.list.filter(views, function(view) return not view.members end)[1] ~= nil, serve, seen
  end)
  return serve, seen
end

--- Calls `body`, an undo that takes a node out of service.
function M.guard_undo(ctx, upgrade, node, body)
  -- A guard checks only before a change, and the body may first ask a person to drain the node.
  if not ctx.planning then
    local serve, seen = may_stop_in_rollback(upgrade, node)
    if not serve then
      ctx:refuse(("%s is not stopped, because the cluster could lose its majority without it. Repair the other "
        .. "members, then roll back again. To accept an outage, stop %s yourself first"):format(node.name, node.name),
        seen)
    end
  end
  ctx:guard("the others serve", function() return may_stop_in_rollback(upgrade, node) end, function()
    -- The old version starts only with config databases that are in sync.
    config_checks.while_level(ctx, upgrade.config, body)
  end, { in_rollback = false })
end

return M
