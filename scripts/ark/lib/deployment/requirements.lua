-- What the deployment guide (3.2) requires of the environment. Each requirement has
--   number, name   as in the guide; the name is short enough for a table
--   mode           only for "physical" or "virtual" machines
--   product        only if this product is deployed
--   since          only from this version of Aliware on
--   look           look(host, world): "ok", "fail", "warn", "ask" or "-" (not for this host), and what was seen.
--                  Without it nobody but a person can tell
--   question       for a person who has to tell; its answer is yes if the requirement is met
--   is_of_site     true: `look` is called as look(world) and counts for all hosts
-- `host` has {name, groups, seen}, with `seen` as `ark.lib.deployment.probe` returns it. `world` has all `hosts`, the
-- parameters of the check in `about`, and in `others` what is around the hosts (`ark.lib.deployment.survey`).
local hardware = require "ark.lib.deployment.hardware"
local ipv4 = require "ark.lib.deployment.ipv4"
local ops = require "ops"
local site = require "ark.deployment.site"
local sysctl = require "ark.lib.deployment.sysctl"
local version = require "ops.version"

local M = {}

local function size_text(bytes) return ("%.1f TB"):format(bytes / 1e12) end

local function operating_system(host)
  local seen = host.seen
  local release = seen.release or "an unknown system"
  local number = release:match("^CentOS.- (%d+%.%d+)") or release:match("^Red Hat Enterprise.- (%d+%.%d+)")
  if seen.architecture ~= "x86_64" then return "fail", "a machine of type " .. (seen.architecture or "unknown") end
  if not number or version.compare(number, "7.2") < 0 then return "fail", release end
  if version.compare(number, "8") >= 0 then
    return "ask", release .. "; the guide says 7.2 in one place, and 7.2 and later in another"
  end
  if not seen.has_web_server then return "ask", "httpd is missing, as after a minimal installation" end
  return "ok", release
end

