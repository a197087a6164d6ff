-- The area "mysql": MySQL and MariaDB servers, alone or in replication groups.
local server, sessions = require "triage.checks.mysql.server", require "triage.checks.mysql.sessions"

---@type triage.Area
return {
  name = "mysql",
  applies = server.runs_on,
  checks = {
    -- The library mysql_ha is loaded only for a site that has such servers.
    { name = "mysql.status", site = function(hosts, report) require "triage.checks.mysql.status"(hosts, report) end },
    { name = "mysql.locks", host = server.check(sessions.locks) },
    { name = "mysql.transactions", host = server.check(sessions.transactions) },
    { name = "mysql.queries", host = server.check(sessions.queries), on_failure = server.check(sessions.running) },
    { name = "mysql.connections", host = server.check(sessions.connections) },
    { name = "mysql.auto_increment", host = server.check(require "triage.checks.mysql.auto_increment") },
  },
}
