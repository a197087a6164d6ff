-- What goes wrong with keepalived, made by hand, and found by status().
local lab = require "bindings.keepalived.lab.support"
local ops = require "ops"
local t = require "testing"
local test = t.test

-- VRRP 2 has authentication, and compares the interval. Further changes follow.
local function version2(password, ...)
  return { "vrrp_version 3", "vrrp_version 2", "advert_int 0.2",
    "advert_int 1\n  authentication {\n    auth_type PASS\n    auth_pass " .. password .. "\n  }", ... }
end

local function problem_of(pair, code)
  return lab.wait_problem(function() return pair:status() end, code)
end

test("different passwords: both hosts have the address", lab.mended(function()
  lab.with_conf { a = version2 "one", b = version2 "two" }
  local pair = lab.pair()
  local problem = problem_of(pair, "auth_differs")
  t.equal({ problem.severity, problem.members }, { "error", { "a", "b" } })
  t.equal(problem.text, "the hosts drop each other's adverts of VRID 51, because their password or kind of "
    .. "authentication differs. Give all hosts the same `authentication`; cluster:edit changes it on all of them")
  -- The daemons drop adverts from their start on; each takes the address only when it has waited for one in vain.
  ops.wait_until(function() return pair:status().split end, { every = "100ms", what = "both to have the address" })
  local failure = t.raises("keepalived.split_brain", lab.address .. " is on a and b at the same time",
    function() pair:find_holder() end)
  t.equal(failure.detail, { address = lab.address, holders = { "a", "b" } })
end))

test("different lists of addresses", lab.mended(function()
  lab.with_conf { a = version2 "one", b = version2("one", "(virtual_ipaddress {\n)", "%1    10.92.0.101/24\n") }
  t.equal(problem_of(lab.pair(), "addresses_differ").members, { "a", "b" })
  -- The lab kills its daemons, and knows nothing of this address.
  lab.b:run({ "ip", "addr", "del", "10.92.0.101/24", "dev", "eth0" }, { accept = "any" })
end))

test("different intervals", lab.mended(function()
  lab.with_conf { a = version2 "one", b = version2("one", "advert_int 1", "advert_int 2") }
  t.equal(problem_of(lab.pair(), "timing_differs").members, { "a", "b" })
end))

test("adverts that do not arrive", lab.mended(function()
  lab.lab("break", lab.group, "adverts-dropped")
  t.equal(problem_of(lab.pair(), "adverts_missing").members, { "a", "b" })
end))

test("a client that still has the other host in its ARP table", lab.mended(function()
  local pair = lab.pair()
  local other = lab.b:read({ "ip", "link", "show", "eth0" }).stdout:match "link/ether (%S+)"
  lab.c:run { "ip", "neigh", "replace", lab.address, "lladdr", other, "dev", "eth0", "nud", "reachable" }
  local status = pair:status { port = 22, from = lab.c }
  t.equal({ #status.problems, status.problems[1].code, status.problems[1].members }, { 1, "unreachable", { "a" } })
  pair.a:announce(lab.address)
  t.equal(pair:status({ port = 22, from = lab.c }).problems, {})
  t.raises("keepalived.not_holder", "b: the kernel does not serve " .. lab.address,
    function() pair.b:announce(lab.address) end)
  lab.a:run { "mv", "/usr/local/sbin/arping", "/usr/local/sbin/none" }
  local ok, failure = pcall(t.raises, "keepalived.no_arping", "a has no program arping",
    function() pair.a:announce(lab.address) end)
  lab.a:run { "mv", "/usr/local/sbin/none", "/usr/local/sbin/arping" }
  t.equal({ ok, ok or failure }, { true, true })
end))

test("a killed daemon leaves the address behind, and another host takes it as well", lab.mended(function()
  lab.lab("kill", "keepalived-a")
  local pair = lab.pair()
  local problem = problem_of(pair, "stale_address")
  t.equal({ problem.members, problem.text }, { { "a" }, "a: the kernel still has " .. lab.address .. ", and keepalived "
    .. "does not run: another host takes the address as well. Start keepalived there, or delete the address" })
  t.equal(pair.a:status().stale, { lab.address })
  ops.wait_until(function() return pair:status().split end, { every = "100ms", what = "both to have it" })
  t.raises("keepalived.in_use", nil, function() pair.b:delete_address(lab.address) end)
  pair.a:delete_address(lab.address)
  pair.a:delete_address(lab.address)
  t.equal({ pair.a:holds(lab.address), pair:find_holder() }, { false, "b" })
end))

test("a partner with nopreempt never takes over from failing scripts", lab.mended(function()
  lab.with_conf { a = { "fall 1", "fall 1\n  weight -30" }, b = { "state BACKUP", "state BACKUP\n  nopreempt" } }
  local problem = problem_of(lab.pair(), "never_takes_over")
  t.equal({ problem.severity, problem.members }, { "warning", { "a", "b" } })
end))

test("a weight below the difference of priorities", lab.mended(function()
  lab.with_conf { a = { "fall 1", "fall 1\n  weight -5" } }
  t.equal(problem_of(lab.pair(), "weight_too_small").text, "a has priority 95 in VI_1 with all scripts failing, and b "
    .. "has 90: the address stays. Set larger weights, or closer priorities")
end))

test("a script behind its instance is not watched", lab.mended(function()
  local script
  lab.a:edit("/etc/keepalived/keepalived.conf", function(text)
    text = text:gsub("vrrp_script check {.-\n}\n", function(block) script = block return "" end)
    return text .. script
  end)
  lab.lab("restart", "keepalived-a")
  t.equal(problem_of(lab.pair(), "not_tracked").members, { "a" })
end))

test("no router_id", lab.mended(function()
  lab.with_conf { a = { "  router_id lab%-a\n", "" } }
  t.equal(problem_of(lab.pair(), "no_router_id").members, { "a" })
end))
