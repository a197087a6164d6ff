-- What the document of a Deployment, StatefulSet or DaemonSet says of its rollout. The rules are those of `kubectl
-- rollout status` (kubectl, pkg/polymorphichelpers/rollout_status.go).
local native = ...

local conditions = native.internal("k8s/conditions")
local module = native.internal("k8s/records")

local workload_status = {}

module.record("WorkloadStatus", "The state of a workload", {
  { "kind", '"deployment"|"statefulset"|"daemonset"', "its kind", required = true },
  { "name", "string", "its name", required = true },
  { "namespace", "string", "its namespace", required = true },
  { "replicas", "integer", "desired number of pods", required = true },
  { "ready", "integer", "number of ready pods", required = true },
  { "updated", "integer", "pods of the newest template", required = true },
  { "available", "integer", "pods that have been ready for minReadySeconds", required = true },
  { "images", "table<string, string>", "the image of each container", required = true },
  { "rolled_out", "boolean", "true: all desired pods are updated and available. Old pods may still be terminating",
    required = true },
  { "paused", "boolean", "true: the rollout is paused", required = true },
  { "problem", "string", "why it is not rolled out, or nil" },
})

-- Each returns the reason why the rollout is not done; nil: it is done.
local JUDGES = {}

function JUDGES.deployment(document, counts)
  local progressing, failing = conditions.find(document.status, "Progressing"),
    conditions.find(document.status, "ReplicaFailure")
  if progressing and progressing.reason == "ProgressDeadlineExceeded" then
    return "ProgressDeadlineExceeded: " .. (progressing.message or "")
  end
  if failing and failing.status == "True" then return (failing.reason or "") .. ": " .. (failing.message or "") end
  if counts.updated < counts.replicas then
    return ("%d of %d new pods are there"):format(counts.updated, counts.replicas)
  end
  if counts.total > counts.updated then
    return ("%d old pods have not terminated"):format(counts.total - counts.updated)
  end
  -- kubectl leaves this out: after a smaller size it says "rolled out" while the surplus pods still serve.
  if counts.total > counts.replicas then
    return ("%d surplus pods have not terminated"):format(counts.total - counts.replicas)
  end
  if counts.available < counts.updated then
    return ("%d of %d new pods are available"):format(counts.available, counts.updated)
  end
end

-- With the strategy OnDelete nobody replaces the pods.
local ON_DELETE = "%d of %d pods are of an earlier template, and replaced only when they are deleted (OnDelete)"

--- The number of pods that a StatefulSet does not update.
function workload_status.partition(document)
  local strategy = document.spec.updateStrategy or {}
  return strategy.rollingUpdate and strategy.rollingUpdate.partition or 0
end

function JUDGES.statefulset(document, counts)
  local strategy, status = document.spec.updateStrategy or {}, document.status
  if counts.ready < counts.replicas then return ("%d of %d pods are ready"):format(counts.ready, counts.replicas) end
  if counts.total > counts.replicas then
    return ("%d surplus pods have not terminated"):format(counts.total - counts.replicas)
  end
  -- kubectl leaves this out, and so ignores minReadySeconds.
  if counts.available < counts.replicas then
    return ("%d of %d pods are available"):format(counts.available, counts.replicas)
  end
  -- currentRevision moves only when an update completes, and with OnDelete never. So it equals updateRevision right
  -- after a roll back, while pods still have the template in between.
  if strategy.type == "OnDelete" then
    local old = counts.replicas - counts.updated
    return old > 0 and ON_DELETE:format(old, counts.replicas) or nil
  end
  -- A partition keeps pods at currentRevision. If that is the newest one too, these count as updated.
  local kept = status.updateRevision ~= status.currentRevision and workload_status.partition(document) or 0
  local wanted = counts.replicas - kept
  if counts.updated < wanted then return ("%d of %d new pods are there"):format(counts.updated, wanted) end
end

function JUDGES.daemonset(document, counts)
  if counts.updated < counts.replicas then
    if (document.spec.updateStrategy or {}).type == "OnDelete" then
      return ON_DELETE:format(counts.replicas - counts.updated, counts.replicas)
    end
    return ("%d of %d new pods are there"):format(counts.updated, counts.replicas)
  end
  if counts.available < counts.replicas then
    return ("%d of %d pods are available"):format(counts.available, counts.replicas)
  end
end

local function counts_of(kind, document)
  local status = document.status
  if kind == "daemonset" then
    return { replicas = status.desiredNumberScheduled or 0, total = status.currentNumberScheduled or 0,
      ready = status.numberReady or 0, updated = status.updatedNumberScheduled or 0,
      available = status.numberAvailable or 0 }
  end
  local ready = status.readyReplicas or 0
  -- StatefulSets know no other number before 1.22, where pods are available as soon as they are ready.
  local available = kind == "statefulset" and not document.spec.minReadySeconds and ready or 0
  return { replicas = document.spec.replicas or 1, total = status.replicas or 0, ready = ready,
    updated = status.updatedReplicas or 0, available = status.availableReplicas or available }
end

--- False while its controller has not seen the last change, so that its state is that of the one before.
function workload_status.is_seen(document)
  return (document.status and document.status.observedGeneration or 0) >= document.metadata.generation
end

function workload_status.of(document)
  local kind = document.kind:lower()
  document.status = document.status or {}
  local counts, images = counts_of(kind, document), {}
  for _, container in ipairs(document.spec.template.spec.containers) do images[container.name] = container.image end
  local problem
  if document.metadata.deletionTimestamp then
    problem = "it is being deleted"
  elseif workload_status.is_seen(document) then
    problem = JUDGES[kind](document, counts)
  else
    problem = "its controller has not seen the last change"
  end
  local is_paused = document.spec.paused == true
  -- A paused Deployment never finishes a change of its template.
  if problem and is_paused then problem = "it is paused; " .. problem end
  return {
    kind = kind, name = document.metadata.name, namespace = document.metadata.namespace, replicas = counts.replicas,
    ready = counts.ready, updated = counts.updated, available = counts.available, images = images,
    rolled_out = problem == nil, paused = is_paused, problem = problem,
  }
end

return workload_status
