-- Finds the log files of a server on its host.
local boot, list = require "mysql_ha.lib.boot", require "ops.list"
local here = require "local"

local files = {
  --- This machine, called like an ssh connection.
  HERE = { read = function(_, command, options) return here.read(command, options) end },
}

local SYSTEM_DATABASES = { "mysql", "sys", "information_schema", "performance_schema" }

-- Gets the service and the port. Prints facts as NAME=VALUE, and the options of the server, each after " --".
local OPTIONS = boot.FIND_SERVER .. [[
pid=$(servers "$@" | head -n 1) PATH=$PATH:/usr/sbin:/usr/libexec:/usr/local/mysql/bin:$3/bin
echo "booted=$(awk -v now="$(date +%s.%N)" -v tick="$(getconf CLK_TCK)" 'NR == 1 { up = $1 }
  NR == 2 { sub(/.*\) /, ""); printf "%d", now - up + $20 / tick }' /proc/uptime /proc/1/stat)"
echo "host=$(uname -n)"
if [ -n "$pid" ]; then
  line=$(tr '\0' ' ' <"/proc/$pid/cmdline")
  echo "datadir=$(readlink "/proc/$pid/cwd")"
elif [ -d /run/systemd/system ]; then
  line=$(systemctl show -p ExecStart -- "$1" | sed -n 's/.*argv\[\]=\([^;]*\);.*/\1/p')
else
  line=$(grep -v '^ *#' "/etc/init.d/$1" | grep -oE '/[^ "$]*/(mysqld|mariadbd) +--defaults-[a-z-]*file=/[^"$&;>]*' |
    head -n 1)
fi
set -f
set -- $line
program=$1
case ${1##*/} in mysqld | mariadbd) ;; *) program=$(command -v mariadbd || command -v mysqld) ;; esac
[ -n "$program" ] || { echo "neither mysqld nor mariadbd is in the PATH" >&2; exit 1; }
first=
for word; do
  case $word in --no-defaults | --defaults-*) first="$first $word" ;; esac
done
case $first in *--no-defaults*) ;; *) "$program" $first --print-defaults || exit ;; esac
echo " $*"]]

-- Gets the data directory and an index. Prints the size and path of each file; a missing one has the size -1.
local LISTED = [[
cd "$1" || exit
while IFS= read -r file; do
  case $file in /*) ;; *) file=$PWD/${file#./} ;; esac
  printf '%s\0' "$file"
done <"$2" | xargs -0r sh -c 'stat -L -c "%s %n" -- "$@" 2>/dev/null ||
  for file; do [ -e "$file" ] || echo "-1 $file"; done' sh
[ -r "$2" ] ]]

---@param path string
---@return string
function files.name(path) return (path:match("[^/]*$")) end

---@param path string
---@return number  of a log file; 0 if it has none
function files.number(path) return tonumber(path:match("%.(%d+)$")) or 0 end

--- The files that an index names. Somebody may have deleted some with rm, so only those after the newest missing one
--- count: a gap would hide missing transactions.
---@param machine any
---@param folder string  for relative paths
---@param index string
---@return mysql_ha.LogFile[]
function files.listed(machine, folder, index)
  local found, newest_missing = {}, -1
  for size, path in machine:read({ "sh", "-c", LISTED, "sh", folder, index }).stdout:gmatch("(%-?%d+) ([^\n]+)") do
    found[#found + 1] = { machine = machine, path = path, size = tonumber(size) }
    if size == "-1" then newest_missing = math.max(newest_missing, files.number(path)) end
  end
  return list.filter(found, function(file) return files.number(file.path) > newest_missing end)
end

---@class mysql_ha.Installation
---@field options table<string, string>  names have underscores; an option without a value is ""
---@field booted number?  when the host started, in seconds since 1970
---@field datadir string
---@field uuid string?
---@field logs mysql_ha.LogFile[]

---@param text string
---@return table<string, string>
local function options_in(text)
  local options = {}
  for option in text:gsub("%s%-%-", "\n--"):gmatch("\n%-%-([^\n]*)") do
    local name, value = option:match("^([%w_-]*)=?(.-)%s*$")
    name = name:lower():gsub("-", "_"):gsub("^loose_", "")
    -- A unit's command line may end in variables such as $MYSQLD_OPTS.
    value = option:find("^[%w_-]*=") and value:gsub("%s+%$.*", "") or ""
    -- Each binlog_ignore_db adds a database. Those of the system have no data of applications.
    if not (name == "binlog_ignore_db" and list.contains(SYSTEM_DATABASES, value)) then options[name] = value end
  end
  return options
end

--- The paths that the index of the binary log may have, the most likely one first.
---@param options table<string, string>
---@param host string
---@param log_name string?
---@return string[]
local function index_paths(options, host, log_name)
  local given, base = options.log_bin_index or "", options.log_bin or ""
  if given ~= "" then return { given, (given:gsub("%.[^./]*$", "")) .. ".index" } end
  if base:find("[^/]$") then return { (base:gsub("%.[^./]*$", "")) .. ".index" } end
  local stems = { log_name and log_name:match("^(.*)%.%d+$") }
  if not options.log_bin then stems[#stems + 1] = "binlog" end
  for _, name in ipairs { options.log_basename or "", files.name(options.pid_file or ""):gsub("%.[^.]*$", "") or "",
    host, host:match("^[^.]*") } do
    if name ~= "" then stems[#stems + 1] = name .. "-bin" end
  end
  return list.map(stems, function(stem) return base .. stem .. ".index" end)
end

--- Finds the binary logs without SQL.
---@param server mysql_ha.Server
---@param log_name string?
---@return mysql_ha.Installation?
---@return string? why
function files.installation(server, log_name)
  local host = server:host()
  local result = host:read({ "sh", "-c", OPTIONS, "sh", server.service or "", tostring(server.own_port),
    require("mysql_ha.library").settings.link }, { accept = "any" })
  if result.exit_code ~= 0 then
    return nil, ("the options of %s cannot be read: %s"):format(server.name, result.stderr:match("[^\n]*"))
  end
  local options, datadir = options_in(result.stdout), result.stdout:match("\ndatadir=(/[^\n]*)")
  if not datadir and (tonumber(options.port) or 3306) ~= server.own_port then
    return nil, ("the options that were found on %s are for the port %s, not %d"):format(server.name,
      options.port or "3306", server.own_port)
  end
  datadir = (datadir or options.datadir or "/var/lib/mysql"):gsub("/+$", "")
  local own = host:read({ "cat", datadir .. "/auto.cnf", datadir .. "/mysqld-auto.cnf" }, { accept = "any" }).stdout
  if not list.contains({ "0", "off", "false" }, (options.persisted_globals_load or ""):lower()) then
    for name, object in own:gsub('"Metadata"%s*:%s*%b{}', ""):gmatch('"([%w_]+)"%s*:%s*({[^{}]*})') do
      options[name] = object:match('"Value"%s*:%s*"([^"]*)"')
    end
  end
  local paths = list.map(index_paths(options, result.stdout:match("\nhost=([^\n]*)"), log_name), function(path)
    return path:find("^/") and path or datadir .. "/" .. path
  end)
  for _, index in ipairs(paths) do
    if host:exists(index) then
      return { options = options, booted = tonumber(result.stdout:match("booted=(%d+)")), datadir = datadir,
        uuid = own:match("server%-uuid=([%x-]+)"), logs = files.listed(host, datadir, index) }
    end
  end
  return nil, ("%s has no index of binary logs at %s"):format(server.name, paths[1])
end

return files
