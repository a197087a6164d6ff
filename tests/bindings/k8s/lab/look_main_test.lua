-- Looking at a real cluster: who may what, kinds, lists, names, summaries.
-- opshost: any version
local k8s = require "k8s"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

test("contexts, and who is allowed what", function()
  local names = {}
  for i, context in ipairs(k8s.contexts { kubeconfig = support.kubeconfig }) do
    names[i] = context.name .. (context.current and " (current)" or "")
  end
  t.equal(names, { "admin (current)", "front", "nobody", "token-admin", "viewer" })
  for name, allowed in pairs { admin = true, ["token-admin"] = true, viewer = false, nobody = false } do
    local cluster = support.connect { context = name }
    t.equal({ cluster:alive(), cluster:can("delete", "deployment").allowed }, { true, allowed })
  end
  local version = support.connect():version()
  t.equal({ version.version, version.minor, version.context, #version.uid },
    { support.version, support.minor, "admin", 36 })
  t.equal(support.connect({ context = "nobody" }):version().uid, nil)
  local failure = t.raises("k8s.forbidden", nil, function() support.connect({ context = "nobody" }):pods() end)
  t.equal({ failure.detail.status, failure.detail.reason, failure.detail.request },
    { 403, "Forbidden", "GET /api/v1/namespaces/default/pods" })
end)

test("kinds by each of their names, and those of several groups", function()
  local cluster = support.connect()
  local kinds = {}
  for _, kind in ipairs(cluster:kinds()) do kinds[kind.name .. "." .. kind.group] = kind end
  t.equal(kinds["deployments.apps"], { kind = "Deployment", name = "deployments", group = "apps", version = "v1",
    namespaced = true, short_names = { "deploy" } })
  for _, name in ipairs { "hpa", "horizontalpodautoscalers", "HorizontalPodAutoscaler.autoscaling", "pdb", "cj" } do
    t.equal(cluster:objects(name), {})
  end
  local failure = t.raises("k8s.no_kind", nil, function() cluster:objects "cronjbs" end)
  t.equal(failure.message, 'admin has no kind "cronjbs"; did you mean "cronjobs"?')
end)

test("objects, by names and labels; names that are nearly right, or elsewhere", function()
  support.in_namespace(function(cluster, namespace)
    for _, name in ipairs { "one", "two" } do
      local document = support.config_map(name, { a = "1" })
      document.metadata.labels = { tier = name }
      cluster:create(document)
    end
    t.equal(cluster:object("cm", "one"):inspect().data, { a = "1" })
    t.equal({ #cluster:objects("cm", { labels = { tier = "two" } }),
      #cluster:objects("cm", { labels = "tier,tier!=two" }),
      #cluster:objects("cm", { fields = "metadata.name=one" }) }, { 1, 1, 1 })
    t.equal(cluster:find_object("cm", "three"), nil)
    t.raises("k8s.not_found", ('admin has no configmap "tow" in the namespace %s; did you mean "two"?'):format(
      namespace), function() cluster:object("cm", "tow") end)
    t.raises("k8s.not_found", ('admin has no configmap "one" in the namespace default; there is one in %s'):format(
      namespace), function() support.connect():object("cm", "one") end)
    local failure = t.raises("k8s.not_found", nil, function() cluster:pods { namespace = "kube-systm" } end)
    t.equal(failure.message, 'admin has no namespace "kube-systm"; did you mean "kube-system"?')
  end)
end)

test("many objects come in parts, and a walk has each of them once", function()
  support.in_namespace(function(cluster)
    local list = {}
    for i = 1, 520 do
      list[i] = support.config_map(("c%03d"):format(i))
      list[i].metadata.labels = { made = "here" }
    end
    ops.each(list, { parallel = 20 }, function(document) cluster:create(document) end)
    t.equal(#cluster:objects("cm", { labels = "made=here" }), 520)
    local seen, count = {}, 0
    for document in cluster:walk("cm", { labels = "made=here" }) do
      t.equal(seen[document.metadata.name], nil)
      seen[document.metadata.name], count = true, count + 1
    end
    t.equal(count, 520)
  end)
end)

test("workloads, pods and nodes in a few words, and what events say", function()
  support.in_namespace(function(cluster, namespace)
    cluster:apply { support.workload("Deployment", "web"), support.workload("Deployment", "sick", { image = "bad:1",
      replicas = 1 }) }
    cluster:workload("deployment/web"):wait_rolled_out()
    local web = cluster:workload("deployment/web"):status()
    t.equal({ web.ready, web.updated, web.images, web.rolled_out, web.problem }, { 2, 2, { web = "web:1" }, true })
    ops.wait_until(function()
      local pod = cluster:pods({ labels = "app=sick" })[1]
      return pod and pod.problem ~= nil and pod.problem:find("^web: ") ~= nil, pod and pod.problem
    end)
    for _, pod in ipairs(cluster:pods { labels = "app=web" }) do
      t.equal({ pod.phase, pod.ready, pod.owner, pod.namespace, pod.problem }, { "Running", true, "deployment/web",
        namespace })
    end
    local node = cluster:node("node1"):status()
    t.equal({ node.ready, node.cordoned, node.version, node.pressure, node.problem }, { true, false, "v1.20.2", {} })
    -- Controllers send their events later, from a queue.
    ops.wait_until(function() return cluster:events { about = "deployment/web" }() ~= nil end, { every = "100ms" })
    t.truthy(cluster:events { since = os.time() - 3600 }(), "an event since an hour ago")
    t.equal(cluster:events { since = os.time() + 3600 }(), nil)
    local reasons = {}
    for event in cluster:events { about = "deployment/web" } do reasons[#reasons + 1] = event.reason end
    t.equal(reasons, { "ScalingReplicaSet" })
  end)
end)

test("a closed cluster is done with, and its objects are not", function()
  support.in_namespace(function(cluster)
    local conf = cluster:create(support.config_map("conf", { a = "1" }))
    cluster:close()
    cluster:close()
    t.raises("closed", nil, function() cluster:pods() end)
    t.equal(conf:inspect().data, { a = "1" })
  end)
end)
