-- keepalived on machines that no lab has: old versions, no root, no `ip`. The places answer in their words.
-- Also what every handle written in Lua does (declare.lua, module.handle), with Node as the example.
local keepalived = require "keepalived"
local machine = require "local"
local t = require "testing"
local test = t.test

local CONF = [[
global_defs {
  router_id old
}
vrrp_script check {
  script "/bin/check"
  weight -20
}
vrrp_instance VI_1 {
  state BACKUP
  interface eth0
  virtual_router_id 7
  priority 90
  virtual_ipaddress {
    192.0.2.9/24
  }
  track_script {
    check
  }
}
]]

local LINKS = "1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536\n2: eth0@if3: <BROADCAST,UP,LOWER_UP> mtu 1500\n"
  .. "3: eth1: <BROADCAST> mtu 1500\n"

-- What a look answers: each part behind its mark. `changes` replaces parts; false takes one away.
local function place_with(changes)
  local parts = { user = "0\n", pid = "41\n", enter = "\n", version = "1.3.5\n", ["conf-file"] = "/k.conf\n",
    ["config-id"] = "old\n", links = LINKS, addresses = "2: eth0    inet 192.0.2.9/24 scope global secondary eth0\n",
    ["file /k.conf"] = CONF, ["end"] = "" }
  for name, text in pairs(changes or {}) do parts[name] = text or nil end
  return { read = function()
    local text = "mark"
    for name, body in pairs(parts) do
      if name ~= "end" then text = text .. "\nmark " .. name .. "\n" .. body end
    end
    return { stdout = text .. (parts["end"] and "\nmark end\n" or ""), stderr = "", exit_code = 0 }
  end }
end

test("a handle written in Lua is no data", function()
  local node = keepalived.node(place_with())
  t.raises("data.unwritable", nil, function() require("data").to_json({ node = node }) end)
end)

local function status_with(changes) return keepalived.node(place_with(changes)):status() end

test("1.3.5 lists scripts inside of their instance", function()
  local status = status_with { ["keepalived.data"] = [[
------< VRRP Topology >------
 VRRP Instance = VI_1
 VRRP Version = 2
   State = MASTER
   Last transition = 1500000000 (Fri Jul 14 02:40:00 2017)
   Listening device = eth0
   Virtual Router ID = 7
   Priority = 90
   Advert interval = 1 sec
   Preempt = enabled
   Tracked scripts = 1
 VRRP Script = check
   Command = /bin/check
   Interval = 1 sec
   Weight = -20
   Rise = 1
   Full = 1
   Insecure = no
   Status = GOOD
   Interface weight -30
   Virtual IP = 1
     192.0.2.9/24 dev eth0 scope global
]] }
  t.equal(status.problems, {})
  t.equal(status.instances, { { name = "VI_1", state = "primary", since = 1500000000, interface = "eth0", vrid = 7,
    version = 2,
    priority = 90, advert_every = 1, preempt = true, scripts = { { name = "check", weight = -30, passing = true } },
    addresses = { { address = "192.0.2.9", interface = "eth0", present = true, excluded = false } } } })
end)

