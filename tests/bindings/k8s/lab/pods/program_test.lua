-- Programs in pods, with a real kubelet.
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

--- fn(pod) with a pod whose container "a" sleeps.
local function with_pod(fn, options)
  support.in_namespace(function(cluster)
    cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = "one" }, spec = {
      terminationGracePeriodSeconds = 1,
      containers = { { name = "a", image = os.getenv "LAB_K8S_IMAGE", command = { "sleep", "1000" } } },
    } }
    support.connect({ namespace = cluster:object("pod", "one"):inspect().metadata.namespace }):pod("one"):wait_ready()
    fn(cluster:pod "one", cluster)
  end, options)
end

test("outputs, exit codes, words as they are", function()
  with_pod(function(pod)
    local result = pod:read { "sh", "-c", "echo out; echo err >&2" }
    t.equal({ result.exit_code, result.stdout, result.stderr, result.stdout_dropped }, { 0, "out\n", "err\n", 0 })
    t.equal(pod:read({ "printf", "%s|", "a b", "", "ü&x=1", "%41", "$HOME" }).stdout, "a b||ü&x=1|%41|$HOME|")
    t.equal(pod:read(ops.shell "echo a | tr a b").stdout, "b\n")
    local failure = t.raises("k8s.exit", nil, function() pod:run { "sh", "-c", "echo no >&2; exit 3" } end)
    t.equal({ failure.message, failure.detail.exit_code, failure.detail.stderr },
      { "sh -c 'echo no >&2; exit 3' ended with exit code 3; stderr: no", 3, "no\n" })
    t.equal(pod:run({ "sh", "-c", "exit 3" }, { accept = { 0, 3 } }).exit_code, 3)
    t.equal(pod:run({ "sh", "-c", "exit 4" }, { accept = "any" }).exit_code, 4)
    failure = t.raises("k8s.cannot_start", nil, function() pod:read { "no-such-program" } end)
    t.truthy(failure.message:find("no-such-program", 1, true), failure.message)
    t.equal(t.raises("k8s.cannot_start", nil, function() pod:run { "no-such-program" } end).maybe_applied, false)
  end)
end)

test("stdout_file gets every byte, and only after success; a cut stdout cannot be read", function()
  with_pod(function(pod)
    local machine = require "local"
    local path, lines = machine.temp() .. "/numbers", { "seq", "1", "700000" }
    pod:run(lines, { stdout_file = path })
    t.raises("k8s.exit", nil, function() pod:run(ops.shell "echo half; exit 3", { stdout_file = path }) end)
    t.raises("k8s.cannot_start", nil, function() pod:run({ "no-such-program" }, { stdout_file = path }) end)
    t.raises("usage.argument", nil, function() pod:read(lines, { stdout_file = path }) end)
    t.truthy(machine.read_file(path) == machine.read(lines).stdout, "the same bytes")
    local result = pod:read(lines, { max_output = 7 })
    t.equal(result.stdout_tail, "700000\n")
    t.raises("command.output_cut", nil, function() return result.stdout end)
  end)
end)

