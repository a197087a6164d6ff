-- Differing variables and skipped errors: how they are named, and how they rank a server.
local drift, merge = require "mysql_ha.lib.decision.drift", require("ops.table").merge
local t, topology = require "testing", require "mysql_ha.lib.decision.topology"

local USUAL = { time_zone = "SYSTEM/UTC", utc_offsets = "0,0", sql_mode = "STRICT_TRANS_TABLES,NO_ZERO_DATE",
  collation_server = "utf8mb4_general_ci", sync_binlog = "1", innodb_flush_log_at_trx_commit = "1",
  max_connections = "1000", slave_skip_errors = "OFF", slave_exec_mode = "STRICT" }
local DEAD, NONE = "dead", { differences = {}, weight = 0 }

--- The drift of db2. Each server is DEAD, or has its unusual variables, its `version` and its `skipped` errors.
local function of_db2(servers, settings)
  local members = {}
  for i, own in ipairs(servers) do
    members[i] = own == DEAD and { name = "db" .. i, state = "down" } or { name = "db" .. i, state = "up",
      version = own.version or "10.11.6", skipped_errors = own.skipped, variables = merge(USUAL, own) }
  end
  return drift.of(topology.of({ members = members }, settings or {}), members[2], members[1])
end

t.test("each difference from the primary is named", function()
  t.equal(of_db2 { {}, {}, { max_connections = "5000" } }, NONE)
  t.equal(of_db2 { {}, { time_zone = "+08:00", utc_offsets = "480,480", sql_mode = "ANSI_QUOTES,NO_ZERO_DATE",
    sync_binlog = "1000", max_connections = "20" } }, { weight = 13, differences = {
    "db2 has time_zone=+08:00 (db1 has SYSTEM/UTC)",
    "db2 has another sql_mode than db1 (with ANSI_QUOTES; without STRICT_TRANS_TABLES)",
    "db2 has sync_binlog=1000 (db1 has 1)", "db2 has max_connections=20 (db1 has 1000)" } })
end)

t.test("a better value, or another name of the same time zone, is no difference", function()
  t.equal(of_db2 { { sync_binlog = "0", innodb_flush_log_at_trx_commit = "0" }, { sync_binlog = "1000",
    innodb_flush_log_at_trx_commit = "2", max_connections = "2000", time_zone = "+00:00" } }, NONE)
end)

t.test("a lossless site prefers durable commits even if its primary lacks them", function()
  local servers = { { sync_binlog = "0" }, { sync_binlog = "0" }, {} }
  t.equal(of_db2(servers), NONE)
  t.equal(of_db2(servers, { lossless = true }).differences, { "db2 has sync_binlog=0 (db3 has 1)" })
end)

t.test("only a counted error is damage, and the setting alone outweighs all other differences", function()
  t.equal(of_db2 { {}, { slave_skip_errors = "1062", skipped = 3 } }, { differences = {}, weight = 100,
    damage = "db2 has skipped 3 errors (slave_skip_errors=1062), so its rows may differ" })
  t.equal(of_db2 { DEAD, { replica_exec_mode = "IDEMPOTENT", skipped = 0 } },
    { differences = { "db2 ignores replication errors (replica_exec_mode=IDEMPOTENT)" }, weight = 100 })
end)

t.test("without the primary, the majority counts, and a tie is only named", function()
  local odd = { collation_server = "latin1_swedish_ci" }
  local named = { "db2 has collation_server=latin1_swedish_ci (db3 has utf8mb4_general_ci)" }
  t.equal(of_db2 { DEAD, odd, {} }, { differences = named, weight = 0 })
  t.equal(of_db2 { DEAD, odd, {}, {} }, { differences = named, weight = 4 })
  t.equal(of_db2 { DEAD, odd, {}, odd }, NONE)
end)

t.test("the watcher's last poll replaces a dead primary", function()
  local poll = { name = "db1", version = "10.11.6", variables = USUAL }
  local odd = merge(USUAL, { collation_server = "latin1_swedish_ci", max_connections = "5000" })
  local members = { { name = "db1", state = "down", last_poll = poll } }
  for i, variables in ipairs { odd, odd, USUAL } do
    members[i + 1] = { name = "db" .. i + 1, state = "up", version = "10.11.6", variables = variables }
  end
  local view = topology.of({ members = members }, {})
  t.equal(drift.of(view, members[4], members[1]), NONE)
  t.equal(drift.of(view, members[2], members[1]),
    { weight = 4, differences = { "db2 has collation_server=latin1_swedish_ci (db1 has utf8mb4_general_ci)" } })
end)

t.test("without the primary, the smaller limit and the weaker durability are worse", function()
  local weak = { max_connections = "20", innodb_flush_log_at_trx_commit = "2" }
  t.equal(of_db2({ DEAD, weak, {} }).weight, 5)
  t.equal(of_db2 { DEAD, {}, weak }, NONE)
  t.equal(of_db2 { DEAD, weak, weak }, NONE)
end)

t.test("the defaults of another release series are named, and do not rank", function()
  t.equal(of_db2 { {}, { version = "11.8.2", sql_mode = "STRICT_TRANS_TABLES" } },
    { differences = { "db2 has another sql_mode than db1 (without NO_ZERO_DATE)" }, weight = 0 })
  t.equal(of_db2({ {}, { version = "11.8.2", time_zone = "+08:00", utc_offsets = "480,480" } }).weight, 4)
end)

t.test("missing facts give no difference", function()
  local members = { { name = "db1", state = "up", variables = USUAL }, { name = "db2", state = "up" },
    { name = "db3", state = "up", variables = {} } }
  local view = topology.of({ members = members }, {})
  for _, member in ipairs(members) do t.equal(drift.of(view, member, members[2]), NONE) end
end)
