-- Workloads: sizes, images, restarts, rollouts that come to their end or do not, revisions.
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

--- fn(workload, cluster) with a new workload that is rolled out.
local function with(kind, more, fn)
  support.in_namespace(function(cluster)
    cluster:create(support.workload(kind, "web", more))
    local web = cluster:workload(kind:lower() .. "/web")
    web:wait_rolled_out()
    fn(web, cluster)
  end)
end

test("scale, also only from a known size", function()
  with("Deployment", nil, function(web)
    web:scale(3)
    t.equal(web:wait_rolled_out().ready, 3)
    t.raises("k8s.conflict", nil, function() web:scale(5, { from = 2 }) end)
    web:scale(1, { from = 3 })
    web:scale(1, { from = 3 })
    t.equal({ web:wait_rolled_out().ready, #web:pods() }, { 1, 1 })
    t.raises("usage.argument", "scale: -1 is not a valid replica count", function() web:scale(-1) end)
  end)
end)

test("new images and restarts replace all pods; the wait ends when the old ones are gone", function()
  for _, kind in ipairs { "Deployment", "StatefulSet", "DaemonSet" } do
    with(kind, { annotations = { ["lab.test/ends-after"] = "1" } }, function(web)
      local before = web:status()
      web:set_image { web = "web:2" }
      local status = web:wait_rolled_out()
      t.equal({ status.images, status.ready, status.updated }, { { web = "web:2" }, before.ready, before.ready })
      for _, pod in ipairs(web:pods()) do t.equal(pod.ending, false) end
      local generation = web:inspect().metadata.generation
      web:restart()
      web:restart()  -- in the same second
      t.equal(web:inspect().metadata.generation, generation + 2)
      web:wait_rolled_out()
      t.equal(#web:pods(), before.ready)
      t.raises("usage.argument", nil, function() web:set_image { wbe = "web:3" } end)
    end)
  end
end)

test("a rollout that will not come to its end says why, soon; roll_back mends it", function()
  for _, kind in ipairs { "Deployment", "StatefulSet", "DaemonSet" } do
    with(kind, nil, function(web)
      web:set_image { web = "bad:2" }
      local failure = t.raises("k8s.rollout_failed", nil, function()
        web:wait_rolled_out { patience = "1s", every = "500ms" }
      end)
      local expected = "^" .. kind:lower() .. " web in %S+ will not be rolled out: web%-.*ImagePullBackOff"
      t.truthy(failure.message:find(expected), failure.message)
      t.truthy(#failure.detail.pods >= 1, "no pods")
      web:roll_back()
      t.equal(web:wait_rolled_out({ patience = "1s", every = "500ms" }).images, { web = "web:1" })
    end)
  end
end)

test("a StatefulSet whose bad image was taken back by hand: the wait names the pod that blocks it", function()
  with("StatefulSet", nil, function(web)
    web:set_image { web = "bad:2" }
    t.raises("k8s.rollout_failed", nil, function() web:wait_rolled_out { patience = "1s", every = "500ms" } end)
    web:set_image { web = "web:3" }
    local failure = t.raises("k8s.rollout_failed", nil, function()
      web:wait_rolled_out { patience = "1s", every = "500ms" }
    end)
    local expected = "web-1: of an earlier template, and blocks the replacement of the next pods: web: ImagePullBackOff"
    t.truthy(failure.message:find(expected, 1, true), failure.message)
  end)
end)

test("pods that crash, and pods that are never ready", function()
  with("Deployment", { spec = { progressDeadlineSeconds = 3 } }, function(web)
    web:set_image { web = "unready:2" }
    local failure = t.raises("k8s.rollout_failed", nil, function()
      web:wait_rolled_out { patience = "1s", every = "500ms" }
    end)
    t.truthy(failure.message:find("ProgressDeadlineExceeded", 1, true), failure.message)
    -- The condition of the rollout that failed stays for a moment.
    web:roll_back()
    t.equal(web:wait_rolled_out().rolled_out, true)
    web:set_image { web = "unready:3" }
    failure = t.raises("wait.timeout", nil, function() web:wait_rolled_out { timeout = "1s" } end)
    t.truthy(failure.message:find("last seen: ", 1, true), failure.message)
  end)
end)

test("paused: changes wait, and so that nobody waits in vain, it says so", function()
  with("Deployment", nil, function(web)
    web:pause()
    web:set_image { web = "web:2" }
    t.raises("k8s.paused", nil, function() web:wait_rolled_out() end)
    t.raises("k8s.paused", nil, function() web:restart() end)
    t.raises("k8s.paused", nil, function() web:roll_back() end)
    web:unpause()
    t.equal(web:wait_rolled_out().images, { web = "web:2" })
  end)
  with("DaemonSet", nil, function(web, cluster)
    t.raises("usage.argument", nil, function() web:pause() end)
    t.raises("usage.argument", nil, function() web:scale(2) end)
    t.raises("usage.argument", nil, function() cluster:workload "pod/web" end)
  end)
end)

test("revisions, and back to one of them", function()
  for _, kind in ipairs { "Deployment", "StatefulSet", "DaemonSet" } do
    with(kind, { replicas = 1 }, function(web)
      for _, image in ipairs { "web:2", "web:3" } do
        web:set_image { web = image }
        web:wait_rolled_out()
      end
      local images = {}
      for i, one in ipairs(web:revisions()) do
        images[i] = one.images.web .. (one.current and " now" or "")
        t.equal(one.revision, i)
      end
      t.equal(images, { "web:1", "web:2", "web:3 now" })
      web:roll_back()
      t.equal(web:wait_rolled_out().images.web, "web:2")
      web:roll_back { revision = 1 }
      t.equal(web:wait_rolled_out().images.web, "web:1")
      t.raises("k8s.not_found", nil, function() web:roll_back { revision = 99 } end)
    end)
  end
end)

--- Calls fn while the controllers see nothing.
local function without_controllers(fn)
  machine.run { os.getenv "LAB_COMMAND", "freeze", "k8s-controllers" }
  local ok, failure = pcall(fn)
  machine.run { os.getenv "LAB_COMMAND", "thaw", "k8s-controllers" }
  if not ok then error(failure, 0) end
end

test("a workload is not rolled out while its controller still counts a pod that is gone", function()
  for _, kind in ipairs { "Deployment", "StatefulSet", "DaemonSet" } do
    with(kind, nil, function(web, cluster)
      local before = web:status()
      without_controllers(function()
        local pod = cluster:pod(web:pods()[1].name)
        pod:delete()
        pod:wait_gone()
        t.raises("wait.timeout", ("waited 300ms for %s web in %s to be rolled out; last seen: %d of %d pods are ready, "
          .. "though its controller still counts %d"):format(kind:lower(), before.namespace, before.replicas - 1,
          before.replicas, before.replicas), function() web:wait_rolled_out { timeout = "300ms" } end)
      end)
      web:wait_rolled_out()
      t.equal(#web:pods(), before.replicas)
    end)
  end
end)

test("a roll back before the controllers have seen the change", function()
  with("Deployment", nil, function(web)
    web:set_image { web = "web:2" }
    web:wait_rolled_out()
    without_controllers(function()
      web:set_image { web = "web:3" }
      t.equal(web:revisions()[2].current, false)
      web:roll_back()
    end)
    t.equal(web:wait_rolled_out().images.web, "web:2")
  end)
end)

test("the roll back of a StatefulSet evicts no pod before the controller has seen the template", function()
  with("StatefulSet", nil, function(web, cluster)
    web:set_image { web = "bad:2" }
    t.raises("k8s.rollout_failed", nil, function() web:wait_rolled_out { patience = "1s", every = "500ms" } end)
    local stuck = cluster:pod "web-1"
    ops.group(function(group)
      without_controllers(function()
        group:spawn(function() web:roll_back() end)
        ops.wait_until(function() return web:status().images.web == "web:1" end, { every = "50ms" })
        t.raises("wait.timeout",
          ("waited 1s for pod web-1 in %s to be gone; last seen: its deletion was not requested"):format(
          web:status().namespace), function() stuck:wait_gone { timeout = "1s" } end)
      end)
    end)
    t.equal(web:wait_rolled_out().images, { web = "web:1" })
  end)
end)

test("OnDelete: whoever waits hears at once that somebody has to delete the pods", function()
  with("StatefulSet", { spec = { updateStrategy = { type = "OnDelete" } } }, function(web, cluster)
    web:set_image { web = "web:2" }
    t.raises("k8s.rollout_failed", nil, function() web:wait_rolled_out() end)
    for _, pod in ipairs(web:pods()) do
      local old = cluster:pod(pod.name)
      old:delete()
      old:wait_gone()
      ops.wait_until(function()
        local found = web:pods()
        return #found == 2 and found[1].ready and found[2].ready
      end)
    end
    t.equal(web:wait_rolled_out().updated, 2)
  end)
end)

test("a partition keeps old pods on purpose", function()
  with("StatefulSet", { spec = { updateStrategy = { type = "RollingUpdate", rollingUpdate = { partition = 1 } } } },
    function(web)
      web:set_image { web = "web:2" }
      local status = web:wait_rolled_out { timeout = "20s" }
      t.equal({ status.updated, status.ready, status.rolled_out }, { 1, 2, true })
    end)
end)

test("a StatefulSet that was rolled back is not rolled out while pods have the template in between", function()
  with("StatefulSet", { replicas = 1, spec = { updateStrategy = { type = "OnDelete" } } }, function(web, cluster)
    web:set_image { web = "web:2" }
    t.raises("k8s.rollout_failed", nil, function() web:wait_rolled_out() end)
    local old = cluster:pod "web-0"
    old:delete()
    old:wait_gone()
    web:wait_rolled_out()
    web:roll_back()
    t.raises("k8s.rollout_failed", nil, function() web:wait_rolled_out() end)
    t.equal(web:status().rolled_out, false)
  end)
  with("StatefulSet", { spec = { updateStrategy = { rollingUpdate = { partition = 1 } } } }, function(web, cluster)
    web:set_image { web = "web:2" }
    web:wait_rolled_out()
    -- The finalizer keeps the pod of web:2.
    local newer = cluster:pod "web-1"
    newer:set { metadata = { finalizers = { "test.example/keep" } } }
    web:roll_back()
    t.equal(web:status().rolled_out, false)
    newer:set { metadata = { finalizers = ops.null } }
    web:wait_rolled_out()
    t.equal(cluster:pod("web-1"):inspect().spec.containers[1].image, "web:1")
  end)
end)

test("roll_back gives a revision its own cause back", function()
  with("Deployment", { replicas = 1 }, function(web)
    for i, cause in ipairs { "good", "broken" } do
      web:set({ metadata = { annotations = { ["kubernetes.io/change-cause"] = cause } },
        spec = { template = { spec = { containers = { { name = "web", image = "web:" .. i + 1 } } } } } })
      web:wait_rolled_out()
    end
    for _, case in ipairs { { {}, { "web:2", "good" } }, { { revision = 1 }, { "web:1" } } } do
      web:roll_back(case[1])
      web:wait_rolled_out()
      local newest = web:revisions()[3]
      t.equal({ newest.images.web, newest.cause }, case[2])
    end
  end)
end)

test("a DaemonSet that matches no node is rolled out", function()
  support.in_namespace(function(cluster)
    local manifest = support.workload("DaemonSet", "gpu")
    manifest.spec.template.spec.nodeSelector = { gpu = "none" }
    cluster:create(manifest)
    t.equal(cluster:workload("daemonset/gpu"):wait_rolled_out({ timeout = "20s" }).replicas, 0)
  end)
end)

test("scale and wait_rolled_out need no more rights than kubectl", function()
  with("Deployment", nil, function(web, cluster)
    local limited = support.with_rights(cluster, web:status().namespace, "scaler", {
      { { "get", "list", "watch" }, "apps", "deployments" }, { { "patch" }, "apps", "deployments/scale" } })
    local same = limited:workload "deployment/web"
    same:scale(3)
    t.equal(same:wait_rolled_out().ready, 3)
    same:scale(1, { from = 3 })
    t.equal(web:status().replicas, 1)
  end)
end)
