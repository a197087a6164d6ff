-- Changes and waits while a node is dead. The node has no kubelet, and the status that the node controller would write.
-- opshost: any version
local data = require "data"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local SINCE = "2026-01-02T03:04:05Z"

local function write_status(path, status)
  support.kubectl("default", { "replace", "--raw", path .. "/status", "-f", "-" }, { stdin = data.to_json(status) })
end

local function set_ready(name, status)
  local node = support.stored("default", "node", name)
  node.metadata.resourceVersion = nil
  node.status.conditions = { { type = "Ready", status = status, lastTransitionTime = SINCE,
    lastHeartbeatTime = os.date("!%Y-%m-%dT%H:%M:%SZ") } }
  write_status("/api/v1/nodes/" .. name, node)
end

--- "db-0 terminating", "web here", "web elsewhere": the pods as kubectl lists them.
local function pods_of(namespace)
  local list = {}
  for _, pod in ipairs(data.from_json(support.kubectl(namespace, { "get", "pods", "-o", "json" }).stdout).items) do
    list[#list + 1] = pod.metadata.labels.app .. (pod.metadata.deletionTimestamp and " terminating"
      or pod.spec.nodeName == namespace and " here" or " elsewhere")
  end
  table.sort(list)
  return table.concat(list, ", ")
end

local function await_pods(namespace, expected)
  ops.wait_until(function()
    local seen = pods_of(namespace)
    return seen == expected, seen
  end, { timeout = "30s", every = "100ms" })
end

--- fn(node, cluster, namespace) with a node that is still alive, and has the running pods of the Deployment web and the
--- StatefulSet db. The node has the name of the namespace. Replacements of the pods fit no node.
local function with_node(fn)
  support.in_namespace(function(cluster, namespace)
    cluster:create { apiVersion = "v1", kind = "Node", metadata = { name = namespace, labels = { own = namespace } },
      spec = { taints = { { key = "test.example/own", effect = "NoSchedule" } } } }
    local node = cluster:node(namespace)
    local ok, failure = pcall(function()
      set_ready(namespace, "True")
      for name, kind in pairs { web = "Deployment", db = "StatefulSet" } do
        local manifest = support.workload(kind, name, { replicas = 1 })
        manifest.spec.template.spec.nodeSelector = { own = namespace }
        manifest.spec.template.spec.tolerations = { { key = "test.example/own", operator = "Exists" },
          { key = "node.kubernetes.io/not-ready", operator = "Exists" } }
        cluster:create(manifest)
      end
      await_pods(namespace, "db here, web here")
      for _, pod in ipairs(cluster:objects "pods") do
        pod.metadata.resourceVersion = nil
        pod.status.phase, pod.status.conditions = "Running", { { type = "Ready", status = "True" } }
        write_status(("/api/v1/namespaces/%s/pods/%s"):format(namespace, pod.metadata.name), pod)
      end
      fn(node, cluster, namespace)
    end)
    for _, one in ipairs(cluster:workloads()) do cluster:object(one.kind, one.name):delete() end
    node:delete()
    for _, pod in ipairs(cluster:pods()) do support.remove_pod(namespace, pod.name) end
    if not ok then error(failure, 0) end
  end)
end

test("`refuse` changes nothing on a dead node; `leave` evicts, and `force` frees a StatefulSet", function()
  with_node(function(node, cluster, namespace)
    set_ready(namespace, "Unknown")
    t.equal({ node:status().dead, node:drain_preview({ dead_node = "refuse" })[1].fate }, { true, "blocked" })
    local why = ": its node is dead, so it cannot finish terminating"
    t.raises("k8s.not_evictable", ("node %s cannot be drained, and nothing was changed: %s/db-0%s; %s/%s%s. The node "
      .. "is dead: its kubelet has sent no heartbeat since before %s. If the machine is off, use dead_node = "
      .. '"force"; if it may still run, "leave" or "wait"'):format(namespace, namespace, why, namespace,
      cluster:pods()[2].name, why, SINCE), function() node:drain { dead_node = "refuse" } end)
    t.equal({ pods_of(namespace), support.stored(namespace, "node", namespace).spec.unschedulable },
      { "db here, web here" })
    local left = support.script(namespace, ('print(#cluster:node(%q):drain { dead_node = "leave" })'):format(namespace))
    t.equal(left.stdout, "2\n")
    t.truthy(left.stderr:find("/db-0 stays terminating on its dead node, so its StatefulSet does not replace it", 1,
      true), left.stderr)
    await_pods(namespace, "db terminating, web elsewhere, web terminating")
    t.equal(#node:drain { dead_node = "force" }, 2)
    await_pods(namespace, "db elsewhere, web elsewhere")
    t.equal(node:drain(), {})
    node:uncordon()
    node:cordon()
  end)
end)

test("`force` passes a budget, but keeps data in emptyDir, and a plan only lists it", function()
  with_node(function(node, cluster, namespace)
    cluster:create { apiVersion = support.minor >= 21 and "policy/v1" or "policy/v1beta1", kind = "PodDisruptionBudget",
      metadata = { name = "db" }, spec = { minAvailable = 1, selector = { matchLabels = { app = "db" } } } }
    ops.wait_until(function() return cluster:budgets()[1].never ~= nil end, { every = "50ms" })
    cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = "tool", labels = { app = "tool" } },
      spec = { nodeName = namespace, containers = { { name = "a", image = "a:1" } },
        volumes = { { name = "work", emptyDir = { medium = "Memory" } } } } }
    set_ready(namespace, "Unknown")
    t.raises("k8s.not_evictable", nil,
      function() node:drain { dead_node = "leave", unowned = true, scratch = "all" } end)
    t.raises("k8s.not_evictable", nil, function() node:drain { dead_node = "force", unowned = true } end)
    local plan = support.script(namespace, ([[return require("ops.procedure").define { summary = "drain",
      uses = { k8s = "destroy" }, run = function(ctx) ctx:step("drain", { run = function()
        cluster:node(%q):drain { dead_node = "force", unowned = true, scratch = "work" } end }) end }]])
      :format(namespace), { "plan" })
    t.truthy(plan.stdout:find("by force>%) on pod db%-0[^\n]*\n +its node is dead, so it is deleted by force"),
      plan.stdout .. plan.stderr)
    t.equal(pods_of(namespace), "db here, tool here, web here")
    node:drain { dead_node = "force", unowned = true, scratch = "work" }
    await_pods(namespace, "db elsewhere, web elsewhere")
  end)
