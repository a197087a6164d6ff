-- Containers that were created, restarted or stopped. An engine keeps only the last start and stop of each container.
local list, ops = require "ops.list", require "ops"
local dates, format = require "triage.lib.dates", require "triage.lib.format"
local settings = require("triage.library").settings

local MAX_INSPECTED, PARALLEL = 200, 4
local UNITS = { second = 1, minute = 60, hour = 3600, day = 86400, week = 604800, month = 2592000, year = 31536000 }

--- The least age of a container's last start or stop, from a text such as "Up 3 hours". The engine rounds it.
---@param summary docker.ContainerSummary
---@return number
local function least_age(summary)
  local count, unit = summary.description:match("(%d+) (%l+)s")
  return count and (count - 1) * (UNITS[unit] or 0) or 0
end

---@param summary docker.ContainerSummary
---@param details table  of `docker inspect`
---@param found triage.Change[]
local function add_changes(summary, details, found)
  ---@param time number
  ---@param verb string
  ---@param more string?
  ---@param is_effect boolean?
  local function add(time, verb, more, is_effect)
    found[#found + 1] = { time = time, kind = "container", name = summary.name, verb = verb, is_effect = is_effect,
      text = ("container %s %s%s"):format(summary.name, verb, more or "") }
  end
  local state = details.State
  local started, ended = dates.parse(state.StartedAt) or 0, dates.parse(state.FinishedAt) or 0
  add(summary.created, "created", " from the image " .. details.Config.Image)
  if not state.Running then
    local was_stopped = not state.OOMKilled and list.contains({ 0, 137, 143 }, state.ExitCode)
    add(ended, was_stopped and "stopped" or "exited", (" (exit code %d)"):format(state.ExitCode), not was_stopped)
  elseif details.RestartCount > 0 then
    add(started, "restarted automatically", (" (%s in all)"):format(format.count(details.RestartCount, "time")), true)
  elseif ended > 0 or started - summary.created > 60 then
    add(started, ended > 0 and "restarted" or "started")
  end
end

---@param host triage.Host
---@param age number
---@param found triage.Change[]
---@param unseen string[]
local function read(host, age, found, unseen)
  local engine = host:docker()
  local recent = list.filter(engine:containers(), function(summary)
    return least_age(summary) <= age and not summary.labels["io.kubernetes.pod.name"]
      and not format.matches(settings.docker.ignore, summary.name)
  end)
  table.sort(recent, function(a, b) return least_age(a) < least_age(b) end)
  if #recent > MAX_INSPECTED then unseen[#unseen + 1] = ("containers beyond the latest %d"):format(MAX_INSPECTED) end
  ops.each(recent, { parallel = PARALLEL }, function(summary, index)
    local details = index <= MAX_INSPECTED
      and ops.try(function() return engine:container(summary.id):inspect() end, { "docker.not_found" })
    if details then add_changes(summary, details, found) end
  end)
end

---@param host triage.Host  with its survey
---@param age number  the period, in seconds
---@return triage.Change[]  with the times of the host's clock
---@return string[] unseen
return function(host, age)
  local found, unseen = {}, {}
  -- A request to the socket of a stopped engine would make systemd start it.
  if not host.vars.docker_endpoint and not host.processes.dockerd then
    return found, { host.survey.has.docker_socket and "containers, because no running Docker engine was found" or nil }
  end
  local _, failure = ops.try(function() ops.deadline(settings.timeout, read, host, age, found, unseen) end,
    { "deadline.exceeded", "docker.*", "ssh.*" })
  if failure then
    unseen[#unseen + 1] = not host.vars.docker_endpoint and not host.survey.has.docker_access
      and "containers (use --sudo, or a login in the group docker)" or "containers: " .. failure.message
  end
  return found, unseen
end
