-- Two nodes get the same pods. opshost drains one, kubectl the other.
local data = require "data"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"

local OURS, THEIRS = "node2", "node3"

--- The manifest of one pod on that node, or of its controller.
local function manifest_of(one, name, node)
  local manifest = support.workload(one.kind == "Pod" and "Deployment" or one.kind, name, { replicas = 1 })
  local template = manifest.spec.template
  template.spec.nodeSelector = { ["kubernetes.io/hostname"] = node }
  template.spec.volumes = one.has_data and { { name = "tmp", emptyDir = {} } } or nil
  template.spec.tolerations = one.tolerates and { { operator = "Exists" } } or nil
  if one.kind ~= "Pod" then return manifest end
  template.apiVersion, template.kind, template.metadata.name = "v1", "Pod", name
  return template
end

local function populate(cluster, case)
  for i, one in ipairs(case.pods) do
    for _, node in ipairs { OURS, THEIRS } do cluster:create(manifest_of(one, ("p%d-%s"):format(i, node), node)) end
  end
  local pods
  ops.wait_until(function()
    pods = cluster:objects "pods"
    for _, pod in ipairs(pods) do
      if pod.status.phase ~= "Running" then return false, pod.metadata.name .. " does not run" end
    end
    return #pods == 2 * #case.pods, "pods are missing"
  end, { every = "100ms" })
  return pods
end

--- Which of the first pods of a node are still there.
local function survivors(cluster, before, node)
  local is_there, names = {}, {}
  for _, pod in ipairs(cluster:objects "pods") do is_there[pod.metadata.uid] = true end
  for _, pod in ipairs(before) do
    local metadata = pod.metadata
    if pod.spec.nodeName == node and is_there[metadata.uid] then names[#names + 1] = metadata.name:match "^p%d" end
  end
  return names
end

local function compare(cluster, namespace, case)
  local before = populate(cluster, case)
  local drained = ops.try(function()
    return cluster:node(OURS):drain { unowned = case.force, scratch = case.scratch and "all" or nil, timeout = "60s" }
  end, { "k8s.not_evictable" })
  local result = support.kubectl(namespace, { "drain", THEIRS, "--ignore-daemonsets", "--timeout=60s",
    "--force=" .. tostring(case.force), "--delete-emptydir-data=" .. tostring(case.scratch) }, { accept = { 0, 1 } })
  local input = data.to_json(case)
  t.equal({ input, drained ~= nil, survivors(cluster, before, OURS) },
    { input, result.exit_code == 0, survivors(cluster, before, THEIRS) })
end

return function(random, size)
  support.in_namespace(function(cluster, namespace)
    for _ = 1, size.drains do
      local case = { force = not random.one_in(3), scratch = not random.one_in(3), pods = {} }
      for i = 1, 1 + random.number(3) do
        case.pods[i] = { kind = random.pick { "Pod", "Deployment", "StatefulSet", "DaemonSet" },
          has_data = random.one_in(3), tolerates = random.one_in(3) }
      end
      local ok, failure = pcall(compare, cluster, namespace, case)
      for _, one in ipairs(cluster:workloads()) do cluster:object(one.kind, one.name):delete() end
      ops.wait_until(function()
        local pods = cluster:pods()
        for _, pod in ipairs(pods) do
          local handle = not pod.ending and cluster:find_pod(pod.name)
          if handle then handle:delete { grace = "1s" } end
        end
        return #pods == 0
      end, { every = "100ms" })
      for _, node in ipairs { OURS, THEIRS } do cluster:node(node):uncordon() end
      if not ok then error(failure, 0) end
    end
  end)
end