end)

test("`force` warns of attached volumes; `detach` taints the node until `uncordon`, also in a saved plan", function()
  with_node(function(node, _, namespace)
    local function taints()
      local keys = {}
      for _, taint in ipairs(support.stored(namespace, "node", namespace).spec.taints) do keys[taint.key] = taint end
      return { keys["test.example/own"] ~= nil, (keys["node.kubernetes.io/out-of-service"] or {}).effect }
    end
    t.raises("usage.argument", 'detach = true needs dead_node = "force"', function() node:drain { detach = true } end)
    set_ready(namespace, "Unknown")
    local document = support.stored(namespace, "node", namespace)
    document.metadata.resourceVersion, document.status.volumesAttached = nil, { { name = "a", devicePath = "" } }
    write_status("/api/v1/nodes/" .. namespace, document)
    local said = support.script(namespace, ('cluster:node(%q):drain { dead_node = "force" }'):format(namespace)).stderr
    t.truthy(said:find(" keeps 1 volume attached for about 6 minutes, and until then pods cannot mount them on another "
      .. "node; if the machine is off, drain it with detach = true", 1, true), said)
    node:drain { dead_node = "force", detach = true }
    t.equal(taints(), { true, support.minor >= 26 and "NoExecute" or nil })
    node:uncordon()
    t.equal(taints(), { true })
    local plan, file = require("local").temp() .. "/plan.json", require("local").temp() .. "/p.lua"
    require("local").write_file(file, ([[return require("ops.procedure").define { summary = "drain",
      uses = { k8s = "destroy" }, run = function(ctx)
        local node = require("k8s").connect({ kubeconfig = %q, context = "admin" }):node(%q)
        ctx:step("drain", { run = function() node:drain { dead_node = "force", detach = true } end })
        ctx:step("uncordon", { run = function() node:uncordon() end })
      end }]]):format(support.kubeconfig, namespace))
    t.equal(support.opshost { "plan", "--save", plan, file }.exit_code, 10)
    local run = support.opshost { "run", "--as-planned", plan, file }
    t.truthy(run.exit_code == 0, run.stderr)
    t.equal(taints(), { true })
  end)
end)

test("a node that dies during a drain ends it, and `force` never forces on a living node", function()
  with_node(function(node, _, namespace)
    set_ready(namespace, "False")
    t.raises("wait.timeout", nil, function() node:drain { dead_node = "force", timeout = "1s", every = "100ms" } end)
    await_pods(namespace, "db terminating, web elsewhere, web terminating")
    node:uncordon()
    ops.group(function(group)
      group:spawn(function()
        local failure = t.raises("k8s.not_evictable", nil,
          function() node:drain { dead_node = "refuse", every = "100ms", timeout = "30s" } end)
        t.truthy(failure.message:find("cannot be drained, and stays cordoned: .*The node is dead"), failure.message)
      end)
      group:spawn(function()
        ops.wait_until(function() return node:status().cordoned end, { every = "50ms" })
        set_ready(namespace, "Unknown")
      end)
    end)
  end)
end)

test("changes of its pods and workloads are accepted, and the waits for them name the dead node", function()
  with_node(function(node, cluster, namespace)
    set_ready(namespace, "Unknown")
    local db, pod = cluster:workload "statefulset/db", cluster:pod "db-0"
    pod:delete { grace = "1s" }
    pod:evict()
    db:set_image { web = "web:2" }
    db:restart()
    db:scale(2)
    local cause = ("; node %s is dead (its kubelet has sent no heartbeat since before %s): see `dead_node` of "
      .. "Node:drain"):format(namespace, SINCE)
    for _, wait in ipairs {
      function() pod:wait_gone { timeout = "2s" } end,
      function() db:wait_rolled_out { timeout = "300ms" } end,
      function() node:drain { timeout = "1s" } end,
    } do
      local failure = t.raises("wait.timeout", nil, wait)
      t.truthy(failure.message:find(cause, 1, true), failure.message)
    end
    local waited = support.script(namespace, ('cluster:node(%q):drain { timeout = "100ms" }'):format(namespace))
    t.truthy(waited.stderr:find("is dead: .*The drain waits for its return"), waited.stderr)
    t.equal(support.stored(namespace, "pod", "db-0").spec.containers[1].image, "web:1")
  end)
end)
