-- The Lua part of `k8s`.
local native = ...

local module = native.internal("k8s/records")
for _, part in ipairs { "cluster", "connection/connect", "object_waits", "changes/object_changes", "changes/apply",
  "changes/create", "workloads/rollout", "workloads/workload", "workloads/workload_logs", "workloads/job", "pods/pod",
  "pods/program", "pods/pod_files", "node" } do
  native.internal("k8s/" .. part)
end

native.internal("nil_selectors").guard("k8s", "Cluster",
  { "objects", "walk", "pods", "nodes", "workloads", "budgets", "watch" }, { "labels" })

module.fn { "quantity",
  params = { { "text", "any", '"250m", "1.5Gi", "129e6"; a number is returned as it is' } },
  returns = "number",
  returns_doc = "in the base unit, such as cores or bytes",
  raises = { "k8s.quantity" },
  doc = "Convert a quantity of CPU, memory or storage to a number",
  example = [[
local k8s = require "k8s"
print(k8s.quantity("250m"), k8s.quantity("1.5Gi") / 2 ^ 20)]],
  run = function(text)
    if type(text) == "number" then return text end
    local number = type(text) == "string" and native.internal("k8s/quantity").parse(text)
    return number or error(native.new_error("k8s.quantity",
      native.describe(text) .. ' is not a quantity such as "250m" or "1.5Gi"'), 0)
  end,
}
module.error("k8s.quantity", "the text is not a quantity of Kubernetes", 'for a size such as "1GiB", use ops.bytes')

return module.seal()
