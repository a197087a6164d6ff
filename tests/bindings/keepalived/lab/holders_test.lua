-- Changes that would lose or split the address are noticed, and those of a cluster are taken back.
-- opshost: any version
local lab = require "bindings.keepalived.lab.support"
local t = require "testing"
local test = t.test

local CONF = "/etc/keepalived/keepalived.conf"

local function texts() return { lab.a:read_file(CONF), lab.b:read_file(CONF) } end

--- An edit of all hosts that has to fail, and to leave all as it was.
local function taken_back(pair, code, message, change)
  lab.lab("stop", "keepalived-b")
  pair.b:start()
  local before = texts()
  t.raises(code, message .. ". All files have the old settings, and keepalived runs on a, b",
    function() pair:edit(change) end)
  local status = pair:status { port = 22, from = lab.c }
  t.equal({ texts(), status.problems, status.addresses[1].holders }, { before, {}, { "a" } })
end

test("an edit of all hosts with a script that fails", lab.with_services(function(pair)
  taken_back(pair, "keepalived.address_lost", "a: after the reload VI_1 is in FAULT: the script check fails",
    function(conf) conf:set({ "vrrp_script check", "script" }, '"/usr/bin/false"') end)
end))

test("an edit of all hosts with a wrong peer", lab.with_services(function(pair)
  taken_back(pair, "keepalived.split_brain", lab.address .. " is on a and b at the same time", function(conf)
    conf:delete { "vrrp_instance VI_1", "unicast_peer" }
    conf:set({ "vrrp_instance VI_1", "unicast_peer", os.getenv "LAB_KEEPALIVED_C" }, true)
  end)
end))

test("an edit of all hosts that only the standby cannot run", lab.with_services(function(pair)
  taken_back(pair, "keepalived.address_lost", "b: VI_1 is in FAULT now: the script check fails", function(conf)
    if conf:get({ "global_defs", "router_id" })[1] == "lab-b" then
      conf:set({ "vrrp_script check", "script" }, '"/usr/bin/false"')
    end
  end)
end))

test("a host that was in FAULT before does not stop a change", lab.with_services(function(pair)
  lab.b:write_file("/etc/keepalived/down", "")
  lab.lab("stop", "keepalived-b")
  pair.b:start()
  t.equal(lab.wait_problem(function() return pair:status() end, "fault").members, { "b" })
  t.equal(pair.b:reload().instances[1].state, "fault")
  t.equal(pair:edit(function(conf) conf:set({ "vrrp_instance VI_1", "advert_int" }, 0.1) end).b.changed, true)
end))

test("a reload that ends in FAULT", lab.mended(function()
  lab.write_conf("a", { "unicast_src_ip %S+", "unicast_src_ip 10.92.0.77" })
  t.raises("keepalived.conf", "a: keepalived would alter or ignore a part of the configuration: the host does "
    .. "not have the `unicast_src_ip` 10.92.0.77, so VI_1 may go into FAULT", function() lab.pair().a:reload() end)
  if lab.group == "keepalived23" then t.skip "this version also sends adverts from an address that it does not have" end
  t.raises("keepalived.address_lost", nil, function() lab.pair().a:reload { accept_changes = true } end)
end))

test("an edit refuses only the changed lines that it adds", lab.mended(function()
  lab.write_conf("a", { "  priority 100\n", "%0  nat_mask 255.0.0.0\n" })
  local a = lab.pair().a
  a:edit(function(conf) conf:set({ "global_defs", "vrrp_garp_master_refresh" }, 60) end)
  t.equal(a:reload().running, true)
  local failure = t.raises("keepalived.conf", nil, function()
    a:edit(function(conf) conf:set({ "vrrp_instance VI_1", "priority" }, 300) end)
  end)
  t.truthy(not failure.message:find "nat_mask", failure.message)
end))

test("routes and rules that keepalived only comments on are not refused", lab.mended(function()
  lab.write_conf("a", { "  track_script", "  virtual_routes {\n    192.0.2.0/24 via 10.92.0.1\n  }\n"
    .. "  virtual_rules {\n    from 10.92.0.100 table 5\n  }\n%0" })
  local a = lab.pair().a
  t.equal({ a:test_conf().changed, #a:reload().instances[1].addresses }, { {}, 1 })
  lab.write_conf("a", { "  virtual_routes.-  track_script", "  track_script" })
  a:reload()
end))
