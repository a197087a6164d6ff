-- cluster:switch and reloads on hosts that no lab has: several addresses, old versions, service managers that refuse.
local hosts = require "bindings.keepalived.fake_hosts"
local keepalived = require "keepalived"
local ops = require "ops"
local t = require "testing"
local test = t.test

local ONE, TWO = "192.0.2.9", "192.0.2.10"

--- The cluster, and its places.
local function cluster_of(list)
  local places = hosts.new(list)
  return keepalived.cluster(places), places
end

test("a switch that was interrupted is finished by the next one", function()
  local pair, places = cluster_of { a = { running = false }, b = { has = { ONE } } }
  t.equal(pair:switch("b", { timeout = "5s" }).members[1].status.running, true)
  t.equal({ places.a.did, places.b.did }, { { "start" }, {} })
  pair:switch "b"
  t.equal(places.a.did, { "start" })
end)

test("a host that would take the address back stays as it is", function()
  local old = { running = false, version = "1.3.5", state = "MASTER" }
  local pair, places = cluster_of { a = old, b = { has = { ONE } } }
  t.equal(pair:switch("b").problems[1].code, "not_running")
  t.equal(places.a.did, {})
end)

test("whatever fails after the stop leads to the start", function()
  local pair, places = cluster_of { a = { has = { ONE }, refuses = "start" }, b = {} }
  local ok = pcall(function() pair:switch("b", { timeout = "5s" }) end)
  t.equal({ ok, places.a.running, places.a.did }, { false, true, { "stop", "start", "start" } })
end)

test("a switch that is interrupted starts the old holder again", function()
  local pair, places = cluster_of { a = { has = { ONE } }, b = { is_deaf = true } }
  t.equal(pcall(ops.deadline, "500ms", function() pair:switch "b" end), false)
  t.equal({ places.a.running, places.a.did }, { true, { "stop", "start" } })
end)

test("a holder that could not start again is not stopped", function()
  local pair, places = cluster_of { a = { has = { ONE }, tests = "/.o\n(VI_1) non-existent interface eth9" }, b = {} }
  t.raises("keepalived.conf", "a: keepalived would exit with this configuration, and leave its addresses behind: "
    .. "(VI_1) non-existent interface eth9", function() pair:switch "b" end)
  t.equal(places.a.did, {})
end)

test("below 2.0 `state MASTER` takes the address at every start", function()
  local old = { has = { ONE }, version = "1.3.5", state = "MASTER" }
  local pair, places = cluster_of { a = old, b = { version = "1.3.5" } }
  t.raises("keepalived.would_return", "a has `state MASTER` in VI_1, and keepalived 1.3.5 takes the address with it at "
    .. "every start: the address would return to a", function() pair:switch "b" end)
  t.equal(places.a.did, {})
end)

test("several addresses: all of them count", function()
  local both = { ONE, TWO }
  local pair, places = cluster_of { a = { addresses = both, has = { ONE } }, b = { addresses = both, has = { TWO } } }
  t.raises("usage.argument", "the cluster has several addresses on different hosts (192.0.2.9, 192.0.2.10); name one",
    function() pair:switch "a" end)
  t.equal(pair:switch("a", { address = TWO, timeout = "5s" }).addresses,
    { { address = ONE, holders = { "a" } }, { address = TWO, holders = { "a" } } })
  t.equal({ places.a.did, places.b.did }, { {}, { "stop", "start" } })
  t.raises("usage.argument", "the cluster has no virtual address 192.0.2.7; it has 192.0.2.9, 192.0.2.10",
    function() pair:switch("a", { address = "192.0.2.7" }) end)
end)

test("the stop of a holder takes its other addresses too", function()
  local both = { ONE, TWO }
  local pair, places = cluster_of { a = { addresses = both, has = both }, b = { addresses = both, fault = TWO } }
  t.raises("keepalived.not_ready", "a has 192.0.2.10 as well, and no other host can take it: b: VI_2 is fault there",
    function() pair:switch("b", { address = ONE }) end)
  t.equal(places.a.did, {})
end)

test("a reload of a version that cannot be asked says what is unknown", function()
  local pair = cluster_of { a = { has = { ONE }, version = "1.2.13" } }
  local status = pair.a:reload()
  t.equal({ status.running, #status.problems, status.problems[1].code }, { true, 1, "no_details" })
end)

test("below 2.0 keepalived shows `nopreempt` though `state MASTER` overrides it", function()
  local pair = cluster_of { a = { has = { ONE }, version = "1.3.5", state = "MASTER" } }
  t.equal(pair.a:reload({ timeout = "2s", accept_changes = true }).running, true)
end)

test("a total outage is an error", function()
  local problems = cluster_of({ a = { running = false }, b = { running = false } }):status().problems
  local codes = {}
  for i, problem in ipairs(problems) do codes[i] = problem.code end
  t.equal(codes, { "not_running", "not_running", "no_holder" })
  t.equal(problems[1].text, "a: keepalived does not run, though there is /k.conf. Start it")
  t.equal(problems[3].text, "no host has 192.0.2.9, so clients cannot reach it: a is not running, b is not "
    .. "running. Start keepalived, or fix what prevents it from taking the address")
end)

test("a switch to a host that cannot be asked for its state", function()
  local pair, places = cluster_of { a = { has = { ONE }, version = "1.2.13" }, b = { version = "1.2.13" } }
  t.equal({ pair:switch("b").addresses[1].holders, places.a.did }, { { "b" }, { "stop", "start" } })
end)

test("a switch fails if the old holder takes the address as well", function()
  local pair = cluster_of { a = { has = { ONE }, takes_at_start = true }, b = {} }
  t.raises("keepalived.split_brain", ONE .. " is on a and b at the same time", function() pair:switch "b" end)
end)

test("a standby in FAULT is a warning", function()
  t.equal(cluster_of({ a = { has = { ONE } }, b = { fault = ONE } }):status().problems, { { code = "fault",
    severity = "warning", members = { "b" }, text = "b: VI_1 is in FAULT, so this host cannot take its addresses: "
    .. "check its interfaces, `unicast_src_ip` and the log of keepalived" } })
end)

test("an edit of all hosts that changes nothing stops nothing", function()
  local both = { ONE, TWO }
  local pair, places = cluster_of { a = { addresses = both, has = { ONE } }, b = { addresses = both, has = { TWO } } }
  t.equal(pair:edit(function(conf) conf:set({ "vrrp_instance VI_1", "priority" }, 100) end),
    { a = { changed = false }, b = { changed = false } })
  t.equal({ places.a.did, places.b.did }, { {}, {} })
end)
