-- Keeps the event scheduler off while a server starts as a replica. It would run the server's enabled events before any
-- client could stop it, and an event of an administrator writes in spite of read_only. The server would then have
-- errant transactions, and need a rebuild. A service takes no further arguments, so the option goes into a file.
local boot, events, ops = require "mysql_ha.lib.boot", require "mysql_ha.lib.events", require "ops"

local scheduler = {}

---@class mysql_ha.Suspension
---@field path string  the option file that the server reads last
---@field is_needed boolean  false: only the option of an abandoned run is there

local BEGIN, END = "# BEGIN opshost: only for one start as a replica", "# END opshost"
local OWN_FILE = "zzz-opshost-start.cnf"

-- Arguments: SERVICE PORT BEGIN OWN_FILE. The server may be down. Other options may have passwords, so they stay there.
local PROBE = boot.FIND_SERVER .. [=[
{
pid=$(servers "$@" | head -n 1) PATH=$PATH:/usr/sbin:/usr/libexec begin=$3 own=$4 line=
if [ -n "$pid" ]; then line=$(tr '\0' ' ' <"/proc/$pid/cmdline")
elif [ -n "$1" ] && [ -d /run/systemd/system ]; then
  line=$(systemctl show -p ExecStart -- "$1" | sed -n 's/.*argv\[\]=\([^;]*\);.*/\1/p')
fi
set -f
set -- $line
program=$1 selectors= tops="/etc/my.cnf /etc/mysql/my.cnf" last=
case ${program##*/} in mysqld | mariadbd) ;; *) program=$(command -v mysqld || command -v mariadbd) || exit 0 ;; esac
for word; do
  case $word in
    --no-defaults | --event[-_]scheduler*) exit 0 ;;
    --defaults-file=*) tops=${word#*=} selectors="$selectors $word" ;;
    --defaults-extra-file=*) tops="$tops ${word#*=}" selectors="$selectors $word" ;;
  esac
done
for top in $tops; do [ ! -f "$top" ] || last=$(readlink -f "$top"); done
[ -n "$last" ] || exit 0
"$program" --version | grep -qE 'MariaDB|Ver 5\.' || echo 'option --event-scheduler=ON'
printf 'option %s\n' $("$program" $selectors --print-defaults) "$@" | grep -iE 'event.scheduler|super.read.only'
set -- $(grep -vE '^[[:space:]]*([#;]|$)' "$last" | tail -n 1 | grep '^[[:space:]]*!includedir')
[ ! -d "$2" ] || last=${2%/}/$own
! grep -qsxF "$begin" "$last" || echo present
echo "path $last"
} </dev/null
]=]

-- Arguments of both: PATH BEGIN END OWN_FILE.
local ADD = [[
set -e
umask 022
! grep -qsxF "$2" "$1" || exit 0
[ ! -s "$1" ] || [ -z "$(tail -c 1 "$1")" ] || echo >>"$1"
printf '%s\n' "$2" '[mysqld]' 'event_scheduler = OFF' "$3" >>"$1"]]
local REMOVE = [[
if [ "${1##*/}" = "$4" ]; then rm -f "$1"; else sed -i "/^$2\$/,/^$3\$/d" "$1"; fi]]

--- Whether options start a scheduler whose events can write. super_read_only stops them all.
---@param output string  of PROBE
---@return boolean
local function starts_writing(output)
  local is_on = {}
  for option, value in output:lower():gsub("_", "-"):gmatch("option %-%-([%w-]+)=?(%S*)") do
    local name, negations = option:gsub("^loose%-", ""):gsub("^skip%-", "")
    is_on[name] = negations == 0 and (value == "" or value == "on" or value == "1" or value == "true")
  end
  return is_on["event-scheduler"] == true and not is_on["super-read-only"]
end

--- Whether a running server has enabled events that only its stopped scheduler holds back.
---@param server mysql_ha.Server
---@return boolean
local function holds_events_back(server)
  return server:value "@@GLOBAL.event_scheduler" == "OFF" and events.enabled(server)[1] ~= nil
end

--- Records what the next start of a server needs. That needs ssh to its files.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param restarts boolean?  true: it is restarted if it runs
---@return mysql_ha.Suspension|false
function scheduler.inspect(ctx, server, restarts)
  return ctx:fact("scheduler of " .. server.name, function()
    -- The host may be off until the hook `unfence`. Without that hook, the start reports the host.
    local result = server.has_files and ops.try(function()
      return server:host():read({ "sh", "-s", server.service or "", tostring(server.own_port), BEGIN, OWN_FILE },
        { stdin = PROBE })
    end, { "ssh.*" })
    local output = "\n" .. (result and result.stdout or "")
    local path, is_present = output:match("\npath ([^\n]+)"), output:find("\npresent\n", 1, true) ~= nil
    local is_needed = path ~= nil and (is_present or starts_writing(output))
      and (not server:answers() or restarts == true and holds_events_back(server))
    return (is_needed or is_present) and { path = path, is_needed = is_needed }
  end)
end

---@param server mysql_ha.Server
---@param script string
---@param suspension mysql_ha.Suspension
local function run(server, script, suspension)
  server:host():run({ "sh", "-c", script, "sh", suspension.path, BEGIN, END, OWN_FILE }, { repeatable = true })
end

--- The step before the start.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param suspension mysql_ha.Suspension|false
function scheduler.suspend(ctx, server, suspension)
  if not (suspension and suspension.is_needed) then return end
  ctx:step("keep the scheduler off", { repeatable = true, skip_if_unplanned = true,
    title = ("add event_scheduler = OFF to %s, for one start"):format(suspension.path),
    run = function() run(server, ADD, suspension) end,
    undo = function() run(server, REMOVE, suspension) end })
end

--- The step after the start. The scheduler stays off until a promotion starts it.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param suspension mysql_ha.Suspension|false
function scheduler.restore(ctx, server, suspension)
  if not suspension then return end
  ctx:step("restore the scheduler's option", { repeatable = true, skip_if_unplanned = true,
    title = "remove event_scheduler = OFF from " .. suspension.path,
    run = function() run(server, REMOVE, suspension) end,
    undo = function()
      if suspension.is_needed then run(server, ADD, suspension) end
    end })
end

--- Runs steps that restart a replica.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param body function
function scheduler.around_restart(ctx, server, body)
  local suspension = scheduler.inspect(ctx, server, true)
  scheduler.suspend(ctx, server, suspension)
  body()
  scheduler.restore(ctx, server, suspension)
end

return scheduler
