-- Logs of pods, from a real kubelet.
local ops = require "ops"
local silence = require "support.silence"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local IMAGE = os.getenv "LAB_K8S_IMAGE"

--- A pod that runs these lines of shell in its containers: each a name, the line, and a readiness probe or nil.
local function run(cluster, name, lines, more)
  local spec = { restartPolicy = "Never", terminationGracePeriodSeconds = 1, containers = {} }
  for _, container in ipairs(lines) do
    table.insert(spec.containers, { name = container[1], image = IMAGE, command = { "sh", "-c", container[2] },
      readinessProbe = container[3] })
  end
  for key, value in pairs(more or {}) do spec[key] = value end
  cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = name, labels = { app = name } }, spec = spec }
  return cluster:pod(name)
end

local function texts(lines)
  local list = {}
  for line in lines do list[#list + 1] = line.text end
  return list
end

test("lines with their times; of one container, from its end, of the one before", function()
  support.in_namespace(function(cluster)
    -- Never ready: without a probe, the pod may be seen ready before its command has ended.
    local pod = run(cluster, "one", { { "a", "echo one; echo; echo '  two'; printf three",
      { exec = { command = { "false" } } } } })
    t.raises("k8s.not_running", nil, function() pod:wait_ready() end)
    t.equal(texts(pod:logs()), { "one", "", "  two", "three" })
    t.equal(texts(pod:logs { tail = 1 }), { "three" })
    t.truthy(pod:logs()().time:find("^%d%d%d%d%-%d%d%-%d%dT"), "a time")
    local two = run(cluster, "two", { { "a", "echo of a; sleep 100" }, { "b", "echo of b; sleep 100" } })
    two:wait_ready()
    -- A container is ready before it has written anything.
    for _, name in ipairs { "a", "b" } do
      ops.wait_until(function() return #texts(two:logs { container = name }) > 0 end, { every = "100ms" })
    end
    t.equal(texts(two:logs { container = "b" }), { "of b" })
    local failure = t.raises("k8s.invalid", nil, function() two:logs()() end)
    t.truthy(failure.message:find("choose one of: [a b]", 1, true), failure.message)
    two:set { metadata = { annotations = { ["kubectl.kubernetes.io/default-container"] = "a" } } }
    t.equal(texts(two:logs()), { "of a" })
    t.raises("k8s.invalid", nil, function() two:logs({ previous = true })() end)
  end)
end)

test("a followed log ends with its container", function()
  support.in_namespace(function(cluster)
    local pod = run(cluster, "ticks", { { "a", "for i in 1 2 3; do echo $i; sleep 0.5; done" },
      { "other", "sleep 100" } })
    ops.wait_until(function() return cluster:pod("ticks"):status().phase == "Running" end)
    t.equal(texts(pod:logs { container = "a", follow = true }), { "1", "2", "3" })
    t.raises("k8s.timeout", nil, function() pod:logs({ container = "other", follow = true, timeout = "500ms" })() end)
  end)
end)

test("the logs of a workload, one pod after the other", function()
  support.in_namespace(function(cluster)
    local web = support.workload("Deployment", "web", { image = IMAGE })
    web.spec.template.spec.containers[1].command = { "sh", "-c", "echo hello; sleep 1000" }
    web.spec.template.spec.terminationGracePeriodSeconds = 1
    cluster:create(web)
    cluster:workload("deployment/web"):wait_rolled_out()
    ops.wait_until(function() return #texts(cluster:workload("deployment/web"):logs()) >= 2 end, { every = "100ms" })
    local seen, names = {}, {}
    for line in cluster:workload("deployment/web"):logs() do seen[#seen + 1] = line.pod .. " " .. line.text end
    for i, pod in ipairs(cluster:workload("deployment/web"):pods()) do names[i] = pod.name .. " hello" end
    t.equal(seen, names)
  end)
end)

test("a workload is followed over all its pods: new ones join, ended ones leave", function()
  support.in_namespace(function(cluster, namespace)
    local manifest = support.workload("StatefulSet", "web", { image = IMAGE, replicas = 1 })
    manifest.spec.podManagementPolicy = "Parallel"
    manifest.spec.template.spec.containers[1].command = { "sh", "-c",
      "trap 'exit 0' TERM; echo hello $(hostname); while :; do sleep 0.1; done" }
    manifest.spec.template.spec.terminationGracePeriodSeconds = 5
    cluster:create(manifest)
    local web = cluster:workload "statefulset/web"
    local lines = web:logs { follow = true }
    local function next_line()
      local line = lines()
      return line.pod .. ": " .. line.text
    end
    t.equal(next_line(), "web-0: hello web-0")
    web:scale(2)
    t.equal(next_line(), "web-1: hello web-1")
    -- A deadline of the script ends one call, and loses nothing.
    t.raises("deadline.exceeded", nil, function() ops.deadline("300ms", lines) end)
    support.remove_pod(namespace, "web-0")
    t.equal(next_line(), "web-0: hello web-0")
    t.truthy(web:logs { since = os.time() - 3600 }(), "a line since an hour ago")
    t.equal(web:logs { since = os.time() + 3600 }(), nil)
    t.raises("k8s.timeout", nil, web:logs { follow = true, since = "1s", timeout = "300ms", tail = 0 })
    -- The logs end with the containers, however long their pods stay.
    local staying = cluster:pod "web-1"
    staying:set { metadata = { finalizers = { "lab.test/stays" } } }
    web:delete()
    t.equal(lines(), nil)
    t.truthy(staying:inspect().metadata.deletionTimestamp)
    staying:set { metadata = { finalizers = ops.null } }
  end)
end)

test("the logs of a workload with a sidecar are those of the first container; a wrong name is refused", function()
  support.in_namespace(function(cluster, namespace)
    local manifest = support.workload("Deployment", "web", { replicas = 1 })
    local spec = manifest.spec.template.spec
    spec.terminationGracePeriodSeconds = 1
    for i, name in ipairs { "web", "proxy" } do
      spec.containers[i] = { name = name, image = IMAGE, command = { "sh", "-c", "echo of " .. name .. "; sleep 100" } }
    end
    cluster:create(manifest)
    local web = cluster:workload "deployment/web"
    t.equal(web:logs({ follow = true })().text, "of web")
    t.equal(web:logs({ follow = true, container = "proxy" })().text, "of proxy")
    t.equal({ texts(web:logs()), texts(web:logs { container = "proxy" }) }, { { "of web" }, { "of proxy" } })
    for _, follow in ipairs { false, true } do
      t.raises("k8s.invalid", ('deployment web in %s has no container "prxy"; did you mean "proxy"?; it has web, proxy')
        :format(namespace), function() web:logs { container = "prxy", follow = follow } end)
    end
  end)
end)

test("a followed log goes on while its iterator waits, although no variable holds it", function()
  support.in_namespace(function(cluster)
    local manifest = support.workload("Deployment", "web", { replicas = 1 })
    local spec = manifest.spec.template.spec
    spec.terminationGracePeriodSeconds = 1
    spec.containers[1] = { name = "web", image = IMAGE, command = { "sh", "-c", "echo up; sleep 100" } }
    cluster:create(manifest)
    local kept = { cluster:workload("deployment/web"):logs { follow = true } }
    ops.group(function(group)
      group:spawn(function() t.equal(table.remove(kept)().text, "up") end)
      group:spawn(function() collectgarbage() end)
    end)
  end)
end)

test("a plain script follows quiet logs and watches without a timeout, and a procedure for a minute", function()
  support.in_namespace(function(cluster, namespace)
    local workload = support.workload("StatefulSet", "quiet", { replicas = 1, image = IMAGE })
    workload.spec.template.spec.containers[1].command = { "sh", "-c", "echo up; sleep 1000" }
    workload.spec.template.spec.terminationGracePeriodSeconds = 1
    cluster:create(workload)
    cluster:wait_exists("pod", "quiet-0")
    cluster:pod("quiet-0"):wait_ready()
    for _, call in ipairs { "pod('quiet-0'):logs { follow = true, %s }",
      "workload('statefulset/quiet'):logs { follow = true, %s }", "watch('pods', { %s })" } do
      local function outcome(option, how)
        return silence.outcome(("local more = require('k8s').connect { kubeconfig = %q, context = 'admin', "
          .. "namespace = %q }:" .. call .. " more() return more"):format(support.kubeconfig, namespace, option), how)
      end
      t.equal({ call, outcome "", outcome "timeout = '2m'", outcome("", { uses = "k8s" }) },
        { call, silence.ENDLESS, "k8s.timeout after 2 min", "k8s.timeout after 1 min" })
    end
    local lines = cluster:pod("quiet-0"):logs { follow = true, timeout = "2s" }
    t.equal(lines().text, "up")
    t.raises("k8s.timeout", nil, lines)
    cluster:pod("quiet-0"):run(ops.shell "echo again >/proc/1/fd/1")
    t.equal(lines().text, "again")
  end)
end)
