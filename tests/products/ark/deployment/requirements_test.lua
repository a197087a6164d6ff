-- Each of the 23 requirements on the environment: met, and not met. What a host says is made up.
local findings = require "ark.lib.deployment.findings"
local ipv4 = require "ark.lib.deployment.ipv4"
local requirements = require "ark.lib.deployment.requirements"
local site = require "ark.deployment.site"
local survey = require "ark.lib.deployment.survey"
local sysctl = require "ark.lib.deployment.sysctl"
local t = require "testing"
local test = t.test

local function changed(record, changes)
  local copy = {}
  for name, value in pairs(record) do copy[name] = value end
  for name, value in pairs(changes or {}) do copy[name] = value end
  return copy
end

-- What a host says that meets everything.
local function good(changes)
  return changed({
    user = "admin", has_sudo = true, has_password = true, architecture = "x86_64",
    release = "CentOS Linux release 7.2.1511 (Core)",
    host_name = "one", interface = "eth0", addresses = { "203.0.113.1" }, selinux = "disabled",
    selinux_config = "disabled", firewalls = { running = {}, enabled = {}, is_known = true },
    settings = { ["net.ipv4.ip_forward"] = 1, ["vm.max_map_count"] = 262144 },
    lasting = {
      { file = "/etc/sysctl.conf", key = "net.ipv4.ip_forward", value = "1" },
      { file = "/etc/sysctl.d/90-ark.conf", key = "vm.max_map_count", value = "300000" },
    },
    disks = { sum = 2.4e12, largest = 2e12 }, raid = { raid10 = true }, has_web_server = true,
    packages = { telnet = "installed", sshpass = "available" }, sms = "yes", mail = "yes", has_ping = true,
    reaches_gateway = true, clock_offset = 0.2,
  }, changes)
end

local ABOUT = {
  mode = "physical", ntp = "ntp.test", gateway = "198.51.100.14", subnet = ipv4.subnet "198.51.100.0/28",
  sms = "sms.test 80", mail = "mail.test 25",
}

local function machines(...)
  local list = {}
  for i, size in ipairs { ... } do
    list[i] = { name = "test" .. i, seen = size > 0 and { disks = { sum = size } } or nil }
  end
  return list
end

local function others(changes)
  return changed({
    used = { "198.51.100.14" }, has_arms = true, drds_test = machines(2e11, 2e11), edas_test = machines(1e11, 1e11),
    database = { version = "5.7.30", charset = "utf8mb4", lower_case = 1 },
  }, changes)
end

-- The states of a requirement on two hosts, one as made up here, and what was seen on it.
local function judge(number, changes, about, around)
  local world = {
    about = changed(ABOUT, about), others = others(around),
    hosts = {
      { name = "one", groups = { "all", site.groups.arms }, seen = good(changes) },
      { name = "two", groups = { "all" }, seen = good { host_name = "two" } },
      { name = "three", groups = { "all" }, seen = good { host_name = "three" } },
    },
  }
  for _, row in ipairs(findings.judge(world)) do
    if row.requirement.number == number then return row.cells[1].state, row.cells[1].seen, row.cells[2].state end
  end
  return nil
end

local function is(number, state, seen, changes, about, around)
  local got, what = judge(number, changes, about, around)
  t.equal({ number, got, got ~= "ok" and what or nil }, { number, state, seen })
end

