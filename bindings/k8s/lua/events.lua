-- Events: what controllers and nodes told of objects. Servers keep them for an hour.
local native = ...

local kinds = native.internal("k8s/kinds")
local module = native.internal("k8s/records")
local objects = native.internal("k8s/objects")
local past_time = native.internal("k8s/past_time")
local requests = native.internal("k8s/connection/requests")
local calendar = native.internal("calendar")
local shapes = native.internal("shapes")
local waiting = native.internal("waiting")

local events = {}

module.record("EventOptions", "Options for reading events", {
  { "about", "string", "the object that they are about: \"pod/web-1\", \"deployment/web\"" },
  { "since", "duration", "only those of the last \"10m\", or from a time on, in seconds since 1970" },
  { "namespace", "string", "default: the connection's, else \"default\"" },
  { "all_namespaces", "boolean", "true: those of all namespaces", default = false },
  { "timeout", "duration", "timeout of one request; default: the connection's" },
})

local EVENT = shapes.new("ClusterEvent", { "time", "type", "reason", "about", "text", "count", "namespace" })

-- Events of several generations: a series of its own, a count, a single one.
local function time_of(document)
  local series = document.series or {}
  return calendar.seconds(series.lastObservedTime) or calendar.seconds(document.lastTimestamp)
    or calendar.seconds(document.eventTime) or calendar.seconds(document.metadata.creationTimestamp) or 0
end

local function event_of(document)
  local about = document.involvedObject or {}
  return {
    time = time_of(document), type = document.type or "Normal", reason = document.reason or "",
    about = (about.kind or "?"):lower() .. "/" .. (about.name or "?"), text = document.message or "",
    count = document.series and document.series.count or document.count or 1,
  }
end

--- Events about nodes are in the namespace "default", whatever the connection's is.
local function where(cluster, options)
  local list = { namespace = options.namespace, all_namespaces = options.all_namespaces, timeout = options.timeout }
  if not options.about then return list end
  local name, object = options.about:match("^([^/]+)/(.+)$")
  if not name then
    error(native.new_error("usage.argument", "events: `about` is " .. native.describe(options.about)
      .. '; expected KIND/NAME, such as "pod/web-1"'), 0)
  end
  local kind = kinds.named(cluster, name)
  if not kind.namespaced then list.all_namespaces = true end
  list.fields = ("involvedObject.kind=%s,involvedObject.name=%s"):format(kind.kind, object)
  return list
end

--- Why the controller of a Job or workload cannot create a pod: only its events say that. nil: its last attempt has
--- succeeded, or the events cannot be read.
function events.creation_failure(cluster, document)
  local query = requests.query { fieldSelector = "involvedObject.uid=" .. document.metadata.uid }
  local list = waiting.try(function()
    return requests.show(cluster, kinds.path(kinds.named(cluster, "events"), document.metadata.namespace) .. query)
  end, { "k8s.*" })
  local failed, succeeded = nil, -1
  for _, event in ipairs(list and list.items or {}) do
    if event.reason == "SuccessfulCreate" then succeeded = math.max(succeeded, time_of(event)) end
    if event.reason == "FailedCreate" and (not failed or time_of(event) > time_of(failed)) then failed = event end
  end
  return failed and time_of(failed) > succeeded and "FailedCreate: " .. (failed.message or "") or nil
end

--- An iterator over the events, oldest first.
function events.of(cluster, options)
  local list
  local kind, place = kinds.named(cluster, "events"), where(cluster, options)
  -- The times of events are whole seconds.
  local first = past_time.is_time(options.since) and math.floor(options.since)
    or options.since and native.globals.os.time() - options.since or 0
  objects.collect(cluster, kind, place, function() list = {} end,
    function(document)
      local event = event_of(document)
      event.namespace = options.all_namespaces and document.metadata.namespace or nil
      if event.time >= first then list[#list + 1] = shapes.set(event, EVENT) end
    end)
  if #list == 0 then objects.check_namespace(cluster, kind, place) end
  table.sort(list, function(one, other)
    if one.time ~= other.time then return one.time < other.time end
    if one.about ~= other.about then return one.about < other.about end
    return one.reason < other.reason
  end)
  local i = 0
  local function next_event()
    i = i + 1
    return list[i]
  end
  native.internal("list_views").is_finite[next_event] = true
  return next_event
end

return events
