-- The area "logs": errors that are new, or much more frequent than before.
local clusters = require "triage.checks.kubernetes.clusters"
local containers, host_logs = require "triage.lib.logs.containers", require "triage.lib.logs.host_logs"

---@type triage.Area
return {
  name = "logs",
  applies = function(host) return host.reachable or containers.has_engine(host) end,
  without_hosts = function(site) return clusters.of(site)[1] ~= nil end,
  checks = {
    { name = "logs.host", host = host_logs.check, applies = host_logs.has_logs, after_requests = true,
      on_failure = host_logs.note_rare },
    { name = "logs.containers", host = containers.of_docker, applies = containers.has_engine, after_requests = true,
      on_failure = containers.note_rare },
    { name = "logs.pods", site = containers.of_clusters, applies = function() return false end },
  },
}
