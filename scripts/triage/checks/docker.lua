-- The area "docker": an engine that does not answer, and containers that crash, are killed or are unhealthy.
local list, ops = require "ops.list", require "ops"
local format, settings = require "triage.lib.format", require("triage.library").settings
local dates, last_lines = require "triage.lib.dates", require "triage.lib.last_lines"

local ENGINE = { "unit:docker.service", "socket:/run/docker.sock" }
-- These bound the requests to an engine that is in trouble.
local MAX_INSPECTED, PARALLEL = 100, 4
-- What `docker stop` leaves: a clean exit, SIGKILL after its timeout, or SIGTERM.
local STOP_CODES = { [0] = true, [137] = true, [143] = true }

--- How urgent it is to inspect a container; nil: its summary shows that it is healthy. Kubernetes has its own area.
---@param summary docker.ContainerSummary
---@return integer?
local function urgency(summary)
  local text = summary.description
  if summary.labels["io.kubernetes.pod.name"] then return nil end
  if format.matches(settings.docker.ignore, summary.name) then return nil end
  if text:find("unhealthy") or list.contains({ "restarting", "paused", "dead" }, summary.status) then return 1 end
  -- The engine describes an age of 45 minutes or more in hours.
  local is_recent = text:find("second") or text:find("minute") or settings.recent > 2700
  if summary.status == "running" then return is_recent and 3 or nil end
  return is_recent and 2 or not text:find("^Exited %(0%)") and 4 or nil
end

---@param details table  of `docker inspect`
---@param labels table<string, string>
---@param now number
---@return string? text  what is wrong with a container that does not run
---@return boolean? is_note
local function why_down(details, labels, now)
  local state, policy = details.State, details.HostConfig.RestartPolicy.Name
  local age = now - (dates.parse(state.Status == "created" and details.Created or state.FinishedAt) or 0)
  -- Old containers of one-time jobs lie around on most hosts. Only a restart policy says that one should run.
  local should_run = policy ~= "" and policy ~= "no"
  if not should_run and age >= settings.recent then return nil end
  if state.OOMKilled then return ("was killed for lack of memory %s ago"):format(format.age(age)) end
  if state.Error ~= "" then return "could not start" end
  -- The user of an attached `docker run` has seen its exit code. Compose marks all its containers as attached.
  local is_attached = details.Config.AttachStdout and labels["com.docker.compose.oneoff"] ~= "False"
  if state.Status == "created" or is_attached and not should_run then return nil end
  if not STOP_CODES[state.ExitCode] then
    return ("exited with code %d, %s ago"):format(state.ExitCode, format.age(age))
  end
  local was_stopped = age < settings.recent and (state.ExitCode ~= 0 or should_run and policy ~= "on-failure")
  return was_stopped and ("was stopped or killed %s ago (exit code %d)"):format(format.age(age), state.ExitCode) or nil,
    true
end

---@param details table
---@param labels table<string, string>
---@param now number
---@return string? text
---@return boolean? is_note
local function trouble(details, labels, now)
  local state = details.State
  if state.Status == "dead" then return "is dead: the engine could not remove it" end
  if state.Paused then return "is paused" end
  if not state.Running then return why_down(details, labels, now) end
  local is_recent = now - (dates.parse(state.StartedAt) or 0) < settings.recent
  if state.Restarting or is_recent and details.RestartCount >= settings.restarts then
    return ("has restarted %s%s"):format(format.count(details.RestartCount, "time"),
      state.OOMKilled and " (killed for lack of memory)"
      or state.Restarting and (" (exit code %d)"):format(state.ExitCode) or "")
  end
  if type(state.Health) == "table" and state.Health ~= ops.null and state.Health.Status == "unhealthy" then
    return ("is unhealthy: %s in a row"):format(format.count(state.Health.FailingStreak, "failed check"))
  end
  if state.OOMKilled and is_recent then return "has lost a process for lack of memory" end
end