test("stdin of any size and bytes, and lines as they come", function()
  with_pod(function(pod)
    local bytes = {}
    for i = 0, 255 do bytes[#bytes + 1] = string.char(i) end
    local text = table.concat(bytes):rep(4000)
    t.truthy(pod:read({ "cat" }, { stdin = text }).stdout == text, "the same bytes")
    t.equal(pod:read({ "cat" }, { stdin = "\n" }).stdout, "\n")
    t.equal(pod:read({ "cat" }).stdout, "")
    t.equal(pod:read({ "head", "-c", "3" }, { stdin = text }).stdout, text:sub(1, 3))
    local secret = require("ops.secret").from "env:LAB_K8S_TOKEN"
    t.equal(pod:read({ "wc", "-c" }, { stdin = secret }).stdout:match("%d+"), "15")
    local lines = {}
    -- A last line without its line break is handed out at the end.
    pod:read(ops.shell "echo 1; until [ -e /tmp/seen ]; do sleep 0.05; done; echo 2 >&2; printf 3", {
      on_line = function(line, output)
        lines[#lines + 1] = output .. " " .. line
        if line == "1" then pod:run { "touch", "/tmp/seen" } end
      end,
    })
    t.equal(lines, { "stdout 1", "stderr 2", "stdout 3" })
    local large = pod:read({ "sh", "-c", "head -c 3000000 /dev/zero | tr '\\0' x; echo end" }, { max_output = "1KiB" })
    t.equal({ #large.stdout_tail, large.stdout_tail:sub(-5), large.stdout_dropped }, { 1024, "xend\n", 3000004 - 1024 })
  end)
end)

test("a lost connection is no success, and a timeout says that it may run on", function()
  with_pod(function(pod)
    local failure = t.raises("k8s.timeout", nil, function()
      pod:run({ "sh", "-c", "echo begun; echo slow >&2; sleep 9" }, { timeout = "3s" })
    end)
    t.equal(failure.message:match("had not ended.*"),
      "had not ended after 3s and may still run; stderr: slow; stdout: begun")
    t.equal(failure.maybe_applied, true)
    local machine = require "local"
    machine.write_file(os.getenv "LAB_K8S_FRONT_RULES", "1 GET /exec cut 10\n")
    failure = t.raises("k8s.connection_lost", nil, function()
      pod:run { "sh", "-c", "sleep 1; echo 12345678901234567890" }
    end)
    machine.write_file(os.getenv "LAB_K8S_FRONT_RULES", "")
    t.equal(failure.maybe_applied, true)
  end, { context = "front" })
end)

test("files: whole ones, with the mode they had", function()
  with_pod(function(pod)
    local text = ("0123456789\0\n"):rep(20000)
    pod:write_file("/tmp/new", text)
    t.truthy(pod:read_file("/tmp/new") == text, "the same bytes")
    pod:run { "chmod", "751", "/tmp/new" }
    pod:write_file("/tmp/new", "")
    t.equal({ pod:read_file("/tmp/new"), pod:read({ "stat", "-c", "%a", "/tmp/new" }).stdout }, { "", "751\n" })
    t.equal(pod:read({ "ls", "/tmp" }).stdout, "new\n")
    t.truthy(t.raises("k8s.file", nil, function() pod:read_file "/none" end).message:find("/none", 1, true), "its name")
    t.raises("k8s.file", nil, function() pod:write_file("/none/file", "x") end)
    pod:write_file("/tmp/new", ops.secret.hide("a-password"))
    pod:write_file("/tmp/public", "x")
    t.raises("secret.exposed", nil, function() pod:write_file("/tmp/public", ops.secret.hide("a-password")) end)
    pod:write_file("/tmp/secret", ops.secret.hide("a-password"))
    pod:write_file("/tmp/key", "-----BEGIN PRIVATE KEY-----\nQUJDREVG\n-----END PRIVATE KEY-----\n")
    t.equal(pod:read({ "stat", "-c", "%a", "/tmp/new", "/tmp/secret", "/tmp/key" }).stdout, "751\n600\n600\n")
  end)
end)

test("a program for a container that has ended did not start", function()
  support.in_namespace(function(cluster)
    local image = os.getenv "LAB_K8S_IMAGE"
    cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = "one" }, spec = {
      terminationGracePeriodSeconds = 1, restartPolicy = "Never",
      containers = { { name = "a", image = image, command = { "true" } },
        { name = "b", image = image, command = { "sleep", "1000" } } },
    } }
    local pod = cluster:pod "one"
    ops.wait_until(function()
      local containers = pod:inspect().status.containerStatuses
      return containers ~= nil and containers[1].state.terminated ~= nil and containers[2].state.running ~= nil
    end, { every = "200ms" })
    local failure = t.raises("k8s.cannot_start", 'true: container not found ("a")',
      function() pod:run({ "true" }, { container = "a" }) end)
    t.equal(failure.maybe_applied, false)
  end)
end)

test("a pod that was replaced is another one", function()
  support.in_namespace(function(cluster)
    local set = support.workload("StatefulSet", "db", { replicas = 1, image = os.getenv "LAB_K8S_IMAGE" })
    set.spec.template.spec.containers[1].command = { "sleep", "1000" }
    set.spec.template.spec.terminationGracePeriodSeconds = 1
    cluster:create(set)
    cluster:workload("statefulset/db"):wait_rolled_out()
    local pod = cluster:pod "db-0"
    support.remove_pod_and_containers(pod)
    cluster:workload("statefulset/db"):wait_rolled_out()
    t.raises("k8s.not_running", nil, function() pod:run { "true" } end)
    t.equal(cluster:pod("db-0"):run({ "true" }).exit_code, 0)
  end)
end)
