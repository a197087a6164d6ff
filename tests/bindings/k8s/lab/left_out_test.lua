-- apply removes what a manifest leaves out, also of objects that kubectl or `create` made.
-- opshost: any version
local data = require "data"
local machine = require "local"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local function by_kubectl(namespace, verb, manifest, ...)
  support.kubectl(namespace, { verb, "-f", "-", ... }, { stdin = data.to_json(manifest) })
end

local function secret(values)
  return { apiVersion = "v1", kind = "Secret", metadata = { name = "users" }, stringData = values }
end

test("a key that is left out of stringData goes, whoever applied it", function()
  for _, first in ipairs { {}, { "apply" }, { "apply", "--server-side", "--field-manager=opshost" } } do
    support.in_namespace(function(cluster, namespace)
      local both = secret { alice = "a", bob = "revoked", empty = "" }
      if first[1] then by_kubectl(namespace, first[1], both, unpack(first, 2)) end
      -- The third is what an older opshost has left behind.
      if not first[2] then cluster:apply(both) end
      local less = secret { alice = "a", empty = "" }
      t.truthy(cluster:diff(less)[1].diff:find("\n-  bob: ", 1, true), "the diff shows it")
      t.equal(cluster:apply(less)[1].action, "configured")
      local stored = support.stored(namespace, "secret", "users")
      t.equal({ stored.data, data.to_json(stored):find("revoked") }, { { alice = "YQ==", empty = "" } })
      t.equal(cluster:apply(less)[1].action, "unchanged")
    end)
  end
end)

test("a key goes from a map of which the first writer owns no key any more", function()
  support.in_namespace(function(cluster, namespace)
    local function config(values, labels)
      return { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "x", labels = labels }, data = values }
    end
    by_kubectl(namespace, "apply", config({ a = "1", b = "1" }, { tier = "web" }))
    cluster:apply(config({ a = "2", b = "2" }, { tier = "web", team = "shop" }),
      { take_over = { "kubectl-client-side-apply" } })
    local less = config({ b = "2" }, { team = "shop" })
    local diff = cluster:diff(less)[1].diff
    t.truthy(diff:find("\n%-  a: ") and diff:find("\n%-    tier: "), diff)
    cluster:apply(less)
    local stored = support.stored(namespace, "configmap", "x")
    t.equal({ stored.data, stored.metadata.labels }, { { b = "2" }, { team = "shop" } })
  end)
end)

local function web(change)
  local manifest = support.workload("Deployment", "web", { replicas = 0 })
  local pod = manifest.spec.template.spec
  manifest.metadata.labels = { old = "1" }
  pod.containers[1].livenessProbe = { exec = { command = { "true" } } }
  pod.containers[1].readinessProbe = { exec = { command = { "true" } } }
  pod.containers[1].ports = { { containerPort = 80 }, { containerPort = 81 } }
  pod.containers[2] = { name = "side", image = "side:1" }
  if change then change(pod, manifest) end
  return manifest
end

local function less(pod, manifest)
  manifest.metadata.labels, pod.containers[2] = nil, nil
  if support.removes_probes then pod.containers[1].readinessProbe = nil end
  -- 1.20 puts an element that comes back at the end of its list.
  table.remove(pod.containers[1].ports, support.minor > 20 and 1 or 2)
end

test("fields, list elements and their defaults go after a move from kubectl or create", function()
  for _, first in ipairs { "apply", "create", "opshost" } do
    support.in_namespace(function(cluster, namespace)
      if first == "opshost" then cluster:create(web()) else by_kubectl(namespace, first, web()) end
      cluster:apply(web())
      cluster:workload("deployment/web"):wait_rolled_out()
      local object = cluster:object("deploy", "web")
      local before = object:inspect().metadata.resourceVersion
      local foreseen = cluster:diff(web(less))[1].diff
      t.equal(object:inspect().metadata.resourceVersion, before)
      t.equal(cluster:apply(web(less))[1].diff, foreseen)
      local fresh = web(less)
      fresh.metadata.name = "fresh"
      t.equal(object:inspect().spec, cluster:create(fresh):inspect().spec)
      t.equal({ object:inspect().metadata.labels, cluster:apply(web(less))[1].action }, { nil, "unchanged" })
    end)
  end
end)

test("a probe changes its handler, though both together are invalid", function()
  support.in_namespace(function(cluster, namespace)
    by_kubectl(namespace, "apply", web())
    cluster:apply(web())
    cluster:apply(web(function(pod) pod.containers[1].livenessProbe = { tcpSocket = { port = 80 } } end))
    local probe = cluster:object("deploy", "web"):inspect().spec.template.spec.containers[1].livenessProbe
    t.equal({ probe.exec, probe.tcpSocket }, { nil, { port = 80 } })
  end)
end)

