-- The same as kubectl on the same cluster: lists, applies, diffs, drains, rollouts.
-- opshost: any version
local data = require "data"
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local cache = machine.temp()

--- The output of kubectl; its diff ends with 1 where there is a difference.
local function kubectl(namespace, ...)
  return machine.run({ os.getenv "LAB_K8S_KUBECTL", "--kubeconfig", support.kubeconfig, "--cache-dir", cache, "-n",
    namespace, ... }, { accept = { 0, 1 } }).stdout
end

--- A file with this manifest.
local function file_of(manifest)
  local path = machine.temp() .. "/manifest.json"
  machine.write_file(path, data.to_json(manifest))
  return path
end

--- Without the fields that are null, which kubectl writes out.
local function without_null(document)
  for name, value in pairs(document) do
    if value == ops.null then
      document[name] = nil
    elseif type(value) == "table" then
      without_null(value)
    end
  end
  return document
end

test("lists: each document as kubectl has it", function()
  support.in_namespace(function(cluster, namespace)
    cluster:create(support.workload("Deployment", "web"))
    cluster:workload("deployment/web"):wait_rolled_out()
    -- From 1.21 on kubectl leaves managedFields out, unless it is told.
    local whole = support.minor >= 21 and { "-o", "json", "--show-managed-fields" } or { "-o", "json" }
    for _, kind in ipairs { "deployments", "replicasets", "pods", "configmaps", "serviceaccounts" } do
      local theirs = data.from_json(kubectl(namespace, "get", kind, unpack(whole))).items
      t.truthy(#theirs > 0, kind)
      t.equal(cluster:objects(kind), without_null(theirs))
    end
    local roles = data.from_json(kubectl(namespace, "get", "clusterroles", unpack(whole))).items
    t.equal(#cluster:objects "clusterroles", #roles)
  end)
end)

--- What a manifest has led to, without what differs from object to object.
local function stored(cluster, name)
  local document = cluster:object("deploy", name):inspect()
  local metadata = document.metadata
  for _, entry in ipairs(metadata.managedFields) do entry.time = nil end
  return { spec = document.spec, labels = metadata.labels, owners = metadata.managedFields[1] }
end

test("apply and diff: the same fields, the same owner, the same differences", function()
  support.in_namespace(function(cluster, namespace)
    local manifest = support.workload("Deployment", "web")
    manifest.metadata.labels = { tier = "front" }
    local function apply_both()
      manifest.metadata.name = "theirs"
      kubectl(namespace, "apply", "--server-side", "--field-manager", "opshost", "-f", file_of(manifest))
      manifest.metadata.name = "ours"
      local diff = cluster:diff(manifest)[1].diff or ""
      cluster:apply(manifest)
      t.equal(stored(cluster, "ours"), stored(cluster, "theirs"))
      return diff
    end
    apply_both()
    cluster:workload("deployment/ours"):wait_rolled_out()  -- its controller adds an annotation
    manifest.spec.replicas, manifest.metadata.labels = 3, nil
    manifest.spec.template.spec.containers[1].image = "web:2"
    local theirs = kubectl(namespace, "diff", "--server-side", "--field-manager", "opshost", "-f", file_of(manifest))
    local count = 0
    for line in apply_both():gmatch "[^\n]+" do
      local sign, text = line:match "^([-+]) +-? *(.*)$"
      if sign then
        count = count + 1
        local pattern = "\n%" .. sign .. "[ -]*" .. text:gsub("%p", "%%%0")
        t.truthy(theirs:find(pattern), line .. " in " .. theirs)
      end
    end
    t.truthy(count >= 5, "two values, and the labels that went")
  end)
end)

test("drain: the same pods go", function()
  support.in_namespace(function(cluster, namespace)
    for _, kind in ipairs { "Deployment", "DaemonSet" } do cluster:create(support.workload(kind, kind:lower())) end
    cluster:workload("deployment/deployment"):wait_rolled_out()
    cluster:workload("daemonset/daemonset"):wait_rolled_out()
    -- Pods of the tests before may end between the two answers.
    local function is_ours(name) return name:sub(1, #namespace + 1) == namespace .. "/" end
    for node in os.getenv("LAB_K8S_NODES"):gmatch "%S+" do
      local ours, theirs = {}, {}
      for _, pod in ipairs(cluster:node(node):drain_preview()) do
        if pod.fate == "evict" and is_ours(pod.pod) then ours[#ours + 1] = pod.pod end
      end
      local said = kubectl(namespace, "drain", node, "--ignore-daemonsets", "--dry-run=server")
      for name in said:gmatch "evicting pod (%S+)" do
        if is_ours(name) then theirs[#theirs + 1] = name end
      end
      table.sort(ours)
      table.sort(theirs)
      t.equal(ours, theirs)
    end
  end)
end)

test("rollouts: the same state, the same revisions, the same way back", function()
  for _, kind in ipairs { "Deployment", "StatefulSet", "DaemonSet" } do
    support.in_namespace(function(cluster, namespace)
      for _, name in ipairs { "ours", "theirs" } do
        cluster:create(support.workload(kind, name))
        local workload = cluster:workload(kind:lower() .. "/" .. name)
        for _, image in ipairs { "web:2", "web:3" } do
          workload:wait_rolled_out()
          workload:set_image { web = image }
        end
        workload:wait_rolled_out()
        local said = kubectl(namespace, "rollout", "status", kind:lower() .. "/" .. name, "--watch=false")
        t.truthy(said:find "successfully rolled out" or said:find "roll out complete", said)
      end
      local ours, theirs = cluster:workload(kind:lower() .. "/ours"), cluster:workload(kind:lower() .. "/theirs")
      local numbers = {}
      for number in kubectl(namespace, "rollout", "history", kind:lower() .. "/ours"):gmatch "\n(%d+)" do
        numbers[#numbers + 1] = tonumber(number)
      end
      for i, revision in ipairs(ours:revisions()) do t.equal(revision.revision, numbers[i]) end
      t.equal(#numbers, 3)
      ours:roll_back()
      kubectl(namespace, "rollout", "undo", kind:lower() .. "/theirs")
      t.equal(ours:inspect().spec.template.spec, theirs:inspect().spec.template.spec)
      t.equal(ours:wait_rolled_out().images, theirs:wait_rolled_out().images)
    end)
  end
end)
