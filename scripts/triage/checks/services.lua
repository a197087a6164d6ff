-- The area "services": systemd units that have failed, restart, hang or were stopped.
local ops = require "ops"
local format, settings = require "triage.lib.format", require("triage.library").settings
local last_lines, unit_facts = require "triage.lib.last_lines", require "triage.lib.host.units"

-- Only so many logs are read, so that a host with a hundred failed units does not get a hundred journalctl.
local MAX_LOGS = 6
-- A unit that has run for this many seconds may have been repaired.
local STEADY = 10
-- A loop of restarts has ended once the unit has outlived so many of its periods.
local MISSED_CRASHES = 4
-- A daemon that has ended within so many seconds of the boot has never worked, and is no news after a day.
local BOOT, DAY = 600, 86400

-- `systemctl show` costs PID 1 some milliseconds for each unit. So it gets only failed units, services with a process,
-- and enabled services that are inactive.
local UNITS = [[export LC_ALL=C
units=$(systemctl list-units --all --plain --full --no-legend --no-pager) || exit
names=$(printf '%s\n' /etc/systemd/system/multi-user.target.wants/* "$units" | awk '
/^\// { sub(/.*\//, ""); enabled[$0] = 1; next }
{ sub(/^[* ]+/, "") }
$3 == "failed" { print $1; next }
$1 ~ /\.service$/ && $2 == "loaded" && ($3 == "inactive" ? ($1 in enabled) : $4 != "exited") { print $1 }')
set -f
[ -z "$names" ] || exec systemctl show --no-pager -p "$1" -- $names]]
local PROPERTIES = "Id,ActiveState,SubState,Result,Type,Restart,RestartUSec,NRestarts,ExecMainCode,ExecMainStatus,"
  .. "TriggeredBy,ConditionResult,StateChangeTimestampMonotonic,ExecMainStartTimestampMonotonic,"
  .. "UnitFileState,ExecStart,Environment,RuntimeDirectory"

-- A login's scope fails with its processes, and a getty restarts after each logout.
local NEVER = { "session-*.scope", "getty@*", "serial-getty@*", "console-getty.service" }
local SIGNALS = { ["6"] = "SIGABRT", ["9"] = "SIGKILL", ["11"] = "SIGSEGV", ["15"] = "SIGTERM" }

---@alias triage.Unit table<string, string>  properties of `systemctl show`

--- How its last run has ended, such as " (exit code 1)"; empty if that is not known.
---@param unit triage.Unit
---@return string
local function ending(unit)
  local status = unit.ExecMainStatus or "0"
  if unit.Result == "oom-kill" then return " (killed for lack of memory)" end
  if unit.Result == "timeout" or unit.Result == "watchdog" or status == "0" then
    return (unit.Result or "success") ~= "success" and (" (%s)"):format(unit.Result) or ""
  end
  return (unit.ExecMainCode == "1" and " (exit code %s)" or " (killed by %s)"):format(
    unit.ExecMainCode == "1" and status or SIGNALS[status] or "signal " .. status)
end

--- Whether an inactive unit is a daemon that has run. A one-time job or a socket-activated daemon may be inactive.
---@param unit triage.Unit
---@return boolean
local function is_stopped_daemon(unit)
  if unit.Type == "oneshot" or unit.ConditionResult ~= "yes" then return false end
  -- Docker has a socket, but its containers do not run without it.
  if (unit.TriggeredBy or "") ~= "" and unit.Id ~= "docker.service" then return false end
  -- A daemon that handles SIGTERM ends like a job. Only a daemon is restarted, or has run for longer than the boot.
  local ran = ((unit.StateChangeTimestampMonotonic or 0) - (unit.ExecMainStartTimestampMonotonic or 0)) / 1e6
  return unit.Type == "notify" or unit.Type == "forking" or (unit.Restart or "no") ~= "no" or unit.ExecMainCode == "2"
    or unit.ExecMainCode == "1" and ran > BOOT
end

--- Whether a unit that is down should run now. A job that has failed harms only while it is new.
---@param unit triage.Unit
---@param age number
---@param uptime number
---@return boolean
local function is_missed(unit, age, uptime)
  if unit.Type == "oneshot" or (unit.TriggeredBy or ""):find("%.timer") or unit.Id:find("%.scope$") then
    return false
  end
  -- The unit of an init script is generated.
  return age < DAY or (unit.UnitFileState == "enabled" or unit.UnitFileState == "generated") and uptime - age > BOOT
end

--- The text and the age of what is wrong with a unit, from its properties alone. `judge_restarts` completes a restart.
---@param unit triage.Unit
---@param survey triage.Survey
---@return { text: string?, age: number, harms: boolean?, restarts: integer?, is_waiting: boolean? }?
local function trouble(unit, survey)
  local now, state, restarts = survey.now, unit.ActiveState, tonumber(unit.NRestarts or "") or 0
  local age = now - (unit.StateChangeTimestampMonotonic or unit.ExecMainStartTimestampMonotonic or 0) / 1e6
  if state == "failed" or state == "inactive" then
    if state == "inactive" and not is_stopped_daemon(unit) then return nil end
    return { age = age, harms = is_missed(unit, age, survey.uptime or now), text = state == "failed"
      and ("failed %s ago%s"):format(format.age(age), ending(unit))
      or ("is enabled, but stopped %s ago"):format(format.age(age)) }
  end
  local is_changing = state == "deactivating" or state == "activating" and unit.Type ~= "oneshot"
  local is_waiting = (unit.SubState or ""):find("^auto%-restart") ~= nil
  if is_changing and not is_waiting and age > settings.services.transition then
    return { age = age, harms = true,
      text = ("has been %s for %s"):format(state == "activating" and "starting" or "stopping", format.age(age)) }
  end
  -- Restart=always with a pause of minutes, hours or days runs a periodic job.
  if unit.Result == "success" and is_waiting and (unit.RestartUSec or ""):find("[nhd]") then return nil end
  local running = now - (unit.ExecMainStartTimestampMonotonic or 0) / 1e6
  if is_waiting or restarts > 0 and running < settings.recent then
    return { age = running, restarts = restarts, is_waiting = is_waiting }
  end
end

--- systemd forgets the exit status at a restart, so only the journal tells a crash from a worker's planned exit.
---@param unit triage.Unit
---@param found table  of `trouble`
---@param log triage.UnitLog
---@return string text
---@return boolean? harmless
local function judge_restarts(unit, found, log)
  local logged, is_steady = log.ending, unit.ActiveState == "active" and found.age >= STEADY
  local last = ("%s, last %s ago"):format(format.count(found.restarts, "time"), format.age(found.age))
  if found.is_waiting and unit.Result == "success" or not found.is_waiting and logged == "clean" then
    return "exits with 0, and has restarted " .. last, true
  end
  if found.is_waiting and found.restarts < settings.restarts then
    return "is down and waits for a restart" .. ending(unit)
  end
  -- Without cgroup v2, systemd sees an OOM kill only as SIGKILL.
  local how = found.is_waiting and ending(unit) or logged == "oom" and " (killed for lack of memory)"
    or logged and (logged:find("^SIG") and " (killed by %s)" or " (%s)"):format(logged) or ""
  if is_steady and log.is_started_by_hand then
    return ("had restarted %s%s, and has been running since a manual start %s ago"):format(
      format.count(found.restarts, "time"), how, format.age(found.age)), true
  end
  local is_killed = logged == "oom" or logged == "SIGKILL"
  if is_steady and not is_killed and log.loop_period and found.age >= MISSED_CRASHES * log.loop_period then
    return ("had restarted %s%s, and has been running for %s"):format(format.count(found.restarts, "time"), how,
      format.age(found.age)), true
  end
  return ("has restarted %s%s%s"):format(last, how, is_steady and ", and has been running since" or ""),
    found.restarts < settings.restarts and not is_killed
end

---@param host triage.Host
---@param unit triage.Unit
---@param found table  of `trouble`
---@param log triage.UnitLog
---@return triage.Problem
local function problem_of(host, unit, found, log)
  local text, harmless = found.text, nil
  if not text then text, harmless = judge_restarts(unit, found, log) end
  local problem = { stage = "process", cause = unit.Id == "docker.service" and "engine" or "service",
    text = unit.Id .. " " .. text, next = { logs = unit.Id }, subjects = { "unit:" .. unit.Id },
    since = host.survey.time - host.survey.clock_offset - found.age, harmless = harmless,
    harms = found.harms or found.is_waiting and not harmless or nil, evidence = { log.missing },
    needs = { (text:find("lack of memory") or text:find("SIGKILL")) and "resource:memory" or nil },
    may_serve = unit_facts.may_serve(unit, log.lines) }
  last_lines.add(problem, log.lines)
  -- What a unit has logged before a stop by hand is not the reason for that stop.
  if unit.ActiveState == "inactive" then
    problem.needs, problem.evidence = {}, { problem.evidence[#problem.evidence] }
  end
  return problem
end

---@param host triage.Host
---@param report triage.Report
---@return nil
local function units(host, report)
  local result = host:read { "sh", "-c", UNITS, "sh", PROPERTIES }
  -- A truncated list could lack a failed unit, and the host would pass as healthy.
  if result.exit_code ~= 0 or result.stdout_dropped > 0 then
    return report:unknown { text = "systemd does not list its units", evidence = { result.stderr:match("[^\n]+") } }
  end
  local suspects = {}
  for block in (result.stdout .. "\n"):gmatch("(.-\n)\n") do
    local unit = {}
    for name, value in block:gmatch("(%w+)=([^\n]*)") do unit[name] = value end
    local is_checked = unit.Id and not format.matches(NEVER, unit.Id)
      and not format.matches(settings.services.ignore, unit.Id)
    local found = is_checked and trouble(unit, host.survey)
    suspects[#suspects + 1] = found and { unit = unit, found = found } or nil
  end
  -- The newest come first, so that old failed units do not use up the logs and the findings.
  table.sort(suspects, function(a, b)
    return a.found.age < b.found.age or a.found.age == b.found.age and a.unit.Id < b.unit.Id
  end)
  ops.each(suspects, {}, function(one, index)
    local log = index <= MAX_LOGS and unit_facts.log(host, one.unit.Id)
    if log and not log.lines[1] and not host.is_root then
      report:not_seen("the logs of units (needs root, or the group adm)")
    end
    one.problem = problem_of(host, one.unit, one.found, log or { lines = {} })
  end)
  for _, one in ipairs(suspects) do report:problem(one.problem) end
end

---@type triage.Area
return {
  name = "services",
  applies = function(host) return host.reachable and host.survey.has.systemd == true end,
  checks = {
    { name = "services.units", host = units },
    { name = "services.timers", host = require "triage.checks.services.timers" },
    { name = "services.dns", host = require "triage.checks.services.dns" },
  },
}
