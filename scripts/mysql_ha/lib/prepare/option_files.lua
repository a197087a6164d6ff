-- Reads the options with which a server would start, and changes them. opshost writes one file of its own, which the
-- server reads last. In the site's files it only includes that one, and turns filters into comments.
local ensure, keys, list = require "ops.ensure", require("ops.table").keys, require "ops.list"
local boot, container = require "mysql_ha.lib.boot", require "mysql_ha.lib.container"

local option_files = {}

---@class mysql_ha.Options  Names are those of option_files.canonical.
---@field values table<string, string>  from the files and the command line
---@field fixed table<string, string>  those of the command line, which no file overrides
---@field own table<string, string>  the options in opshost's file, by their names there
---@field path string?  opshost's file
---@field includer string?  the file that has yet to include it
---@field filtering string[]  the files that have filters
---@field obstacle string?  why opshost does not edit the files

local FILTER = "(loose[-_])?(binlog|replicate)[-_](wild[-_])?(do|ignore)[-_](db|table)"
local HEADER = "# Written by mysql_ha.prepare. It overrides the earlier option files.\n"

-- $line is the server's command line. Other options may have passwords, so they stay on the host.
local OF_LINE = [=[
set -f
set -- $line
program=$1 selectors= tops="/etc/my.cnf /etc/mysql/my.cnf"
case ${program##*/} in mysqld | mariadbd) shift ;; *) echo "it runs as \"$program\"" >&2; exit 1 ;; esac
for word; do
  case $word in
    --no-defaults | --defaults-group-suffix=*) echo "obstacle it is started with $word" ;;
    --defaults-file=*) tops=${word#*=} ;;
    --defaults-extra-file=*) tops="$tops ${word#*=}" ;;
    *) continue ;;
  esac
  selectors="$selectors $word"
