-- Asks a host everything that the check of the environment has to know, in one command.
local ipv4 = require "ark.lib.deployment.ipv4"
local ops = require "ops"
local site = require "ark.deployment.site"

local M = {}

-- Arguments: NTP server, gateway of the containers, "HOST PORT" of the SMS gateway and of the mail server, whether to
-- ask for packages; each may be empty. An answer of an NTP server has its time in the last eight bytes.
local SCRIPT = [==[
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
ntp=$0 gateway=$1 sms=$2 mail=$3 packages=$4
item() { printf '\n=== %s\n' "$1"; }
connects() { [ -z "$1" ] || { timeout 3 bash -c 'exec 3<>"/dev/tcp/$0/$1"' $1 && echo yes || echo no; }; }
greets() {
  [ -z "$1" ] || timeout 10 bash -c '
    replies() {
      while read -r line <&3; do
        case $line in "$1-"*) ;; "$1"*) return 0 ;; *) return 1 ;; esac
      done
      return 1
    }
    exec 3<>"/dev/tcp/$0/$1" || exit
    echo open
    replies 220 && printf "EHLO %s\r\n" "$(uname -n)" >&3 && replies 250 && printf "QUIT\r\n" >&3 && echo yes' $1
}
{
  item user; id -un
  item sudo; sudo -n true && echo yes
  item release; cat /etc/redhat-release || sed -n 's/^PRETTY_NAME="\(.*\)"/\1/p' /etc/os-release
  item architecture; uname -m
  item kernel; uname -r
  item cores; getconf _NPROCESSORS_ONLN
  item memory; awk '$1 == "MemTotal:" { print $2 }' /proc/meminfo
  item file_system; df -Pk / /data | awk 'NR > 1 { print $2 }' | sort -nr
  item docker; docker --version
  item openvswitch; ovs-vsctl --version
  item host_name; uname -n
  item interface; ip -4 -o route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p'
  item addresses; ip -4 -o addr show scope global | awk '{ sub("/.*", "", $4); print $4 }'
  item selinux; getenforce || sed 's/1/Enforcing/; s/0/Permissive/' /sys/fs/selinux/enforce
  item selinux_config; sed -n 's/^SELINUX=//p' /etc/selinux/config
  item firewall
  for unit in firewalld iptables ip6tables; do
    echo "$unit $(systemctl is-active "$unit") $(systemctl is-enabled "$unit")"
  done
  item settings
  for key in net/ipv4/ip_forward vm/max_map_count; do echo "$key $(cat "/proc/sys/$key")"; done
  item lasting
  for file in /etc/sysctl.conf /etc/sysctl.d/*.conf; do
    [ -L "$file" ] || sed -n "s|^[[:blank:]]*\([a-z][a-z0-9_./-]*\)[[:blank:]]*=[[:blank:]]*|$file \1 |p" \
      "$file"
  done
  item disks; lsblk -bdnro TYPE,SIZE
  item raid; grep -o 'raid[0-9]*' /proc/mdstat
  item web_server; rpm -q httpd && echo yes
  item programs
  for program in telnet sshpass; do command -v "$program" >/dev/null && echo "$program"; done
  item packages
  [ -z "$packages" ] || { command -v telnet && command -v sshpass; } ||
    { timeout 60 yum -q list available telnet sshpass; echo "exit code $?"; }
  item sms; connects "$sms"
  item mail; greets "$mail"
  item ping; command -v ping
  item gateway; [ -n "$gateway" ] && ping -n -c 2 -W 2 "$gateway" >/dev/null && echo yes
  item ntp
  [ -z "$ntp" ] || (
    exec 3<>"/dev/udp/$ntp/123" || exit
    date +%s.%N
    printf "\033$(printf '\\0%.0s' {1..47})" >&3
    timeout 3 head -c 48 <&3 | od -An -v -tu1 | tr '\n' ' '
    date +%s.%N
  )
} 2>/dev/null
exit 0
]==]

-- Seconds from 1900, where NTP begins to count, to 1970.
local EPOCH = 2208988800

--- How far the clock of a host is from that of the NTP server at least, in seconds; nil: the server has not answered.
--- `text`: the host's time before the question, the 48 bytes of the answer as numbers, and the host's time after it. A
--- busy host takes long in between.
function M.clock_offset(text)
  local words = {}
  for word in text:gmatch("%S+") do words[#words + 1] = tonumber(word) end
  if #words ~= 50 then return nil end
  local sent = 0
  for i = 42, 45 do sent = sent * 256 + words[i] end
  local server = sent - EPOCH + words[46] / 256
  return math.max(0, words[1] - server) + math.min(0, words[50] - server)
end

-- The lines of each item.
local function items_of(output)
  local items, current = {}, nil
  for line in output:gmatch("[^\n]+") do
    local name = line:match("^=== (%S+)$")
    if name then
      current, items[name] = name, {}
    elseif current then
      -- Before the first item a shell's own file may have printed something.
      table.insert(items[current], line)
    end
  end
  return items
end

-- Prints those of the addresses in its input that answer.
local SWEEP = [==[
count=0
while read -r address; do
  ping -n -c 1 -W 1 "$address" >/dev/null 2>&1 </dev/null && echo "$address" &
  count=$((count + 1))
  [ $((count % 64)) != 0 ] || wait
done
wait
]==]

local function set_of(lines)
  local set = {}
  for _, line in ipairs(lines) do set[line] = true end
  return set
end

local function settings_of(lines)
  local settings = {}
  for _, line in ipairs(lines) do
    local key, value = line:match("^(%S+) (%d+)$")
    if key then settings[key:gsub("/", ".")] = tonumber(value) end
  end
  return settings
end

-- Lines of files that set kernel parameters at boot. A key may be written with "/" instead of ".".
local function lasting_of(lines)
  local list = {}
  for _, line in ipairs(lines) do
    local file, key, value = line:match("^(%S+) (%S+) (.-)%s*$")
    list[#list + 1] = { file = file, key = key:gsub("/", "."), value = value }
  end
  return list
end

local function firewalls_of(lines)
  local found = { running = {}, enabled = {} }
  for _, line in ipairs(lines) do
    local unit, state, at_boot = line:match("^(%S+) ?(%S*) ?(%S*)$")
    if state == "active" or state == "activating" then table.insert(found.running, unit) end
    if at_boot == "enabled" then table.insert(found.enabled, unit) end
    found.is_known = found.is_known or state ~= ""
  end
  return found
end

local function disks_of(lines)
  local sum, largest = 0, 0
  for _, line in ipairs(lines) do
    local size = tonumber(line:match("^disk (%d+)$"))
    if size then sum, largest = sum + size, math.max(largest, size) end
  end
  return { sum = sum, largest = largest }
end

-- "installed", "available" or nil by the name of a program; "unknown" if yum was too slow.
local function packages_of(items)
  -- The exit code of timeout.
  local is_slow = items.packages[#items.packages] == "exit code 124"
  local packages = is_slow and { telnet = "unknown", sshpass = "unknown" } or {}
  for _, line in ipairs(items.packages) do
    local name = line:match("^([%w-]+)%.%S+%s")
    if name then packages[name] = "available" end
  end
  for _, name in ipairs(items.programs) do packages[name] = "installed" end
  return packages
end

--- Reads the output of the script. What a host does not tell is nil. `mail` is "yes" for a mail server, "open" for a
--- port that does not greet as one, and "no".
function M.parse(output)
  local items = items_of(output)
  if not items.ntp then error("the check of the host ended early, or its login runs another program", 0) end
  local function first(name) return items[name] and items[name][1] end
  local function is_yes(name) return items[name][#items[name]] == "yes" end
  return {
    user = first "user", has_sudo = is_yes "sudo", release = first "release", architecture = first "architecture",
    host_name = first "host_name", interface = first "interface", addresses = items.addresses,
    selinux = first "selinux" and first("selinux"):lower(), selinux_config = first "selinux_config",
    firewalls = firewalls_of(items.firewall), settings = settings_of(items.settings),
    lasting = lasting_of(items.lasting), disks = disks_of(items.disks), raid = set_of(items.raid),
    has_web_server = is_yes "web_server", packages = packages_of(items), sms = first "sms",
    mail = is_yes "mail" and "yes" or first "mail" or "no",
    kernel = first "kernel", cores = tonumber(first "cores"), memory_kib = tonumber(first "memory"),
    disk_kib = tonumber(first "file_system"), docker = first "docker", openvswitch = first "openvswitch",
    has_ping = first "ping" ~= nil, reaches_gateway = is_yes "gateway",
    clock_offset = M.clock_offset(table.concat(items.ntp, " ")),
  }
end

-- Whether sudo takes the password, which is that of the login.
local function takes_password(connection, password)
  return ops.try(function() return connection:read({ "true" }, { as_user = "root", as_user_password = password }) end,
    { "ssh.as_user" }) ~= nil
end

--- Asks a host. `connection`: from ssh.connect. Fields of `about`, all optional:
---   ntp, gateway     addresses
---   sms, mail        "HOST PORT"
---   packages         true: whether packages can be installed, which takes yum some seconds
--- `password`: a secret for sudo; nil: the inventory's. Returns what `M.parse` does.
function M.ask(connection, about, password)
  local command = { "bash", "-c", SCRIPT, about.ntp or "", about.gateway or "", about.sms or "", about.mail or "",
    about.packages and "yes" or "" }
  local seen = M.parse(connection:read(command, { timeout = site.times.host }).stdout)
  if not seen.has_sudo then
    seen.has_sudo = takes_password(connection, password)
    seen.has_password = seen.has_sudo
  end
  return seen
end

--- Those of the addresses that answer a ping from a host.
function M.answering(connection, addresses)
  local result = connection:read({ "bash", "-c", SWEEP },
    { stdin = table.concat(addresses, "\n") .. "\n", timeout = site.times.host })
  return ops.list.filter(ops.text.lines(result.stdout), ipv4.number)
end

return M
