-- apply, diff and create.
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local CONFIG = [[
apiVersion: v1
kind: ConfigMap
metadata: {name: conf}
data: {a: "1", b: "2"}
]]

local function actions(results)
  local list = {}
  for i, one in ipairs(results) do list[i] = one.kind .. "/" .. one.name .. " " .. one.action end
  return list
end

test("apply: made, left alone, changed, and what is left out goes", function()
  support.in_namespace(function(cluster, namespace)
    local made = cluster:apply(CONFIG)
    t.equal({ actions(made), made[1].namespace }, { { "configmap/conf created" }, namespace })
    local version = cluster:object("cm", "conf"):inspect().metadata.resourceVersion
    t.equal(actions(cluster:apply(CONFIG)), { "configmap/conf unchanged" })
    t.equal(cluster:object("cm", "conf"):inspect().metadata.resourceVersion, version)
    cluster:object("cm", "conf"):set { data = { of_others = "3" } }
    local changed = CONFIG:gsub('"1", b: "2"', '"9"')
    t.equal(actions(cluster:diff(changed)), { "configmap/conf configured" })
    t.equal(cluster:object("cm", "conf"):inspect().data, { a = "1", b = "2", of_others = "3" })
    local result = cluster:apply(changed)[1]
    t.equal(result.diff, [[
--- configmap conf in ]] .. namespace .. [[

+++ configmap conf in ]] .. namespace .. [[ (new)
@@ -1,7 +1,6 @@
 apiVersion: v1
 data:
-  a: '1'
-  b: '2'
+  a: '9'
   of_others: '3'
 kind: ConfigMap
 metadata:
]])
    t.equal(cluster:object("cm", "conf"):inspect().data, { a = "9", of_others = "3" })
  end)
end)

test("fields of others are taken only from whom the script names", function()
  support.in_namespace(function(cluster, namespace)
    local web = support.workload("Deployment", "web", { replicas = 2 })
    local file = machine.temp() .. "/web.json"
    machine.write_file(file, require("data").to_json(web))
    machine.run { os.getenv "LAB_K8S_KUBECTL", "--kubeconfig", support.kubeconfig, "--cache-dir", machine.temp(),
      "-n", namespace, "apply", "--server-side", "-f", file }
    t.equal(actions(cluster:apply(web)), { "deployment/web configured" })  -- two owners of the same values
    web.spec.replicas = 5
    local failure = t.raises("k8s.conflict",
      ("deployment web in %s has fields that belong to other field managers: .spec.replicas "
      .. "(kubectl); leave them out, or name these owners in `take_over`"):format(namespace),
      function() cluster:apply(web) end)
    t.equal(failure.detail.fields, { { field = ".spec.replicas", manager = "kubectl", operation = "Apply" } })
    t.equal(failure.detail.status, 409)
    t.raises("k8s.conflict", nil, function() cluster:diff(web, { take_over = { "helm" } }) end)
    t.equal(cluster:workload("deployment/web"):status().replicas, 2)
    t.equal(actions(cluster:apply(web, { take_over = { "helm", "kubectl" } })), { "deployment/web configured" })
    t.equal(cluster:workload("deployment/web"):status().replicas, 5)
    web.spec.replicas = 3
    cluster:workload("deployment/web"):scale(4)
    t.raises("k8s.conflict", nil, function() cluster:apply(web, { manager = "another" }) end)
    cluster:apply(web, { force = true })
    t.equal(cluster:workload("deployment/web"):status().replicas, 3)
  end)
end)

test("what the server does not take: fields and kinds that it does not know, values that are wrong", function()
  support.in_namespace(function(cluster, namespace)
    local web = support.workload("Deployment", "web")
    web.spec.replcas = 3
    local failure = t.raises("k8s.invalid", nil, function() cluster:apply(web) end)
    t.truthy(failure.message:find("replcas", 1, true), failure.message)
    web.spec.replcas, web.spec.selector = nil, { matchLabels = { app = "other" } }
    failure = t.raises("k8s.invalid", nil, function() cluster:apply(web) end)
    t.equal({ failure.detail.reason, failure.detail.causes[1].field }, { "Invalid", "spec.template.metadata.labels" })
    t.equal(cluster:find_workload("deployment/web"), nil)
    t.raises("k8s.no_kind", "admin has no Deployment of the version extensions/v1beta1; it has apps/v1", function()
      cluster:apply "{apiVersion: extensions/v1beta1, kind: Deployment, metadata: {name: web}}"
    end)
    t.raises("usage.argument",
      "the manifest has configmap conf in the namespace here, and the call names " .. namespace,
      function()
        cluster:apply("{apiVersion: v1, kind: ConfigMap, metadata: {name: conf, namespace: here}}",
          { namespace = namespace })
      end)
    for manifest, problem in pairs {
      [""] = "has no object", ["a: 1"] = "has an object without apiVersion or kind",
      ["{apiVersion: v1, kind: ConfigMap}"] = "has a ConfigMap without a name",
      ["{apiVersion: v1, kind: ConfigMap, metadata: {name: 12}}"] =
        "has a ConfigMap whose name is the number 12; write it in quotes",
    } do
      t.raises("usage.argument", "the manifest " .. problem, function() cluster:apply(manifest) end)
    end
  end)
end)

