-- What an operator can force, and recoveries that must not end in a dead end.
local diagnosis = require "ark.lib.recovery.diagnosis"
local driver = require "products.driver"
local fake_site = require "products.ark.fake_site"
local t = require "testing"
local test = t.test

local RECOVER, TASK = "products.ark.drivers.recover", "task_7_g0_"

test("a container that passes its checks is left alone, unless its restart is forced", function(site)
  local name = TASK .. "csb-broker_csb_1"
  local world = fake_site.world(fake_site.machine { name = "h1", containers = { { name = name, status = "running" } } })
  local call = { RECOVER, "csb", world, { name = name, labels = {} }, "software" }
  world.only_container = name
  t.equal(driver.run(site, call).said, { ("log %s on h1 was left alone, because no fault was found (no probe). If its "
    .. "alarm stays, add --force restart"):format(name) })
  world.force, world.target = "restart", { host = "h1", container = name }
  local found = diagnosis.read(world).findings
  t.equal({ #found, found[1].force, found[1].seen }, { 1, "restart", "its alarm is confirmed; --force restart" })
  driver.run(site, call)
  t.equal(world.machine.did, { "stop " .. name, "start " .. name })
end)

test("a console that hangs and ignores SIGTERM gets a restart of its container", function(site)
  local name, hangs = TASK .. "arms-console-process_arms", true
  local console = { name = name, status = "running", on_start = function() hangs = false end,
    answers = { any = function(words)
      return { exit_code = hangs and words:find("GET", 1, true) and 124 or 0, stdout = "connected 7\n", stderr = "" }
    end } }
  local world = fake_site.world(fake_site.machine { name = "h1", containers = { console } })
  driver.run(site, { RECOVER, "arms", world, { name = name, component = "arms-console-process",
    labels = { ["aliyun.probe.cmd"] = "/bin/ls", ["alimw.port"] = "80" } }, "software" })
  local did = world.machine.did
  t.equal({ did[1]:match("pkill %-TERM"), did[2], did[3], #did },
    { "pkill -TERM", "stop " .. name, "start " .. name, 3 })
end)

test("a node whose peer is lost too is recreated after an answer, or with --force", function(site)
  local name = TASK .. "tlog-hbase_tlog_"
  local function replace(force, options)
    local world = fake_site.world(fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
      answers = fake_site.run_scripts { ["/s/h1/a.sh"] = "docker run --name " .. name .. "1 hbase:1",
        ["/s/h1/b.sh"] = "docker run --name " .. name .. "2 hbase:1" } })
    world.force = force
    local run = driver.run(site, { "products.ark.drivers.replace", "arms", world,
      { name = name .. 1, component = "tlog-hbase", is_gone = true, labels = {} } }, options)
    return world.machine:container_state(name .. 1), run.asked[1]
  end
  t.equal({ replace(nil, { questions = { { "without its peers" } } }) }, { "gone", ("%s1 has lost its data, and %s2 is "
    .. "unhealthy or lost too: together they may have the only copy of some data. If a peer still has its data, "
    .. "recover that peer first, then resume. Recreate %s1 empty now, and accept the loss?")
    :format(name, name, name) })
  t.equal((replace(nil, { questions = { { "without its peers", "recreate it" } } })), "running")
  t.equal((replace("recreate")), "running")
end)

test("the registrators restart if no DNCS node ran, or with --force, although no domain is missed", function(site)
  local node, registrator = TASK .. "middleware-dncs_dncs_1", TASK .. "registrator_dncs_1"
  local function restarts(status, force)
    local world = fake_site.world(fake_site.machine { name = "h1", containers = {
      { name = node, status = status, answers = { any = function() return '{"doms": ["a"], "count": 1}' end } },
      { name = registrator, status = "running" } } })
    world.force = force
    driver.run(site, { RECOVER, "dncs", world, { name = node, labels = {} }, "software" })
    return world.machine.did[#world.machine.did] == "start " .. registrator
  end
  t.equal({ restarts "running", restarts "exited", restarts("running", "dncs-lost") }, { false, true, true })
end)
