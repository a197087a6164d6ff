-- What k8s_bench measures, on the lab's cluster: k8s.lua OPERATION NUMBER.
local k8s = require "k8s"
local ops = require "ops"

local operation, number = ...
number = tonumber(number)
local cluster = k8s.connect { kubeconfig = os.getenv "LAB_K8S_KUBECONFIG", context = "token-admin",
  namespace = "default" }

local operations = {}

function operations.make()
  local numbers = {}
  for i = 1, number do numbers[i] = i end
  ops.each(numbers, { parallel = 40 }, function(i)
    cluster:create { apiVersion = "v1", kind = "Pod",
      metadata = { name = ("p%05d"):format(i), labels = { tenth = tostring(i % 10) } },
      spec = { containers = { { name = "web", image = "web:1" } } } }
  end)
end

function operations.answer() assert(cluster:object("namespace", "default"):inspect().metadata.uid) end

function operations.walk()
  local count = 0
  for _ in cluster:walk("pods", { labels = number < 10000 and { tenth = "0" } or nil }) do count = count + 1 end
  assert(count == number, count)
end

--- Watches a tenth of the pods until nothing has happened for that many seconds.
function operations.watch()
  local count = 0
  ops.try(function()
    for _ in cluster:watch("pods", { labels = { tenth = "0" }, timeout = number }) do count = count + 1 end
  end, { "k8s.timeout" })
  assert(count == 1000, count)
end

operations[operation]()