test("a partial manifest takes back only its own fields", function()
  support.in_namespace(function(cluster, namespace)
    by_kubectl(namespace, "apply", web())
    local object = cluster:object("deploy", "web")
    local before = object:inspect().spec
    local function partial(spec)
      return { apiVersion = "apps/v1", kind = "Deployment", metadata = { name = "web" }, spec = spec }
    end
    local extra = { { name = "side", image = "side:1", env = { { name = "DEBUG", value = "1" } } } }
    for _, options in ipairs { { manager = "overlay" }, {} } do
      extra[1].image = options.manager and "side:1" or nil
      cluster:apply(partial { template = { spec = { containers = extra } } }, options)
      cluster:apply(partial(nil), options)
      t.equal(object:inspect().spec, before)
    end
  end)
end)

test("a field that another tool also applies stays, unless take_over names the tool", function()
  support.in_namespace(function(cluster, namespace)
    local both, one = support.config_map("conf", { a = "1", b = "2" }), support.config_map("conf", { a = "1" })
    by_kubectl(namespace, "apply", both, "--server-side", "--field-manager=tool")
    for _, case in ipairs { { {}, both.data }, { { take_over = { "tool" } }, one.data } } do
      cluster:apply(both)
      cluster:apply(one, case[1])
      t.equal(cluster:object("cm", "conf"):inspect().data, case[2])
    end
  end)
end)

test("apply does not conflict with what opshost has set", function()
  support.in_namespace(function(cluster)
    cluster:apply(support.workload("Deployment", "web", { replicas = 0 }))
    cluster:workload("deployment/web"):set_image { web = "web:2" }
    cluster:apply(support.workload("Deployment", "web", { replicas = 0, image = "web:3" }))
    t.equal(cluster:workload("deployment/web"):status().images, { web = "web:3" })
  end)
end)

test("the first apply warns of what only kubectl has applied; a saved plan shows and allows the removal", function()
  support.in_namespace(function(cluster, namespace)
    by_kubectl(namespace, "apply", support.config_map("conf", { keep = "1", debug = "2", lost = "3" }))
    local apply = "cluster:apply '{apiVersion: v1, kind: ConfigMap, metadata: {name: conf}, data: {keep: \"1\"%s}}'"
    local said = support.script(namespace, apply:format(', debug: "2"')).stderr
    t.equal(said:match("warning: ([^\n]*)"), ("configmap conf in %s keeps fields that `kubectl apply` set and this "
      .. "manifest lacks: .data.lost. To remove them, apply the manifest once with them and then without, or use `set` "
      .. "with ops.null"):format(namespace))
    local conf, saved = cluster:object("cm", "conf"), machine.temp() .. "/plan.json"
    local before = conf:inspect()
    local plan = support.script(namespace, apply:format "", { "plan", "--save", saved }).stdout
    t.truthy(plan:find("opshost becomes the only owner of .data.debug", 1, true), plan)
    t.truthy(plan:find("-  debug: '2'", 1, true), plan)
    t.equal(conf:inspect(), before)
    local run = support.script(namespace, apply:format "", { "run", "--as-planned", saved })
    t.truthy(run.exit_code == 0, run.stderr)
    t.equal(conf:inspect().data, { keep = "1", lost = "3" })
  end)
end)

test("undo_apply brings back what was removed, and deletes a Job with its pods", function()
  support.in_namespace(function(cluster, namespace)
    by_kubectl(namespace, "apply", web())
    cluster:apply(web())
    local before = cluster:object("deploy", "web"):inspect().spec
    local job = { apiVersion = "batch/v1", kind = "Job", metadata = { name = "migrate" }, spec = { template = {
      spec = { restartPolicy = "Never", containers = { { name = "a", image = "bad:1" } } } } } }
    local run = support.script(namespace, ([[
local manifest = %q
return require("ops.procedure").define { summary = "fails", uses = { k8s = "destroy" },
  on_failure = "rollback", run = function(ctx)
    ctx:step("apply", { undo = function() cluster:undo_apply(manifest) end, run = function()
      cluster:apply(manifest)
      cluster:watch("pods")()
    end })
    ctx:fail "on purpose"
  end }]]):format(data.to_json { web(less), job }), { "run" })
    t.truthy(run.stderr:find("on purpose.*was rolled back"), run.stderr)
    t.equal(cluster:object("deploy", "web"):inspect().spec, before)
    require("ops").wait_until(function() return #cluster:pods() == 0 end, { timeout = "30s", every = "100ms" })
  end)
end)
