-- What a node's document says, in a few words.
local native = ...

local dead_node = native.internal("k8s/dead_node")
local module = native.internal("k8s/records")

local node_status = {}

module.record("NodeStatus", "The state of a node", {
  { "name", "string", "its name", required = true },
  { "ready", "boolean", "true: the node is Ready", required = true },
  { "dead", "boolean", "true: its kubelet sends no heartbeat, which the cluster notices within a minute; else nil" },
  { "cordoned", "boolean", "true: it is unschedulable", required = true },
  { "address", "string", "its address in the cluster" },
  { "version", "string", "the version of its kubelet" },
  { "pressure", "string[]", "resources under pressure: \"memory\", \"disk\", \"pid\"", required = true },
  { "problem", "string", "why it is not ready, or nil" },
})

local PRESSURES = { MemoryPressure = "memory", DiskPressure = "disk", PIDPressure = "pid" }

function node_status.of(document)
  local status = document.status or {}
  local result = { name = document.metadata.name, ready = false, pressure = {},
    dead = dead_node.describe(document) and true,
    cordoned = document.spec ~= nil and document.spec.unschedulable == true,
    version = status.nodeInfo and status.nodeInfo.kubeletVersion, problem = "its kubelet has not reported a status" }
  for _, condition in ipairs(status.conditions or {}) do
    if condition.type == "Ready" then
      result.ready = condition.status == "True"
      result.problem = not result.ready and (condition.message or condition.reason or "not ready") or nil
    elseif PRESSURES[condition.type] and condition.status == "True" then
      result.pressure[#result.pressure + 1] = PRESSURES[condition.type]
    end
  end
  for _, address in ipairs(status.addresses or {}) do
    if address.type == "InternalIP" then result.address = result.address or address.address end
  end
  return result
end

return node_status
