-- A cluster of compute nodes, as its members see each other. The conditions work on data that was read before, so they
-- can be tested without servers. Each returns a boolean and what was seen.
local manager = require "hotdb.lib.manager"
local ops = require "ops"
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

--- Whether every node has answered. `views`: from `look`.
function M.all_answer(views)
  for _, view in ipairs(views) do
    if not view.members then return false end
  end
  return true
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

return M
