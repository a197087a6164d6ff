-- Disruption budgets: how many pods may be evicted now, and whether it can ever be more.
local native = ...

local conditions = native.internal("k8s/conditions")
local kinds = native.internal("k8s/kinds")
local module = native.internal("k8s/records")
local objects = native.internal("k8s/objects")

local budgets = {}

module.record("Budget", "A disruption budget", {
  { "name", "string", "its name", required = true },
  { "namespace", "string", "its namespace", required = true },
  { "needed", "integer", "number of pods that must be healthy", required = true },
  { "healthy", "integer", "number of ready pods", required = true },
  { "allowed", "integer", "pods that may be evicted now", required = true },
  { "pods", "integer", "the pods that it covers", required = true },
  { "never", "string", "why it will not allow any eviction, even with all pods healthy; nil: it will" },
})

-- With all its pods healthy it allows nothing: waiting does not help. Nor does it where nobody counts them.
local function never(status)
  local told = conditions.find(status, "DisruptionAllowed")
  if told and told.reason == "SyncFailed" then return "its pods cannot be counted: " .. (told.message or "") end
  local pods, needed = status.expectedPods or 0, status.desiredHealthy or 0
  if pods == 0 or needed < pods or (status.disruptionsAllowed or 0) > 0 then return nil end
  return pods == 1 and "it needs its only pod" or ("it needs all its %d pods"):format(pods)
end

function budgets.of(document)
  local status = document.status or {}
  return {
    name = document.metadata.name, namespace = document.metadata.namespace, needed = status.desiredHealthy or 0,
    healthy = status.currentHealthy or 0, allowed = status.disruptionsAllowed or 0, pods = status.expectedPods or 0,
    never = never(status),
  }
end

function budgets.documents(cluster, options)
  return objects.list(cluster, kinds.named(cluster, "poddisruptionbudgets"), options)
end

return budgets
