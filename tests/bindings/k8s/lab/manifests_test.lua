-- What is written is what is stored: nulls, YAML 1.1, misspelled fields, lists, saved documents.
local data = require "data"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

test("edit keeps the nulls of a custom resource, and its diff shows those that go", function()
  support.in_namespace(function(cluster, namespace)
    local blob = cluster:create(support.free_form(cluster, "values")
      .. "spec: {limits: null, size: 1, list: [{id: 1, a: null}, {id: 2, b: null}], deep: {c: null}}")
    local function edit(fn)
      local result = blob:edit(function(document) return fn(document.spec, document) or document end)
      return data.to_json(support.stored(namespace, "blob", "values").spec), result
    end
    t.equal((edit(function(spec)
      t.equal(spec.limits, nil)
      spec.size = 2
    end)), '{"deep":{"c":null},"limits":null,"list":[{"a":null,"id":1},{"b":null,"id":2}],"size":2}')
    t.equal((edit(function(spec, document)
      spec.list[1], spec.list[2] = spec.list[2], spec.list[1]
      return data.from_json(data.to_json(document))
    end)), '{"deep":{"c":null},"limits":null,"list":[{"b":null,"id":2},{"a":null,"id":1}],"size":2}')
    t.equal(select(2, edit(function() end)), { changed = false })
    local stored, result = edit(function(spec)
      table.remove(spec.list, 1)
      spec.limits, spec.size = nil, ops.null
    end)
    t.equal(stored, '{"deep":{"c":null},"list":[{"a":null,"id":1}],"size":null}')
    t.truthy(result.diff:find("\n-  limits: null\n", 1, true), result.diff)
  end)
end)

test("unquoted words have kubectl's values, and stay texts where only a text is allowed", function()
  support.in_namespace(function(cluster, namespace)
    local blob = cluster:create(support.free_form(cluster, "words")
      .. "spec: {a: no, b: Off, c: yes, d: 0644, e: 1_000, f: 'no', on: 1, labels: {g: n}, twice: 1, twice: 2}")
    t.equal(blob:inspect().spec,
      { a = false, b = false, c = true, d = 420, e = 1000, f = "no", on = 1, labels = { g = false }, twice = 2 })
    local pod = cluster:create [[
apiVersion: v1
kind: Pod
metadata: {name: n, labels: {debug: off}}
spec:
  hostNetwork: yes
  containers: [{name: y, image: "a:1", args: [on, 007], env: [{name: UMASK, value: 0022}]}]
]]
    local stored = pod:inspect()
    local container = stored.spec.containers[1]
    t.equal({ stored.metadata.labels, stored.spec.hostNetwork, container.args, container.env[1].value },
      { { debug = "off" }, true, { "on", "007" }, "0022" })
    local said = support.script(namespace,
      "cluster:diff '{apiVersion: v1, kind: ConfigMap, metadata: {name: a, name: b}}'").stderr
    t.truthy(said:find('warning: [^\n]*"name"[^\n]*; the last value counts, as for kubectl'), said)
  end)
end)

test("a misspelled field is refused by every change", function()
  if support.minor < 25 then t.skip "the server validates fields only since 1.25" end
  support.in_namespace(function(cluster)
    local wrong = support.workload("Deployment", "wrong")
    wrong.spec.replica = 3
    local web = cluster:create(support.workload("Deployment", "web", { replicas = 0 }))
    for _, change in ipairs {
      function() cluster:create(wrong) end,
      function() web:set { spec = { replica = 3 } } end,
      function() web:set({ spec = { replica = 3 } }, { lists = "merge" }) end,
      function() web:patch { { op = "add", path = "/spec/replica", value = 3 } } end,
      function()
        web:edit(function(document)
          document.spec.replica = 3
          return document
        end)
      end,
    } do
      local failure = t.raises("k8s.invalid", nil, change)
      t.truthy(failure.message:find('unknown field "spec.replica"', 1, true), failure.message)
    end
  end)
end)

