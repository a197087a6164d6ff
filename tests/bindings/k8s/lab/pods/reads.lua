-- opshost plan reads.lua: calls every function of k8s that is declared as reading, and prints its name.
local call = require "support.call_reads"
local k8s = require "k8s"
local support = require "bindings.k8s.lab.support"

local login = { kubeconfig = support.kubeconfig, context = "admin", namespace = "reads" }
local cluster = call("k8s", k8s, { { "connect", login }, { "contexts", { kubeconfig = login.kubeconfig } },
  { "quantity", "250m" } }).connect
local pod_name = cluster:pods({ labels = "app=web" })[1].name
local node_name = cluster:pod(pod_name):status().node

local found = call("Cluster", cluster, { { "alive" }, { "version" }, { "can", "delete", "pods" }, { "kinds" },
  { "objects", "configmap" }, { "walk", "configmap" }, { "object", "job", "ended" }, { "find_object", "job", "ended" },
  { "workload", "deployment/web" }, { "find_workload", "deployment/web" },
  { "pod", pod_name }, { "find_pod", pod_name },
  { "node", node_name }, { "find_node", node_name }, { "pods" }, { "nodes" }, { "workloads" }, { "budgets" },
  { "tool_options" }, { "events" }, { "watch", "configmap" }, { "wait_exists", "job", "ended" },
  { "diff", support.config_map("new", { a = "1" }) }, { "diff", support.config_map("settings", { b = "2" }) } })
call("Object", found.object, { { "inspect" }, { "wait_completed" }, { "wait_condition", "Complete" } })
call("Workload", found.workload, { { "inspect" }, { "status" }, { "wait_condition", "Available" },
  { "wait_rolled_out" }, { "pods" }, { "revisions" }, { "logs" } })
local forward = call("Pod", found.pod, { { "inspect" }, { "status" }, { "logs" }, { "wait_condition", "Ready" },
  { "wait_ready" }, { "read", { "cat", "/tmp/file" } }, { "read_file", "/tmp/file" }, { "forward", { port = 80 } } })
  .forward
call("Forward", forward, { { "port" }, { "close" } })
call("Node", found.node, { { "inspect" }, { "status" }, { "wait_condition", "Ready" }, { "wait_ready" }, { "pods" },
  { "drain_preview" } })

for owner, handle in pairs { Object = found.object, Workload = found.workload, Pod = found.pod, Node = found.node } do
  local _, failure = pcall(handle.wait_gone, handle, { timeout = "200ms" })
  assert(failure.code:find("timeout"), failure)
  print(owner .. ":wait_gone")
end
