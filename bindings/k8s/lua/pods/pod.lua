-- Pods: evictions and logs.
local native = ...

local change = native.internal("k8s/changes/change")
local default_timeout = native.internal("default_timeout")
local handles = native.internal("k8s/handles")
local kinds = native.internal("k8s/kinds")
local module = native.internal("k8s/records")
local past_time = native.internal("k8s/past_time")
local preview = native.internal("k8s/changes/preview")
local requests = native.internal("k8s/connection/requests")
local shapes = native.internal("shapes")
local waiting = native.internal("waiting")

local raw_pcall, raw_error = native.pcall, error

local pods = {}

--- A handle for the pod of a document.
function pods.handle(cluster, document)
  local metadata = document.metadata
  return handles.identify(handles.of(cluster, kinds.named(cluster, "pods"),
    { namespace = metadata.namespace, name = metadata.name }), metadata.uid)
end

-- Evictions -----------------------------------------------------------------------------------------------------------

--- policy/v1 from 1.22 on, v1beta1 before.
local function eviction_version(cluster)
  if not cluster.eviction_version then
    for _, resource in ipairs(requests.show(cluster, "/api/v1").resources or {}) do
      if resource.name == "pods/eviction" then
        cluster.eviction_version = (resource.group or "policy") .. "/" .. (resource.version or "v1beta1")
      end
    end
  end
  return cluster.eviction_version or "policy/v1"
end

--- True if the pod goes with its namespace, where the server creates nothing any more, not even an eviction.
local function goes_with_namespace(failure)
  for _, cause in ipairs(failure.detail and failure.detail.causes or {}) do
    if cause.reason == "NamespaceTerminating" then return true end
  end
  return false
end

--- Evicts this pod and no other one of its name. Nothing is to do where it is gone. Raises k8s.budget.
function pods.evict(self, options)
  local object = handles.state_of(self)
  local body = change.body({
    apiVersion = eviction_version(object.cluster), kind = "Eviction",
    metadata = { name = object.name, namespace = object.namespace },
    deleteOptions = {
      gracePeriodSeconds = change.grace(options),
      preconditions = object.uid and { uid = object.uid } or nil,
    },
  }, change.which(object, options))
  local _, failure = waiting.try(function()
    change.send(self, "evict", body)
    return true
  end, { "k8s.not_found", "k8s.conflict", "k8s.forbidden" })
  if not failure or failure.code == "k8s.not_found" or goes_with_namespace(failure) then return end
  local now = preview.current(self)
  if failure.code == "k8s.forbidden" or now and now.metadata.uid == object.uid then raw_error(failure, 0) end
end

--- Removes this pod from the API server without waiting for its kubelet. Only for a node that is off.
function pods.force_delete(self)
  local object = handles.state_of(self)
  local body = change.body({ apiVersion = "v1", kind = "DeleteOptions", gracePeriodSeconds = 0,
    preconditions = { uid = object.uid } }, change.which(object, {}) .. ", by force")
  -- A conflict: another pod has the name.
  waiting.try(function() change.send(self, "delete", body) end, { "k8s.not_found", "k8s.conflict" })
end

module.record("EvictOptions", "Options for evicting a pod", {
  { "grace", "duration", "termination grace period; default: the pod's own" },
})
module.method("Pod", { "evict",
  params = { { "options", "EvictOptions?", "termination grace period" } },
  effect = "change",
  repeatable = true,
  waits = true,
  timeout = "60s",
  raises = module.raises("k8s.budget", "k8s.no_context", "k8s.no_namespace", "k8s.other_cluster"),
  doc = "Evict the pod if its disruption budget allows it; its controller creates a new one",
  run = function(self, options)
    local object = handles.state_of(self)
    change.admit(object)
    if not change.has_come_back(object) then pods.evict(self, options) end
  end,
})

-- Logs ----------------------------------------------------------------------------------------------------------------

--- Only the lines of a workload have `pod`.
local LINE = shapes.new("LogLine", { "text", "time", "pod" })

