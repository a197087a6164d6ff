-- What an operator reads of `k8s`: the advice for a refusal, and a command on the plan page.
local fake = require "bindings.k8s.fake_cluster"
local machine = require "local"
local t = require "testing"
local test = t.test

--- Runs a script with `cluster` in another process.
local function opshost(command, server, script)
  machine.write_file("script.lua", ("local cluster = require('k8s').connect { server = %q, ca_file = %q }\n%s")
    :format(server, fake.certificates() .. "/ca.pem", script))
  table.insert(command, 1, machine.stat("/proc/self/exe", { follow = false }).target)
  table.insert(command, "script.lua")
  return machine.run(command, { accept = { 2, 10 } })
end

test("the advice for a 403 also fits a refusal that no role cures", function()
  local message = 'persistentvolumeclaims "data" is forbidden: only dynamically provisioned pvc can be resized'
  local answer = { status = 403, json = { kind = "Status", reason = "Forbidden", message = message } }
  fake.with_server(fake.about { ["GET /api/v1/namespaces/default/pods"] = answer }, function(server)
    local said = opshost({ "run" }, server, "cluster:pods()").stderr
    t.truthy(said:find(message, 1, true), said)
    t.equal(said:match("What to do: ([^\n]*)"), "if the server's message says that the user lacks a permission, use "
      .. "another user or grant that role; otherwise change the request, or the rule that the message names.")
  end)
end)

test("a plan shows every line of a script for a pod", function()
  local pod = { kind = "Pod", apiVersion = "v1", metadata = { name = "web", namespace = "default", uid = "u1" },
    spec = { containers = { { name = "app" } } }, status = { phase = "Running" } }
  fake.with_server(fake.about { ["GET /api/v1/namespaces/default/pods/web"] = { json = pod } }, function(server)
    local result = opshost({ "plan", "--page" }, server,
      [[cluster:pod("web", { namespace = "default" }):run(require("ops").shell "cd a\nrm b")]])
    t.truthy(result.stdout:find("| cd a\n        | rm b\n", 1, true), result.stdout .. result.stderr)
  end)
end)
