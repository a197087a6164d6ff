-- Programs, files, logs and watches over a slow link, and with a restart of the relay or the kubelet.
local k8s = require "k8s"
local machine = require "local"
local ops = require "ops"
local relay = require "support.relay"
local support = require "bindings.k8s.lab.support"
local t = require "testing"

local NUMBERS = relay.numbers(300000)
-- More than the buffers on its way take, which may grow to 32 MiB, and less than the size at which the lab rotates it.
local LARGE_LOG = [[awk 'BEGIN { for (i = 1; i <= 6000; i++) printf "%09000d\n", i }']]

--- fn(pod, link, direct, cluster): `pod` and `cluster` are behind the relay. The pod runs `first`, and then sleeps.
local function test(name, first, fn)
  t.test(name, function()
    support.in_namespace(function(admin, namespace)
      admin:create { apiVersion = "v1", kind = "Pod", metadata = { name = "one" }, spec = {
        terminationGracePeriodSeconds = 1, containers = { { name = "a", image = os.getenv "LAB_K8S_IMAGE",
          command = { "sh", "-c", first .. "; touch /tmp/ready; exec sleep 1000" } } } } }
      local direct, server = admin:pod "one", os.getenv("LAB_K8S_SERVER"):match "//(.*)"
      direct:wait_ready()
      direct:read { "sh", "-c", "until [ -e /tmp/ready ]; do sleep 0.05; done" }
      relay.to(server, function(link)
        local config = machine.temp() .. "/config"
        machine.write_file(config, (support.kubectl(namespace, { "config", "view", "--flatten" }).stdout
          :gsub(server:gsub("%p", "%%%0"), "127.0.0.1:" .. link.port)))
        local cluster = k8s.connect { kubeconfig = config, context = "admin", namespace = namespace }
        fn(cluster:pod "one", link, direct, cluster)
      end)
    end)
  end)
end

local function restart_kubelet() machine.run { os.getenv "LAB_COMMAND", "restart", "k8s-kubelet" } end

test("programs and files are whole, or fail", "true", function(pod, link, direct)
  local path = machine.temp() .. "/saved"
  local result = link:slowly(function()
    return pod:run({ "sh", "-c", "seq 1 1500000; exit 3" }, { stdout_file = path, accept = { 3 } })
  end)
  t.equal(result.exit_code, 3)
  relay.same(machine.read_file(path), relay.numbers(1500000))
  machine.write_file(path, "old")
  link:breaks("k8s.connection_lost", function() pod:run({ "seq", "1", "300000" }, { stdout_file = path }) end)
  t.equal(machine.read_file(path), "old")

  direct:write_file("/tmp/file", "old")
  link:breaks("k8s.connection_lost", function() pod:write_file("/tmp/file", NUMBERS) end, "up")
  t.equal(direct:read_file "/tmp/file", "old")
  link:during({ rate = 4e6 }, function()
    pod:write_file("/tmp/file", NUMBERS)
    relay.same(pod:read_file "/tmp/file", NUMBERS)
  end)
  link:breaks("k8s.connection_lost", function() pod:read_file "/tmp/file" end)
end)

test("logs and watches miss nothing, or fail", "seq 1 20000", function(pod, link, direct, cluster)
  local function read() return relay.text_of(pod:logs()) end
  relay.same(link:during({ rate = 2e6 }, read), relay.numbers(20000))
  link:breaks("k8s.connection_lost", read)
  link:during({ restart_after = 200000 }, function()
    local lines = pod:logs { follow = true, timeout = "30s" }
    for i = 1, 20000 do t.equal(lines().text, tostring(i)) end
  end)

  link:set { rate = 50000 }
  local events = cluster:watch("pods", { timeout = "30s" })
  t.equal(events().type, "added")
  link:restart()
  direct:set { metadata = { labels = { seen = "yes" } } }
  local event = events()
  if event.type == "gap" then event = events() end
  t.equal({ event.type, event.object.metadata.labels.seen }, { "modified", "yes" })
  t.raises("usage.unknown_name", function() return event.kind end)
  t.raises("usage.unknown_name", function() return pod:logs { tail = 1 }().message end)
end)

-- The API server ends these streams cleanly when its connection to the node ends.
test("a restart of the kubelet fails a program and a log", LARGE_LOG, function(pod, _, direct)
  local lines = pod:logs { timeout = "2m" }
  t.equal(tonumber(lines().text), 1)
  local failure = t.raises("k8s.connection_lost", function()
    direct:run({ "sh", "-c", "echo begun; sleep 1000" }, { on_line = restart_kubelet, timeout = "3m" })
  end)
  t.equal(failure.maybe_applied, true)
  t.raises("k8s.connection_lost", function() relay.text_of(lines) end)
  ops.wait_until(function() return pcall(direct.read, direct, { "true" }) end, { timeout = "60s", every = "200ms" })
end)
