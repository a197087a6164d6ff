-- The area "postgresql": the servers of a host, read with their own psql.
local datastores, replication = require "triage.lib.datastores", require "triage.checks.postgresql.replication"
local servers, sessions = require "triage.checks.postgresql.servers", require "triage.checks.postgresql.sessions"

---@type triage.Area
return {
  name = "postgresql",
  applies = servers.run_on,
  checks = {
    { name = "postgresql.status", host = datastores.status(servers) },
    { name = "postgresql.locks", host = datastores.check(servers, sessions.locks) },
    { name = "postgresql.connections", host = datastores.check(servers, sessions.connections) },
    { name = "postgresql.slots", host = datastores.check(servers, replication.slots) },
    { name = "postgresql.replication", host = datastores.check(servers, replication.streams) },
  },
}
