-- What the members of a cluster see of each other, and whether one of them can be stopped.
local cluster = require "hotdb.lib.cluster"
local t = require "testing"
local test = t.test

-- A view of the node `number`: it sees these members; "1*" is a primary.
local function view(number, ...)
  local members = {}
  for i, word in ipairs { ... } do
    members[i] = { role = word:find("*", 1, true) and "PRIMARY" or "SECONDARY", host = "10.0.0." .. word:sub(1, 1) }
  end
  return { name = "node" .. number, host = "10.0.0." .. number, members = members }
end

local silent = { name = "node3", host = "10.0.0.3", problem = "no answer within 10s" }

test("members that see each other and one primary", function()
  t.equal({ cluster.agree { view(1, "1", "2*", "3"), view(2, "1", "2*", "3"), view(3, "1", "2*", "3") } },
    { true, "3 members see each other; the primary is node2", "node2" })
end)

test("members that do not agree", function()
  for problem, views in pairs {
    ["node1 does not see node2, node3; node2 does not see node1; node3 does not see node1"] = {
      view(1, "1"), view(2, "2*", "3"), view(3, "2*", "3"),
    },
    ["node1 sees no primary; node2 sees no primary"] = { view(1, "1", "2"), view(2, "1", "2") },
    ["node1 sees several primaries: node1, node2"] = { view(1, "1*", "2*"), view(2, "1*", "2") },
    ["node2 has node2 as its primary, others have node1"] = { view(1, "1*", "2"), view(2, "1", "2*") },
    ["node1 also sees 10.0.0.4, which is not one of the given nodes"] = { view(1, "1*", "2", "4"), view(2, "1*", "2") },
    ["node3 does not answer (no answer within 10s)"] = { view(1, "1*", "2", "3"), view(2, "1*", "2", "3"), silent },
  } do
    t.equal({ cluster.agree(views) }, { false, problem })
  end
end)

test("a node that leaves may be seen or not", function()
  local leaving = { name = "node1", host = "10.0.0.1" }
  local seen = "2 members see each other; the primary is "
  t.equal({ cluster.agree({ view(2, "1*", "2", "3"), view(3, "1*", "2", "3") }, leaving) },
    { true, seen .. "node1", "node1" })
  t.equal({ cluster.agree({ view(2, "2*", "3"), view(3, "2*", "3") }, leaving) }, { true, seen .. "node2", "node2" })
end)

test("a majority without one node", function()
  t.equal({ cluster.has_majority_without_one(3, 3) }, { true, "without one node 2 of 3 members run; a majority is 2" })
  t.equal({ cluster.has_majority_without_one(2, 2) }, { false, "without one node 1 of 2 members run; a majority is 2" })
  t.equal({ cluster.has_majority_without_one(3, 4) }, { false, "without one node 2 of 4 members run; a majority is 3" })
end)

test("the nodes of one cluster", function()
  local function state(number, name, size)
    return { name = "node" .. number, cluster = name and { name = name, size = size, host = "10.0.0." .. number } }
  end
  t.equal({ cluster.are_one { state(1, "a", 2), state(2, "a", 2) } },
    { true, "2 nodes are given, and a has 2 members (clusterSize)" })
  t.equal({ cluster.are_one { state(1, "a", 3), state(2, "a", 3) } },
    { false, "2 nodes are given, and a has 3 members (clusterSize)" })
  t.equal({ cluster.are_one { state(1, "a", 2), state(2, "b", 2) } },
    { false, "node1 is a member of a with 2 members, node2 one of b with 2" })
  t.equal({ cluster.are_one { state(1, "a", 2), state(2) } }, { false,
    "node2 is not a member of a cluster (haMode in its server.xml); use hotdb.upgrade.pair or hotdb.upgrade.node" })
end)