test("what is unknown is said, with its reason", function()
  local function why(changes)
    local status = status_with(changes)
    t.equal({ status.instances[1].state, #status.problems, status.problems[1].code }, { "unknown", 1, "no_details" })
    return (status.problems[1].text:gsub("^this machine: the daemon's own state is unknown: ", ""))
  end
  t.equal(why { version = "1.2.13\n" }, "version 1.2.13 cannot be queried: the query would kill the daemon")
  t.equal(why { user = "1000\n" }, 'only root may query the daemon; use the option as_user = "root"')
  t.equal(why { version = "\n" }, "its version is unknown, and up to 1.2.19 the query would kill the daemon")
  t.raises("keepalived.too_old", "this machine: version 1.2.13 cannot be queried: the query would kill the daemon",
    function() keepalived.node(place_with { version = "1.2.13\n" }):counters() end)
end)

test("an address that serves nobody does not count", function()
  local function holds(line)
    return keepalived.node(place_with { addresses = line .. "\n" }):holds "192.0.2.9"
  end
  t.equal({ holds "2: eth0    inet 192.0.2.9/32 scope global eth0\\  valid_lft forever",
    holds "1: lo    inet 192.0.2.9/32 scope global lo", holds "3: eth1    inet 192.0.2.9/24 scope global eth1" },
    { true, false, false })
  local place = place_with { addresses = "2: eth0    inet6 2001:db8::9/64 scope global tentative \\ valid_lft forever\n"
    .. "2: eth0    inet6 2001:db8::a/64 scope global \\ valid_lft forever\n" }
  t.equal({ keepalived.node(place):holds "2001:db8::9", keepalived.node(place):holds "2001:DB8:0:0::A/64" },
    { false, true })
end)

test("without `ip` the routes of the kernel tell its addresses", function()
  local place = place_with { links = false, addresses = false, routes = [[
Main:
  +-- 0.0.0.0/0 3 0 5
        |-- 127.0.0.1
           /32 host LOCAL
        |-- 192.0.2.0
           /24 link UNICAST
        |-- 192.0.2.9
           /32 host LOCAL
]] }
  t.equal({ keepalived.node(place):holds "192.0.2.9", keepalived.node(place):holds "192.0.2.0",
    keepalived.node(place):holds "127.0.0.1" }, { true, false, false })
end)

test("without `ip` the kernel's table of IPv6 addresses counts as well", function()
  local place = place_with { links = false, addresses = false, routes = "", inet6 =
    "20010db8000000000000000000000009 02 40 00 80     eth0\n20010db800000000000000000000000a 02 40 00 c0     eth0\n"
    .. "00000000000000000000000000000001 01 80 10 80       lo\n" }
  t.equal(keepalived.cluster({ a = place }):find_holder "2001:db8::9", "a")
  t.equal({ keepalived.node(place):holds "2001:db8::a", keepalived.node(place):holds "::1" }, { false, false })
end)

test("a file that this login cannot read is not empty", function()
  local node = keepalived.node(place_with { ["unreadable /k.conf"] = "", ["file /k.conf"] = "" })
  local text = 'this machine: /k.conf cannot be read by this login; use the option as_user = "root"'
  t.raises("keepalived.conf_missing", text, function() node:test_conf() end)
  t.raises("keepalived.conf_missing", text, function() node:edit(function() end) end)
end)

test("an answer that was cut off, or that a command did not give, is an error", function()
  t.raises("keepalived.no_answer", nil, function() status_with { ["end"] = false } end)
  t.raises("keepalived.no_answer", "this machine: `ip -o addr show` failed, so its addresses are unknown: ip: not here",
    function() status_with { addresses = "ip: not here\n", ["failed ip -o addr show"] = "" } end)
  t.raises("keepalived.no_answer", "this machine: this login cannot see the processes of others, so it is unknown "
    .. "whether keepalived runs", function() status_with { pid = "\n", hidden = "" } end)
  t.raises("keepalived.not_installed", "this machine: there is no program keepalived, and no such process",
    function() status_with { pid = "\n" } end)
end)

test("a handle keeps its state to itself, and names its methods", function()
  local node = keepalived.node(machine)
  t.equal({ tostring(node), type(node), getmetatable(node) }, { "keepalived of this machine", "userdata", "Node" })
  t.raises("usage.unknown_method", 'Node has no method "stauts"; did you mean "status"?', function() node:stauts() end)
  t.raises("usage.argument", "call it with a colon: Node:holds", function() node.holds "192.0.2.9" end)
  t.raises("usage.argument", "call it with a colon: Node:holds", function() node.holds({}, "192.0.2.9") end)
  t.raises("usage.read_only", "a script cannot set fields of a handle; keep the value in a local variable",
    function() node.place = 1 end)
  t.raises("usage.argument", nil, function() node:holds(7) end)
end)

test("a configuration that cannot be read is named, where the address is not", function()
  local pair = keepalived.cluster { a = place_with { ["unreadable /k.conf"] = "", ["file /k.conf"] = "" } }
  t.raises("keepalived.unknown", 'a: /k.conf cannot be read by this login; use the option as_user = "root"; '
    .. "or name the address", function() pair:find_holder() end)
  t.equal(pair:find_holder "192.0.2.9", "a")
end)

test("what is no place, and what is no name", function()
  t.raises("usage.argument", 'keepalived.node: argument 1 "place": expected a connection from ssh.connect or the '
    .. 'module `local`, got "db1"', function() keepalived.node "db1" end)
  t.raises("usage.argument", 'keepalived.cluster: a host cannot be named "status", which is a method; give it another '
    .. "name", function() keepalived.cluster { status = machine } end)
  local pair = keepalived.cluster { a = place_with(), b = keepalived.node(place_with()) }
  t.raises("usage.argument", 'the cluster has no host "c"; it has a, b', function() pair:wait_held_by "c" end)
  t.raises("keepalived.split_brain", "192.0.2.9 is on a and b at the same time", function() pair:find_holder() end)
end)