--- The last lines of the health check of an unhealthy container, or else of the container's log.
---@param container docker.Container
---@param state table
---@param is_unhealthy boolean
---@return string[]
local function output_of(container, state, is_unhealthy)
  if is_unhealthy then return { state.Health.Log[1] and state.Health.Log[#state.Health.Log].Output } end
  if state.Error ~= "" then return { state.Error } end
  local lines = {}
  local _, failure = ops.try(function()
    -- A log that hangs must not use up the check's time, or the container's problem would not be reported.
    ops.deadline(settings.timeout / 5, function()
      for line in container:logs { tail = 10 } do lines[#lines + 1] = line.text end
    end)
  end, { "deadline.exceeded", "docker.*" })
  if failure then lines[#lines + 1] = "its log is not available: " .. failure.message end
  return lines
end

--- The names by which other findings know a container: its name, its id, its service of Compose, and its ports.
---@param summary docker.ContainerSummary
---@param details table
---@return string[]
local function subjects_of(summary, details)
  local service, bindings = summary.labels["com.docker.compose.service"], details.HostConfig.PortBindings
  local names = { "container:" .. summary.name, "container:" .. summary.id:sub(1, 12),
    service and "container:" .. service }
  for _, published in pairs(bindings ~= ops.null and bindings or {}) do
    for _, one in ipairs(published ~= ops.null and published or {}) do names[#names + 1] = "port:" .. one.HostPort end
  end
  return names
end

--- The engine resets the exit code at a restart, so only its events tell a crash from a worker's planned exit.
---@param engine docker.Engine
---@param summary docker.ContainerSummary
---@param state table
---@return boolean
local function exits_cleanly(engine, summary, state)
  if state.Restarting or state.OOMKilled then return state.ExitCode == 0 and not state.OOMKilled end
  local codes = {}
  -- The stream does not end, so its timeout marks the end of the past events.
  ops.try(function()
    ops.deadline(settings.timeout / 10, function()
      for event in engine:events { since = settings.recent, container = summary.id, event = "die", timeout = 0.3 } do
        codes[#codes + 1] = event.attributes.exitCode
      end
    end)
  end, { "deadline.exceeded", "docker.*" })
  return codes[1] ~= nil and not list.filter(codes, function(code) return code ~= "0" end)[1]
end

---@param engine docker.Engine
---@param summary docker.ContainerSummary
---@param now number  on the host's clock
---@param report triage.Report
---@return nil
local function check_container(engine, summary, now, report)
  local container, details
  local _, failure = ops.try(function()
    -- The engine can hang on one container. Without this deadline, the check would time out and not name it.
    ops.deadline(settings.timeout / 2, function()
      container = engine:container(summary.id)
      details = container:inspect()
    end)
  end, { "deadline.exceeded", "docker.not_found" })
  if failure and failure.code == "deadline.exceeded" then
    report:problem { stage = "process", text = ("the engine hangs on container %s"):format(summary.name),
      subjects = { "container:" .. summary.name }, next = { logs = "docker.service" } }
  end
  if failure then return end
  local text, is_note = trouble(details, summary.labels, now)
  if not text then return end
  text = ("container %s %s"):format(summary.name, text)
  local state, limit = details.State, details.HostConfig.Memory
  local problem = { stage = "process", cause = "container", text = text,
    subjects = subjects_of(summary, details), needs = { state.OOMKilled and "resource:memory" or nil },
    evidence = { state.OOMKilled and limit > 0 and "its memory limit is " .. format.size(limit) or nil },
    next = state.Paused and { change = { "docker", "unpause", summary.name } } or { container_logs = summary.name } }
  -- A server that is down serves nothing, whatever its exit code. One that detaches itself ends with 0.
  local is_closed = state.Restarting and problem.subjects[#problem.subjects]:find("^port:")
  if text:find(" has restarted ") and not is_closed and exits_cleanly(engine, summary, state) then
    is_note, problem.text = true, ("container %s exits with 0, and has restarted %s"):format(summary.name,
      format.count(details.RestartCount, "time"))
  end
  -- A container without a restart policy is reported only while it is recent, so each one here should run.
  problem.harmless, problem.harms = is_note, not is_note or nil
  local ended = dates.parse(state.FinishedAt) or 0
  if ended > 0 and (not state.Running or text:find(" has restarted ")) then problem.since = ended - now + os.time() end
  if not state.Paused and not is_note then
    last_lines.add(problem, output_of(container, state, text:find(" is unhealthy: ") ~= nil))
  end
  report:problem(problem)
end

---@param host triage.Host
---@param report triage.Report
---@return nil
local function containers(host, report)
  local is_own_socket = not host.vars.docker_endpoint
  -- A request to the socket of a stopped engine would make systemd start it, and with it its containers.
  if host.reachable and host.survey.uptime and not host.processes.dockerd and is_own_socket then
    return report:problem { stage = "process", subjects = ENGINE, text = "the Docker engine does not run",
      next = { logs = "docker.service" } }
  elseif is_own_socket and not (host.processes.dockerd and host.survey.has.docker_socket) then
    return report:not_seen("Docker: no running engine was found at /var/run/docker.sock", nil, "set docker_endpoint")
  end
  local engine, timeout = host:docker(), settings.timeout / 2
  local all, failure = ops.try(function() return ops.deadline(timeout, function() return engine:containers() end) end,
    { "deadline.exceeded", "docker.unreachable", "docker.permission", "docker.connection_lost" })
  if not all then
    local is_late = failure.code == "deadline.exceeded"
    if not is_late and is_own_socket and not host.survey.has.docker_access then
      return report:not_seen("Docker (needs root, or the group docker)", nil,
        host.has_local_sudo and "run opshost as root" or nil)
    end
    return report:problem { stage = "process", subjects = ENGINE,
      text = "the Docker engine does not answer", next = { logs = "docker.service" },
      evidence = { is_late and "no list of containers within " .. ops.duration_text(timeout) or failure.message } }
  end
  report.has_checked = true
  local suspects = list.filter(all, urgency)
  -- The most urgent come first, so that old exited jobs do not push a crashing container beyond MAX_INSPECTED.
  table.sort(suspects, function(a, b)
    if urgency(a) ~= urgency(b) then return urgency(a) < urgency(b) end
    return a.name < b.name
  end)
  if #suspects > MAX_INSPECTED then
    report:not_seen(format.count(#suspects - MAX_INSPECTED, "further container") .. " that started or exited")
  end
  -- The engine's times come from the host's clock. With our clock, an offset could make a recent crash look old.
  local now = host.reachable and host.survey.time or os.time()
  ops.each(suspects, { parallel = PARALLEL }, function(summary, index)
    if index <= MAX_INSPECTED then check_container(engine, summary, now, report) end
  end)
end

---@type triage.Area
return {
  name = "docker",
  applies = function(host)
    if host.vars.docker_endpoint then return true end
    return host.reachable and (host.processes.dockerd ~= nil or host:in_group "docker")
  end,
  checks = { { name = "docker.containers", host = containers } },
}
