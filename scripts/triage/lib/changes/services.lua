-- Reboots, and the starts, stops and reloads of services. The journal has their history. Without it, systemd still has
-- the last start and stop of each unit.
local format = require "triage.lib.format"

-- A login or a client starts these units.
local ON_DEMAND = { "user@*", "user-runtime-dir@*", "getty@*", "serial-getty@*", "console-getty.service", "sshd@*",
  "systemd-hostnamed.service", "systemd-timedated.service", "systemd-localed.service", "systemd-coredump@*",
  "packagekit.service", "fwupd.service", "NetworkManager-dispatcher.service", "run-*" }
-- In seconds: the longest pause within a restart; the length of a shutdown; that of a boot, if it is unknown.
local RESTART, SHUTDOWN, BOOT = 120, 120, 60

---@alias triage.UnitJob { time: number, what: string }

---@param lines table<string, string[]>
---@param survey triage.Survey
---@return triage.Period[]
local function boots_of(lines, survey)
  local boots, zero = {}, survey.time - survey.now
  if survey.uptime then
    local from, finished = survey.time - survey.uptime, tonumber(lines.booted[1] or "") or 0
    boots[1] = { from = from, to = finished > 0 and zero + finished / 1e6 or from + BOOT }
  end
  for _, line in ipairs(lines.job) do
    local time, length = line:match("^(%d+) boot (%S+)")
    local boot = time and { from = (time - (tonumber(length) or 0)) / 1e6, to = time / 1e6 }
    if boot and not (survey.uptime and boot.to >= boots[1].from) then boots[#boots + 1] = boot end
  end
  return boots
end

--- The jobs of each unit, oldest first, and the units that are jobs of a timer or run once.
---@param lines table<string, string[]>
---@param zero number  the time at which the monotonic clock was 0
---@return table<string, triage.UnitJob[]>
---@return table<string, boolean?> is_daemon  nil: the unit is no longer loaded
local function jobs_by_unit(lines, zero)
  local jobs, is_daemon = {}, {}
  for _, line in ipairs(lines.job) do
    local time, what, unit = line:match("^(%d+) (%l+) (%S+%.service)$")
    if unit then
      jobs[unit] = jobs[unit] or {}
      table.insert(jobs[unit], { time = time / 1e6, what = what })
    end
  end
  for _, line in ipairs(lines.unit) do
    local started, stopped, unit, state, restarts, is_job = line:match("^(%d+) (%d+) (%S+) (%S+) (%d+) (%d)$")
    if unit then is_daemon[unit] = is_job == "0" end
    if unit and is_job == "0" and not jobs[unit] then
      local stop = { time = zero + stopped / 1e6, what = state == "failed" and "fail" or "stop" }
      local start = { time = zero + started / 1e6, what = "start" }
      jobs[unit] = (state == "inactive" or state == "failed") and { stop }
        or restarts ~= "0" and { { time = start.time, what = "automatic" } }
        or stopped ~= "0" and { stop, start } or { start }
    end
  end
  return jobs, is_daemon
end

---@param jobs triage.UnitJob[]  of one unit
---@param is_daemon boolean?
---@return { time: number, verb: string }[]
local function actions_of(jobs, is_daemon)
  -- A list that was cut may begin in the middle of a restart.
  local actions, is_restarting = {}, jobs[1].what == "more"
  for _, job in ipairs(jobs) do
    local last, verb = actions[#actions], nil
    local follows = last and job.time - last.time <= RESTART and last.verb
    if job.what == "automatic" then
      if follows == "failed" then actions[#actions] = nil end
      verb, is_restarting = "restarted automatically", true
    elseif job.what == "fail" then
      verb, is_restarting = "failed", false
    elseif job.what == "reload" then
      verb = "reloaded"
    elseif is_restarting then
      is_restarting = job.what ~= "start"
    elseif job.what == "stop" then
      verb = "stopped"
    elseif job.what == "start" and follows == "stopped" then
      last.verb = "restarted"
    elseif job.what == "start" and (is_daemon or last and last.verb == "stopped") then
      verb = "started"
    end
    actions[#actions + 1] = verb and { time = job.time, verb = verb }
  end
  return actions
end

---@param boots triage.Period[]
---@param action { time: number, verb: string }
---@return boolean
local function is_part_of_reboot(boots, action)
  for _, boot in ipairs(boots) do
    -- The stop of a shutdown and the start of a quick boot look like a restart.
    local is_stop = action.verb == "stopped" or action.verb == "restarted"
    local from = boot.from - (is_stop and SHUTDOWN or 2)
    if action.verb ~= "failed" and action.time >= from and action.time <= boot.to + 2 then return true end
  end
  return false
end

---@param lines table<string, string[]>  of changes/script.lua
---@param survey triage.Survey
---@param ignored string[]  patterns of units
---@return triage.Change[]
---@return triage.Period[] boots
return function(lines, survey, ignored)
  local found, boots = {}, boots_of(lines, survey)
  for index, boot in ipairs(boots) do
    found[index] = { time = boot.from, kind = "boot", name = "boot", verb = "booted", text = "the host booted" }
  end
  local jobs, is_daemon = jobs_by_unit(lines, survey.time - survey.now)
  for unit, own in pairs(jobs) do
    local is_shown = not format.matches(ON_DEMAND, unit) and not format.matches(ignored, unit)
    for _, action in ipairs(is_shown and actions_of(own, is_daemon[unit]) or {}) do
      found[#found + 1] = not is_part_of_reboot(boots, action) and { time = action.time, kind = "service", name = unit,
        verb = action.verb, text = unit .. " " .. action.verb, has_earlier = own[1].what == "more" or nil,
        is_effect = action.verb == "failed" or action.verb == "restarted automatically" } or nil
    end
  end
  return found, boots
end
