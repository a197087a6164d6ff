-- Cluster:watch, and the waits of every object.
local native = ...

local conditions = native.internal("k8s/conditions")
local dead_node = native.internal("k8s/dead_node")
local default_timeout = native.internal("default_timeout")
local handles = native.internal("k8s/handles")
local job = native.internal("k8s/workloads/job")
local kinds = native.internal("k8s/kinds")
local module = native.internal("k8s/records")
local node_status = native.internal("k8s/node_status")
local objects = native.internal("k8s/objects")
local pod_status = native.internal("k8s/pods/pod_status")
local requests = native.internal("k8s/connection/requests")
local shapes = native.internal("shapes")
local waiting = native.internal("waiting")
local waits = native.internal("k8s/waits")
local watch = native.internal("k8s/watch")

local raw_pcall, raw_error = native.pcall, error

-- Watches -------------------------------------------------------------------------------------------------------------

module.record("WatchOptions", "Options for watching objects", {
  { "namespace", "string", "default: the connection's, else \"default\"" },
  { "all_namespaces", "boolean", "true: those of all namespaces", default = false },
  { "labels", "any", "\"app=web,tier!=db\", a table { app = \"web\" }, or the `spec.selector` of a workload. An "
    .. "empty selector is refused" },
  { "fields", "string", "field selector: \"metadata.name=web\"; the server supports only a few fields" },
  { "timeout", "duration", "how long to wait for the next event; by default forever, but 60s in a procedure" },
})

local EVENT = shapes.new("WatchEvent", { "type", "object" })

module.method("Cluster", { "watch",
  params = { { "kind", "string", "\"deployment\", \"deploy\" or \"widgets.example.com\"" },
    { "options", "WatchOptions?", "which objects, and how long to wait" } },
  returns = "function",
  returns_doc = "an iterator of events: `type` (\"added\", \"modified\", \"deleted\" or \"gap\") and `object`. "
    .. "Existing objects are reported first, as \"added\". A lost connection gives a \"gap\", followed by the "
    .. "differences since then: intermediate states are missing, and a deleted object has only its name",
  waits = true,
  raises = module.raises("k8s.no_kind", "k8s.timeout"),
  doc = "Watch objects: first the existing ones, then each change, also when the server restarts",
  run = function(self, name, options)
    objects.check_selectors(options)
    local cluster = handles.state_of(self)
    local reader = watch.open(cluster, kinds.named(cluster, name), options)
    local function next_event()
      while true do
        local event = reader:next()
        if event.type ~= "listed" then return shapes.set(event, EVENT) end
      end
    end
    return function()
      local timeout = default_timeout.of_following(options)
      if not timeout then return next_event() end
      local ok, event = raw_pcall(waiting.deadline, timeout, next_event)
      if ok then return event end
      if native.is_stop(event) or not native.is_error(event) or event.code ~= "deadline.exceeded" then
        raw_error(event, 0)
      end
      raw_error(native.new_error("k8s.timeout", "no event of " .. name .. " within "
        .. native.duration_text(timeout), { target = cluster.name }), 0)
    end
  end,
})

-- Objects to come -----------------------------------------------------------------------------------------------------

module.record("ExistsOptions", "Options for waiting for an object", {
  { "namespace", "string", "default: the connection's, else \"default\"" },
  { "timeout", "duration", "time until wait.timeout is raised; the first check may take 5s", default = "60s" },
  { "every", "duration", "also check at this interval when nothing changes", default = "10s" },
})
module.method("Cluster", { "wait_exists",
  params = { { "kind", "string", "\"pod\", \"deployment\" or \"widgets.example.com\"" },
    { "name", "string", "its name" },
    { "options", "ExistsOptions?", "its namespace, and how long to wait" } },
  returns = "any",
  returns_doc = "its handle: a Pod, Workload or Node, for other kinds an Object",
  waits = true,
  raises = module.raises("k8s.no_kind", "wait.timeout"),
  doc = "Wait for an object that a controller or another client creates, such as the pod of a StatefulSet",
  run = function(self, name, object, options)
    local cluster = handles.state_of(self)
    local kind = kinds.named(cluster, name)
    local found = objects.find(cluster, kind, object, options)
    if found then return found end
    local namespace, is_assumed = objects.namespace(cluster, kind, options)
    local handle = handles.of(cluster, kind, { namespace = namespace, name = object, is_assumed = is_assumed })
    if waits.is_in_vain() then return native.unknown(handles.name_of(handles.state_of(handle))) end
    waits.object(handle, options, "to exist", function(document)
      if not document then return false, "there is none" end
      handles.identify(handle, document.metadata.uid)
      return true
    end)
    return handle
  end,
})

