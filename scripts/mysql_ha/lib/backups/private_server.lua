-- A server that only opshost can reach, on a copy of the data. It has the program and the options of the host's
-- service, without those that would touch that service's files, filter changes, or start replication or events.
local boot, list = require "mysql_ha.lib.boot", require "ops.list"
local library = require "mysql_ha.library"

local private_server = {}

-- Arguments: SERVICE PORT. The service may be down. Other options may have passwords, so they stay on the host.
local PROBE = boot.FIND_SERVER .. [[
pid=$(servers "$@" | head -n 1) PATH=$PATH:/usr/local/bin:/usr/sbin:/usr/libexec line=
if [ -n "$pid" ]; then
  line=$(tr '\0' ' ' <"/proc/$pid/cmdline")
  printf '%s\n' "running $(readlink "/proc/$pid/cwd")"
  echo "connections $(ls -l "/proc/$pid/fd" | grep -cF "$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null |
    awk 'BEGIN { print "no socket" } $4 == "01" { print "socket:[" $10 "]" }')")"
elif [ -n "$1" ] && [ -d /run/systemd/system ]; then
  line=$(systemctl show -p ExecStart -- "$1" | sed -n 's/.*argv\[\]=\([^;]*\);.*/\1/p')
fi
set -f
set -- $line
program=$(command -v "${1:-none}") selectors= files="/etc/my.cnf /etc/mysql/my.cnf"
case ${program##*/} in mysqld | mariadbd) ;; *) program=$(command -v mysqld || command -v mariadbd) || exit 0 ;; esac
for word; do
  case $word in --no-defaults | --defaults-*) selectors="$selectors $word" ;; esac
  case $word in --no-defaults) files= ;; --defaults-file=*) files=${word#*=} ;; esac
done
printf 'command %s\n' "$program" $selectors
printf 'argument %s\n' "$@" | grep -E ' --(basedir|plugin[-_]dir)='
printf '%s\n' "version $("$program" --version)"
for file in $files; do [ ! -f "$file" ] || echo "file $file"; done
names='datadir|user|log.bin|relay.log|lower.case.table.names|innodb.(page.size|.*_dir|undo.directory|data.file.path)'
printf 'option %s\n' $("$program" $selectors --print-defaults) "$@" | grep -E " --(loose.)?($names)(=|\$)"
echo "offsets $(date -d 2026-01-15 +%z) $(date -d 2026-07-15 +%z)"]]

---@class mysql_ha.InstalledServer
---@field command string[]  the program, and the arguments that select its option files
---@field version string
---@field is_mariadb boolean
---@field running_in string?  the data directory of the running server
---@field connections integer  its open TCP connections
---@field option_file string?  the one that it reads last
---@field options table<string, string>  a few, by the names of their variables
---@field utc_offsets string

--- What the service of a host runs.
---@param server mysql_ha.Server
---@return mysql_ha.InstalledServer?  nil: no server is installed
function private_server.inspect(server)
  local output = "\n" .. server:host():read({ "sh", "-c", PROBE, "sh", server.service or "",
    tostring(server.own_port) }).stdout
  local found = { command = {}, options = {}, version = output:match("\nversion [^\n]* Ver (%d+%.%d+%.%d+)"),
    is_mariadb = output:find("\nversion [^\n]*MariaDB") ~= nil, running_in = output:match("\nrunning ([^\n]+)"),
    option_file = output:match(".*\nfile ([^\n]+)"), utc_offsets = output:match("\noffsets ([^\n]+)") }
  found.connections = tonumber(output:match("\nconnections (%d+)")) or 0
  for kind, word in output:gmatch("\n(%a+) ([^\n]+)") do
    local name, value = word:match("^%-%-([^=]+)=?(.*)")
    if list.contains({ "command", "argument" }, kind) then table.insert(found.command, word) end
    if kind == "option" then found.options[name:gsub("%-", "_"):gsub("^loose_", "")] = value end
  end
  return found.version and found or nil
end

--- Says so if AppArmor keeps the server out of the directories beside its data, as Ubuntu's profile does.
---@param server mysql_ha.Server
---@param directory string  the data directory
---@return string?
function private_server.confinement(server, directory)
  local is_confined = server:host():read({ "sh", "-c", [[grep -qsx '/usr/sbin/mysqld (enforce)' \
    /sys/kernel/security/apparmor/profiles && ! grep -rqsF "$0.*/" /etc/apparmor.d]], directory },
    { accept = { 0, 1, 2 } }).exit_code == 0
  return is_confined and ("AppArmor keeps mysqld out of the directories beside %s on %s. Add the line `%s.*/{,**} "
    .. "rwk,` to /etc/apparmor.d/local/usr.sbin.mysqld, and run `systemctl reload apparmor`"):format(directory,
    server.name, directory) or nil
end

--- A bash command. Without memory, the kernel then kills this script's processes before the host's own server.
private_server.OOM_FIRST = "echo 1000 >/proc/self/oom_score_adj\n"

--- A script with the functions of files/private_server.sh.
---@param before string  sets the variables that they need
---@param after string
---@return string
function private_server.script(before, after) return before .. library:read "files/private_server.sh" .. after end

return private_server
