-- What is seen of healthy hosts: the kernel, the daemon, scripts, counters; and waits.
local keepalived = require "keepalived"
local lab = require "bindings.keepalived.lab.support"
local t = require "testing"
local test = t.test

test("a host says who it is: kernel, daemon and script", function()
  local status = keepalived.node(lab.a):status()
  local instance = status.instances[1]
  t.equal({ status.running, status.addresses, status.stale, status.problems }, { true, { lab.address }, {}, {} })
  t.truthy(status.version:find "^%d+%.%d+%.%d+$", status.version)
  t.equal({ instance.name, instance.vrid, instance.interface, instance.state, instance.priority,
    instance.effective_priority, instance.preempt, instance.version, instance.advert_every },
    { "VI_1", 51, "eth0", "primary", 100, 100, true, 3, 0.2 })
  t.equal(instance.addresses, { { address = lab.address, interface = "eth0", present = true, excluded = false } })
  t.equal(instance.scripts, { { name = "check", passing = true, weight = 0 } })
  t.truthy(math.abs(instance.since - os.time()) < 3600, instance.since)
end)

test("the backup names the primary", function()
  local instance = keepalived.node(lab.b):status().instances[1]
  t.equal({ instance.state, instance.heard_from, instance.heard_priority, instance.addresses[1].present },
    { "backup", os.getenv "LAB_KEEPALIVED_A", 100, false })
end)

test("without details no signal is sent, and the state is unknown", function()
  -- A daemon that another test has frozen writes its dump later, when nobody waits for it.
  lab.a:run { "sh", "-c", "rm -f /tmp/keepalived*; touch /tmp/keepalived.data" }
  local status = keepalived.node(lab.a):status { details = false }
  t.equal({ status.running, status.addresses, status.instances[1].state }, { true, { lab.address }, "unknown" })
  t.equal(lab.a:stat("/tmp/keepalived.data").size, 0)
  lab.a:delete "/tmp/keepalived.data"
end)

test("dump files that were there stay, and others are removed", function()
  local function left() return lab.a:read({ "sh", "-c", "cd /tmp; echo keepalived*" }).stdout end
  lab.a:run { "sh", "-c", "echo old >/tmp/keepalived.data; echo old >/tmp/keepalived_check.data" }
  t.equal(keepalived.node(lab.a):status().instances[1].state, "primary")
  t.equal(left(), "keepalived.data keepalived_check.data\n")
  lab.a:run { "rm", "/tmp/keepalived.data", "/tmp/keepalived_check.data" }
  keepalived.node(lab.a):status()
  t.equal(left(), "keepalived*\n")
end)

test("holds asks the kernel alone, in any spelling", function()
  t.equal({ keepalived.node(lab.a):holds(lab.address), keepalived.node(lab.b):holds(lab.address .. "/24"),
    keepalived.node(lab.a):holds "127.0.0.1" }, { true, false, false })
end)

test("counters: adverts go out, and come in", function()
  local a, b = keepalived.node(lab.a):counters()[1], keepalived.node(lab.b):counters()[1]
  t.equal({ a.name, a.adverts_sent > 0, b.adverts_received > 0, b.auth_errors }, { "VI_1", true, true, 0 })
end)

test("a cluster knows its holder", function()
  local pair = lab.pair()
  t.equal({ pair:find_holder(), pair:find_holder(lab.address), pair:find_holder "10.92.0.99" }, { "a", "a", nil })
  local status = pair:status { port = 22 }
  t.equal({ status.split, status.problems, status.addresses, status.members[2].name },
    { false, {}, { { address = lab.address, holders = { "a" } } }, "b" })
  t.equal({ tostring(pair), tostring(pair.a) }, { "keepalived of a, b", "keepalived of host 10.92.0.11" })
end)

test("a host that cannot be asked is not nobody", lab.mended(function()
  local pair = keepalived.cluster({ a = lab.host "a", b = lab.b }, { timeout = "10s" })
  pair.a:holds(lab.address)
  lab.lab("cut", os.getenv "LAB_KEEPALIVED_A" .. ":22")
  local failure = t.raises("keepalived.unknown", nil, function() pair:find_holder "10.92.0.99" end)
  t.truthy(failure.message:find("^a cannot be queried, and may have the address: "), failure.message)
  local status = pair:status()
  t.equal({ status.members[1].status, status.problems[1].code }, { nil, "no_answer" })
end))

test("the address moves with a failing script, and waits see it", lab.mended(function()
  local pair = lab.pair()
  lab.a:write_file("/etc/keepalived/down", "")
  local status = pair:wait_held_by("b", { port = 22, steady = "500ms", every = "100ms" })
  t.equal(status.addresses, { { address = lab.address, holders = { "b" } } })
  t.equal(pair.b:wait_primary().instances[1].state, "primary")
  t.equal(pair.a:status().instances[1].scripts, { { name = "check", passing = false, weight = 0 } })
  t.raises("wait.timeout", 'waited 5s for a to have no failing script; last seen: "not passing: check"',
    function() pair.a:wait_scripts_passing { timeout = "5s", every = "50ms" } end)
  lab.a:delete "/etc/keepalived/down"
  pair.a:wait_scripts_passing()
  pair.b:wait_backup()
end))
