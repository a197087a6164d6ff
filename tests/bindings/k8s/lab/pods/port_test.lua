-- Ports of a pod on a real node, reached without a way to its network.
local http = require "http"
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

-- A web server with a small file, a large one, and an answer that never ends.
local SERVER = [[
mkdir -p /tmp/www/cgi-bin
echo hello >/tmp/www/a
head -c 5000000 /dev/zero >/tmp/www/large
cat >/tmp/www/cgi-bin/endless <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\nbegun\n'
sleep 1000
END
chmod 755 /tmp/www/cgi-bin/endless
exec httpd -f -p 127.0.0.1:8080 -h /tmp/www
]]

--- fn(pod, cluster) with a pod that serves.
local function with_server(fn, options)
  support.in_namespace(function(cluster, namespace)
    local admin = support.connect { namespace = namespace }
    admin:create { apiVersion = "v1", kind = "Pod", metadata = { name = "web" }, spec = {
      terminationGracePeriodSeconds = 1,
      containers = { { name = "a", image = os.getenv "LAB_K8S_IMAGE", command = { "sh", "-c", SERVER } } },
    } }
    local pod = admin:pod "web"
    pod:wait_ready()
    ops.wait_until(function()
      return pod:read({ "sh", "-c", "netstat -tln | grep -q :8080" }, { accept = "any" }).exit_code == 0
    end)
    fn(cluster:pod "web", cluster)
  end, options)
end

test("a web server in a pod: many requests, a large answer, a port where nobody listens", function()
  with_server(function(pod)
    for _ = 1, 5 do t.equal(http.get("http://127.0.0.1:8080/a", { via = pod }).body, "hello\n") end
    local results = ops.each({ 1, 2, 3, 4, 5, 6, 7, 8 }, {}, function()
      return #http.get("http://localhost:8080/large", { via = pod }).body
    end)
    for _, result in ipairs(results) do t.equal(result.value, 5000000) end
    local failure = t.raises("http.unreachable", "connection refused: nothing listens there",
      function() http.post("http://127.0.0.1:8081/", { via = pod, body = "x" }) end)
    t.equal(failure.maybe_applied, false)
    local forward = pod:forward { port = 8080 }
    t.equal(machine.read({ "curl", "-sS", ("http://127.0.0.1:%d/a"):format(forward:port()) }).stdout, "hello\n")
    forward:close()
  end)
end)

test("a pod that goes in the middle of its answer, and one that has its name later", function()
  with_server(function(pod)
    local pieces = http.chunks("http://127.0.0.1:8080/cgi-bin/endless", { via = pod, timeout = "30s" })
    t.equal(pieces(), "begun\n")
    local metadata = pod:inspect().metadata
    pod:delete()
    t.raises("http.connection_lost", nil, pieces)
    support.remove_pod(metadata.namespace, metadata.name)
    pod:wait_gone()
    t.raises("k8s.not_found", nil, function() http.get("http://127.0.0.1:8080/a", { via = pod }) end)
  end)
end)

test("a link that breaks in the middle of an answer", function()
  with_server(function(pod)
    machine.write_file(os.getenv "LAB_K8S_FRONT_RULES", "1 GET /portforward cut 100000\n")
    t.raises("http.connection_lost", nil, function() http.get("http://127.0.0.1:8080/large", { via = pod }) end)
    machine.write_file(os.getenv "LAB_K8S_FRONT_RULES", "")
    t.equal(#http.get("http://127.0.0.1:8080/large", { via = pod }).body, 5000000)
  end, { context = "front" })
end)
