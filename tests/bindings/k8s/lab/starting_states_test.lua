-- Changes of a failed Job, a stuck rollout and an object that is being deleted: each reaches its result, or raises and
-- loses nothing. dead_node_test.lua has the dead node.
-- opshost: any version
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local function image_of(namespace, kind, name)
  return support.stored(namespace, kind, name).spec.template.spec.containers[1].image
end

test("a failed Job ends its waits at once, stays as it is, and runs again after it is deleted", function()
  support.in_namespace(function(cluster, namespace)
    local job = cluster:create(support.job("migrate", "crash:1"))
    for _, wait in ipairs { job.wait_completed, function() job:wait_condition "Complete" end } do
      local failure = t.raises("k8s.job_failed", nil, function() wait(job) end)
      t.equal({ failure.detail.reason, failure.detail.container }, { "BackoffLimitExceeded", "main" })
      -- These nodes have no logs.
      t.truthy(failure.message:find("; pod migrate%-%w+: main: Error, exit code 1; no log: "), failure.message)
    end
    t.equal(job:wait_condition("Failed").reason, "BackoffLimitExceeded")
    t.raises("k8s.not_running", nil, function() cluster:pod(cluster:pods()[1].name):wait_condition "Ready" end)
    local fixed = support.job("migrate", "tool:1")
    t.raises("k8s.exists", nil, function() cluster:create(fixed) end)
    t.raises("k8s.invalid", nil, function() cluster:apply(fixed, { force = true }) end)
    t.raises("k8s.invalid", nil, function() job:set { spec = { template = fixed.spec.template } } end)
    t.equal({ image_of(namespace, "job", "migrate"), #cluster:pods() }, { "crash:1", 1 })
    job:delete { dependents = "foreground" }
    job:wait_gone()
    local again = cluster:create(fixed)
    t.equal(again:wait_completed().type, "Complete")
    t.raises("k8s.not_found", nil, function() job:wait_completed() end)
    t.raises("k8s.not_running", ("job migrate in %s has completed, and will not get the condition Failed")
      :format(namespace), function() again:wait_condition "Failed" end)
  end)
end)

test("a wait names the reason why a controller cannot create its pod; only a quota may pass", function()
  support.in_namespace(function(cluster, namespace)
    local function timeout_says(wait, reason)
      require("ops").wait_until(function()
        local message = t.raises("wait.timeout", nil, function() wait { timeout = "200ms", patience = 0 } end).message
        return message:find("; FailedCreate: .*" .. reason) ~= nil, message
      end, { timeout = "30s", every = "10ms" })
    end
    local job, set = support.job("nobody", "a:1"), support.workload("StatefulSet", "db")
    job.spec.template.spec.serviceAccountName, set.spec.template.spec.serviceAccountName = "none", "none"
    job = cluster:create(job)
    cluster:create(set)
    local failure = t.raises("k8s.job_failed", nil, function() job:wait_completed { patience = 0, every = "100ms" } end)
    t.equal({ failure.detail.reason, failure.message }, { "CannotStart", ("job nobody in %s cannot create its pod, and "
      .. 'is still active; FailedCreate: Error creating: pods "nobody-" is forbidden: error looking up service account '
      .. '%s/none: serviceaccount "none" not found'):format(namespace, namespace) })
    timeout_says(function(options) cluster:workload("statefulset/db"):wait_rolled_out(options) end, "service account")
    cluster:create { apiVersion = "v1", kind = "ResourceQuota", metadata = { name = "q" },
      spec = { hard = { pods = "0" } } }
    require("ops").wait_until(function() return support.stored(namespace, "quota", "q").status.hard ~= nil end,
      { every = "100ms" })
    job = cluster:create(support.job("full", "a:1"))
    timeout_says(function(options) job:wait_completed(options) end, "exceeded quota")
  end)
end)

test("wait_completed: a pod that cannot start, a deleted Job, one that is deleted when it ends, no rights", function()
  support.in_namespace(function(cluster, namespace)
    local stuck = cluster:create(support.job("stuck", "bad:1"))
    t.equal(t.raises("k8s.job_failed", nil, function() stuck:wait_completed { patience = 0 } end).detail.reason,
      "CannotStart")
    local timeout = t.raises("wait.timeout", nil, function() stuck:wait_completed { timeout = "200ms" } end)
    t.truthy(timeout.message:find("ImagePullBackOff", 1, true), timeout.message)
    local brief = support.job("brief", "tool:1")
    brief.spec.parallelism, brief.spec.completions, brief.spec.ttlSecondsAfterFinished = 0, 1, 0
    brief = cluster:create(brief)
    ops.group(function(group)
      group:spawn(function() t.equal(brief:wait_completed().type, "Complete") end)
      group:spawn(function()
        support.await_watch(namespace .. "/jobs?fieldSelector=metadata.name%3Dbrief")
        brief:set { spec = { parallelism = 1 } }
      end)
    end)
    local doomed = cluster:create(support.job("doomed", "bad:1"))
    ops.group(function(group)
      group:spawn(function() t.raises("k8s.not_found", nil, function() doomed:wait_completed() end) end)
      group:spawn(function()
        support.await_watch(namespace .. "/jobs?fieldSelector=metadata.name%3Ddoomed")
        doomed:delete()
      end)
    end)
    cluster:create(support.job("failing", "crash:1"))
    local limited = support.with_rights(cluster, namespace, "anna", { { { "get", "list", "watch" }, "batch", "jobs" } })
    t.raises("k8s.job_failed", nil, function() limited:object("job", "failing"):wait_completed() end)
    t.raises("usage.argument", nil, function() cluster:object("serviceaccount", "default"):wait_completed() end)
  end)
end)

test("a stuck rollout is never taken for done, and each way out works or says why not", function()
  support.in_namespace(function(cluster, namespace)
    ops.each({ "Deployment", "StatefulSet", "DaemonSet" }, { parallel = 3 }, function(kind)
      local name = kind:lower()
      cluster:apply(support.workload(kind, name))
      local workload = cluster:workload(name .. "/" .. name)
      local function is_stuck()
        t.raises("k8s.rollout_failed", nil, function() workload:wait_rolled_out { patience = 0 } end)
        t.equal(workload:status().rolled_out, false)
      end
      local function is_at(image)
        workload:wait_rolled_out { timeout = "30s" }
        t.equal(image_of(namespace, name, name), image)
      end
      is_at "web:1"
      workload:set_image { web = "bad:2" }
      is_stuck()
      workload:restart()
      if kind ~= "DaemonSet" then workload:scale(3) end
      is_stuck()
      workload:roll_back { revision = 1 }
      is_at "web:1"
      workload:set_image { web = "bad:3" }
      is_stuck()
      cluster:apply(support.workload(kind, name, { image = "web:4" }), { force = true })
      if kind == "StatefulSet" then
        -- Its controller waits for a pod that does not start, unless the smaller number of replicas removes that pod.
        ops.wait_until(function()
          local stored = workload:inspect()
          return stored.status.observedGeneration == stored.metadata.generation
        end, { every = "50ms" })
        for _, pod in ipairs(workload:pods()) do
          if not pod.ready then ops.try(function() return cluster:pod(pod.name):evict() end, { "k8s.not_found" }) end
        end
      end
      is_at "web:4"
    end)
  end)
end)

test("a workload that is being deleted refuses changes of its pods, and `apply` creates it again", function()
  support.in_namespace(function(cluster, namespace)
    local manifest = support.workload("Deployment", "web")
    cluster:apply(manifest)
    local web = cluster:workload "deployment/web"
    web:set_image { web = "web:2" }
    web:wait_rolled_out()
    web:set { metadata = { finalizers = { "test.example/keep" } } }
    web:delete()
    local before = support.stored(namespace, "deployment", "web")
    t.raises("k8s.conflict", ("deployment web in %s is being deleted, so its pods do not follow a change; wait until "
      .. "it is gone, then create it again"):format(namespace), function() web:set_image { web = "web:3" } end)
    for _, change in ipairs { web.restart, web.roll_back, function() web:scale(5, { from = 2 }) end } do
      t.raises("k8s.conflict", nil, function() change(web) end)
    end
    t.raises("k8s.exists", nil, function() cluster:create(manifest) end)
    web:delete()
    t.equal(support.stored(namespace, "deployment", "web").spec, before.spec)
    t.raises("k8s.conflict", nil, function() web:scale(5) end)
    t.raises("k8s.not_found", nil, function() web:wait_rolled_out() end)
    t.equal({ web:status().rolled_out, web:status().problem }, { false, "it is being deleted" })
    web:pause()
    web:patch { { op = "add", path = "/metadata/labels", value = { a = "1" } } }
    ops.group(function(group)
      group:spawn(function() t.equal(cluster:apply(manifest)[1].action, "created") end)
      group:spawn(function()
        web:edit(function(document)
          document.metadata.finalizers = nil
          return document
        end)
      end)
    end)
    web:delete()
    local now = support.stored(namespace, "deployment", "web")
    t.equal({ now.metadata.uid ~= before.metadata.uid, now.metadata.deletionTimestamp }, { true })
  end)
end)

test("a StatefulSet is rolled out only after minReadySeconds", function()
  if support.minor < 25 then t.skip "servers before 1.25 drop the field" end
  support.in_namespace(function(cluster)
    cluster:create(support.workload("StatefulSet", "db", { replicas = 1, spec = { minReadySeconds = 600 } }))
    local db = cluster:workload "statefulset/db"
    ops.wait_until(function() return db:status().ready == 1 end, { every = "50ms" })
    t.equal({ db:status().rolled_out, db:status().problem }, { false, "0 of 1 pods are available" })
    db:set { spec = { minReadySeconds = 0 } }
    t.equal(db:wait_rolled_out().available, 1)
  end)
end)

test("a grace period that pods would not get is refused", function()
  support.in_namespace(function(cluster, namespace)
    cluster:create(support.workload("StatefulSet", "db", { replicas = 0 }))
    t.raises("usage.argument", ("`grace` has no effect on statefulset db in %s: its pods would be killed after their "
      .. 'own 30s. Delete it with dependents = "keep", then delete its pods with `grace`'):format(namespace),
      function() cluster:workload("statefulset/db"):delete { grace = "10m" } end)
    t.raises("usage.argument", ("`grace` has no effect on statefulset db in %s: only pods have a grace period; leave "
      .. "it out"):format(namespace), function() cluster:workload("statefulset/db"):delete { grace = "1s" } end)
    t.truthy(support.stored(namespace, "statefulset", "db"), "it is still there")
  end)
end)