test("typed lists, and lines without a value", function()
  support.in_namespace(function(cluster, namespace)
    local results = cluster:apply [[
{apiVersion: v1, kind: ConfigMapList, items: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleList, items: [{metadata: {name: b}}]}
---
{apiVersion: v1, kind: List, items: null}
]]
    t.equal({ #results, results[1].kind, results[2].kind }, { 2, "configmap", "role" })
    local new = ([[
{apiVersion: v1, kind: Namespace, metadata: {name: NEW}}
---
{apiVersion: v1, kind: Service, metadata: {name: a, namespace: NEW, annotations: , labels: }, spec: {ports: }}
---
{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: NEW}, data: , stringData: }
]]):gsub("NEW", namespace .. "-new")
    t.equal(#cluster:diff(new), 3)
  end)
end)

test("a saved document restores its object, and does not overwrite a newer version of it", function()
  support.in_namespace(function(cluster, namespace)
    cluster:create(support.config_map("conf", { a = "1" }))
    local saved = support.kubectl(namespace, { "get", "cm", "conf", "-o", "yaml" }).stdout
    cluster:object("cm", "conf"):set { data = { a = "2" } }
    t.raises("k8s.conflict", nil, function() cluster:apply(saved) end)
    for _, restore in ipairs { cluster.create, cluster.apply } do
      cluster:object("cm", "conf"):delete()
      restore(cluster, saved)
      t.equal(cluster:object("cm", "conf"):inspect().data, { a = "1" })
    end
    t.equal(cluster:apply(saved)[1].action, "unchanged")
  end)
end)

test("a definition is applied while its conversion webhook is down", function()
  support.in_namespace(function(cluster, namespace)
    local group = namespace .. ".example"
    local function version(name) return { name = name, served = true, storage = name == "v2",
      schema = { openAPIV3Schema = { type = "object" } } } end
    local definition = { apiVersion = "apiextensions.k8s.io/v1", kind = "CustomResourceDefinition",
      metadata = { name = "peers." .. group },
      spec = { group = group, scope = "Namespaced", names = { plural = "peers", kind = "Peer" },
        versions = { version "v1", version "v2" }, conversion = { strategy = "Webhook", webhook = {
          conversionReviewVersions = { "v1" },
          clientConfig = { service = { namespace = namespace, name = "gone" } } } } } }
    cluster:apply(definition)
    local peer = cluster:create { apiVersion = group .. "/v2", kind = "Peer", metadata = { name = "a" } }
    local ok, failure = pcall(function()
      t.equal(cluster:apply({ definition, support.config_map "a" })[2].action, "created")
      definition.metadata.labels = { release = "2" }
      t.equal(cluster:apply({ definition, support.config_map "b" })[2].action, "created")
    end)
    peer:delete()
    cluster:object("crd", "peers." .. group):delete()
    if not ok then error(failure, 0) end
  end)
end)

test("labels: an element of a list is a condition of its own", function()
  support.in_namespace(function(cluster)
    local conf = support.config_map "conf"
    conf.metadata.labels = { app = "web", tier = "db" }
    cluster:create(conf)
    t.equal({ #cluster:objects("cm", { labels = { "app", tier = "db" } }),
      #cluster:objects("cm", { labels = { "app", "tier!=db" } }) }, { 1, 0 })
    t.raises("usage.argument", 'labels: app takes one value; for several write "app in (a,b)"',
      function() cluster:objects("cm", { labels = { app = "web,db" } }) end)
  end)
end)

test("a wait for an object whose name has a comma", function()
  support.in_namespace(function(cluster)
    local role = cluster:create "{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: 'cn=a,ou=b'}}"
    t.raises("wait.timeout", nil, function() role:wait_gone { timeout = "100ms" } end)
    role:delete()
    role:wait_gone()
  end)
end)

test("a second create of a Service with a fixed address says that it exists", function()
  support.in_namespace(function(cluster, namespace)
    local service = { apiVersion = "v1", kind = "Service", metadata = { name = "a" },
      spec = { ports = { { port = 80 } } } }
    service.spec.clusterIP = cluster:create(service):inspect().spec.clusterIP
    t.raises("k8s.exists", "service a in " .. namespace .. " already exists", function() cluster:create(service) end)
    service.metadata.name = "b"
    t.raises("k8s.invalid", nil, function() cluster:create(service) end)
  end)
end)
