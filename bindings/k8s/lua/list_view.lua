-- Lists of objects and of events as a terminal shows them: names first, then about the columns of `kubectl get`.
local native = ...

local text = native.internal("front/text")
local calendar = native.internal("calendar")

local LONGEST_CELL = 48

--- For each kind: "COLUMN=PATH ...". A path continues through all elements of a list.
local COLUMNS = {
  Pod = "status=status.phase waiting=status.containerStatuses.state.waiting.reason "
    .. "ready=status.containerStatuses.ready restarts=status.containerStatuses.restartCount node=spec.nodeName",
  Service = "type=spec.type cluster_ip=spec.clusterIP external_ip=status.loadBalancer.ingress.ip "
    .. "ports=spec.ports.port node_ports=spec.ports.nodePort selector=spec.selector",
  Endpoints = "addresses=subsets.addresses.ip not_ready=subsets.notReadyAddresses.ip ports=subsets.ports.port",
  EndpointSlice = "addresses=endpoints.addresses ports=ports.port",
  Ingress = "class=spec.ingressClassName hosts=spec.rules.host services=spec.rules.http.paths.backend.service.name",
  Deployment = "desired=spec.replicas ready=status.readyReplicas updated=status.updatedReplicas",
  StatefulSet = "desired=spec.replicas ready=status.readyReplicas updated=status.updatedReplicas",
  ReplicaSet = "desired=spec.replicas ready=status.readyReplicas",
  DaemonSet = "desired=status.desiredNumberScheduled ready=status.numberReady",
  Job = "active=status.active succeeded=status.succeeded failed=status.failed",
  CronJob = "schedule=spec.schedule suspended=spec.suspend last_run=status.lastScheduleTime",
  Secret = "type=type",
  Node = "conditions=status.conditions cordoned=spec.unschedulable version=status.nodeInfo.kubeletVersion",
  PersistentVolumeClaim = "status=status.phase volume=spec.volumeName capacity=status.capacity.storage "
    .. "class=spec.storageClassName",
  PersistentVolume = "status=status.phase capacity=spec.capacity.storage claim=spec.claimRef.name",
  HorizontalPodAutoscaler = "target=spec.scaleTargetRef.name min=spec.minReplicas max=spec.maxReplicas "
    .. "replicas=status.currentReplicas",
  RoleBinding = "role=roleRef.name",
  ClusterRoleBinding = "role=roleRef.name",
  Event = "type=type reason=reason message=message",
}
local OF_OTHER_KINDS = "status=status.phase conditions=status.conditions"

--- Adds the texts at a path. Documents of custom kinds can have any form.
---@param value any
---@param path string
---@param found string[]
---@return string[] found
local function collect(value, path, found)
  if type(value) ~= "table" then
    found[#found + 1] = path == "" and value ~= nil and value ~= native.null and tostring(value) or nil
  elseif value[1] ~= nil then
    for _, element in ipairs(value) do collect(element, path, found) end
  elseif path ~= "" then
    collect(value[path:match("^[^.]*")], path:match("%.(.*)") or "", found)
  elseif type(value.type) == "string" and value.status then
    found[#found + 1] = value.status == "True" and value.type or value.type == "Ready" and "NotReady" or nil
  else
    for _, key in ipairs(text.keys(value)) do found[#found + 1] = ("%s=%s"):format(key, value[key]) end
  end
  return found
end

---@param time number?
---@return string?
local function age_of(time)
  if not time then return nil end
  local seconds = math.max(native.globals.os.time() - time, 0)
  for _, unit in ipairs { { "d", 86400 }, { "h", 3600 }, { "m", 60 } } do
    if seconds >= 2 * unit[2] then return math.floor(seconds / unit[2]) .. unit[1] end
  end
  return math.floor(seconds) .. "s"
end

---@param documents table[]
---@return ListView
local function of_documents(documents)
  local is_mixed = text.map(documents, function(document) return document.kind ~= documents[1].kind end)[1]
  local paths = is_mixed and "kind=kind " .. OF_OTHER_KINDS or COLUMNS[documents[1].kind] or OF_OTHER_KINDS
  local rows = text.map(documents, function(document)
    local metadata = document.metadata
    local row = { namespace = metadata.namespace, name = metadata.name,
      age = age_of(calendar.seconds(metadata.creationTimestamp)), terminating = metadata.deletionTimestamp and "yes",
      data = type(document.data) == "table" and #text.keys(document.data) or nil }
    for column, path in paths:gmatch("(%S+)=(%S+)") do
      -- The server leaves out a count of 0.
      local cell = column == "restarts" and native.internal("k8s/pods/pod_status").restart_counts(document)
        or collect(document, path, {})
      local whole = cell[1] and table.concat(cell, ",") or path:find("^status.*Replicas$") and "0" or ""
      row[column] = native.shorten(native.redact(whole), LONGEST_CELL)
    end
    return row
  end)
  return { rows = rows, is_whole = true,
    columns = text.words(("namespace name %s data terminating age"):format((paths:gsub("=%S+", "")))) }
end

---@param events table[]
---@return ListView
local function of_events(events)
  local rows = text.map(events, function(event)
    return { namespace = event.namespace, about = event.about, age = age_of(event.time), type = event.type,
      reason = event.reason, count = event.count, text = event.text }
  end)
  return { rows = rows, columns = text.words("namespace about age type reason count text"), is_whole = true }
end

--- A narrow window loses the last columns, so the reason comes before the addresses.
---@param pods table[]  PodStatus
---@return ListView
local function of_pods(pods)
  local rows = text.map(pods, function(pod)
    return { namespace = pod.namespace, name = pod.name, ready = pod.ready, problem = pod.problem,
      phase = pod.ending and "Terminating" or pod.phase, restarts = pod.restarts, node = pod.node, ip = pod.ip,
      owner = pod.owner }
  end)
  return { rows = rows, columns = text.words("namespace name ready problem phase restarts node ip owner") }
end

---@param record table
---@return boolean
local function is_pod_status(record)
  local declared = native.declared_type(record)
  return declared ~= nil and declared.name == "PodStatus"
end

---@param record table
---@return boolean
local function is_document(record)
  local metadata = rawget(record, "metadata")
  return rawget(record, "apiVersion") and rawget(record, "kind") and type(metadata) == "table" and metadata.name ~= nil
end

---@param record table
---@return boolean
local function is_event(record)
  return rawget(record, "about") and rawget(record, "reason") and type(rawget(record, "time")) == "number"
end

---@param records table[]
---@return ListView?
return function(records)
  if #text.map(records, is_document) == #records then return of_documents(records) end
  if #text.map(records, is_pod_status) == #records then return of_pods(records) end
  return #text.map(records, is_event) == #records and of_events(records) or nil
end
