-- Hosts that are set up otherwise than the lab's pair: several daemons, containers, other paths, other interfaces.
local keepalived = require "keepalived"
local lab = require "bindings.keepalived.lab.support"
local ops = require "ops"
local t = require "testing"
local test = t.test

local CONF = "/etc/keepalived/keepalived.conf"

local function instance(name, vrid, address, priority)
  return ("vrrp_instance %s {\n  interface eth0\n  virtual_router_id %d\n  priority %d\n  advert_int 0.05\n"
    .. "  virtual_ipaddress {\n    %s\n  }\n}\n"):format(name, vrid, priority or 100, address)
end

local function conf_of(instances, globals)
  return "global_defs {\n  router_id c\n  vrrp_version 3\n" .. (globals or "") .. "}\n" .. instances
end

local ONE, TWO = instance("ONE", 81, "10.92.0.81/24"), instance("TWO", 82, "10.92.0.82/24")

local function wait_primary(node) return node:wait_primary { every = "100ms", timeout = "30s" } end

--- Runs fn(start) on host c. start(command) runs a daemon in the foreground of a shell; all are ended afterwards.
local function on_c(fn)
  return function()
    local pids = {}
    local ok, failure = pcall(fn, function(command)
      local name = "/run/test-" .. #pids
      local line = ("%s -n -P -p %s.pid -r %s-vrrp.pid >/dev/null 2>&1 & echo $!"):format(command, name, name)
      pids[#pids + 1] = lab.c:run({ "sh", "-c", line }).stdout:match "%d+"
      return tonumber(pids[#pids])
    end)
    for _, pid in ipairs(pids) do
      lab.c:run { "sh", "-c", 'kill $0; while grep -qs "^State:.[^Z]" /proc/$0/status; do sleep 0.05; done', pid }
    end
    lab.c:run { "sh", "-c", "rm -rf /etc/keepalived/*.conf /tmp/own /tmp/keepalived*" }
    if not ok then error(failure, 0) end
  end
end

test("the file chooses among two daemons", on_c(function(start)
  local second = "/etc/keepalived/second.conf"
  lab.c:write_file(CONF, conf_of(ONE))
  lab.c:write_file(second, conf_of(TWO))
  local one, two = keepalived.node(lab.c, { file = CONF }), keepalived.node(lab.c, { file = second })
  local first_pid = start "keepalived"
  t.equal({ wait_primary(one).pid, two:status().running }, { first_pid, false })
  local second_pid = start("keepalived -f " .. second)
  t.equal(wait_primary(two).pid, second_pid)
  two:edit(function(conf) conf:set({ "vrrp_instance TWO", "priority" }, 120) end)
  t.equal({ two:reload().instances[1].priority, one:status().instances[1].name }, { 120, "ONE" })
end))

test("a daemon with its own mounts has its own file", on_c(function(start)
  lab.c:write_file(CONF, conf_of(ONE))
  lab.c:run { "cp", "-a", "/etc/keepalived", "/tmp/own" }
  lab.c:write_file("/tmp/own/keepalived.conf", conf_of(instance("ONE", 81, "10.92.0.81/24", 120)))
  start [[unshare -m sh -c 'mount --bind /tmp/own /etc/keepalived && exec keepalived "$@"' sh]]
  local node = keepalived.node(lab.c)
  t.equal({ wait_primary(node).problems, node:conf().instances[1].priority }, { {}, 120 })
  t.raises("keepalived.edit", nil, function()
    node:edit(function(conf) conf:set({ "vrrp_instance ONE", "priority" }, 90) end)
  end)
  t.equal({ lab.c:read_file(CONF), node:reload().instances[1].priority }, { conf_of(ONE), 120 })
end))

test("a daemon outside of PATH tests with its own program", on_c(function(start)
  lab.c:write_file(CONF, conf_of(ONE))
  lab.c:run { "sh", "-c", "mkdir /tmp/own && cp /usr/sbin/keepalived /tmp/own" }
  start "/tmp/own/keepalived"
  local hidden = { read = function(command, options)
    return lab.c:read({ "unshare", "-m", "sh", "-c", 'mount --bind /dev/null /usr/sbin/keepalived && exec "$@"', "sh",
      unpack(command) }, options)
  end }
  wait_primary(keepalived.node(lab.c))
  local node = keepalived.node(hidden)
  local good, bad = node:test_conf(), node:test_conf((conf_of(ONE):gsub("eth0", "eth9")))
  t.equal({ good.tested_by, good.changed, bad.usable }, { "keepalived", {}, false })
end))

test("an address on lo, and a script named like a password", on_c(function(start)
  local text = instance("ONE", 81, "10.92.0.81/32 dev lo"):gsub("}\n$", "  track_script {\n    chk_password\n  }\n}\n")
  lab.c:write_file(CONF, conf_of('vrrp_script chk_password {\n  script "/bin/true"\n}\n' .. text,
    "  script_user root\n  enable_script_security\n"))
  start "keepalived"
  local node = keepalived.node(lab.c)
  t.equal({ wait_primary(node).problems, node:holds "10.92.0.81", node:reload().problems }, { {}, true, {} })
end))

test("an edit may add an include", on_c(function(start)
  lab.c:write_file(CONF, conf_of(ONE))
  lab.c:write_file("/etc/keepalived/two.conf", TWO)
  lab.c:write_file("/etc/keepalived/three.conf", "! empty\n")
  start "keepalived"
  local node = keepalived.node(lab.c)
  wait_primary(node)
  local text = "$DIR=${_PWD}\n" .. conf_of(ONE) .. "include ${DIR}/{two,three}.conf\n"
  t.equal(node:test_conf(text).notes, {})
  lab.c:write_file(CONF, text)
  t.equal(#node:reload({ timeout = "10s" }).instances, 2)
end))

test("dumps with other names", on_c(function(start)
  local globals = ({ keepalived = "  data_use_instance\n",
    keepalived23 = "  data_use_instance\n  state_dump_file /tmp/keepalived-state.txt\n" })[lab.group]
  lab.c:write_file(CONF, "instance own\n" .. conf_of(ONE, globals))
  start "keepalived"
  t.equal(wait_primary(keepalived.node(lab.c)).problems, {})
  t.equal(lab.c:list("/tmp", { match = "keepalived*" }), {})
end))

test("reloads that remove an instance, an address, or swap VRIDs", on_c(function(start)
  local three = instance("THREE", 83, "10.92.0.83/24\n    10.92.0.84/24")
  lab.c:write_file(CONF, conf_of(ONE .. TWO .. three))
  start "keepalived"
  local node = keepalived.node(lab.c)
  t.equal(wait_primary(node).problems, {})
  lab.c:write_file(CONF, conf_of(ONE .. instance("THREE", 83, "10.92.0.83/24")))
  t.equal({ node:reload().addresses, node:holds "10.92.0.82", node:holds "10.92.0.84" },
    { { "10.92.0.81", "10.92.0.83" }, false, false })
  lab.c:write_file(CONF, conf_of(instance("ONE", 83, "10.92.0.81/24") .. instance("THREE", 81, "10.92.0.83/24")))
  -- Some versions lose an address by this.
  local _, failure = ops.try(function() return node:reload() end, { "keepalived.address_lost" })
  t.equal(#wait_primary(node).addresses < 2, failure ~= nil)
end))

test("one VRID on two interfaces, and two VRIDs for one address", lab.mended(function()
  local other = instance("VI_2", 51, "10.93.0.100/24"):gsub("eth0", "second")
  local ok, failure = pcall(function()
    for i, name in ipairs { "a", "b" } do
      lab[name]:run { "sh", "-c", "ip link add second link eth0 up type macvlan mode bridge && ip address add 10.93.0."
        .. i .. "/24 dev second" }
    end
    lab.with_conf { a = { "$", other }, b = { "$", (other:gsub("priority 100", "priority 90")) } }
    t.equal(lab.pair():wait_held_by("a", { steady = "1s", every = "100ms" }).problems, {})
  end)
  for _, name in ipairs { "a", "b" } do lab[name]:run({ "ip", "link", "del", "second" }, { accept = "any" }) end
  if not ok then error(failure, 0) end
  lab.lab "mend"
  lab.with_conf { b = { "virtual_router_id 51", "virtual_router_id 52" } }
  t.equal(lab.wait_problem(function() return lab.pair():status() end, "vrid_differs").members, { "a", "b" })
end))
