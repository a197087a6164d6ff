-- Watches and waits of a real cluster, also while its API server restarts; deadlines; a server that dies.
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local function lab(...) machine.run { os.getenv "LAB_COMMAND", ... } end

--- After each loss of the API server the controllers wait longer before they watch again, up to a minute.
local function reconnect_controllers() lab("restart", "k8s-controllers") end

local function next_of(events, count)
  local texts = {}
  for i = 1, count do
    local one = events()
    texts[i] = one.type .. (one.object.metadata and " " .. one.object.metadata.name or "")
  end
  return texts
end

test("each change is told, and what changed while the server was away comes behind a gap", function()
  support.in_namespace(function(cluster)
    local first = cluster:create(support.config_map("a", { x = "1" }))
    local events = cluster:watch("cm", { fields = "metadata.name!=kube-root-ca.crt", timeout = "30s" })
    t.equal(next_of(events, 1), { "added a" })
    first:set { data = { x = "2" } }
    cluster:create(support.config_map "b")
    t.equal(next_of(events, 2), { "modified a", "added b" })
    lab("kill", "k8s-api")
    lab("start", "k8s-api")
    first:delete()
    cluster:object("cm", "b"):set { data = { y = "1" } }
    t.equal(next_of(events, 3), { "gap", "deleted a", "modified b" })
    cluster:create(support.config_map "c")
    t.equal(next_of(events, 1), { "added c" })
  end)
  reconnect_controllers()
end)

test("a wait outlives a restart of the server", function()
  support.in_namespace(function(cluster, namespace)
    cluster:create(support.workload("Deployment", "web", { annotations = { ["lab.test/ready-after"] = "3" } }))
    ops.group(function(group)
      group:spawn(function()
        t.equal(cluster:object("deploy", "web"):wait_condition("Available", { timeout = "1m" }).status, "True")
        t.equal(cluster:workload("deployment/web"):wait_rolled_out().ready, 2)
      end)
      group:spawn(function()
        support.await_watch(namespace .. "/deployments")
        lab("restart", "k8s-api")
        reconnect_controllers()
      end)
    end)
  end)
end)

test("waits end with what was seen, or at once where they are in vain", function()
  support.in_namespace(function(cluster, namespace)
    local spec = support.workload("Deployment", "x").spec.template.spec
    spec.restartPolicy, spec.containers[1].image = "Never", "crash:1"
    cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = "once" }, spec = spec }
    t.raises("k8s.not_running", ("pod once in %s has failed, and will not be ready"):format(namespace),
      function() cluster:pod("once"):wait_ready() end)
    local conf = cluster:create(support.config_map "conf")
    t.raises("wait.timeout",
      ("waited 300ms for configmap conf in %s to be gone; last seen: its deletion was not requested"):format(
      namespace), function() conf:wait_gone { timeout = "300ms" } end)
    t.raises("wait.timeout", ("waited 300ms for configmap conf in %s to have Ready = True; last seen: it has no "
      .. "condition Ready"):format(namespace), function() conf:wait_condition("Ready", { timeout = "300ms" }) end)
  end)
end)

test("a wait for an object that nobody has made yet", function()
  support.in_namespace(function(cluster, namespace)
    ops.group(function(group)
      group:spawn(function()
        t.equal(cluster:wait_exists("pod", "db-0"):wait_ready().name, "db-0")
        t.equal(cluster:wait_exists("sts", "db"):status().replicas, 2)
      end)
      group:spawn(function()
        support.await_watch(namespace .. "/pods?db-0")
        cluster:create(support.workload("StatefulSet", "db"))
      end)
    end)
    t.raises("wait.timeout", ("waited 300ms for configmap none in %s to exist; last seen: there is none"):format(
      namespace), function() cluster:wait_exists("cm", "none", { timeout = "300ms" }) end)
  end)
end)

test("a server that is frozen, and one that is away", function()
  support.in_namespace(function(cluster)
    local conf = cluster:create(support.config_map "conf")
    lab("freeze", "k8s-api")
    local read = select(2, pcall(cluster.objects, cluster, "cm", { timeout = "500ms" }))
    local write = select(2, pcall(conf.set, conf, { data = { a = "1" } }, { timeout = "500ms" }))
    lab("thaw", "k8s-api")
    t.equal({ read.code, read.maybe_applied, write.code, write.maybe_applied }, { "k8s.timeout", false, "k8s.timeout",
      true })
    lab("stop", "k8s-api")
    local alive = cluster:alive()
    local gone = select(2, pcall(conf.set, conf, { data = { a = "2" } }))
    lab("start", "k8s-api")
    reconnect_controllers()
    t.equal({ alive, gone.code, gone.maybe_applied }, { false, "k8s.unreachable", false })
    t.equal(cluster:alive(), true)
  end)
end)

test("large objects and odd bytes", function()
  support.in_namespace(function(cluster)
    local text = ("0123456789äöü\t\"\\"):rep(40000)
    cluster:apply(support.config_map("large", { text = text, ["a.b-c_d"] = "\1\2" }))
    local found = cluster:object("cm", "large"):inspect().data
    t.equal({ found.text == text, found["a.b-c_d"] }, { true, "\1\2" })
    local failure = t.raises("k8s.invalid", nil, function()
      cluster:create(support.config_map("too-large", { text = text:rep(3) }))
    end)
    t.truthy(failure.message:find("Too long", 1, true) or failure.detail.status == 413, failure.message)
    local bytes = {}
    for i = 0, 255 do bytes[#bytes + 1] = string.char(i) end
    local base64 = machine.run({ "base64", "-w0" }, { stdin = table.concat(bytes) }).stdout
    cluster:create { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "bytes" }, binaryData = { b = base64 } }
    t.equal(cluster:object("cm", "bytes"):inspect().binaryData.b, base64)
  end)
end)
