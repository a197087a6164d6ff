-- Container:stats: the figures of `docker stats`, on cgroup v1 and v2.
local native = ...

local module = native.internal("declare").module("docker", "Docker engines, their containers, images and networks")
local read_stats = native.hidden("docker")["Container:read_stats"]

module.record("ContainerStats",
  "Resource usage. A field is nil if the container is stopped or the engine lacks the counter", {
  { "memory", "integer", "bytes in use, without the inactive page cache" },
  { "memory_limit", "integer", "bytes; the machine's memory if there is no limit" },
  { "cpu_percent", "number", "CPU usage over about one second; 100 is one core" },
  { "processes", "integer", "processes and threads" },
  { "received", "integer", "bytes on all networks since its start" },
  { "sent", "integer", "bytes on all networks since its start" },
  { "disk_read", "integer", "bytes from all block devices since its start" },
  { "disk_written", "integer", "bytes to all block devices since its start" },
})

---@param value any
---@param name string?
---@param ... string
---@return number?
local function number_at(value, name, ...)
  if not name then return (type(value) == "number" or native.is_int64(value)) and native.float(value) or nil end
  return type(value) == "table" and number_at(value[name], ...) or nil
end

---@param stats table
---@return number?
local function cpu_percent(stats)
  local function growth(...)
    return (number_at(stats.cpu_stats, ...) or 0) - (number_at(stats.precpu_stats, ...) or 0)
  end
  local all, cores = growth("system_cpu_usage"), number_at(stats.cpu_stats, "online_cpus")
  return cores and all > 0 and growth("cpu_usage", "total_usage") / all * cores * 100 or nil
end

---@param stats table
---@param operation "read"|"write"
---@return number?
local function disk_bytes(stats, operation)
  local counters = type(stats.blkio_stats) == "table" and stats.blkio_stats.io_service_bytes_recursive
  if type(counters) ~= "table" then return nil end
  local sum
  for _, counter in ipairs(counters) do
    -- cgroup v1 says "Read", and v2 says "read".
    if counter.op:lower() == operation then sum = (sum or 0) + number_at(counter, "value") end
  end
  return sum
end

module.method("Container", { "stats",
  params = {},
  returns = "ContainerStats",
  waits = true,
  timeout = "60s",
  raises = { "docker.not_found" },
  doc = "Measure its memory, CPU, network and disk usage; takes a second or two",
  run = function(container)
    local stats = read_stats(container)
    local memory = stats.memory_stats
    local used = number_at(memory, "usage")
    local cache = number_at(memory, "stats", "total_inactive_file") or number_at(memory, "stats", "inactive_file") or 0
    local result = { memory = used and (cache < used and used - cache or used),
      memory_limit = number_at(memory, "limit"),
      cpu_percent = cpu_percent(stats), processes = number_at(stats.pids_stats, "current"),
      disk_read = disk_bytes(stats, "read"), disk_written = disk_bytes(stats, "write") }
    for _, network in pairs(type(stats.networks) == "table" and stats.networks or {}) do
      result.received = (result.received or 0) + number_at(network, "rx_bytes")
      result.sent = (result.sent or 0) + number_at(network, "tx_bytes")
    end
    return result
  end,
})

return {}
