-- Empty, failed, truncated and foreign output is never a result. survey_test.lua has `dbs`, `my` and `mqadmin`.
local answers = require "ark.lib.answers"
local fake_site = require "products.ark.fake_site"
local survey = require "ark.lib.survey"
local t = require "testing"

-- Checks that is_known(result) is true for `good`, and for none of the bad outputs. `cut`: the length of the truncated
-- one.
local function only_good(name, good, cut, is_known)
  t.test(name, function()
    t.truthy(is_known { exit_code = 0, stdout = good, stderr = "" }, "the good output")
    for _, text in ipairs { "", good:sub(1, cut), "<html>Bad Gateway</html>\n", "7\n", "\255\0\27[2J\nx\n" } do
      t.equal({ text, is_known { exit_code = 0, stdout = text, stderr = "" } }, { text, false })
    end
    t.equal(is_known { exit_code = 127, stdout = "", stderr = "not found\n" }, false)
  end)
end

-- A world whose host and only container give this result for each command.
local function world_with(name, result)
  local always = { any = function() return result end }
  local world = fake_site.world(fake_site.machine { name = "h1", answers = always,
    containers = { { name = "task_1_g0_" .. name, status = "running", address = "10.0.1.9", answers = always } } })
  return world, survey.containers(world.swarm)[1]
end

only_good("ps", "  PID COMMAND\n    1 systemd\n  700 dockerd\n", 33, function(result)
  return require("ark.lib.machine").processes(world_with("a_b", result).machine) ~= nil
end)

only_good("routes", "Iface\tDestination\tGateway\neth0\t00000000\t0101000A\t0003\n", 44, function(result)
  local world, container = world_with("a_b", result)
  return not select(3, require("ark.lib.network").reaches_gateway(world.machine, container))
end)

only_good("the domains of DNCS", '{"count": 1, "doms": ["a.b"]}', 25, function(result)
  local world, container = world_with("middleware-dncs_dncs_1", result)
  return #require("ark.lib.recovery.domains").read(world, { container }).silent == 0
end)

only_good("srvr", "This ZooKeeper instance is not currently serving requests\n", 30, function(result)
  return (require("ark.lib.recovery.zookeepers").waits_for_others(world_with("zk_middleWare_1", result)))
end)

t.test("a container without timeout is checked all the same, and a check that cannot start is no outage", function()
  local zookeepers = require "ark.lib.recovery.zookeepers"
  local function seen(programs)
    local function any(words)
      local program = words:match "%S+"
      return programs[program] or { exit_code = 127, stdout = "", stderr = program .. ": command not found\n" }
    end
    local world = fake_site.world(fake_site.machine { name = "h1", answers = { any = any }, containers = {
      { name = "task_1_g0_zk_middleWare_1", status = "running", address = "10.0.1.9", answers = { any = any } } } })
    return select(2, zookeepers.waits_for_others(world, survey.containers(world.swarm)[1]))
  end
  t.equal({ seen { bash = "Mode: follower\n" }, seen {} }, { "follower", "unknown" })
end)

only_good("the owner of a store", "drwxr-xr-x 500/500 0 2018-03-31 10:00 store/\n", 17, function(result)
  return require("ark.lib.recovery.message_store").owner_in(world_with("a_b", result).machine, "broker") ~= nil
end)

only_good("the end of a binary log", "File: bin.000007\nPosition: 4711\n", 29, function(result)
  return answers.written(result.stdout) ~= nil
end)

only_good("tsar", "Time ---cpu--\nTime util\n31/03/18-10:00 1.35\n", 28, function(result)
  return require("ark.lib.recovery.metrics").parse(result.stdout) ~= nil
end)

t.test("the list of business databases may be empty, but not truncated or foreign", function()
  local function problem(text)
    local platform = { listed = answers.rows(text) }
    return (select(2, require("ark.lib.recovery.instances").list({ machines = {} }, platform)))
  end
  local good = "instance_id\thost_name\tip\tport\trole\n5\th1\t10.0.0.9\t3701\tmaster\n"
  t.equal({ problem(good), problem "" }, {})
  for _, text in ipairs { good:sub(1, -4), "Usage: my PORT\n", "+---+\n| 5 |\n+---+\n" } do t.truthy(problem(text)) end
end)

t.test("a port that cannot be checked is neither open nor closed", function()
  local world, container = world_with("a_b", { exit_code = 127, stdout = "", stderr = "no bash\n" })
  container.labels, world.before = { ["aliyun.probe.cmd"] = "/bin/ls", port = "80" }, { node = "h2" }
  t.equal(require("ark.lib.health").check(world.swarm, container, "port").state, "unknown")
  local ports = require "ark.lib.drds_ports"
  t.equal({ (ports.open(world, "10.0.1.41", "")), (ports.closed(world, "10.0.1.41", "")) }, { false, false })
end)

t.test("a check of a host that ended early is an error", function()
  for _, text in ipairs { "", "\n=== user\nadmin\n", "This account is currently not available.\n" } do
    t.equal({ pcall(require("ark.lib.deployment.probe").parse, text) },
      { false, "the check of the host ended early, or its login runs another program" })
  end
end)

t.test("the daemons of CentOS 7", function()
  local text = "7 /usr/bin/dockerd-current -s\n8 docker-latest daemon\n9 docker-containerd-current\n"
  t.equal(require("ark.lib.machine").daemons(text), { "7", "8" })
end)

t.test("a typing error in the settings is found", function()
  local check, order = require "ark.lib.checks.settings", require("ark.site").database_stop_order
  local first = require("ark.recovery.settings").recoveries[1]
  t.equal({ (check.check()), (check.recoveries()) }, { true, true })
  order[3], first.procedure = "ark_metadb", "zookeepr"
  local of_order, of_recoveries = { check.check() }, { check.recoveries() }
  order[3], first.procedure = "ark-metadb", "zookeeper"
  t.equal(of_order, { false, "database_stop_order has ark_metadb, which is not in databases; database_stop_order "
    .. "lacks ark-metadb" })
  t.equal(of_recoveries, { false, "there is no procedure ark.recovery.zookeepr" })
end)
