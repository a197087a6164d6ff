-- The checks logs.containers and logs.pods. The engine and the API server give each line its time.
local list, ops, recovery = require "ops.list", require "ops", require "triage.lib.logs.recovery"
local clusters, dates = require "triage.checks.kubernetes.clusters", require "triage.lib.dates"
local findings, lines = require "triage.lib.logs.findings", require "triage.lib.logs.lines"
local format, settings = require "triage.lib.format", require("triage.library").settings

local containers = {}

local MOST_LOGS, PARALLEL, TAIL, MOST_BYTES = 100, 4, 1000, 4 * 2 ^ 20
local LATE = "no time was left"

--- Adds lines to a log. It stops after TAIL lines or MOST_BYTES.
---@param log triage.Log
---@param stream fun(): { text: string, time: string? }?
---@param now number
---@return triage.LogPeriod? span  nil: there are no lines
---@return integer count
---@return boolean is_cut  further lines may follow
local function read(log, stream, now)
  local span, count, bytes, paths = nil, 0, 0, {}
  local add = lines.reader(function(text, age, priority)
    local counts = { { oldest = age, newest = age, count = 1 } }
    table.insert(log.entries, { text = text, priority = priority, counts = counts })
  end)
  for line in stream do
    local age = math.max(0, now - (dates.parse(line.time) or now))
    span, count, bytes = { oldest = span and span.oldest or age, newest = age }, count + 1, bytes + #line.text
    add(line.text, age)
    recovery.add(paths, line.text, age)
    if count > TAIL or bytes > MOST_BYTES then break end
  end
  add(nil)
  if not log.spans[1] then log.paths = paths end
  return span, count, count > TAIL or bytes > MOST_BYTES
end

--- Reads the end of a log. Of very long lines it takes fewer, because the newest ones come last.
---@param log triage.Log
---@param open fun(options: table): function
---@param now number
---@return boolean has_more  there are earlier lines
local function read_end(log, open, now)
  local tail = TAIL
  local span, count, is_cut = read(log, open { tail = tail }, now)
  if is_cut then
    log.entries, tail = {}, math.ceil(count / 2)
    span, count = read(log, open { tail = tail }, now)
  end
  log.spans[1] = span and { oldest = span.oldest, newest = 0 }
  return count >= tail
end

