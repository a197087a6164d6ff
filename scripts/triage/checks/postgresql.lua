-- The area "postgresql": the servers of a host, read with their own psql.
local replication = require "triage.checks.postgresql.replication"
local servers, sessions = require "triage.checks.postgresql.servers", require "triage.checks.postgresql.sessions"

---@type triage.Area
return {
  name = "postgresql",
  applies = servers.run_on,
  checks = {
    { name = "postgresql.status", host = servers.status },
    { name = "postgresql.locks", host = servers.check(sessions.locks) },
    { name = "postgresql.connections", host = servers.check(sessions.connections) },
    { name = "postgresql.slots", host = servers.check(replication.slots) },
    { name = "postgresql.replication", host = servers.check(replication.streams) },
  },
}
