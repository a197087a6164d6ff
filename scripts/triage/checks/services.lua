-- The area "services": systemd units that have failed, restart, hang or were stopped.
local ops = require "ops"
local format, settings = require "triage.lib.format", require("triage.library").settings
local last_lines = require "triage.lib.last_lines"

-- Only so many logs are read, so that a host with a hundred failed units does not get a hundred journalctl.
local MAX_LOGS = 6
-- A unit that has run for this many seconds may have been repaired.
local STEADY = 10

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
  .. "TriggeredBy,ConditionResult,StateChangeTimestampMonotonic,ExecMainStartTimestampMonotonic"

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
  return unit.Type == "notify" or unit.Type == "forking" or unit.Restart == "always" or unit.ExecMainCode == "2"
end

---@param unit triage.Unit
---@param now number
---@return string? text  what is wrong with the unit
local function trouble(unit, now)
  local age = now - (unit.StateChangeTimestampMonotonic or unit.ExecMainStartTimestampMonotonic or 0) / 1e6
  local state, restarts = unit.ActiveState, tonumber(unit.NRestarts or "") or 0
  if state == "failed" then return ("failed %s ago%s"):format(format.age(age), ending(unit)) end
  if state == "inactive" then
    return is_stopped_daemon(unit) and ("is enabled, but stopped %s ago"):format(format.age(age)) or nil
  end
  local is_waiting = (unit.SubState or ""):find("^auto%-restart") ~= nil
  -- Restart=always with a pause of minutes, hours or days runs a periodic job.
  local is_periodic = unit.Result == "success" and (unit.RestartUSec or ""):find("[nhd]") ~= nil
  local running = now - (unit.ExecMainStartTimestampMonotonic or 0) / 1e6
  if restarts >= settings.restarts and not is_periodic and (is_waiting or running < settings.recent) then
    return ("has restarted %d times, last %s ago%s%s"):format(restarts, format.age(running), ending(unit),
      state == "active" and running >= STEADY and ", and has been running since" or "")
  end
  if is_waiting then return unit.Result ~= "success" and "is down and waits for a restart" .. ending(unit) or nil end
  local is_changing = state == "deactivating" or state == "activating" and unit.Type ~= "oneshot"
  if is_changing and age > settings.services.transition then
    return ("has been %s for %s"):format(state == "activating" and "starting" or "stopping", format.age(age))
  end
end

--- Adds what the unit itself has logged last. The lines of PID 1 only repeat its state.
---@param host triage.Host
---@param report triage.Report
---@param problem triage.Problem
local function add_log(host, report, problem)
  local output, missing = host:evidence { "journalctl", "-q", "--no-pager", "-n", "40", "-o", "short-iso",
    "--unit=" .. problem.next.logs }
  local own, all = {}, {}
  for line in output:gmatch("[^\n]+") do
    local sender, text = line:match("^%d%S+ %S+ (%S+): (.*)")
    all[#all + 1] = text
    own[#own + 1] = sender ~= "systemd[1]" and text or nil
  end
  problem.evidence = { missing }
  last_lines.add(problem, own[1] and own or all)
  if not all[1] and not host.is_root then report:not_seen("the logs of units (needs root, or the group adm)") end
end

---@param host triage.Host
---@param report triage.Report
---@return nil
local function units(host, report)
  if not host.survey.has.systemd then return report:not_seen("services, because it has no systemd") end
  local result = host:read { "sh", "-c", UNITS, "sh", PROPERTIES }
  -- A truncated list could lack a failed unit, and the host would pass as healthy.
  if result.exit_code ~= 0 or result.stdout_dropped > 0 then
    return report:unknown { text = "systemd does not list its units", evidence = { result.stderr:match("[^\n]+") } }
  end
  local problems = {}
  for block in (result.stdout .. "\n"):gmatch("(.-\n)\n") do
    local unit = {}
    for name, value in block:gmatch("(%w+)=([^\n]*)") do unit[name] = value end
    local is_checked = unit.Id and not format.matches(NEVER, unit.Id)
      and not format.matches(settings.services.ignore, unit.Id)
    local text = is_checked and trouble(unit, host.survey.now)
    if text then
      problems[#problems + 1] = { stage = "process", cause = unit.Id == "docker.service" and "engine" or "service",
        text = unit.Id .. " " .. text, next = { logs = unit.Id },
        because = { (unit.Result == "oom-kill" or unit.ExecMainStatus == "9") and "memory" or nil } }
    end
  end
  ops.each(problems, {}, function(problem, index)
    if index <= MAX_LOGS then add_log(host, report, problem) end
  end)
  for _, problem in ipairs(problems) do report:problem(problem) end
end

---@type triage.Area
return {
  name = "services",
  applies = function(host) return host.reachable end,
  checks = {
    { name = "services.units", host = units },
    { name = "services.dns", host = require "triage.checks.services.dns" },
  },
}
