-- The check zookeeper.status on hosts whose answers the test gives, where the library cannot judge the ensemble.
local list, t = require "ops.list", require "testing"
local check, reports = require "triage.checks.zookeeper.status", require "triage.lib.report"
local group, library = require "zookeeper.lib.group", require "zookeeper.lib.findings"

--- The problems of members with these modes. `state` is what the library reads; nil: the login is not root.
local function problems(modes, state)
  local report = reports.new("zookeeper.status", "zookeeper")
  function group.open() return {} end
  function library.with_facts() return state end
  local hosts = {}
  for i, mode in ipairs(modes) do
    hosts[i] = { name = "zk" .. i, reachable = true, is_root = state ~= nil, vars = {}, ports = {},
      in_group = function() return true end, once = function() return { mode = mode } end }
  end
  check(hosts, report)
  return list.map(report.findings, function(finding) return finding.host .. ": " .. finding.text end)
end

t.test("several standalone servers are a split ensemble, and a single one is not", function()
  local found = problems({ "standalone", "standalone", "standalone" }, { problem = "the ensemble has 1 members" })
  t.equal({ #found, found[3] }, { 3, "zk3: ZooKeeper runs standalone, apart from the other servers of @zookeeper" })
  t.equal(problems { "standalone" }, {})
end)

t.test("two leaders are a split ensemble", function()
  t.equal(problems { "leader", "follower", "leader" },
    { "zookeeper: @zookeeper is split into several ensembles: zk1, zk3 are leaders" })
end)

t.test("members that contradict each other are a problem, and a wrong setting of opshost is not", function()
  local modes = { "leader", "follower", "follower" }
  t.equal(problems(modes, { problem = "zk2 and zk3 both have the id 2", has_conflict = true }),
    { "zookeeper: the members disagree about the ensemble" })
  t.equal(problems(modes, { problem = "no member's configuration can be read" }), {})
end)