-- One object ----------------------------------------------------------------------------------------------------------

local function is_pod(object) return object.kind.group == "" and object.kind.name == "pods" end

--- Waits until look(document) is true; `document` is nil while there is none.
function waits.object(self, options, what, look)
  local object = handles.state_of(self)
  local source = { object.kind, { namespace = object.namespace, fields = requests.by_name(object.name) } }
  local document
  return waits.until_true(object.cluster, { source }, options, handles.name_of(object) .. " " .. what, function(found)
    document = select(2, next(found))
    return look(document)
  end, function() return dead_node.explain(object.cluster, { is_pod(object) and document or nil }) end)
end

module.record("ConditionOptions", "Options for waiting for a condition", {
  { "status", "string", "the wanted status", default = "True" },
  { "timeout", "duration", "time until wait.timeout is raised; the first check may take 5s", default = "60s" },
  { "every", "duration", "also check at this interval when nothing changes", default = "10s" },
})
module.record("WaitOptions", "How long to wait", {
  { "timeout", "duration", "time until wait.timeout is raised; the first check may take 5s", default = "60s" },
  { "every", "duration", "also check at this interval when nothing changes", default = "10s" },
})

--- A condition, unless it was told of an older version of the object.
local function condition_of(document, name)
  local one = conditions.find(document.status, name)
  if not one then return nil, "it has no condition " .. name end
  -- Some controllers write it as a text, or put a hash there.
  local seen, generation = tonumber(one.observedGeneration or document.status.observedGeneration),
    document.metadata.generation
  if seen and generation and seen < generation then return nil, name .. " does not reflect the last change yet" end
  return one
end

local OPTIONS = { "options", "WaitOptions?", "timeout and interval" }

--- Raises if a Job or a pod has ended, so that it will never get this condition.
local function check_not_ended(object, document, name)
  local wanted, phase, ending = name:lower(), is_pod(object) and (document.status or {}).phase, nil
  if job.is_kind(object.kind) then
    local wants_failure = wanted == "failed" or wanted == "failuretarget"
    local wants_success = wanted == "complete" or wanted == "successcriteriamet"
    if wants_success and job.failure(document) then job.raise_failure(object, document) end
    ending = wants_failure and job.completion(document) and "has completed"
  elseif wanted == "ready" or wanted == "containersready" then
    ending = phase == "Failed" and "has failed" or phase == "Succeeded" and "has ended"
  end
  if not ending then return end
  requests.fail(object.cluster, "not_running", ("%s %s, and will not get the condition %s"):format(
    handles.name_of(object), ending, name))
end

local function wait_condition(self, name, options)
  return waits.object(self, options, ("to have %s = %s"):format(name, options.status), function(document)
    if not document then return false, "it does not exist" end
    local condition, problem = condition_of(document, name)
    if condition and condition.status:lower() == options.status:lower() then return true, condition end
    if options.status:lower() == "true" then check_not_ended(handles.state_of(self), document, name) end
    if not condition then return false, problem end
    return false, ("%s is %s%s"):format(condition.type, condition.status,
      condition.message and condition.message ~= "" and ": " .. condition.message or "")
  end)
end

