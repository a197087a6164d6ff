-- Changes: edit, reload, start and stop of one host; edit and switch of a cluster.
local lab = require "bindings.keepalived.lab.support"
local ops = require "ops"
local t = require "testing"
local test = t.test

local CONF = "/etc/keepalived/keepalived.conf"
local PRIORITY = { "vrrp_instance VI_1", "priority" }

test("edit and reload: the daemon runs with the new priority, and keeps the address", lab.mended(function()
  local a = lab.pair().a
  local result = a:edit(function(conf) conf:set(PRIORITY, 120) end, { backup = ".bak" })
  t.truthy(result.diff:find("\n-  priority 100\n+  priority 120\n", 1, true), result.diff)
  t.truthy(lab.a:read_file(CONF .. ".bak"):find "priority 100", "backup")
  t.equal(a:status().instances[1].priority, 100)
  t.equal(a:reload().instances[1].priority, 120)
  t.equal(a:edit(function(conf) conf:set(PRIORITY, 120) end), { changed = false })
  t.equal({ a:holds(lab.address), a:reload().instances[1].state }, { true, "primary" })
end))

test("a configuration that would end the daemon is refused, and the address stays", lab.mended(function()
  local a = lab.pair().a
  local before = lab.a:read_file(CONF)
  local failure = t.raises("keepalived.conf", nil, function()
    a:edit(function(conf) conf:set({ "vrrp_instance VI_1", "interface" }, "eth9") end)
  end)
  t.truthy(failure.message:find("^a: keepalived would exit with this configuration, and leave its addresses behind: "),
    failure.message)
  t.equal({ failure.detail.usable, failure.detail.tested_by, lab.a:read_file(CONF) }, { false, "keepalived", before })
  lab.write_conf("a", { "interface eth0", "interface eth9" })
  t.equal(a:test_conf().usable, false)
  t.raises("keepalived.conf", nil, function() a:reload() end)
  t.equal({ a:holds(lab.address), a:status().running }, { true, true })
  t.equal(lab.a:list("/etc/keepalived", { match = ".opshost*" }), {})
end))

test("a line that keepalived would read otherwise needs a word", lab.mended(function()
  local a = lab.pair().a
  lab.write_conf("a", { "priority 100", "priority 100\n  priorty 100" })
  local failure = t.raises("keepalived.conf", nil, function() a:reload() end)
  t.equal(failure.detail.usable, true)
  t.truthy(failure.message:find("Unknown keyword 'priorty'", 1, true), failure.message)
  t.equal(a:reload({ accept_changes = true }).running, true)
end))

test("a setting that a reload drops in silence is named", lab.mended(function()
  local a = lab.pair().a
  lab.write_conf("a", { "  script_user root\n", "" })
  if lab.group == "keepalived21" then  -- takes root again
    t.equal(#a:reload({ accept_changes = true }).instances[1].scripts, 1)
    return
  end
  local failure = t.raises("keepalived.not_applied", nil, function()
    a:reload { timeout = "2s", accept_changes = true }
  end)
  t.equal(failure.detail, { instance = "VI_1", setting = "track_script", wanted = "check", running = "none" })
end))

test("a setting that counts at the start alone", lab.mended(function()
  lab.write_conf("a", { "global_defs {", "instance other\nglobal_defs {" })
  t.raises("keepalived.needs_restart", "a: `instance` is other in the file, and keepalived runs with none: it refuses "
    .. "a reload", function() lab.pair().a:reload() end)
  lab.write_conf("a", { "instance other\nglobal_defs {", "global_defs {\n  nftables other" })
  t.raises("keepalived.needs_restart", "a: `nftables` is other in the file, and keepalived runs with none: it refuses "
    .. "a reload", function() lab.pair().a:reload() end)
end))

test("a short password is in no diff", lab.mended(function()
  lab.write_conf("a", { "advert_int 0.2",
    "advert_int 0.2\n  authentication {\n    auth_type PASS\n    auth_pass abc1\n  }" })
  local result = lab.pair().a:edit(function(conf)
    conf:set({ "vrrp_instance VI_1", "authentication", "auth_pass" }, "xyz2")
    conf:set(PRIORITY, 101)
  end, { accept_changes = true })
  t.truthy(result.diff:find("priority 101", 1, true), result.diff)
  t.truthy(not result.diff:find "abc1" and not result.diff:find "xyz2", result.diff)
end))

test("stop returns when the address is gone, start when the daemon knows its state", lab.with_services(function(pair)
  lab.lab("stop", "keepalived-a")
  local status = pair.a:start()
  t.equal({ status.running, status.instances[1].state == "starting" }, { true, false })
  pair:wait_held_by("a", { steady = 0, every = "100ms" })
  status = pair.a:stop()
  t.equal({ status.running, status.addresses }, { false, {} })
  t.equal(pair.a:stop().running, false)
end))

test("an edit of all hosts: the other one never takes the address", lab.with_services(function(pair)
  local password = { "vrrp_version 3", "vrrp_version 2", "advert_int 0.2",
    "advert_int 1\n  authentication {\n    auth_type PASS\n    auth_pass one\n  }" }
  lab.with_conf { a = password, b = password }
  lab.lab("stop", "keepalived-b")
  pair.b:start()
  pair:wait_held_by("a", { steady = 0, every = "100ms" })
  local edits = pair:edit(function(conf)
    conf:set({ "vrrp_instance VI_1", "authentication", "auth_pass" }, "two")
  end)
  t.equal({ edits.a.changed, edits.b.changed }, { true, true })
  local status = pair:wait_held_by("a", { steady = "3s", every = "200ms" })
  t.equal({ status.split, status.problems, pair.b:counters()[1].became_primary }, { false, {}, 0 })
end))

test("an edit that one host refuses changes none", lab.mended(function()
  local pair = lab.pair()
  local before = lab.b:read_file(CONF)
  t.raises("keepalived.conf", nil, function()
    pair:edit(function(conf) conf:set({ "vrrp_instance VI_1", "interface" }, "eth9") end)
  end)
  t.equal({ pair.a:status().running, pair.b:status().running, pair:find_holder(), lab.b:read_file(CONF) },
    { true, true, "a", before })
end))

test("switch: there and back", lab.with_services(function(pair)
  t.raises("keepalived.would_return", "a has priority 100 in VI_1 and no `nopreempt`, and b has 90: the address would "
    .. "return to a", function() pair:switch "b" end)
  for _, name in ipairs { "a", "b" } do
    lab.write_conf(name, { "state %u+", "state BACKUP\n  nopreempt" })
    lab.lab("stop", "keepalived-" .. name)
  end
  pair.a:start()
  pair:wait_held_by("a", { steady = 0, every = "100ms" })
  pair.b:start()
  t.equal(pair:switch("b").addresses[1].holders, { "b" })
  t.equal({ pair.a:status().running, pair:find_holder() }, { true, "b" })
  t.equal(pair:switch("a").addresses[1].holders, { "a" })
  t.equal(pair:switch("a").addresses[1].holders, { "a" })
  lab.b:write_file("/etc/keepalived/down", "")
  ops.wait_until(function() return pair.b:status().instances[1].state == "fault" end, { every = "100ms" })
  t.raises("keepalived.not_ready", "b cannot take the address: the script check of VI_1 fails there",
    function() pair:switch "b" end)
end))