module.record("LogOptions", "Options for reading logs", {
  { "container", "string", "default: the only one, or the one that the pod names as its default" },
  { "previous", "boolean", "true: read the log of the container before its last restart; if the node has deleted"
    .. " that log because the container has ended again, read the newer one", default = false },
  { "follow", "boolean", "true: follow new lines until the container ends", default = false },
  { "since", "duration", "only lines of the last \"10m\", or from a time on, in seconds since 1970" },
  { "tail", "integer", "at most this number of lines, from the end" },
  { "timeout", "duration", "timeout for the next line: 60s by default; with `follow`, only in a procedure" },
})

local PAUSE = 0.5

--- "2026-03-01T05:02:11.123456789Z text"
local function line_of(line)
  local time, text = line:match("^(%d%d%d%d%-%d%d%-%d%dT%S+) (.*)$")
  return shapes.set({ time = time, text = text or line }, LINE)
end

-- What a node says instead of a log that is gone, or behind its last line. The answer is a success nevertheless, but
-- only a container's lines have a time.
local NO_LOG = { "^unable to retrieve container logs for ", "^failed to get container status ", "^rpc error: code = ",
  "^failed to try resolving symlinks in path ", "^failed to open log file ", "^failed to watch file " }

local function tells_of_no_log(line)
  if line.time then return false end
  for _, pattern in ipairs(NO_LOG) do
    if line.text:find(pattern) then return true end
  end
  return false
end

--- A time as a text that can be compared: nodes leave zeros at the end of the fraction out.
local function sortable(time)
  local seconds, fraction = time:match("^(.-:%d%d:%d%d)%.?(%d*)")
  return seconds and ("%s.%-9s"):format(seconds, fraction):gsub(" ", "0") or time
end

--- `since`: the time of the last line that is known.
local function log_path(object, options, container, since)
  local start = since or past_time.is_time(options.since) and os.date("!%Y-%m-%dT%H:%M:%SZ", options.since) or nil
  return object.path .. "/log" .. requests.query {
    container = container, previous = options.previous or nil, follow = options.follow or nil,
    sinceSeconds = not start and options.since and math.ceil(options.since) or nil,
    sinceTime = start, tailLines = not since and options.tail or nil, timestamps = "true",
  }
end

--- Which container is meant. nil: the server knows the only one, or lists them in its error.
function pods.container_of(document, options)
  local annotations = document and document.metadata.annotations or {}
  return options.container or annotations["kubectl.kubernetes.io/default-container"]
end

--- True if the container may write more.
local function goes_on(self, container)
  local document = preview.current(self, "read")
  if not document or document.metadata.uid ~= handles.state_of(self).uid or document.status.phase ~= "Running" then
    return false
  end
  for _, one in ipairs(document.spec.initContainers or {}) do
    -- In a running pod they are over, but for those that stay beside its containers.
    if one.name == container and one.restartPolicy ~= "Always" then return false end
  end
  for _, status in ipairs(document.status.containerStatuses or {}) do
    local state, policy = (not container or status.name == container) and status.state, document.spec.restartPolicy
    local ended = state and state.terminated
    if ended and (policy == "Never" or policy == "OnFailure" and ended.exitCode == 0) then return false end
    -- Nothing starts in a deleted pod. The pod itself stays for its finalizers, or until its node has cleaned up, which
    -- a kubelet of 1.20 may do a minute later.
    if state and not state.running and document.metadata.deletionTimestamp then return false end
  end
  return true
end

-- Of the server, which may be away for a while, or of another pod of the same name.
local MAY_PASS = { "k8s.connection_lost", "k8s.unreachable", "k8s.timeout", "k8s.server", "k8s.busy", "k8s.invalid",
  "k8s.not_found" }

--- Raises an error of reading a log, unless a followed log goes on after it.
local function check_lost(failure, options)
  local is_lost = not native.is_stop(failure) and native.is_error(failure) and failure.code == "k8s.connection_lost"
  if not is_lost or not options.follow then raw_error(failure, 0) end
end

