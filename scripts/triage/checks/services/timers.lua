-- Timers that are enabled but inactive. Their jobs, such as a backup, stop without any error.
local format, settings = require "triage.lib.format", require("triage.library").settings

local TIMERS = [[export LC_ALL=C
cd /etc/systemd/system/timers.target.wants 2>/dev/null || exit 0
names=$(systemctl list-units --all --type=timer --state=inactive --plain --full --no-legend --no-pager |
  while read -r name _; do [ ! -L "$name" ] || echo "$name"; done)
set -f
[ -z "$names" ] || exec systemctl show -p Id,InactiveEnterTimestampMonotonic,ConditionTimestampMonotonic -- $names]]

---@param host triage.Host
---@param report triage.Report
return function(host, report)
  local output = host:read({ "sh", "-c", TIMERS, "opshost-triage" }).stdout
  local unstarted = {}
  for block in (output .. "\n"):gmatch("(.-\n)\n") do
    local name = block:match("Id=([^\n]*)")
    local stopped = tonumber(block:match("InactiveEnterTimestampMonotonic=(%d+)") or "")
    local is_checked = name and stopped and not format.matches(settings.services.ignore, name)
    if is_checked and stopped > 0 then
      local age = host.survey.now - stopped / 1e6
      report:problem { stage = "process", harms = true, subjects = { "unit:" .. name },
        text = ("%s is enabled, but stopped %s ago, so its job does not run"):format(name, format.age(age)),
        since = host.survey.time - host.survey.clock_offset - age,
        next = { sh = { "systemctl", "status", "--no-pager", "--", name } } }
    elseif is_checked and block:find("ConditionTimestampMonotonic=0\n") then
      -- Otherwise it was tried, and has a condition that does not hold here.
      table.insert(unstarted, name)
    end
  end
  if unstarted[1] then
    report:note("enabled, but not started before the next boot: " .. table.concat(unstarted, ", "))
  end
end
