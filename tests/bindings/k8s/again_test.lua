-- `k8s`: what is sent again, as kubectl does it.
-- opshost: not portable
local fake = require "bindings.k8s.fake_cluster"
local k8s = require "k8s"
local t = require "testing"
local test = t.test

local function connect(server) return k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem" } end

local function list(...)
  return { json = { items = require("data").list { ... }, metadata = { resourceVersion = "1" } } }
end

test("a read whose new connection closes without an answer", function()
  fake.with_server({ ["GET /api/v1/nodes"] = { { drop = true }, { drop = true }, list() } }, function(server, asked)
    t.equal({ connect(server):objects "nodes", #asked() }, { {}, 3 })
  end)
end)

test("an eviction that a webhook answers with 429, but none that it refuses", function()
  local function denied(code)
    return { status = code, json = { kind = "Status", code = code,
      message = 'admission webhook "vm.example" denied the request: the VM is being migrated' } }
  end
  local pod = { metadata = { name = "vm", namespace = "shop", uid = "1",
    ownerReferences = { { kind = "VirtualMachine", name = "vm", uid = "2", controller = true } } },
    spec = {}, status = { phase = "Running" } }
  local node = { json = { kind = "Node", metadata = { name = "n1", uid = "3" } } }
  local function drain(evictions)
    local result
    fake.with_server(fake.about {
      ["GET /api"] = { json = {} },
      ["GET /api/v1"] = { json = {} },
      ["GET /apis"] = { json = { groups = { { name = "policy",
        versions = { { groupVersion = "policy/v1", version = "v1" } } } } } },
      ["GET /apis/policy/v1"] = { json = { resources = { { name = "poddisruptionbudgets", namespaced = true,
        kind = "PodDisruptionBudget" } } } },
      ["GET /apis/policy/v1/poddisruptionbudgets"] = list(),
      ["GET /api/v1/nodes/n1"] = node,
      ["PATCH /api/v1/nodes/n1"] = node,
      ["GET /api/v1/pods"] = { list(pod), list(pod), list() },
      ["POST /api/v1/namespaces/shop/pods/vm/eviction"] = evictions,
    }, function(server)
      local handle = connect(server):node "n1"
      result = select(2, pcall(handle.drain, handle, { every = "10ms" }))
    end)
    return result
  end
  local accepted = { status = 201, json = {} }
  t.equal(drain { denied(429), denied(429), accepted }, { { pod = "shop/vm", fate = "evict" } })
  t.equal(drain({ denied(403), accepted }).code, "k8s.invalid")
end)
