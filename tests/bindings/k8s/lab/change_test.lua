-- set, patch, edit and delete.
local data = require "data"
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

test("set merges fields: lists by the keys of their elements, or as a whole", function()
  support.in_namespace(function(cluster, namespace)
    local manifest = support.workload("Deployment", "web")
    manifest.spec.template.spec.containers[2] = { name = "side", image = "side:1" }
    cluster:create(manifest)
    local web = cluster:object("deploy", "web")
    local function images()
      local list = {}
      for _, one in ipairs(web:inspect().spec.template.spec.containers) do list[#list + 1] = one.image end
      return list
    end
    local function set(containers, options)
      web:set({ spec = { template = { spec = { containers = containers } } } }, options)
    end
    set { { name = "web", env = { { name = "A", value = "1" } } } }
    set({ { name = "side", image = "side:2" } }, { lists = "merge" })
    set { { name = "web", image = "web:2" } }
    t.equal(images(), { "web:2", "side:2" })
    t.raises("usage.argument", ("set merges the list spec.template.spec.containers[name=web].env of deployment web in "
      .. '%s, so an empty list has no effect. Write ops.null to delete its entries, or give lists = "merge" to keep '
      .. "them"):format(namespace), function() set { { name = "web", env = data.list {} } } end)
    set { { name = "web", args = { "-v" } } }
    set { { name = "web", args = data.list {} } }
    local first = web:inspect().spec.template.spec.containers[1]
    t.equal({ first.env, first.args }, { { { name = "A", value = "1" } } })
    set({ { name = "only", image = "one:1" } }, { lists = "replace" })
    t.equal(images(), { "one:1" })
    web:set { metadata = { labels = { a = "b" } } }
    web:set { metadata = { labels = ops.null } }
    t.equal(web:inspect().metadata.labels, nil)
    t.raises("k8s.invalid", nil, function() web:set { spec = { replicas = -1 } } end)
  end)
end)

test("set refuses to drop named entries of a custom resource, or their fields", function()
  support.in_namespace(function(cluster, namespace)
    local blob = cluster:create(support.free_form(cluster, "b")
      .. "spec: {tags: [a, b], users: [{name: anna, role: admin}, {name: ben}]}")
    t.raises("usage.argument", ("set would delete spec.users[name=ben] of blob b in %s, because the lists of a custom "
      .. 'resource cannot be merged. Use `edit` to change single entries, or give lists = "replace"'):format(namespace),
      function() blob:set { spec = { users = { { name = "anna", role = "guest" } } } } end)
    for _, users in ipairs { { { name = "anna" }, { name = "ben" } }, data.list {} } do
      t.raises("usage.argument", nil, function() blob:set { spec = { users = users } } end)
    end
    local spec = { tags = { "c" }, users = { { name = "cem" }, { name = "ben" }, { name = "anna", role = "guest" } } }
    blob:set { spec = spec }
    t.equal(blob:inspect().spec, spec)
    blob:set({ spec = { users = { { name = "ben" } } } }, { lists = "replace" })
    t.equal(blob:inspect().spec.users, { { name = "ben" } })
  end)
end)

test("set in a procedure: the plan shows the merge, and an undo restores a whole list or merges a part", function()
  support.in_namespace(function(cluster, namespace)
    local manifest = support.workload("Deployment", "web", { replicas = 0 })
    manifest.spec.template.spec.containers[2] = { name = "side", image = "side:1" }
    manifest.spec.template.spec.volumes = { { name = "cache", emptyDir = { medium = "Memory" } } }
    local web = cluster:create(manifest)
    local blob = cluster:create(support.free_form(cluster, "b") .. "spec: {users: [{name: anna}]}")
    local before, folder = web:inspect().spec.template, machine.temp()
    machine.write_file(folder .. "/p.lua", ([[
      return require("ops.procedure").define { summary = "set", uses = { k8s = "change" },
        run = function(ctx)
          local cluster = require("k8s").connect { kubeconfig = %q, context = "admin", namespace = %q }
          local web, blob = cluster:workload("deploy/web"), cluster:object("blob", "b")
          local function set(container) web:set { spec = { template = { spec = { containers = { container } } } } } end
          ctx:step("image", { run = function() set { name = "side", image = "side:2" } end,
            undo = function() set { name = "side", image = "side:1" } end })
          local old = ctx:fact("old", function() return web:inspect().spec.template end)
          ctx:step("variable", { run = function() set { name = "web", env = { { name = "A", value = "1" } } } end,
            undo = function() web:set { spec = { template = old } } end })
          ctx:step("user", { run = function() blob:set { spec = { users = { { name = "anna" }, { name = "b" } } } } end,
            undo = function() blob:set { spec = { users = { { name = "anna" } } } } end })
        end }]]):format(support.kubeconfig, namespace))
    local plan = support.opshost { "plan", "--save", folder .. "/plan.json", folder .. "/p.lua" }
    t.truthy(plan.stdout:find("%+[^\n]*side:2") and not plan.stdout:find("\n *%- +name: web"), plan.stdout)
    local function succeeds(arguments)
      local result = support.opshost(arguments)
      t.truthy(result.exit_code == 0, result.stdout .. result.stderr)
    end
    succeeds { "run", "--yes", "--as-planned", folder .. "/plan.json", folder .. "/p.lua" }
    local containers = web:inspect().spec.template.spec.containers
    t.equal({ containers[1].env[1].name, containers[2].image }, { "A", "side:2" })
    succeeds { "resume", "--yes", "--rollback", "last" }
    t.equal({ web:inspect().spec.template, blob:inspect().spec.users }, { before, { { name = "anna" } } })
  end)
end)

test("apply keeps the count of replicas that a manifest drops, unless it is 0", function()
  support.in_namespace(function(cluster)
    local manifest = support.workload("Deployment", "web")
    local function count_after(replicas)
      manifest.spec.replicas = replicas
      local action = cluster:apply(manifest)[1].action
      return { cluster:workload("deploy/web"):inspect().spec.replicas, action }
    end
    t.equal(count_after(3), { 3, "created" })
    t.equal(count_after(nil), { 3, "unchanged" })
    t.equal(count_after(0), { 0, "configured" })
    t.equal(count_after(nil), { 1, "configured" })
  end)
end)

test("a selector that is nil lists everything, but the script changes nothing afterwards", function()
  support.in_namespace(function(cluster, namespace)
    cluster:create(support.config_map("kept", {}))
    local function script(options)
      return support.script(namespace, ("local spec = {}\nprint(#cluster:objects('configmaps', %s) > 0)\n"
        .. "cluster:object('configmap', 'kept'):delete()"):format(options))
    end
    local refused = script "{ labels = spec.selector, timeout = '30s' }"
    t.equal({ refused.stdout, support.stored(namespace, "configmap", "kept") ~= nil }, { "true\n", true })
    t.truthy(refused.stderr:gsub("%s+", " "):find("the change was not sent, because `labels` of Cluster:objects at %S*"
      .. "script.lua:3 was nil, which selects everything. Check where its value comes from, or set the option only if "
      .. "it has a value"), refused.stderr)
    local procedure = support.script(namespace, [[
      return require("ops.procedure").define { summary = "Delete", uses = { k8s = "destroy" }, run = function(ctx)
        print(#ctx:fact("all", function() return cluster:objects("configmaps", { labels = ({}).selector }) end))
      end }]])
    t.equal({ procedure.stdout, procedure.stderr:find("was nil, which selects everything") ~= nil }, { "", true })
    t.equal({ script("{ timeout = '30s' }").exit_code, support.stored(namespace, "configmap", "kept") }, { 0 })
  end)
end)

test("an empty selector is refused, and the selector of a workload is accepted", function()
  support.in_namespace(function(cluster)
    t.raises("usage.argument", "`labels` is empty, so it would select everything. Check where its values come from, "
      .. "or omit it to select everything", function() cluster:pods { labels = {} } end)
    for _, options in ipairs { { labels = "" }, { labels = { "" } }, { labels = ops.null }, { fields = " " },
      { labels = { matchLabels = {} } } } do
      for _, name in ipairs { "objects", "walk", "watch" } do
        t.raises("usage.argument", nil, function() cluster[name](cluster, "pods", options) end)
      end
      for _, name in ipairs { "pods", "nodes", "workloads", "budgets" } do
        t.raises("usage.argument", nil, function() cluster[name](cluster, options) end)
      end
    end
    for _, name in ipairs { "a", "b" } do
      cluster:create { apiVersion = "v1", kind = "ConfigMap", metadata = { name = name, labels = { app = name } } }
    end
    local found = cluster:objects("configmaps",
      { labels = { matchExpressions = { { key = "app", operator = "In", values = { "b", "c" } } } } })
    t.equal({ #found, found[1].metadata.name }, { 1, "b" })
  end)
end)

test("set: a null in stringData deletes the key, and the error for {} names data.list", function()
  support.in_namespace(function(cluster, namespace)
    local secret = cluster:create { apiVersion = "v1", kind = "Secret", metadata = { name = "login" },
      stringData = { a = "1", b = "2" } }
    secret:set { stringData = { a = ops.null, c = "3" } }
    t.equal(support.stored(namespace, "secret", "login").data, { b = "Mg==", c = "Mw==" })
    local manifest = support.workload("Deployment", "web")
    local web = cluster:create(manifest)
    manifest.spec.template.spec.tolerations, manifest.metadata.name = {}, "other"
    local function advises(send)
      local _, failure = pcall(send)
      t.truthy(tostring(failure):find("write data.list {} for an empty list", 1, true), tostring(failure))
    end
    advises(function() web:set { spec = manifest.spec } end)
    advises(function() cluster:create(manifest) end)
  end)
end)

test("patch: all operations or none", function()
  support.in_namespace(function(cluster)
    local conf = cluster:create(support.config_map("conf", { a = "1" }))
    conf:patch { { op = "test", path = "/data/a", value = "1" }, { op = "replace", path = "/data/a", value = "2" } }
    local failure = t.raises("k8s.invalid", nil, function()
      conf:patch { { op = "replace", path = "/data/a", value = "3" }, { op = "test", path = "/data/a", value = "1" } }
    end)
    t.equal(failure.detail.status, 422)
    t.equal(conf:inspect().data, { a = "2" })
  end)
end)

test("patch of a Secret: an ops.secret is the value, a text is base64", function()
  support.in_namespace(function(cluster)
    local secret = cluster:create { apiVersion = "v1", kind = "Secret", metadata = { name = "s" },
      data = { a = "eA==" } }
    local token = require("ops.secret").from "env:LAB_K8S_TOKEN"
    secret:patch { { op = "add", path = "/data/token", value = token },
      { op = "add", path = "/data/b", value = "eQ==" } }
    local other = cluster:create { apiVersion = "v1", kind = "Secret", metadata = { name = "other" },
      data = secret:inspect().data }
    t.equal(tostring(other:inspect().data.b), "<***>")
    local text = require("local").run({ os.getenv "LAB_K8S_KUBECTL", "--kubeconfig", support.kubeconfig, "--cache-dir",
      require("local").temp(), "-n", secret:inspect().metadata.namespace, "get", "secret", "other", "-o",
      "jsonpath={.data.a} {.data.b} {.data.token}" }).stdout
    t.equal(text, "eA== eQ== bGFiLWFkbWluLXRva2Vu")
  end)
end)

test("edit: written only over what it was made from", function()
  support.in_namespace(function(cluster)
    local conf, calls = cluster:create(support.config_map("conf", { a = "1" })), 0
    local result = conf:edit(function(document)
      calls = calls + 1
      -- Somebody else comes in between, once.
      if calls == 1 then conf:set { data = { b = "2" } } end
      document.data.a = document.data.a .. "x"
      return document
    end)
    t.equal({ calls, result.changed, conf:inspect().data }, { 2, true, { a = "1x", b = "2" } })
    t.truthy(result.diff:find("\n-  a: '1'\n+  a: '1x'\n", 1, true), result.diff)
    t.equal(conf:edit(function(document) return document end), { changed = false })
    calls = 0
    t.raises("k8s.conflict", nil, function()
      conf:edit(function(document)
        calls = calls + 1
        conf:set { data = { b = tostring(calls) } }
        document.data.a = "never"
        return document
      end)
    end)
    t.equal({ calls, conf:inspect().data.a }, { 5, "1x" })
    t.raises("usage.argument", "edit: the function returned nil, not the new document (a missing return?)",
      function() conf:edit(function() end) end)
    -- A refusal leaves everything around it as it was.
    t.raises("k8s.invalid", nil, function()
      conf:edit(function(document)
        document.metadata.labels = { ["not a label"] = "x" }
        return document
      end)
    end)
    t.equal(conf:edit(function(document) return document end), { changed = false })
  end)
end)

test("delete ends what was meant, and no other one of its name", function()
  support.in_namespace(function(cluster)
    local first = cluster:create(support.config_map("conf", { a = "1" }))
    cluster:object("cm", "conf"):delete()
    first:wait_gone()
    cluster:create(support.config_map("conf", { a = "2" }))
    first:delete()
    t.equal(cluster:object("cm", "conf"):inspect().data, { a = "2" })
    first:delete()
    local web = cluster:create(support.workload("Deployment", "web"))
    cluster:workload("deployment/web"):wait_rolled_out()
    web:delete { dependents = "keep" }
    web:wait_gone()
    t.equal(#cluster:objects "rs", 1)
  end)
end)

test("a change does not reach an object that was made anew under the old name", function()
  support.in_namespace(function(cluster, namespace)
    cluster:create(support.workload("Deployment", "web"))
    local old = cluster:workload "deployment/web"
    old:delete()
    old:wait_gone()
    cluster:create(support.workload("Deployment", "web"))
    local before = cluster:object("deploy", "web"):inspect().spec
    for _, change in ipairs {
      function() old:set { spec = { replicas = 5 } } end,
      function() old:scale(5) end,
      function() old:scale(5, { from = 2 }) end,
      function() old:set_image { web = "web:2" } end,
      function() old:restart() end,
      function() old:patch { { op = "replace", path = "/spec/replicas", value = 5 } } end,
    } do
      t.raises("k8s.conflict", ("deployment web in %s was deleted, and another one has its name; get that one, and "
        .. "repeat the change if it still applies"):format(namespace), change)
    end
    t.equal(cluster:object("deploy", "web"):inspect().spec, before)
  end)
end)

test("a refusal that quotes a whole Secret does not show its values", function()
  support.in_namespace(function(cluster)
    local value = "bm90LWZvci1sb2dz"
    local secret = cluster:create { apiVersion = "v1", kind = "Secret", metadata = { name = "app" },
      data = { url = value } }
    local ok, failure = pcall(secret.set, secret, { metadata = { labels = { version = 2 } } })
    t.equal(ok, false)
    local shown = tostring(failure) .. require("data").to_json(failure.detail)
    t.truthy(shown:find("***", 1, true) and not shown:find(value, 1, true), shown)
  end)
end)
