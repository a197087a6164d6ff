-- Machines: cordoned, emptied with care for budgets and data, taken back; and evictions.
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local NODE = "node3"

--- fn(node, cluster, namespace); afterwards the machine takes pods again, and has none of the test.
local function with_node(fn)
  support.in_namespace(function(cluster, namespace)
    local node = cluster:node(NODE)
    local ok, failure = pcall(fn, node, cluster, namespace)
    for _, one in ipairs(cluster:workloads()) do cluster:object(one.kind, one.name):delete() end
    for _, pod in ipairs(cluster:pods()) do
      local handle = cluster:find_pod(pod.name)
      if handle then handle:delete { grace = "1s" } end
    end
    ops.wait_until(function() return #cluster:pods() == 0 end)
    node:uncordon()
    if not ok then error(failure, 0) end
  end)
end

local HERE = { ["kubernetes.io/hostname"] = NODE }

--- A Deployment with pods on the machine. `more`: fields of the pods' spec.
local function deploy(cluster, name, replicas, more)
  local manifest = support.workload("Deployment", name, { replicas = replicas })
  for key, value in pairs(more or {}) do manifest.spec.template.spec[key] = value end
  cluster:create(manifest)
  cluster:workload("deployment/" .. name):wait_rolled_out()
end

local function budget(cluster, name, spec)
  spec.selector = { matchLabels = { app = name } }
  local one = cluster:create { apiVersion = support.minor >= 21 and "policy/v1" or "policy/v1beta1",
    kind = "PodDisruptionBudget", metadata = { name = name }, spec = spec }
  ops.wait_until(function()
    local status = one:inspect().status
    return (status.observedGeneration or 0) > 0 and status.expectedPods > 0, status
  end)
end

local function fates(node, namespace, options)
  local list = {}
  for _, one in ipairs(node:drain_preview(options)) do
    if one.pod:find("^" .. namespace:gsub("%-", "%%-") .. "/") then
      list[#list + 1] = one.pod:match("/(%a+)") .. " " .. one.fate .. (one.why and ": " .. one.why or "")
        .. (one.budget and " (" .. one.budget .. ")" or "")
    end
  end
  table.sort(list)
  return list
end

-- Each test has the machine for itself.
test("a machine is emptied, gets no new pods, and is taken back", function()
  with_node(function(node, cluster, namespace)
    deploy(cluster, "web", 6)
    cluster:create(support.workload("DaemonSet", "agent"))
    cluster:workload("daemonset/agent"):wait_rolled_out()
    node:drain()
    local left = {}
    for _, pod in ipairs(node:pods()) do
      if pod.namespace == namespace then left[#left + 1] = pod.owner end
    end
    t.equal({ left, node:status().cordoned }, { { "daemonset/agent" }, true })
    t.equal(cluster:workload("deployment/web"):wait_rolled_out().ready, 6)
    node:drain()
    node:uncordon()
    t.equal(node:status().cordoned, false)
  end)
end)

test("budgets are kept, and the drain goes on as soon as they allow it", function()
  with_node(function(node, cluster)
    deploy(cluster, "db", 2, { affinity = { nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution = { {
      weight = 1, preference = { matchExpressions = { { key = "kubernetes.io/hostname", operator = "In",
        values = { NODE } } } } } } } } })
    budget(cluster, "db", { minAvailable = 1 })
    local told = cluster:budgets()
    t.equal(told, { { name = "db", namespace = told[1].namespace, needed = 1, healthy = 2, allowed = 1, pods = 2 } })
    node:drain { every = "100ms" }
    t.equal(cluster:workload("deployment/db"):wait_rolled_out().ready, 2)
  end)
end)

test("what cannot go is named before anything is changed", function()
  with_node(function(node, cluster, namespace)
    deploy(cluster, "never", 1, { nodeSelector = HERE })
    budget(cluster, "never", { maxUnavailable = 0 })
    deploy(cluster, "other", 1, { nodeSelector = HERE })
    t.equal(cluster:budgets()[1].never, "it needs its only pod")
    local alone = support.workload("Deployment", "x").spec.template.spec
    alone.nodeSelector = HERE
    cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = "alone" }, spec = alone }
    cluster:pod("alone"):wait_ready()
    t.equal(fates(node, namespace), {
      "alone blocked: it has no controller, so it would not be recreated",
      "never blocked: the budget never allows it: it needs its only pod (never)",
      "other evict",
    })
    local failure = t.raises("k8s.not_evictable", nil, function() node:drain() end)
    t.truthy(failure.message:find("^node " .. NODE .. " cannot be drained, and nothing was changed: "), failure.message)
    t.equal({ #failure.detail.pods, node:status().cordoned }, { 2, false })
  end)
end)

test("data in emptyDir is lost only if it is named", function()
  with_node(function(node, cluster, namespace)
    deploy(cluster, "scratch", 1, { volumes = { { name = "tmp", emptyDir = { medium = "Memory" } } },
      nodeSelector = HERE })
    t.equal(fates(node, namespace), { "scratch blocked: the data in its volume tmp would be lost" })
    t.raises("k8s.not_evictable", nil, function() node:drain { scratch = "other" } end)
    for _, scratch in ipairs { "tmp", "all", { "other", "tmp" } } do
      t.equal(fates(node, namespace, { scratch = scratch }), { "scratch evict" })
    end
    -- Its pods fit no other machine.
    node:drain { scratch = "tmp" }
  end)
end)

test("a drain that runs out of time says what is left, and that the machine stays cordoned", function()
  with_node(function(node, cluster)
    deploy(cluster, "slow", 2, { nodeSelector = HERE })
    budget(cluster, "slow", { minAvailable = 1 })
    -- The second pod is never allowed: the new one fits no machine.
    local failure = t.raises("k8s.budget", nil, function() node:drain { timeout = "2s", every = "200ms" } end)
    t.truthy(failure.message:find("slow%-.*Cannot evict pod.*; node " .. NODE .. " stays cordoned$"), failure.message)
    t.equal({ failure.detail.status, node:status().cordoned }, { 429, true })
  end)
end)

test("evict: once, if the budget allows it, and nobody else of that name", function()
  support.in_namespace(function(cluster)
    cluster:create(support.workload("StatefulSet", "db"))
    cluster:workload("statefulset/db"):wait_rolled_out()
    local first = cluster:pod "db-0"
    first:evict { grace = 0 }
    first:wait_gone()
    cluster:workload("statefulset/db"):wait_rolled_out()
    local second = cluster:pod("db-0"):inspect().metadata.uid
    first:evict()
    t.equal(cluster:pod("db-0"):inspect().metadata.uid, second)
    budget(cluster, "db", { minAvailable = 2 })
    local failure = t.raises("k8s.budget", nil, function() cluster:pod("db-0"):evict() end)
    t.equal(failure.detail.causes[1].reason, "DisruptionBudget")
  end)
end)

test("a machine that has gone is not taken for ready because nobody has noticed yet", function()
  local node = support.connect():node(NODE)
  t.equal(node:wait_ready({ timeout = "20s" }).ready, true)
  machine.run { os.getenv "LAB_COMMAND", "stop", "k8s-nodes" }
  local ok, failure = pcall(node.wait_ready, node, { timeout = "2s" })
  machine.run { os.getenv "LAB_COMMAND", "start", "k8s-nodes" }
  t.equal({ ok, failure.code, failure.message:match("last seen: (.*)$") },
    { false, "wait.timeout", "the node has sent no heartbeat since" })
end)

test("pods whose namespace is being deleted go with it", function()
  support.in_namespace(function(cluster, namespace)
    local node = cluster:node(NODE)
    deploy(cluster, "web", 1, { nodeSelector = HERE })
    cluster:create { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "a",
      finalizers = { "test.example/keep" } } }
    local pod = cluster:pod(cluster:pods()[1].name)
    cluster:object("namespace", namespace):delete()
    pod:evict()
    pod:wait_gone()
    node:drain()
    node:uncordon()
    cluster:object("cm", "a"):set { metadata = { finalizers = ops.null } }
  end)
end)

test("a pod that ignores the cordon is evicted once, and named", function()
  with_node(function(node, cluster, namespace)
    deploy(cluster, "tolerant", 1, { nodeSelector = HERE, tolerations = { { operator = "Exists" } } })
    deploy(cluster, "pinned", 1, { nodeName = NODE })
    deploy(cluster, "plain", 1, { nodeSelector = HERE })
    local function returning(list)
      local found = {}
      for _, one in ipairs(list) do
        if one.pod:find(namespace, 1, true) then
          found[#found + 1] = one.pod:match("/(%a+)") .. " " .. tostring(one.returns)
        end
      end
      table.sort(found)
      return found
    end
    local expected = { "pinned true", "plain nil", "tolerant true" }
    t.equal(returning(node:drain_preview()), expected)
    t.equal(returning(node:drain { timeout = "30s" }), expected)
  end)
end)

test("on request a drain evicts pods without a controller, and waits until a budget is lifted", function()
  with_node(function(node, cluster)
    deploy(cluster, "storage", 1, { nodeSelector = HERE })
    budget(cluster, "storage", { minAvailable = 1 })
    cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = "alone" },
      spec = { nodeName = NODE, containers = { { name = "a", image = "a:1" } } } }
    t.raises("k8s.not_evictable", nil, function() node:drain { unowned = true } end)
    t.raises("k8s.not_evictable", nil, function() node:drain { budgets = "wait" } end)
    ops.group(function(group)
      group:spawn(function() node:drain { unowned = true, budgets = "wait", every = "100ms", timeout = "30s" } end)
      group:spawn(function()
        ops.wait_until(function() return node:status().cordoned end, { every = "50ms" })
        cluster:object("pdb", "storage"):delete()
      end)
    end)
    for _, pod in ipairs(cluster:pods()) do t.equal(pod.node, nil) end
  end)
end)