--- Reads one log after the other within a part of the check's time, and names those that it could not read.
---@generic T: { name: string }
---@param all T[]
---@param report triage.Report
---@param host string?
---@param check fun(one: T)
local function each_log(all, report, host, check)
  local ends, missed = ops.now() + settings.timeout * 0.6, {}
  ops.each(all, { parallel = PARALLEL }, function(one, index)
    local failure = { code = "deadline.exceeded" }
    if index <= MOST_LOGS and ops.now() < ends then
      failure = select(2, ops.try(function() ops.deadline(settings.timeout * 0.25, check, one) end,
        { "deadline.exceeded", "docker.*", "k8s.*" }))
    end
    report.has_checked = report.has_checked or not failure
    if failure and not failure.code:find("not_found$") then
      local reason = index > MOST_LOGS and ("only %d logs are read"):format(MOST_LOGS)
        or failure.code == "deadline.exceeded" and LATE or failure.message
      missed[#missed + 1] = { name = one.name, reason = reason }
    end
  end)
  if not missed[1] then return end
  report:not_seen(("the log of %s%s: %s"):format(missed[1].name,
    missed[2] and (" and %d more"):format(#missed - 1) or "", missed[1].reason), host,
    missed[1].reason == LATE and "raise the setting `timeout`" or nil)
end

--- Whether the host has an engine that runs. A request to the socket of a stopped one would make systemd start it.
---@param host triage.Host
---@return boolean
function containers.has_engine(host)
  return host.vars.docker_endpoint ~= nil or host.reachable and host.processes.dockerd ~= nil
end

---@param host triage.Host
---@param report triage.Report
---@param repeats integer  the earlier period is read for a log with this many errors
---@param use fun(log: triage.Log)
---@return nil
local function read_docker(host, report, repeats, use)
  local engine = host:docker()
  local all, failure = ops.try(function()
    return ops.deadline(settings.timeout * 0.4, function() return engine:containers() end)
  end, { "deadline.exceeded", "docker.*" })
  if not all then
    local is_closed = failure.code ~= "deadline.exceeded" and host.reachable and not host.survey.has.docker_access
    if is_closed and not host.is_root then return report:not_seen("Docker (needs root, or the group docker)") end
    return report:not_seen("the logs of containers, because the engine does not answer", nil, false)
  end
  all = list.filter(all, function(one)
    return (one.status == "running" or one.status == "restarting") and not one.labels["io.kubernetes.pod.name"]
      and not format.matches(settings.docker.ignore, one.name)
  end)
  each_log(all, report, nil, function(summary)
    local container, now = engine:container(summary.id), os.time() + host.clock_offset
    local log = { name = "container " .. summary.name, subjects = { "container:" .. summary.name }, entries = {},
      spans = {}, next = { container_logs = summary.name } }
    ---@param options table
    ---@return function
    local function open(options)
      options.timestamps = true
      return container:logs(options)
    end
    if not read_end(log, open, now) then
      -- A container that was silent until its first error has a "before" since its creation.
      log.spans[1] = { oldest = math.max(now - summary.created, log.spans[1] and log.spans[1].oldest or 0), newest = 0 }
    elseif log.entries[repeats] then
      -- Only the beginning of a log is cheap to read. The engine would search all of it for any other period.
      log.spans[2] = read(log, open { before = math.max(log.spans[1].oldest + 1, 1) }, now)
      -- Closes the stream, which may be unfinished.
      collectgarbage()
    end
    use(log)
  end)
end

---@param host triage.Host
---@param report triage.Report
function containers.of_docker(host, report)
  read_docker(host, report, settings.logs.repeats, function(log) findings.report({ log }, report) end)
end

---@param host triage.Host
---@param report triage.Report
---@param is_involved boolean  in a failed request
function containers.note_rare(host, report, is_involved)
  if not is_involved then return end
  local logs = {}
  read_docker(host, report, 1, function(log) logs[#logs + 1] = log end)
  findings.note_rare(logs, report)
end

--- Reads one pod of each controller whose pods are not ready or have restarted, with its previous containers.
---@param cluster triage.Cluster
---@param report triage.Report
local function pods(cluster, report)
  local chosen, is_chosen = {}, {}
  for _, pod in ipairs(cluster.handle:pods(clusters.scope(cluster))) do
    local owner = pod.owner or ("pod/" .. pod.name)
    if pod.phase == "Running" and not pod.ending and (pod.restarts > 0 or not pod.ready)
      and not is_chosen[pod.namespace .. owner] and not clusters.is_ignored(pod.namespace, owner) then
      is_chosen[pod.namespace .. owner] = true
      table.insert(chosen, pod.ready and #chosen + 1 or 1, pod)
    end
  end
  each_log(chosen, report, cluster.name, function(status)
    local pod = cluster.handle:pod(status.name, { namespace = status.namespace })
    local name = status.namespace .. "/" .. status.name
    for _, container in ipairs((pod:inspect().status or {}).containerStatuses or {}) do
      local log = { name = "pod " .. name, host = cluster.name, subjects = { "pod:" .. name }, entries = {}, spans = {},
        next = { lua = ("for line in %s:pod(%q, {namespace = %q}):logs{container = %q, tail = 50} do"
          .. " print(line.text) end"):format(cluster.lua, status.name, status.namespace, container.name) } }
      local state, ended = container.state or {}, (container.lastState or {}).terminated
      if state.running or state.terminated or ended then
        local has_more = read_end(log, function(options)
          return pod:logs { container = container.name, tail = options.tail }
        end, os.time())
        -- While a container waits for its restart, both requests return the same log.
        if state.running and ended and not has_more and dates.age(ended.finishedAt) < settings.recent then
          log.spans[#log.spans + 1] = read(log, pod:logs { container = container.name, previous = true, tail = TAIL },
            os.time())
        end
        findings.report({ log }, report)
      end
    end
  end)
end

containers.of_clusters = clusters.check("the logs of pods", pods)

return containers
