-- What recordings, stubs and unfinished runs of earlier versions lack. See docs/internals/recordings.md.

---@type library.EarlierVersions
local earlier = {}

earlier.added_reads = {
  { file = "mysql_ha/lib/backups/alone.lua", mark = "none", "^$| = 1; open my $lock, " },
  { file = "mysql_ha/lib/backups/applier.lua", mark = "check", "'Com_stop_all_slaves'%)$" },
  { file = "mysql_ha/lib/backups/copy.lua", mark = "script_name", "|| echo many$", '^du %-sck "$1"%.backup%-' },
  { file = "mysql_ha/lib/backups/last_failure.lua", mark = "script_name", "|| echo archive failed$" },
  { file = "mysql_ha/lib/backups/room.lua", mark = "script_name", "%.part%*' %-mmin %+10$" },
  { file = "mysql_ha/lib/backups/spare.lua", mark = "script_name", "^echo the swap is checked$" },
  { file = "mysql_ha/lib/evidence/column_types.lua", mark = "sql", sender = "file", "^SELECT TABLE_SCHEMA AS db, " },
  { file = "mysql_ha/lib/seed/donors.lua", mark = "sql", sender = "file", "'Slave_skipped_errors'$", "exec_mode%)$'$" },
  { file = "mysql_ha/lib/evidence/drift.lua", mark = "check", sender = "callee", " AS utc_offsets, ",
    "^SELECT SUM%(SUM_ERROR_RAISED%)", "'Slave_skipped_errors'$" },
  { file = "mysql_ha/lib/evidence/log_order.lua", mark = "sql", sender = "file", "^SHOW BIN" },
  { file = "mysql_ha/lib/server/log_rotation.lua", mark = "check", sender = "file", "^SHOW BINARY LOGS$",
    "'expire_logs_days'%)$" },
  { file = "mysql_ha/lib/evidence/probe.lua", mark = "last_argument", sender = "file", "^true$" },
  { file = "mysql_ha/lib/salvage/replay_login.lua", mark = "sql",
    sender = "file", "^SHOW GRANTS$", "^SELECT @@socket " },
  { file = "mysql_ha/lib/server/scheduler.lua", mark = "last_argument", sender = "file", "^%-s$" },
  { file = "mysql_ha/lib/checks/timeouts.lua", mark = "sql", sender = "file", "'replica_net_timeout'%)$" },
  { file = "mysql_ha/lib/assumptions.lua", mark = "sql", sender = "file", "'Binlog Dump%%' AND USER = %?$" },
  { file = "mysql_ha/lib/checks/readiness.lua", mark = "sql", sender = "file", "'log_replica_updates'%)$" },
  { file = "mysql_ha/lib/evidence/errant.lua", mark = "sql", sender = "file", "^SHOW ", "^SELECT ", "^CHECKSUM " },
  { file = "mysql_ha/lib/login.lua", mark = "check", sender = "file", "'require_secure_transport'$",
    "^SHOW CREATE USER " },
  { file = "mysql_ha/lib/readers.lua", mark = "sql", sender = "file", "^SHOW REPLICAS$", "^SHOW SLAVE HOSTS$",
    "%.INNODB_TRX$", "^SHOW PROCESSLIST$" },
  { file = "mysql_ha/lib/salvage/skim.lua", mark = "none", "^use strict;\nmy %($path, $offset, $end, $checksum, " },
  { file = "mysql_ha/lib/seed/data.lua", mark = "sql", sender = "file", "table_name = 'filtered'$" },
  { file = "mysql_ha/lib/writes.lua", mark = "check", "^SELECT p%.ID AS id, p%.USER AS user, .*CONVERT_TZ%(UTC_",
    former = { "CONVERT_TZ%(UTC_TIMESTAMP%(%), '%+00:00', 'SYSTEM'%)", "NOW()" } },
  { file = "mysql_ha/rebuild.lua", mark = "sql", sender = "file", "<> @@GLOBAL%.gtid_slave_pos$" },
}

earlier.always_api_2 = { "mysql_ha.backup", "mysql_ha.recover", "mysql_ha.restore_test" }

---@param call test.Call
---@param is_from library.IsFrom
---@return library.DefaultAnswer?
function earlier.default_answer(call, is_from)
  if call.call == "Database:query" and is_from "mysql_ha/lib/evidence/" then return { empty = {} } end
  return nil
end

--- The functions whose reads are new in revision 3. Without that revision, they return nothing.
local OF_REVISION_3 = {
  ["mysql_ha.lib.seed.contents"] = { "add_details" },
  ["mysql_ha.lib.seed.rebuild_checks"] = { "contents", "lacking_for_dump" },
  ["mysql_ha.lib.checks.rehearsal"] = { "failure_of_run" },
  ["mysql_ha.lib.single"] = { "restart_warning" },
}

---@param name string
---@param module table
---@param revision integer?
function earlier.adapt_module(name, module, revision)
  if (revision or 1) >= 3 then return end
  for _, field in ipairs(OF_REVISION_3[name] or {}) do module[field] = function() end end
end

return earlier