local CRD = [[
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gears.test.example}
spec:
  group: test.example
  scope: Namespaced
  names: {plural: gears, singular: gear, kind: Gear, shortNames: [gr]}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {teeth: {type: integer}}}}}
---
apiVersion: v1
kind: Namespace
metadata: {name: of-gears}
---
apiVersion: test.example/v1
kind: Gear
metadata: {name: small, namespace: of-gears}
spec: {teeth: 12}
]]

test("a manifest that brings its own kind and namespace", function()
  local cluster = support.connect()
  t.equal(actions(cluster:diff(CRD)), { "customresourcedefinition/gears.test.example created",
    "namespace/of-gears created", "gear/small created" })
  t.equal(actions(cluster:apply(CRD)), { "customresourcedefinition/gears.test.example created",
    "namespace/of-gears created", "gear/small created" })
  t.equal(actions(cluster:apply(CRD)), { "customresourcedefinition/gears.test.example unchanged",
    "namespace/of-gears unchanged", "gear/small unchanged" })
  t.equal(cluster:object("gr", "small", { namespace = "of-gears" }):inspect().spec, { teeth = 12 })
  cluster:object("namespace", "of-gears"):delete()
  cluster:object("crd", "gears.test.example"):delete()
end)

test("create: one object, once; with names that are made up", function()
  support.in_namespace(function(cluster, namespace)
    local one = cluster:create(CONFIG)
    t.equal(one:inspect().data, { a = "1", b = "2" })
    local failure = t.raises("k8s.exists", nil, function() cluster:create(CONFIG) end)
    t.equal({ failure.detail.reason, failure.detail.status }, { "AlreadyExists", 409 })
    local names = {}
    for i = 1, 2 do
      local job = cluster:create { apiVersion = "batch/v1", kind = "Job", metadata = { generateName = "move-" },
        spec = { template = { spec = { restartPolicy = "Never", containers = { { name = "a", image = "a:1" } } } } } }
      job:wait_condition "Complete"
      names[i] = job:inspect().metadata.name
      t.truthy(names[i]:find("^move%-%w+$"), names[i])
    end
    t.truthy(names[1] ~= names[2], "two names")
    t.raises("usage.argument", "create takes one object, and the manifest has 2",
      function() cluster:create(CONFIG .. "---\n" .. CONFIG) end)
    t.raises("k8s.invalid", nil, function() cluster:create(support.config_map("Not A Name")) end)
    t.equal(#cluster:objects("cm", { namespace = namespace, fields = "metadata.name=conf" }), 1)
  end)
end)

test("Secrets: what goes in comes out, and no difference shows it", function()
  support.in_namespace(function(cluster, namespace)
    local word = os.getenv "LAB_K8S_TOKEN"
    local secret = { apiVersion = "v1", kind = "Secret", metadata = { name = "db" },
      data = { password = require("ops.secret").from "env:LAB_K8S_TOKEN" } }
    local made = cluster:apply(secret)[1]
    t.equal({ made.action, made.diff:find(word, 1, true) }, { "created" })
    t.equal(actions(cluster:apply(secret)), { "secret/db unchanged" })
    local text = machine.run({ os.getenv "LAB_K8S_KUBECTL", "--kubeconfig", support.kubeconfig, "--cache-dir",
      machine.temp(), "-n", namespace, "get", "secret", "db", "-o", "jsonpath={.data.password}" }).stdout
    t.equal(text, "bGFiLWFkbWluLXRva2Vu")
    secret.stringData, secret.data = { password = "another-word-1" }, nil
    t.equal(cluster:apply(secret, { force = true })[1].action, "configured")
    local document = cluster:object("secret", "db"):inspect()
    t.equal(tostring(document.data.password), "<***>")
  end)
end)

test("an object that is being deleted is waited for, not changed", function()
  support.in_namespace(function(cluster, namespace)
    local document = support.config_map("held", { a = "1" })
    document.metadata.finalizers = { "test.example/keep" }
    cluster:create(document)
    local held = cluster:object("cm", "held")
    held:delete()
    ops.group(function(group)
      group:spawn(function()
        support.await_watch(namespace .. "/configmaps?held")
        held:set { metadata = { finalizers = ops.null } }
      end)
      group:spawn(function()
        t.equal(actions(cluster:apply(support.config_map("held", { a = "2" }))), { "configmap/held created" })
      end)
    end)
    t.equal(cluster:object("cm", "held"):inspect().data, { a = "2" })
  end)
end)
