-- Plans: every change is listed, none is made, and no password is shown.
-- opshost: any version
local lab = require "bindings.keepalived.lab.support"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

--- The plan of a script that has the cluster as `pair`.
local function plan_of(script)
  local path = machine.temp { type = "file" }
  local hosts = {}
  for i, name in ipairs { "a", "b" } do
    hosts[i] = ("%s = ssh.connect({ host = %q, user = 'root', key = %q, host_key = 'accept-new', known_hosts = %q })")
      :format(name, os.getenv("LAB_KEEPALIVED_" .. name:upper()), os.getenv "LAB_KEEPALIVED_SSH_KEY",
        os.getenv "HOME" .. "/known")
  end
  machine.write_file(path, 'local keepalived, ssh = require "keepalived", require "ssh"\n'
    .. "local pair = keepalived.cluster { " .. table.concat(hosts, ", ") .. " }\n" .. script)
  return machine.read(ops.shell("/proc/$PPID/exe plan " .. path .. " 2>&1"), { accept = "any" }).stdout
end

local function count(text, words)
  return select(2, text:gsub(words:gsub("%p", "%%%0"), ""))
end

test("an edit shows its diff without the password, a reload its signal", lab.mended(function()
  lab.write_conf("a", { "vrrp_version 3", "vrrp_version 2", "advert_int 0.2",
    "advert_int 1\n  authentication {\n    auth_type PASS\n    auth_pass abc1\n  }" })
  local before = lab.a:read_file "/etc/keepalived/keepalived.conf"
  local plan = plan_of [[
pair.a:edit(function(conf)
  conf:set({ "vrrp_instance VI_1", "priority" }, 120)
  conf:set({ "vrrp_instance VI_1", "authentication", "auth_pass" }, "xyz2")
end)
pair.a:reload()]]
  t.truthy(plan:find("+  priority 120", 1, true), plan)
  t.truthy(plan:find("kill -s HUP", 1, true), plan)
  t.truthy(plan:find("2 changes", 1, true), plan)
  t.truthy(not plan:find "abc1" and not plan:find "xyz2", plan)
  t.equal(lab.a:read_file "/etc/keepalived/keepalived.conf", before)
end))

test("a plan goes on where an earlier change mends the file", lab.mended(function()
  lab.write_conf("a", { "interface eth0", "interface eth9" })
  local plan = plan_of [[
pair.a:edit(function(conf) conf:set({ "vrrp_instance VI_1", "interface" }, "eth0") end)
pair.a:reload()]]
  t.truthy(plan:find("before change 1 the file is refused (a: keepalived would exit with this", 1, true), plan)
  t.truthy(plan:find("2 changes", 1, true), plan)
end))

test("a switch lists the stop and the start", lab.mended(function()
  lab.a:write_file("/etc/keepalived/down", "")
  lab.pair():wait_held_by("b", { steady = 0, every = "100ms" })
  lab.write_conf("a", { "state MASTER", "state BACKUP\n  nopreempt" })
  lab.a:delete "/etc/keepalived/down"
  lab.lab("restart", "keepalived-a")
  lab.pair().a:wait_backup()
  local plan = plan_of 'pair:switch "a"'
  t.equal({ count(plan, '"keepalived", "stop"'), count(plan, '"keepalived", "start"') }, { 1, 1 })
  t.equal(lab.pair():find_holder(), "b")
end))