function waits.wait_gone(self, options)
  local uid = handles.state_of(self).uid
  return waits.object(self, options, "to be gone", function(document)
    if not document then return true, "gone" end
    if uid and document.metadata.uid ~= uid then return true, "gone; another one has its name" end
    if not document.metadata.deletionTimestamp then return false, "its deletion was not requested" end
    local left = document.metadata.finalizers
    return false, left and #left > 0 and "it waits for its finalizers: " .. table.concat(left,
      ", ") or "it is terminating"
  end)
end

local ENDINGS = { Object = { "k8s.job_failed", "k8s.not_running" }, Pod = { "k8s.not_running" } }

for _, type_name in ipairs { "Object", "Workload", "Pod", "Node" } do
  module.method(type_name, { "wait_condition",
    params = { { "name", "string", "\"Available\", \"Ready\", \"Complete\"" },
      { "options", "ConditionOptions?", "status, timeout and interval" } },
    returns = "any",
    returns_doc = "the condition: type, status, reason, message",
    waits = true,
    raises = module.raises("wait.timeout", unpack(ENDINGS[type_name] or {})),
    doc = "Wait until it reports a condition for its latest generation"
      .. (ENDINGS[type_name] and ". Ends early if a Job or pod has ended without it" or ""),
    run = wait_condition,
  })
  module.method(type_name, { "wait_gone",
    params = { OPTIONS },
    returns = "string",
    returns_doc = "the last observed state",
    waits = true,
    raises = module.raises("wait.timeout"),
    doc = "Wait until it is gone, whether or not another object has its name by then",
    run = waits.wait_gone,
  })
end

module.error("k8s.not_running", "a pod or Job has ended, or is gone", "check its logs and events")

module.method("Pod", { "wait_ready",
  params = { OPTIONS },
  returns = "PodStatus",
  waits = true,
  raises = module.raises("wait.timeout", "k8s.not_running"),
  doc = "Wait until the pod is ready",
  run = function(self, options)
    local object = handles.state_of(self)
    return waits.object(self, options, "to be ready", function(document)
      local status = document and pod_status.of(document)
      local is_over = not status or document.metadata.uid ~= object.uid or status.phase == "Failed"
        or status.phase == "Succeeded"
      if is_over then
        raw_error(native.new_error("k8s.not_running", ("%s %s, and will not be ready"):format(handles.name_of(object),
          status and status.phase == "Failed" and "has failed" or status and status.phase == "Succeeded" and "has ended"
          or "is gone"), { target = object.cluster.name }), 0)
      end
      return status.ready, status.ready and status or status.problem
    end)
  end,
})
--- Waits until a machine has told something since the call began: for 40 s the server calls a dead one ready.
local function await_sign(self, options)
  local object, first = handles.state_of(self), nil
  local lease = handles.of(object.cluster, kinds.named(object.cluster, "leases"),
    { namespace = "kube-node-lease", name = object.name }, true)
  if not waiting.try(function() return requests.read(object.cluster, handles.state_of(lease).path) end,
    { "k8s.not_found", "k8s.forbidden" }) then return end
  waits.object(lease, options, "to be renewed by the machine", function(document)
    local time = document and document.spec.renewTime
    first = first or time
    return time ~= first, "the node has sent no heartbeat since"
  end)
end

module.method("Node", { "wait_ready",
  params = { OPTIONS },
  returns = "NodeStatus",
  waits = true,
  raises = module.raises("wait.timeout"),
  doc = "Wait until the node is ready and has sent a new heartbeat, which takes up to 10 s. So a node "
    .. "that reboots does not count",
  run = function(self, options)
    if waits.is_in_vain() then return native.unknown("the status of " .. handles.name_of(handles.state_of(self))) end
    local give_up = native.now() + options.timeout
    await_sign(self, options)
    local left = { timeout = math.max(give_up - native.now(), 1), every = options.every }
    return waits.object(self, left, "to be ready", function(document)
      if not document then return false, "it is not there" end
      local status = node_status.of(document)
      return status.ready, status.ready and status or status.problem
    end)
  end,
})

return waits
