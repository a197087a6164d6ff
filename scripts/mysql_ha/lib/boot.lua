-- Checks that a server would start read-only. One that starts writable could take writes beside the primary.
local container, list = require "mysql_ha.lib.container", require "ops.list"

local boot = {}

--- A shell function that prints the ids of the server processes which listen on the port $2.
boot.FIND_SERVER = [[
servers() {
  for inode in $(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null |
    awk -v port="$(printf ':%04X$' "$2")" '$2 ~ port && $4 == "0A" { print $10 }'); do
    for file in $(grep -lzE '(^|/)(mysqld|mariadbd)$' /proc/[0-9]*/cmdline 2>/dev/null); do
      ! ls -l "${file%cmdline}fd" 2>/dev/null | grep -qF "socket:[$inode]" || basename "${file%/cmdline}"
    done
  done | sort -u
}
]]

--- A shell function that prints the ids of the servers which listen on no port, as during crash recovery, and may open
--- the port $2. It leaves out those of containers with their own network, and those whose options name another port.
boot.FIND_STARTING = [[
starting() (
  set +e
  listening=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A" { print "socket:[" $10 "]" }')
  for file in $(grep -lzE '(^|/)(mysqld|mariadbd)$' /proc/[0-9]*/cmdline 2>/dev/null); do
    process=${file%/cmdline} line=$(tr '\0' '\n' 2>/dev/null <"$file")
    printf '%s\n' "$line" | head -n 1 | grep -qE '(^|/)(mysqld|mariadbd)$' || continue
    [ "$(readlink "$process/ns/net")" = "$(readlink /proc/self/ns/net)" ] || continue
    ! ls -l "$process/fd" 2>/dev/null | grep -qF "${listening:-no listener}" || continue
    options=$(printf '%s\n' "$line" | grep -E '^--(no-defaults|defaults-)' | tr '\n' '\0' |
      xargs -0 sh -c 'my_print_defaults "$@" mysqld server mariadb mariadbd' sh 2>/dev/null; printf '%s\n' "$line")
    ! printf '%s\n' "$options" | grep -qxE -e '--(print-defaults|help|version)' || continue
    port=$(printf '%s\n' "$options" | sed -n 's/^--port=//p' | tail -n 1)
    [ "${port:-$2}" != "$2" ] || basename "$process"
  done
)
]]

-- Prints the read_only options of the command line in $line: those of its files, and then its own.
local OPTIONS_OF_LINE = [[
set -f
set -- $line
case ${1##*/} in mysqld | mariadbd) ;; *) echo "the service runs \"$1\", not mysqld or mariadbd" >&2; exit 1 ;; esac
case $2 in --no-defaults) ;; --defaults-*) "$1" "$2" --print-defaults ;; *) "$1" --print-defaults ;; esac |
  tr ' ' '\n' | grep -i 'read.only'
printf '%s\n' "$@" | grep -i 'read.only'
exit 0]]
local OPTIONS_OF_SERVICE = boot.FIND_SERVER .. [[
pid=$(servers "$@" | head -n 1) PATH=$PATH:/usr/sbin:/usr/libexec
if [ -n "$pid" ]; then line=$(tr '\0' ' ' <"/proc/$pid/cmdline")
elif [ -d /run/systemd/system ]; then
  line=$(systemctl show -p ExecStart -- "$1" | sed -n 's/.*argv\[\]=\([^;]*\);.*/\1/p')
else line=$(command -v mysqld || command -v mariadbd); fi
]] .. OPTIONS_OF_LINE
-- The site's start command can pass any option file, so only a process shows the options.
local OPTIONS_OF_PROCESS = boot.FIND_SERVER .. [[
pid=$(servers "$@" | head -n 1) PATH=$PATH:/usr/sbin:/usr/libexec
[ -n "$pid" ] || { echo "no server of its host listens on the port $2" >&2; exit 1; }
line=$(tr '\0' ' ' <"/proc/$pid/cmdline")
]] .. OPTIONS_OF_LINE

--- The command that prints the ids of the server's processes. One that does not listen yet must not be started twice.
--- It is looked for first, so that it is found also if it begins to listen meanwhile.
---@param server mysql_ha.Server
---@return string[]
function boot.pids_command(server)
  return { "sh", "-c", boot.FIND_SERVER .. boot.FIND_STARTING .. '{ starting "$@"; servers "$@"; } | sort -u', "sh", "",
    tostring(server.own_port) }
end

--- Needs ssh. The server may be down.
---@param server mysql_ha.Server
---@return boolean?  nil: unknown
---@return string seen
function boot.is_read_only(server)
  local command = server.container and container.options(server, OPTIONS_OF_LINE) or { "sh", "-c",
    server.service and OPTIONS_OF_SERVICE or OPTIONS_OF_PROCESS, "sh", server.service or "", tostring(server.own_port) }
  local result = server:host():read(command, { accept = "any" })
  if result.exit_code ~= 0 then return nil, result.stderr:match("[^\n]*") end
  local is_on = {}
  for option, value in result.stdout:lower():gsub("_", "-"):gmatch("%-%-([%w-]+)=?(%S*)") do
    local name, is_negated = option:gsub("^loose%-", ""):gsub("^skip%-", "")
    is_on[name] = is_negated == 0 and not list.contains({ "0", "off", "false" }, value)
  end
  if is_on["read-only"] or is_on["super-read-only"] then return true, "its options have read_only" end
  return false, "its options lack read_only"
end

--- What SET PERSIST has stored overrides the option files. Needs only SQL.
---@param server mysql_ha.Server
---@return boolean
function boot.persists_writable(server)
  if server:is_mariadb() or server.version:find("^5%.") then return false end
  return server:value("(SELECT COUNT(*) FROM performance_schema.persisted_variables WHERE VARIABLE_NAME = 'read_only' "
    .. "AND VARIABLE_VALUE IN ('OFF', '0'))") > 0
end

return boot
