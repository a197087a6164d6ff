-- 10,000 pods: all of them are listed in parts, and a walk needs no more memory for the last than for the first.
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local COUNT = 10000

--- Memory in use, in KiB.
local function used()
  collectgarbage()
  collectgarbage()
  return collectgarbage "count"
end

local function lab(...) machine.run { os.getenv "LAB_COMMAND", ... } end

--- fn() while nobody starts pods, which would take longer than all else. Afterwards the objects are gone, and the
--- controllers are new: the old ones would work through the events of all pods while the next test waits for its own.
local function without_controllers(fn)
  local servers = { "k8s-controllers", "k8s-nodes" }
  for _, server in ipairs(servers) do lab("freeze", server) end
  local ok, failure = pcall(fn)
  lab "mend"
  for _, server in ipairs(servers) do lab("restart", server) end
  if not ok then error(failure, 0) end
end

local function make_pods(cluster)
  local spec, made = support.workload("Deployment", "x").spec.template.spec, 0
  ops.group(function(group)
    for _ = 1, 40 do
      group:spawn(function()
        while made < COUNT do
          made = made + 1
          local name = ("p%05d"):format(made)
          cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = name }, spec = spec }
        end
      end)
    end
  end)
end

test("a walk over 10,000 pods in flat memory", function()
  support.connect():create { apiVersion = "v1", kind = "Namespace", metadata = { name = "many" } }
  local cluster = support.connect { namespace = "many" }
  cluster:wait_exists("serviceaccount", "default")
  without_controllers(function()
    make_pods(cluster)
    local count, first, most = 0, nil, 0
    for pod in cluster:walk "pods" do
      count = count + 1
      t.equal(pod.metadata.name, ("p%05d"):format(count))
      if count % 1000 == 0 then
        first = first or used()
        most = math.max(most, used())
      end
    end
    t.equal(count, COUNT)
    t.truthy(most - first < 1024, ("%d KiB more than for the first 1,000"):format(most - first))
    t.equal(#cluster:pods(), COUNT)
  end)
end)
