-- The services of systemd that run on a host, to compare them before and after an upgrade or a reboot.
local hosts = require "everyday.lib.hosts"

local daemons = {}

--- Without arguments it shows the running services.
local SHOW = [[
[ -d /run/systemd/system ] || { echo no systemd; exit; }
if [ $# = 0 ]; then
  units=$(systemctl list-units --type=service --state=running --no-legend --plain --full) || exit
  set -f -- $(printf '%s\n' "$units" | cut -d ' ' -f 1)
fi
[ $# = 0 ] || systemctl show -p Id,LoadState,ActiveState,SubState,UnitFileState,Result,Type,MainPID \
  -p TriggeredBy,WantedBy,RequiredBy -- "$@"]]

---@param host any
---@param names string[]
---@return table<string, string>[]?  the properties of each unit; nil: the host has no systemd
local function show(host, names)
  local output = hosts.of(host):read({ "sh", "-c", SHOW, "daemons", unpack(names) }).stdout
  if output == "no systemd\n" then return nil end
  local units = {}
  for block in (output .. "\n"):gmatch("(.-\n)\n") do
    local unit = {}
    for key, value in block:gmatch("(%w+)=([^\n]+)") do unit[key] = value end
    table.insert(units, unit)
  end
  return units
end

---@param unit table<string, string>
---@return boolean
local function starts_on_demand(unit) return unit.TriggeredBy ~= nil or unit.Type == "dbus" end

--- `enabled` start at boot. `manual` were started by hand, and nothing would start them again.
---@param host any
---@return { enabled: string[], manual: string[], has_systemd: boolean }
function daemons.running(host)
  local units = show(host, {})
  local found = { enabled = {}, manual = {}, has_systemd = units ~= nil }
  for _, unit in ipairs(units or {}) do
    local state, is_wanted = unit.UnitFileState, unit.WantedBy or unit.RequiredBy
    -- The unit of an init script is "generated".
    if state == "enabled" or state == "generated" and is_wanted then
      table.insert(found.enabled, unit.Id)
    elseif (state == "disabled" or state == "generated") and not is_wanted and not starts_on_demand(unit) then
      table.insert(found.manual, unit.Id)
    end
  end
  return found
end

--- A condition for a wait. A unit in a crash loop is active at times, so each needs the same process in two polls.
---@param host any
---@param names string[]
---@return fun(): boolean, string
function daemons.are_back(host, names)
  local processes, polls = {}, 0
  return function()
    local problems = {}
    for _, unit in ipairs(names[1] and show(host, names) or {}) do
      local is_idle = unit.ActiveState == "inactive" and unit.Result == "success" and starts_on_demand(unit)
      if unit.LoadState == "not-found" then
        table.insert(problems, unit.Id .. " no longer exists")
      elseif unit.ActiveState ~= "active" and not is_idle then
        table.insert(problems, ("%s is %s (%s)"):format(unit.Id, unit.ActiveState, unit.SubState))
      elseif processes[unit.Id] and processes[unit.Id] ~= unit.MainPID then
        table.insert(problems, unit.Id .. " has just started")
      end
      processes[unit.Id] = unit.MainPID
    end
    polls = polls + 1
    if problems[1] then return false, table.concat(problems, ", ") end
    return polls > 1, #names .. " services run"
  end
end

return daemons
