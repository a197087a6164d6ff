-- What a file means depends on the version of keepalived. The expectations are what 1.3.5, 2.2.7 and 2.3.4 do.
local hosts = require "bindings.keepalived.fake_hosts"
local keepalived = require "keepalived"
local t = require "testing"
local test = t.test

local CONF = [[
global_defs {
  router_id a
}
vrrp_script check {
  script "/bin/true"
}
vrrp_instance VI_1 {
  interface eth0
  virtual_router_id 1
  track_script {
    check
  }
  virtual_ipaddress {
    192.0.2.9/24
  }
}
]]

--- The text with pairs of a Lua pattern and its replacement.
local function changed(...)
  local text, changes = CONF, { ... }
  for i = 1, #changes, 2 do
    local count
    text, count = text:gsub(changes[i], changes[i + 1], 1)
    assert(count == 1, changes[i])
  end
  return text
end

local function node_with(version, text, more)
  local host = more or {}
  host.version, host.conf = version, text
  return keepalived.node(hosts.new({ a = host }).a)
end

local function verdict(version, text)
  local result = node_with(version, text):test_conf()
  return not result.usable and "fatal" or #result.changed > 0 and "changed" or "fine"
end

local function codes(conf)
  local list = {}
  for i, problem in ipairs(conf.problems) do list[i] = problem.code end
  return list
end

local PEER = "%0\n  unicast_peer {\n    192.0.2.2\n  }"

test("files that cost 1.3.5 its address", function()
  for name, text in pairs {
    glued = changed("track_script {", "track_script{"),
    glued_addresses = changed("virtual_ipaddress {", "virtual_ipaddress{"),
    one_line = changed("{\n    (192.0.2.9/24)\n  }", "{ %1 }"),
    script_in_one_line = changed("{\n    check\n  }", "{ check }"),
    definition = changed("192.0.2.9/24", "$VIP", "^", "$VIP=192.0.2.9/24\n"),
    include = CONF .. "include conf.d/*.conf\n",
  } do
    t.equal({ name, verdict("1.3.5", text), verdict("2.2.7", text) }, { name, "fatal", "fine" })
  end
  t.equal(verdict("1.3.5", changed("router_id a", "%0\n  vrrp_strict", "interface eth0", PEER)), "fatal")
  local part = { parts = { "file /part.conf" } }
  t.equal({ node_with("1.3.5", CONF .. "include /part.conf\n", part):test_conf().usable,
    node_with("1.3.5", CONF .. "include ${_PWD}/part.conf\n", { parts = part.parts }):test_conf().usable },
    { true, false })
  t.equal(verdict("1.3.5", changed("/24", "%0 dev eth9")), "fatal")
  t.equal(verdict("1.3.5", changed("interface eth0", "%0\n  track_process {\n    p\n  }")), "fatal")
  t.equal(node_with("1.3.5", changed("track_script {", "track_script{")):test_conf().fatal[1],
    "/k.conf: line 14: keepalived 1.3.5 does not read the address 192.0.2.9/24 of VI_1, because of a line that needs a "
    .. "newer version")
end)

test("files with which 1.3.5 keeps its address", function()
  t.equal(verdict("1.3.5", CONF), "fine")
  t.equal(verdict("1.3.5", changed("router_id a", "%0\n  notification_email { root@localhost }")), "fine")
  t.equal(verdict("1.3.5", changed("VI_1 {", "VI_1\n{")), "fine")
  t.equal(verdict("1.3.5", changed("    check", "    other")), "changed")
  local last = changed("  track_script {\n    check\n  }\n", "", "}\n$", "  track_script{\n    check\n  }\n}\n")
  t.equal(node_with("1.3.5", last):test_conf().changed[2], "/k.conf: line 13: keepalived 1.3.5 does not read the line "
    .. "as it is written. Give each statement and each } a line of its own, and put a blank before each {")
  t.equal({ verdict("1.3.5", last), node_with("1.3.5", last):conf().instances[1].scripts }, { "changed", {} })
end)

test("1.3.5 reads lines for one host only with -i", function()
  local text = changed("  interface eth0", "%0\n@a priority 150")
  local function priority(version, parts)
    return node_with(version, text, { parts = parts }):conf().instances[1].priority
  end
  t.equal({ priority("1.3.5", { "no-config-id" }), priority("1.3.5", {}), priority("2.2.7", { "no-config-id" }) },
    { 100, 150, 150 })
end)

test("a daemon whose VRRP process has ended", function()
  local status = node_with("1.3.5", CONF, { has = { "192.0.2.9" }, parts = { "no-vrrp" }, is_mute = true }):status()
  t.equal({ codes(status), status.stale }, { { "vrrp_ended", "stale_address" }, { "192.0.2.9" } })
end)

test("lines that newer versions accept", function()
  for version, text in pairs {
    ["2.3.0"] = changed("router_id a", "%0\n  vrrp_strict false", "interface eth0", PEER),
    ["2.3.2"] = changed('"/bin/true"', "%0\n  interval 0.5"),
    ["2.2.5"] = changed("interface eth0", PEER) .. changed("^.-vrrp_instance VI_1", "vrrp_instance VI_2",
      "interface eth0", PEER, "192.0.2.2", "192.0.2.3", "192.0.2.9", "192.0.2.10"),
  } do
    t.equal({ version, verdict(version, text), verdict("2.1.5", text) ~= "fine" }, { version, "fine", true })
  end
  t.equal(keepalived.from_conf(changed('"/bin/true"', "%0\n  interval 0.5")).scripts[1].interval, 0.5)
end)

test("IPv6 has VRRP 3 unless the instance says otherwise", function()
  local function version(...)
    return keepalived.from_conf(changed("192.0.2.9/24", "fe80::9/64", ...)).instances[1].version
  end
  t.equal({ version(), version("interface eth0", "%0\n  version 2"),
    version("interface eth0", "%0\n  version 2", "router_id a", "%0\n  vrrp_strict") }, { 3, 2, 3 })
end)

test("a script with a weight is dropped where the priority must not change", function()
  local weighted = changed('"/bin/true"', "%0\n  weight -5")
  local group = "vrrp_sync_group G {\n  group {\n    VI_1\n  }\n%s}\n"
  t.equal(keepalived.from_conf(weighted .. group:format "").problems[1].text, 'keepalived ignores the script "check", '
    .. 'because it has a weight and "VI_1" is in the vrrp_sync_group "G"; add `sync_group_tracking_weight` to the '
    .. "group, or delete the weight")
  t.equal(codes(keepalived.from_conf(weighted .. group:format "  sync_group_tracking_weight\n")), {})
  t.equal(codes(keepalived.from_conf((weighted:gsub("interface eth0", "%0\n  priority 255")))), { "not_tracked" })
end)

test("a test that cannot be run is no test", function()
  local host = { tests = "/.o\nnot found\n", test_exit = 127 }
  local result = node_with("2.2.7", changed("eth0", "eth9"), host):test_conf()
  t.equal({ result.tested_by, result.fatal, result.changed },
    { "opshost", { "the interface eth9 of VI_1 does not exist" }, {} })
end)
