-- Whether the systemd units of a machine are stopped, or serve. Changes nothing.
local list = require "ops.list"

local M = {}

---@param machine any
---@param unit string
---@return boolean, string
function M.is_stopped(machine, unit)
  local state = machine:unit(unit) or "not there"
  if state ~= "not there" and state ~= "stopped" and state ~= "failed" then return false, state end
  local count = (unit == "docker" or unit == "docker.service") and machine:containers() or 0
  return count == 0, count == 0 and state or ("%s, but %d containers still run"):format(state, count)
end

--- Whether none of these units runs. Returns a boolean and what was seen.
---@param machine any
---@param units string[]
---@return boolean, string
function M.are_stopped(machine, units)
  for _, unit in ipairs(units) do
    local stopped, seen = M.is_stopped(machine, unit)
    if not stopped then return false, ("%s on %s is %s"):format(unit, machine.name, seen) end
  end
  return true, ("%d units are stopped"):format(#units)
end

--- Whether a unit runs, and listens on the port in its name. `before`: what listened before the stop; a port that was
--- closed then is not waited for.
---@param machine any
---@param unit string
---@param before table
---@return boolean, string
function M.serves(machine, unit, before)
  local state, port = machine:unit(unit) or "not there", tonumber(unit:match("%d%d%d+$"))
  local function has_port(listeners) return list.filter(listeners, function(one) return one.port == port end)[1] end
  if state ~= "running" or not has_port(before) then return state == "running", state end
  if has_port(machine:listeners()) then return true, state end
  return false, ("its port %d is closed"):format(port)
end

--- Whether these units serve. `before`: the machine's listeners before the stop. Returns a boolean and what was seen.
---@param machine any
---@param units string[]
---@param before table
---@return boolean, string
function M.all_serve(machine, units, before)
  for _, unit in ipairs(units) do
    local well, seen = M.serves(machine, unit, before)
    if not well then return false, ("%s on %s: %s"):format(unit, machine.name, seen) end
  end
  return true, ("%d units run"):format(#units)
end

--- The file with the settings that a unit has from here; nil: it is no service, and needs none. Its name has to sort
--- behind those of others, whose settings would replace these. systemd takes "postgresql-9.6" for a service, too.
---@param unit string
---@return string?
function M.settings_of(unit)
  if not unit:find("%.%l+$") then unit = unit .. ".service" end
  return unit:find("%.service$") and ("/run/systemd/system/%s.d/zz-opshost.conf"):format(unit) or nil
end

return M
