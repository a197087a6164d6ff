-- Steps that stop and start the systemd units of a machine. Each asks systemd first, so a resume may take them up
-- anywhere.
local commands = require "tianqing.lib.commands"
local library = require "tianqing.library"
local site = require "tianqing.site"

local M = {}

-- With live-restore, containers run on without Docker.
local OUTAGE = "the product is down until tianqing.start has run"

local function is_stopped(machine, unit)
  local state = machine:unit(unit) or "not there"
  if state ~= "not there" and state ~= "stopped" and state ~= "failed" then return false, state end
  local count = (unit == "docker" or unit == "docker.service") and machine:containers() or 0
  return count == 0, count == 0 and state or ("%s, but %d containers still run"):format(state, count)
end

--- Whether none of these units runs. Returns a boolean and what was seen.
function M.are_stopped(machine, units)
  for _, unit in ipairs(units) do
    local stopped, seen = is_stopped(machine, unit)
    if not stopped then return false, ("%s on %s is %s"):format(unit, machine.name, seen) end
  end
  return true, ("%d units are stopped"):format(#units)
end

local function has_port(listeners, port)
  for _, listener in ipairs(listeners) do
    if listener.port == port then return true end
  end
  return false
end

-- Whether a unit runs, and listens on the port in its name. `before`: what listened before the stop; a port that was
-- closed then is not waited for.
local function serves(machine, unit, before)
  local state, port = machine:unit(unit) or "not there", tonumber(unit:match("%d%d%d+$"))
  if state ~= "running" or not has_port(before, port) then return state == "running", state end
  if has_port(machine:listeners(), port) then return true, state end
  return false, ("its port %d is closed"):format(port)
end

--- Whether these units serve. `before`: the machine's listeners before the stop. Returns a boolean and what was seen.
function M.all_serve(machine, units, before)
  for _, unit in ipairs(units) do
    local well, seen = serves(machine, unit, before)
    if not well then return false, ("%s on %s: %s"):format(unit, machine.name, seen) end
  end
  return true, ("%d units run"):format(#units)
end

-- The file with the settings that a unit has from here; nil: it is no service, and needs none. Its name has to sort
-- behind those of others, whose settings would replace these. systemd takes "postgresql-9.6" for a service, too.
local function settings_of(unit)
  if not unit:find("%.%l+$") then unit = unit .. ".service" end
  return unit:find("%.service$") and ("/run/systemd/system/%s.d/zz-opshost.conf"):format(unit) or nil
end

-- systemd kills what has not ended after the time that the unit allows. 0 is no limit; only later versions know
-- "infinity". The file is gone after a start of the machine, or of the unit from here. Trap: without it, a unit that is
-- still ending would be killed at once.
-- Arguments: files with settings.
local BE_PATIENT = [[
for file; do
  mkdir -p "${file%/*}"
  printf '[Service]\nTimeoutStopSec=0\n' >"$file"
done
systemctl daemon-reload]]

-- Has systemd wait for the end of these units as long as it takes.
local function be_patient(machine, units)
  local words = { "sh", "-euc", BE_PATIENT, "sh" }
  for _, unit in ipairs(units) do words[#words + 1] = settings_of(unit) end
  machine:run(words, { repeatable = true })
end

--- A step that stops a unit and waits for its end. It is never killed: if it does not end in time, the step fails.
--- `units`: all that stop on this machine. The end of one may be that of another: docker.socket takes docker with it.
function M.stop(ctx, machine, unit, units)
  ctx:step("stop " .. unit, {
    host = machine.name, subject = unit,
    impact = OUTAGE,
    trust_done = true,
    done = function() return is_stopped(machine, unit) end,
    run = function()
      be_patient(machine, units)
      machine:run(library:command("commands.unit_stop", { UNIT = unit }), { repeatable = true })
    end,
    timeout = site.times.stop,
  })
end

--- A step that has the product's script stop all services of a machine, and waits for the end of these units. The
--- script stops more than the units that are known here, so it runs even if these are stopped. `awaited`: those
--- of the units that the script is known to stop; default: all.
function M.stop_by_script(ctx, machine, script, units, awaited)
  ctx:step("stop all services", {
    host = machine.name, subject = script,
    title = "stop all services with " .. script,
    impact = OUTAGE,
    run = function()
      be_patient(machine, units)
      -- A site's own procedure may name another script.
      local command = script == commands.stop_script() and library:command "commands.stop_all" or { "bash", script }
      machine:run(command, { cwd = site.stop_scripts, repeatable = true, timeout = site.times.stop_script })
    end,
    verify = function() return M.are_stopped(machine, awaited or units) end,
    timeout = site.times.stop,
  })
end

-- Arguments: a unit, and its file with settings or "". %s: the command that starts the unit.
local START = [[
%s
if [ -e "$2" ]; then
  rm "$2"
  systemctl daemon-reload
fi]]

--- A step that starts a unit and waits until it serves. `before`: the machine's listeners before the stop.
function M.start(ctx, machine, unit, before)
  ctx:step("start " .. unit, {
    host = machine.name, subject = unit,
    trust_done = true,
    done = function()
      -- A plan may be made while the machine is off.
      local answers, seen = machine:answers()
      if not answers then return false, seen end
      return serves(machine, unit, before)
    end,
    run = function()
      machine:reset_start_limit(unit)
      local script = START:format(library:shell_command("commands.unit_start", { UNIT = "$1" }))
      machine:run({ "sh", "-euc", script, "sh", unit, settings_of(unit) or "" },
        { repeatable = true, timeout = site.times.start })
    end,
    timeout = site.times.start,
  })
end

return M