--- Opens a followed log once more. nil: the pod is gone, or is deleted and has no log any more.
local function reopen(self, open, timeout, container)
  local give_up = native.now() + timeout
  while true do
    native.sleep(PAUSE)
    local stream, failure = waiting.try(open, MAY_PASS)
    -- A log is asked for by the name of the pod. Asked behind it, the answer is about the same one.
    local is_there, problem = waiting.try(function()
      local now = preview.current(self, "read")
      if not now or now.metadata.uid ~= handles.state_of(self).uid then return false end
      return stream ~= nil or not now.metadata.deletionTimestamp or goes_on(self, container)
    end, MAY_PASS)
    if is_there == false then return nil end
    if stream and is_there then return stream end
    if native.now() >= give_up then raw_error(failure or problem, 0) end
  end
end

--- A node keeps one ended container. Until the back-off begins, `previous` still means the deleted one before it.
local function awaits_restart(self, container)
  local document = preview.current(self, "read")
  for _, list in ipairs { "containerStatuses", "initContainerStatuses" } do
    for _, status in ipairs(document and (document.status or {})[list] or {}) do
      if not container or status.name == container then return not (status.state or {}).running end
    end
  end
  return false
end

--- An iterator of lines {text, time}. A followed log goes on where the connection ended, or the node changed the file.
function pods.logs(self, options)
  local object, container = handles.state_of(self), pods.container_of(preview.current(self, "read"), options)
  local timeout = options.timeout or default_timeout.USUAL
  local for_line = timeout
  if options.follow then for_line = default_timeout.of_following(options) end
  -- `last` is the time of the last line, `told` the texts of that time.
  local stream, last, told, is_again = nil, nil, {}, false
  -- A log is asked for by whole seconds, so its last lines come again.
  local function is_repeated(line)
    if not is_again or not line.time then return false end
    local time, known = sortable(line.time), sortable(last)
    if time > known then is_again = false end
    return time < known or time == known and told[line.text]
  end
  local function open()
    return requests.read_with(requests.send, object.cluster, "lines", self, log_path(object, options, container, last),
      { timeout = for_line, accept = "*/*" })
  end
  return function()
    stream = stream or open()
    -- `no_log`: what the node has said instead of a line.
    local give_up, no_log = native.now() + (for_line or math.huge), nil
    while true do
      local ok, text = raw_pcall(stream)
      -- A followed log is opened again by the next call, also after a timeout.
      if not ok and options.follow then stream, is_again = nil, last ~= nil end
      if not ok then check_lost(text, options) end
      local line = ok and text and line_of(text)
      local is_gone = line and tells_of_no_log(line)
      if is_gone and options.previous and not last and awaits_restart(self, container) then
        options = setmetatable({ previous = false, follow = false }, { __index = options })
        stream = open()
      elseif is_gone then
        if not options.follow then requests.fail(object.cluster, "not_found", line.text) end
        no_log = line.text
      elseif line and not is_repeated(line) then
        if line.time ~= last then last, told = line.time or last, {} end
        told[line.text] = true
        return line
      elseif not line then
        -- After a lost connection the last lines may be missing, also if the container has ended since.
        if not options.follow or ok and (options.previous or not goes_on(self, container)) then
          if no_log and not last then requests.fail(object.cluster, "not_found", no_log) end
          return nil
        end
        is_again = last ~= nil
        local again = reopen(self, open, timeout, container)
        if not again then
          if ok then return nil end
          requests.fail(object.cluster, "not_found", handles.name_of(object)
            .. " is gone, and the last lines of its log may be missing")
        end
        stream = again
        if native.now() >= give_up then
          requests.fail(object.cluster, "timeout", ("no line of %s within %s%s"):format(handles.name_of(object),
            native.duration_text(timeout), no_log and "; its node says: " .. no_log or ""))
        end
      end
    end
  end
end

module.method("Pod", { "logs",
  params = { { "options", "LogOptions?", "which lines, and the timeout" } },
  returns = "function",
  returns_doc = "an iterator of lines: `text` and `time`. stdout and stderr are interleaved",
  waits = true,
  raises = module.raises("k8s.not_found", "k8s.invalid", "k8s.timeout"),
  doc = "Iterate over the lines of a container's log",
  run = pods.logs,
})

return pods
