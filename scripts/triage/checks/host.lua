-- The area "host": what every Linux host can run out of.
local limits, memory = require "triage.checks.host.limits", require "triage.checks.host.memory"
local mounts, pressure = require "triage.checks.host.mounts", require "triage.checks.host.pressure"
local format, settings = require "triage.lib.format", require("triage.library").settings

---@param host triage.Host
---@param report triage.Report
local function clock(host, report)
  local offset = host.survey.clock_offset
  if math.abs(offset) <= settings.host.clock_offset then return end
  report:problem { stage = "resource", cause = "clock", subjects = { "resource:clock" },
    next = { sh = { "timedatectl", "status" } },
    text = ("its clock is %s %s the clock of this machine"):format(format.age(math.abs(offset)),
      offset > 0 and "ahead of" or "behind") }
end

--- A note, because a host that has come back with all its services is healthy.
---@param host triage.Host
---@param report triage.Report
local function reboot(host, report)
  local uptime = host.survey.uptime or host.survey.now
  if uptime >= settings.recent then return end
  report:note(("booted less than %d min ago"):format((math.floor(uptime / 300) + 1) * 5))
end

--- A drain or a pause that a killed run has left looks like a healthy host.
---@param host triage.Host
---@param report triage.Report
local function runs(host, report)
  local blocks = host.ssh and require("ops.procedure").open_blocks(host.ssh)
  report.is_skipped = not blocks
  for _, block in ipairs(blocks or {}) do
    report:problem { text = ('"%s" is in effect: a run of %s has not finished'):format(block.path, block.procedure),
      evidence = { ("the run %s of %s, last active at %s"):format(block.run, block.by, block.time), block.advice } }
  end
end

---@type triage.Area
return {
  name = "host",
  applies = function(host) return host.reachable end,
  checks = {
    { name = "host.space", host = mounts.space },
    { name = "host.read_only", host = mounts.read_only },
    { name = "host.mounts", host = mounts.answer },
    { name = "host.memory", host = memory.available },
    { name = "host.oom", host = memory.kills },
    { name = "host.throttling", host = pressure.throttling },
    { name = "host.pressure", host = pressure.waiting },
    { name = "host.descriptors", host = limits.descriptors },
    { name = "host.tasks", host = limits.tasks },
    { name = "host.network", host = limits.network },
    { name = "host.clock", host = clock },
    { name = "host.reboot", host = reboot },
    { name = "host.runs", host = runs },
  },
}
