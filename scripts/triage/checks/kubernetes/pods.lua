-- Pods that are pending, crash, cannot pull their image or do not end. The pods of one controller are one finding.
local list, tables = require "ops.list", require "ops.table"
local clusters, dates = require "triage.checks.kubernetes.clusters", require "triage.lib.dates"
local format, settings = require "triage.lib.format", require("triage.library").settings

-- Waiting does not end these states, so they need no grace period.
local HOPELESS = { CrashLoopBackOff = "crashes", ImagePullBackOff = "cannot pull its image",
  InvalidImageName = "cannot pull its image", ErrImageNeverPull = "cannot pull its image",
  CreateContainerConfigError = "cannot be started" }

---@param document table
---@return table[]
local function containers_of(document)
  local all = {}
  for _, field in ipairs { "initContainerStatuses", "containerStatuses" } do
    for _, container in ipairs((document.status or {})[field] or {}) do all[#all + 1] = container end
  end
  return all
end

---@param document table
---@return string? trouble
---@return table? container  one that crashes
local function container_trouble(document)
  for _, container in ipairs(containers_of(document)) do
    local waiting, ended = (container.state or {}).waiting or {}, (container.lastState or {}).terminated
    local is_recent = ended and (container.restartCount or 0) >= settings.restarts
      and dates.age(ended.finishedAt) < settings.recent
    if is_recent or waiting.reason == "CrashLoopBackOff" then
      local verb = ended and ended.reason == "OOMKilled" and "is killed for lack of memory" or "crashes"
      return ("%s (%s)"):format(verb, format.count(container.restartCount or 0, "restart")), container
    end
    if HOPELESS[waiting.reason] then return HOPELESS[waiting.reason] end
  end
end

--- When a pod has last become ready or unready.
---@param document table
---@return string
local function start_of(document)
  local since = document.metadata.creationTimestamp
  for _, condition in ipairs((document.status or {}).conditions or {}) do
    if condition.type == "Ready" then since = condition.lastTransitionTime or since end
  end
  return since
end

--- A pod that starts or ends is not ready for a while, which is no finding within the grace period.
---@param pod k8s.PodStatus
---@param document table
---@return string? trouble
---@return table? container
local function trouble_of(pod, document)
  local grace, since = settings.kubernetes.grace, start_of(document)
  if pod.ending then
    local late = dates.age(document.metadata.deletionTimestamp)
    return late >= grace and ("is terminating, and %s late"):format(format.age(late)) or nil
  end
  -- Jobs keep the pods of failed attempts, and evicted pods stay until they are collected.
  if pod.phase == "Failed" then
    return document.status.reason == "Evicted" and dates.age(since) < settings.recent and "was evicted" or nil
  end
  local trouble, container = container_trouble(document)
  if trouble or pod.ready or dates.age(since) < grace then return trouble, container end
  -- The pod of a job is not ready as soon as one of its containers has finished.
  if pod.phase == "Running" and (pod.owner or ""):find("^job/") then return nil end
  return ("is %s for %s"):format(pod.phase == "Pending" and "pending" or "not ready", format.age(dates.age(since)))
end

--- Documents are read only in the namespaces that have a suspect pod.
---@param cluster triage.Cluster
---@param report triage.Report
return function(cluster, report)
  local suspects, problems, by_owner = {}, {}, {}
  for _, pod in ipairs(cluster.handle:pods(clusters.scope(cluster))) do
    local is_suspect = pod.problem or pod.ending or pod.restarts >= settings.restarts and pod.phase ~= "Succeeded"
    if is_suspect and not clusters.is_ignored(pod.namespace, pod.owner or ("pod/" .. pod.name)) then
      suspects[pod.namespace] = suspects[pod.namespace] or {}
      suspects[pod.namespace][pod.name] = pod
    end
  end
  for _, namespace in ipairs(tables.keys(suspects)) do
    for document in cluster.handle:walk("pods", { namespace = namespace }) do
      local pod = suspects[namespace][document.metadata.name]
      local trouble, container
      if pod then trouble, container = trouble_of(pod, document) end
      local key = trouble and ("%s/%s"):format(namespace, pod.owner or ("pod/" .. pod.name))
      if by_owner[key] then
        by_owner[key].others = by_owner[key].others + 1
      elseif key then
        local finalizers = pod.ending and document.metadata.finalizers
        by_owner[key] = { stage = "process", cause = key, others = 0, namespace = namespace, owner = pod.owner,
          about = "pod/" .. pod.name, text = ("pod %s/%s %s"):format(namespace, pod.name, trouble),
          crashed = container and container.name, since = dates.parse(start_of(document)), harms = true,
          evidence = { pod.problem or false, finalizers and "finalizers: " .. table.concat(finalizers, ", ") or false },
          needs = list.map(list.filter(document.spec.volumes or {},
            function(one) return one.persistentVolumeClaim end),
            function(volume) return clusters.subject(namespace, "pvc/" .. volume.persistentVolumeClaim.claimName) end) }
        problems[#problems + 1] = by_owner[key]
      end
    end
  end
  for _, problem in ipairs(problems) do
    table.insert(problem.evidence, problem.others > 0
      and ("and %s of %s"):format(format.count(problem.others, "more pod"), problem.owner))
  end
  clusters.report(cluster, report, problems)
end