done
wanted='^--[a-z_-]*(log.bin|updates|gtid|binlog.format|expire.logs|read.only|semi.sync|sync.binlog|trx.commit'
wanted="$wanted|(do|ignore).(db|table))"
defaults=
case $selectors in *--no-defaults*) ;; *) defaults=$("$program" $selectors --print-defaults) || exit ;; esac
printf '%s\n' $defaults | grep -iE -e "$wanted" | sed 's/^/file /'
printf '%s\n' "$@" | grep -iE -e "$wanted" | sed 's/^/argument /'
]=]
local OF_PROCESS = boot.FIND_SERVER .. [[
pid=$(servers "$@" | head -n 1) PATH=$PATH:/usr/sbin:/usr/libexec filter=$3
[ -n "$pid" ] || { echo "no server of its host listens on the port $2" >&2; exit 1; }
line=$(tr '\0' ' ' <"/proc/$pid/cmdline")
]] .. OF_LINE .. [=[
set +f
for name in $(grep -lxE 'mysqld|mariadbd' /proc/[0-9]*/comm 2>/dev/null); do
  [ "$name" = "/proc/$pid/comm" ] || [ ! "${name%comm}root/etc" -ef /etc ] ||
    echo "obstacle its host runs several servers, which may share option files"
done
walk() (
  [ -f "$1" ] && [ "$2" -lt 10 ] || exit 0
  ! grep -qiE "^[[:space:]]*$filter" "$1" || echo "filtering $(readlink -f "$1")"
  sed -n 's/^[[:space:]]*!include//p' "$1" | while read -r first rest; do
    if [ "$first" != dir ]; then walk "$first" $(($2 + 1)); continue; fi
    for file in "$rest"/*.cnf; do walk "$file" $(($2 + 1)); done
  done
)
last=
for top in $tops; do [ ! -f "$top" ] || { walk "$top" 0; last=$top; }; done
case $last in /*) ;; *) echo "obstacle opshost does not find its option file"; exit 0 ;; esac
set -- $(grep -vE '^[[:space:]]*([#;]|$)' "$last" | tail -n 1 | grep '^[[:space:]]*!include')
own=${last%.cnf}-opshost.cnf
if [ "$1" = '!includedir' ] && [ -d "$2" ]; then own=${2%/}/zz-opshost.cnf
elif [ "$2" != "$own" ]; then echo "includer $(readlink -f "$last")"; fi
echo "path $own"
[ ! -f "$own" ] || sed -n 's/^[a-z]/own &/p' "$own"]=]

--- One name for all spellings of an option, in the words of MySQL 8.4.
---@param name string
---@return string
function option_files.canonical(name)
  return (name:lower():gsub("-", "_"):gsub("^loose_", ""):gsub("master", "source"):gsub("slave", "replica"))
end

local SWITCHES = { [""] = "ON", TRUE = "ON", FALSE = "OFF" }

---@param options table<string, string>
---@param word string  such as "--skip-log-bin"
local function add(options, word)
  local name, value = word:match("^%-%-([^=]*)=?(.*)$")
  local bare, negations = option_files.canonical(name):gsub("^disable_", "skip_"):gsub("^skip_", "")
  local is_off = negations > 0
  -- The value of log_bin is the name of its files.
  options[bare] = is_off and "OFF" or bare == "log_bin" and "ON" or SWITCHES[value:upper()] or value:upper()
end

---@param output string  of the scripts above
---@return mysql_ha.Options
function option_files.parse(output)
  local found = { values = {}, fixed = {}, own = {}, filtering = {} }
  for kind, rest in output:gmatch("(%l+) ([^\n]*)") do
    if kind == "file" or kind == "argument" then add(found.values, rest) end
    if kind == "argument" then add(found.fixed, rest) end
    if kind == "own" then found.own[rest:match("^[^%s=]*")] = rest:match("=%s*(.-)%s*$") or "ON" end
    if kind == "filtering" and not list.contains(found.filtering, rest) then table.insert(found.filtering, rest) end
    if kind == "path" or kind == "includer" or kind == "obstacle" then found[kind] = rest end
  end
  return found
end

--- Needs ssh, and a server that runs.
---@param server mysql_ha.Server
---@param with_timeout boolean?  true: also slave_net_timeout
---@return mysql_ha.Options?  nil: unknown
---@return string? why
function option_files.read(server, with_timeout)
  if not server.runner then return nil, "opshost has no ssh to it" end
  local script = server.container and OF_LINE or OF_PROCESS
  if with_timeout then script = script:gsub("|trx%.commit", "%0|net.timeout") end
  local result = server:host():read(server.container and container.options(server, script)
    or { "sh", "-c", script, "sh", "", tostring(server.own_port), FILTER }, { accept = "any" })
  if result.exit_code ~= 0 then return nil, "its options cannot be read: " .. result.stderr:match("[^\n]*") end
  local found = option_files.parse(result.stdout)
  found.obstacle = server.container and "it runs in a container" or found.obstacle
  return found
end

--- Whether options have a filter.
---@param values table<string, string>
---@return boolean
function option_files.have_filter(values)
  return #list.filter(keys(values), function(name) return name:find("_do_") or name:find("_ignore_") end) > 0
end

--- Whether two values of an option mean the same.
---@param value string?
---@param wanted string
---@return boolean
function option_files.equal(value, wanted)
  return value == wanted or value == ({ ON = "1", OFF = "0" })[wanted] and value ~= nil
end

---@param options table<string, string>
---@return string[]
function option_files.lines(options)
  return list.map(keys(options), function(name) return name .. " = " .. options[name] end)
end

--- Steps that add options to opshost's file. `files.own` then has them too, for the next call.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param files mysql_ha.Options
---@param options table<string, string>
---@param removes_filters boolean?
function option_files.write(ctx, server, files, options, removes_filters)
  local on = ensure.on(ctx, server:host())
  for _, path in ipairs(removes_filters and files.filtering or {}) do
    on:line(path, [[# \1]], { regex = "(?i)^(\\s*" .. FILTER .. ".*)$", backrefs = true })
  end
  for name, value in pairs(options) do files.own[name] = value end
  if next(options) then
    on:file(files.path, HEADER .. "[mysqld]\n" .. table.concat(option_files.lines(files.own), "\n") .. "\n",
      { mode = "0644" })
    if files.includer then on:line(files.includer, "!include " .. files.path) end
    files.includer = nil
  elseif not removes_filters then
    return
  end
  ctx:require("the server reads these options", function()
    if ctx.planning then return true, "only after the changes" end
    local now, why = option_files.read(server, (options.slave_net_timeout or options.replica_net_timeout) ~= nil)
    if not now then return false, why end
    for name, value in pairs(options) do
      local key = option_files.canonical(name)
      if not option_files.equal(now.values[key], key == "log_bin" and "ON" or value) then
        return false, ("%s would start with %s = %s; make %s the last file that it reads"):format(server.name, name,
          now.values[key] or "its default", files.path)
      end
    end
    if removes_filters and option_files.have_filter(now.values) then
      return false, server.name .. " would start with a filter; remove it from its option files"
    end
    return true, files.path
  end, { in_rollback = false })
end

return option_files