test("28 requirements, each with a name and a question where a person may have to tell", function()
  for i, one in ipairs(requirements.list) do
    t.equal(one.number, i)
    if not one.look then t.truthy(one.question, one.name) end
  end
  t.equal(#requirements.list, 28)
end)

test("a good host meets all that a machine can tell", function()
  local of_person = { [10] = true, [11] = true, [12] = true, [14] = true, [15] = true, [17] = true, [20] = true }
  for number = 1, 23 do t.equal({ number, (judge(number)) }, { number, of_person[number] and "ask" or "ok" }) end
  t.equal({ judge(22) }, { "ok", "the largest disk has 2.0 TB", "-" })
end)

test("24 to 28: the kernel is required, the rest only recommended", function()
  local function check(number, mode, seen, groups)
    return { requirements.list[number].look({ seen = seen, groups = groups or {} }, { about = { mode = mode } }) }
  end
  t.equal(check(24, "virtual", { kernel = "3.10.0-327.el7.x86_64" })[1], "ok")
  t.equal(check(24, "virtual", { kernel = "3.8.13" }), { "fail", "3.8.13" })
  t.equal(check(25, "virtual", { cores = 8 }), { "ok" })
  t.equal(check(25, "physical", { cores = 8 }), { "warn", "8 of 56 cores" })
  t.equal(check(26, "physical", { memory_kib = 188 * 2 ^ 20 }), { "ok" })
  t.equal(check(26, "physical", { memory_kib = 188 * 2 ^ 20 }, { "ark_arms" }), { "warn", "188 of 384 GiB" })
  t.equal(check(27, "virtual", { disk_kib = 40 * 2 ^ 20 }), { "warn", "40 of 300 GiB" })
  t.equal(check(28, "physical", {}), { "-" })
  t.equal(check(28, "physical", { docker = "Docker version 1.11.1, build 5604cbe",
    openvswitch = "ovs-vsctl (Open vSwitch) 2.5.0" }), { "warn", "openvswitch 2.5.0 instead of 2.3.2" })
  for number = 24, 27 do t.equal(check(number, "virtual", {}), { "warn", "unknown" }) end
end)

test("1 to 3: system, packages, clock", function()
  is(1, "fail", "CentOS Linux release 7.1.1503 (Core)", { release = "CentOS Linux release 7.1.1503 (Core)" })
  is(1, "ok", nil, { release = "Red Hat Enterprise Linux Server release 7.9 (Maipo)" })
  is(1, "fail", "Debian GNU/Linux 12 (bookworm)", { release = "Debian GNU/Linux 12 (bookworm)" })
  is(1, "fail", "a machine of type aarch64", { architecture = "aarch64" })
  is(1, "ask", "CentOS Linux release 8.1.1911 (Core); the guide says 7.2 in one place, and 7.2 and later in another",
    { release = "CentOS Linux release 8.1.1911 (Core)" })
  is(1, "ask", "httpd is missing, as after a minimal installation", { has_web_server = false })
  is(2, "fail", "yum has no telnet and no sshpass", { packages = {} })
  is(2, "ask", "yum did not answer within a minute", { packages = { telnet = "installed", sshpass = "unknown" } })
  is(3, "fail", "its clock is 5 s behind", { clock_offset = -5.2 })
  is(3, "fail", "ntp.test does not answer as an NTP server", { clock_offset = false })
  local world = { about = { mode = "virtual" }, others = {}, hosts = { { name = "one", groups = {}, seen = good() } } }
  t.equal(findings.judge(world)[3].cells[1], { state = "ask", seen = "name the NTP server with --ntp" })
end)

test("4 to 8: login, firewall, SELinux, names", function()
  is(4, "fail", "the login is root", { user = "root" })
  is(4, "fail", "the login is other, elsewhere admin", { user = "other" })
  is(4, "fail", "sudo does not accept the login; if it wants a password, set ssh_as_user_password in the inventory",
    { has_sudo = false })
  is(4, "ask", "its password was not tried, and the installer uses one for all hosts", { has_password = false })
  is(5, "fail", "firewalld runs", { firewalls = { running = { "firewalld" }, enabled = {}, is_known = true } })
  is(5, "fail", "iptables starts at boot", { firewalls = { running = {}, enabled = { "iptables" }, is_known = true } })
  is(6, "fail", "it is enforcing", { selinux = "enforcing" })
  is(6, "fail", "it is enforcing after a boot", { selinux = "permissive", selinux_config = "enforcing" })
  is(6, "ok", nil, { selinux = "permissive" })
  is(7, "fail", "it is called localhost.localdomain", { host_name = "localhost.localdomain" })
  is(7, "fail", "two is called two, too", { host_name = "two" })
  is(8, "fail", "em1, elsewhere eth0", { interface = "em1" })
end)

test("9 and 23: kernel parameters, now and after a boot", function()
  local function settings(forward, count)
    return { settings = { ["net.ipv4.ip_forward"] = forward, ["vm.max_map_count"] = count } }
  end
  is(9, "fail", "net.ipv4.ip_forward is 0", settings(0, 262144))
  is(9, "fail", "it is lost at boot", { lasting = {} })
  is(9, "fail", "/etc/sysctl.conf sets another value at boot", { lasting = {
    { file = "/etc/sysctl.conf", key = "net.ipv4.ip_forward", value = "0" },
    { file = "/etc/sysctl.d/90-ark.conf", key = "net.ipv4.ip_forward", value = "1" },
  } })
  is(23, "fail", "vm.max_map_count is 65530", settings(1, 65530))
  is(23, "ok", nil, settings(1, 300000))
  t.equal(judge(23, nil, { version = "3.2.9" }), nil)
  is(23, "ok", nil, nil, { version = "3.3.0" })
end)

test("10: the VLAN of the containers", function()
  is(10, "fail", "198.51.100.3 of the host is in this VLAN", { addresses = { "198.51.100.3" } })
  is(10, "fail", "198.51.100.14 does not answer", { reaches_gateway = false })
  is(10, "fail", "198.51.100.5, 198.51.100.6 are in use", nil, nil,
    { used = { "198.51.100.5", "198.51.100.6", "198.51.100.14" } })
  is(10, "ask", "no other address answers a ping, but some machines ignore pings")
  is(10, "ask", "the host has no ping", { has_ping = false })
  is(10, "ask", "the VLAN has too many addresses to check them all", nil, nil, { used = false })
  t.equal(judge(10, nil, { mode = "virtual" }), nil)
end)

test("13 and 16: database and disks", function()
  local function database(changes)
    return { database = changed({ version = "5.7.30", charset = "utf8", lower_case = 1 }, changes) }
  end
  is(13, "fail", "it has version 5.5.60", nil, nil, database { version = "5.5.60" })
  is(13, "ok", nil, nil, nil, database { version = "10.3.2", is_mariadb = true })
  is(13, "fail", "its character set is latin1", nil, nil, database { charset = "latin1" })
  is(13, "fail", "lower_case_table_names is 0 instead of 1", nil, nil, database { lower_case = 0 })
  is(13, "fail", "refused", nil, nil, { database = { problem = "refused" } })
  is(13, "ask", "put the server into the group ark_metadb of the inventory", nil, nil, { database = false })
  is(16, "fail", "0.6 TB of disks", { disks = { sum = 6e11, largest = 6e11 }, raid = {} })
  is(16, "fail", "1.2 TB of disks, of which RAID10 leaves half", { disks = { sum = 1.2e12, largest = 6e11 } })
  is(16, "ask", "1.2 TB of disks; check the RAID10 setup in their controller",
    { disks = { sum = 1.2e12, largest = 1.2e12 }, raid = {} })
end)

test("18 to 22: machines for tests, gateways for alarms, disks for ARMS", function()
  is(18, "fail", "test1 has 0.1 TB of disks", nil, nil, { drds_test = machines(1e11, 2e11) })
  is(18, "ask", "put them into the group ark_drds_test of the inventory", nil, nil, { drds_test = false })
  is(19, "fail", "there is only one, test1 does not answer", nil, nil, { edas_test = machines(0) })
  is(20, "fail", "sms.test:80 does not answer", { sms = "no" })
  is(20, "ask", "sms.test:80 answers; no message was sent to it")
  is(21, "fail", "mail.test:25 does not answer", { mail = "no" })
  is(21, "ask", "mail.test:25 answers, but sends no plain SMTP greeting", { mail = "open" })
  is(22, "fail", "the largest disk has 0.6 TB", { disks = { sum = 6e11, largest = 6e11 } })
  is(22, "ask", "the largest disk has 0.6 TB", { disks = { sum = 6e11, largest = 6e11 } }, { mode = "virtual" })
  is(22, "ask", "put the hosts for ARMS into the group ark_arms of the inventory", nil, nil, { has_arms = false })
  local only_mq = { products = { MQ = true } }
  t.equal({ judge(18, nil, only_mq), judge(19, nil, only_mq), judge(22, nil, only_mq) }, {})
end)

test("hosts that are alike share a column, and a silent one is said once", function()
  local world = { about = { mode = "virtual", products = {}, version = "3.0.0" }, others = {}, hosts = {
    { name = "a", groups = {}, seen = good { host_name = "a" } },
    { name = "b", groups = {}, seen = good { host_name = "b" } },
    { name = "c", groups = {}, problem = "no route" },
  } }
  local rows = findings.judge(world)
  local records, columns = findings.table(rows, world.hosts)
  t.equal(columns, { "no", "requirement", "a, b", "c" })
  t.equal(records[4], { no = 4, requirement = "the same login everywhere, with sudo", ["a, b"] = "ok",
    c = "fail: no route" })
  t.equal(records[5].c, "?")
  t.equal(findings.failures(rows, world.hosts), { "4 the same login everywhere, with sudo on c: no route" })
end)

test("of many hosts some are named, unless a person has to decide about them", function()
  local hosts, indexes = { { name = "good" } }, {}
  for i = 1, 13 do hosts[i + 1], indexes[i] = { name = "h" .. i }, i + 1 end
  t.equal(findings.names(hosts, indexes, 10), "h1, h2, h3, h4, h5, h6, h7, h8, h9, h10 and 3 more")
  t.equal(findings.names(hosts, indexes), "h1, h2, h3, h4, h5, h6, h7, h8, h9, h10, h11, h12, h13")
end)

test("a file of kernel parameters is corrected where it is wrong, and nothing appears twice", function()
  local key = "net.ipv4.ip_forward"
  t.equal(sysctl.corrected("", key), "net.ipv4.ip_forward = 1\n")
  t.equal(sysctl.corrected("a = 1", key), "a = 1\nnet.ipv4.ip_forward = 1\n")
  t.equal(sysctl.corrected("# x\nnet.ipv4.ip_forward=0 \nb = 2\n", key), "# x\nnet.ipv4.ip_forward=1\nb = 2\n")
  t.equal(sysctl.corrected("net/ipv4/ip_forward = 0", key), "net/ipv4/ip_forward = 1")
  t.equal(sysctl.corrected("vm.max_map_count = 300000\n", "vm.max_map_count"), "vm.max_map_count = 300000\n")
end)

test("a group may name the hosts of the platform; without it others may be among them", function()
  local function host(name, ...) return { name = name, groups = { "all", ... } } end
  local jump, node = host "jump", host("node", site.groups.hosts, site.groups.arms)
  local database = host("db", site.groups.database)
  local sorted = survey.sort { jump, node, database }
  t.equal({ sorted.hosts, sorted.arms, sorted.database, sorted.is_named }, { { node }, { node }, { database }, true })
  sorted = survey.sort { jump, database }
  t.equal({ sorted.hosts, sorted.is_named }, { { jump }, false })
end)
