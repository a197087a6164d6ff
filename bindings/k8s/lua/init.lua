-- The Lua part of `k8s`.
local native = ...

local module = native.internal("k8s/records")
for _, part in ipairs { "cluster", "connection/connect", "object_waits", "changes/object_changes", "changes/apply",
  "changes/create", "workloads/rollout", "workloads/workload", "workloads/workload_logs", "workloads/job", "pods/pod",
  "pods/program", "pods/pod_files", "node" } do
  native.internal("k8s/" .. part)
end

return module.seal()