local function packages(host)
  local missing = {}
  for _, name in ipairs { "telnet", "sshpass" } do
    if host.seen.packages[name] == "unknown" then return "ask", "yum did not answer within a minute" end
    if not host.seen.packages[name] then missing[#missing + 1] = name end
  end
  if #missing == 0 then return "ok" end
  return "fail", ("yum has no %s"):format(table.concat(missing, " and no "))
end

local function clock(host, world)
  local server, offset = world.about.ntp, host.seen.clock_offset
  if not server then return "ask", "name the NTP server with --ntp" end
  if not offset then return "fail", server .. " does not answer as an NTP server" end
  if math.abs(offset) <= ops.seconds(site.times.clock) then return "ok" end
  return "fail", ("its clock is %.0f s %s"):format(math.abs(offset), offset > 0 and "ahead" or "behind")
end

-- The value that most hosts have.
local function most_common(world, field)
  local counts, best = {}, nil
  for _, host in ipairs(world.hosts) do
    local value = host.seen and host.seen[field]
    if value then
      counts[value] = (counts[value] or 0) + 1
      if not best or counts[value] > counts[best] then best = value end
    end
  end
  return best
end

local function login(host, world)
  local seen, usual = host.seen, most_common(world, "user")
  if seen.user == "root" then return "fail", "the login is root" end
  if seen.user ~= usual then return "fail", ("the login is %s, elsewhere %s"):format(seen.user, usual) end
  if not seen.has_sudo then
    return "fail", "sudo does not accept the login; if it wants a password, set ssh_as_user_password in the inventory"
  end
  if not seen.has_password then return "ask", "its password was not tried, and the installer uses one for all hosts" end
  return "ok"
end

local function firewall(host)
  local firewalls = host.seen.firewalls
  if not firewalls.is_known then return "ask", "systemctl prints nothing" end
  if #firewalls.running > 0 then return "fail", table.concat(firewalls.running, ", ") .. " runs" end
  if #firewalls.enabled > 0 then return "fail", table.concat(firewalls.enabled, ", ") .. " starts at boot" end
  return "ok"
end

local function selinux(host)
  local now, at_boot = host.seen.selinux, host.seen.selinux_config
  if now == "enforcing" then return "fail", "it is enforcing" end
  if at_boot and at_boot ~= "disabled" then return "fail", ("it is %s after a boot"):format(at_boot) end
  return "ok"
end

local function host_name(host, world)
  local name = host.seen.host_name
  if not name or name:find("^localhost") then return "fail", ("it is called %s"):format(name or "nothing") end
  for _, other in ipairs(world.hosts) do
    if other ~= host and other.seen and other.seen.host_name == name then
      return "fail", ("%s is called %s, too"):format(other.name, name)
    end
  end
  return "ok"
end

local function network_card(host, world)
  local own, usual = host.seen.interface, most_common(world, "interface")
  if not own then return "fail", "there is no default route" end
  return own == usual and "ok" or "fail", own == usual and own or ("%s, elsewhere %s"):format(own, usual)
end

local function kernel_setting(key)
  return function(host)
    local problem = sysctl.problem(host.seen, key)
    return problem and "fail" or "ok", problem
  end
end

local function vlan(host, world)
  local subnet, gateway = world.about.subnet, world.about.gateway
  if not subnet or not gateway then return "ask", "name the VLAN of the containers with --subnet and --gateway" end
  for _, address in ipairs(host.seen.addresses) do
    if ipv4.is_in(subnet, ipv4.number(address)) then return "fail", address .. " of the host is in this VLAN" end
  end
  if not host.seen.has_ping then return "ask", "the host has no ping" end
  if not host.seen.reaches_gateway then return "fail", gateway .. " does not answer" end
  if not world.others.used then return "ask", "the VLAN has too many addresses to check them all" end
  local used = ops.list.filter(world.others.used, function(address) return address ~= gateway end)
  if #used > 0 then return "fail", table.concat(used, ", ") .. (#used == 1 and " is" or " are") .. " in use" end
  return "ask", "no other address answers a ping, but some machines ignore pings"
end

local function database(world)
  local seen = world.others.database
  if not seen then
    return "ask", ("put the server into the group %s of the inventory"):format(site.groups.database)
  end
  if seen.problem then return "fail", seen.problem end
  if version.compare(seen.version, seen.is_mariadb and "10.0" or "5.6") < 0 then
    return "fail", "it has version " .. seen.version
  end
  if not seen.charset:find("^utf8") then return "fail", "its character set is " .. seen.charset end
  if seen.lower_case == 0 then return "fail", "lower_case_table_names is 0 instead of 1" end
  return "ok"
end

-- With a RAID controller only the half of the disks can be seen that is usable. A software RAID10 shows them all.
local function disks(host)
  local sum, is_raid10 = host.seen.disks.sum, host.seen.raid.raid10
  if sum < (is_raid10 and site.sizes.raw or site.sizes.usable) then
    return "fail", ("%s of disks%s"):format(size_text(sum), is_raid10 and ", of which RAID10 leaves half" or "")
  end
  if is_raid10 then return "ok" end
  return "ask", ("%s of disks; check the RAID10 setup in their controller"):format(size_text(sum))
end

-- Machines beside the hosts, of a group of the inventory.
local function test_machines(group, size)
  return function(world)
    local machines, problems = world.others[group], {}
    if not machines then return "ask", ("put them into the group %s of the inventory"):format(site.groups[group]) end
    if #machines < 2 then problems[1] = "there is only one" end
    for _, machine in ipairs(machines) do
      if not machine.seen then
        problems[#problems + 1] = machine.name .. " does not answer"
      elseif size and machine.seen.disks.sum < size then
        problems[#problems + 1] = ("%s has %s of disks"):format(machine.name, size_text(machine.seen.disks.sum))
      end
    end
    return #problems == 0 and "ok" or "fail", table.concat(problems, ", ")
  end
end

local function sms_gateway(host, world)
  local name = world.about.sms and world.about.sms:gsub(" ", ":")
  if not name then return "ask", "name it with --sms, or answer that there is none" end
  if host.seen.sms ~= "yes" then return "fail", name .. " does not answer" end
  return "ask", name .. " answers; no message was sent to it"
end

local function mail_server(host, world)
  local name = world.about.mail and world.about.mail:gsub(" ", ":")
  if not name then return "ask", "name it with --mail, or answer that there is none" end
  if host.seen.mail == "yes" then return "ok" end
  if host.seen.mail == "open" then return "ask", name .. " answers, but sends no plain SMTP greeting" end
  return "fail", name .. " does not answer"
end

local function arms_disks(host, world)
  if not world.others.has_arms then
    return "ask", ("put the hosts for ARMS into the group %s of the inventory"):format(site.groups.arms)
  end
  if not ops.list.contains(host.groups, site.groups.arms) then return "-" end
  local largest = host.seen.disks.largest
  -- The guide has a size only for physical machines.
  if world.about.mode == "virtual" then return "ask", ("the largest disk has %s"):format(size_text(largest)) end
  return largest >= site.sizes.arms and "ok" or "fail", ("the largest disk has %s"):format(size_text(largest))
end

M.list = {
  { number = 1, name = "CentOS or RHEL 7.2, no minimal installation", look = operating_system,
    question = "Is the system of these hosts one that the platform supports, installed as Web Server?" },
  { number = 2, name = "telnet and sshpass can be installed", look = packages,
    question = "Can yum install telnet and sshpass on these hosts?" },
  { number = 3, name = "time of an NTP server", look = clock,
    question = "Do all hosts get their time from an NTP server?" },
  { number = 4, name = "the same login everywhere, with sudo", look = login,
    question = "Does the login have the same password on all hosts?" },
  { number = 5, name = "no firewall", look = firewall, question = "Is the firewall of these hosts off?" },
  { number = 6, name = "no SELinux", look = selinux },
  { number = 7, name = "host names, all different", look = host_name },
  { number = 8, name = "the same name of the network card", look = network_card },
  { number = 9, name = "IPv4 forwarding", look = kernel_setting "net.ipv4.ip_forward" },
  { number = 10, name = "a free VLAN for the containers", mode = "physical", look = vlan,
    question = "Is there a VLAN for the containers in which only the gateway has an address?" },
  { number = 11, name = "switch ports in trunk mode", mode = "physical",
    question = "Are the switch ports of all hosts in trunk mode, and do they let the VLANs of hosts and of containers "
      .. "pass?" },
  { number = 12, name = "network cards in tagged mode", mode = "physical",
    question = "Are the network cards of all hosts in tagged mode?" },
  { number = 13, name = "MySQL 5.6 with UTF-8", mode = "physical", look = database, is_of_site = true,
    question = "Is there a MySQL 5.6 or later, with UTF-8, that ignores the case of table names?" },
  { number = 14, name = "a root account", mode = "physical",
    question = "Is there a root account for the deployment? The guide does not say whether it means root on the hosts, "
      .. "where the login must not be root, or root in MySQL." },
  { number = 15, name = "a jump host with outside access", mode = "physical",
    question = "Is there a jump host that reaches the package store and can copy packages to the hosts?" },
  { number = 16, name = "disks of 2.4 TB, in a RAID10", mode = "physical", look = disks,
    question = "Do these hosts have disks of 2.4 TB together, as a RAID10? They have 1.2 TB then." },
  { number = 17, name = "a root domain, and how its names are found",
    question = "Is the root domain chosen, and is it decided whether the hosts ask the platform's name server or the "
      .. "company's forwards to it?" },
  { number = 18, name = "two machines for the test of DRDS", product = "DRDS", is_of_site = true,
    look = test_machines("drds_test", 200e9), question = "Are there two machines with 200 GB for the test of DRDS?" },
  { number = 19, name = "two machines for the test of EDAS", product = "EDAS", is_of_site = true,
    look = test_machines "edas_test", question = "Are there two machines for the test of EDAS?" },
  { number = 20, name = "an SMS gateway for alarms", look = sms_gateway,
    question = "Does the customer's SMS gateway accept JSON in POST requests, or is none wanted?" },
  { number = 21, name = "a mail server for alarms", look = mail_server,
    question = "Is the customer's mail server (SMTP) known, or is none wanted?" },
  { number = 22, name = "large disks for ARMS", product = "ARMS", look = arms_disks,
    question = "Are there hosts for ARMS alone, whose disks are large enough for it?" },
  { number = 23, name = "vm.max_map_count for Elasticsearch", since = "3.3.0",
    look = kernel_setting "vm.max_map_count" },
  -- From 3.1.1 and 3.1.2, where they have no numbers.
  { number = 24, name = "Linux 3.10 or newer", look = hardware.kernel },
  { number = 25, name = "the recommended cores", look = hardware.cores },
  { number = 26, name = "the recommended memory", look = hardware.memory },
  { number = 27, name = "the recommended size of / or /data", mode = "virtual", look = hardware.disk },
  { number = 28, name = "the versions of Docker and Open vSwitch", mode = "physical", look = hardware.versions },
}

--- The requirements that apply. `about`: {mode, products, version}; without products or a version all of them do.
function M.that_apply(about)
  local list = {}
  for _, one in ipairs(M.list) do
    local fits_product = not one.product or not about.products or about.products[one.product]
    local fits_version = not one.since or not about.version or version.compare(about.version, one.since) >= 0
    if (not one.mode or one.mode == about.mode) and fits_product and fits_version then list[#list + 1] = one end
  end
  return list
end

return M
