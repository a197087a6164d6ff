-- Reads the facts that drift.lua compares. Only the query of MySQL's error counts needs a privilege.
local ops, version = require "ops", require "ops.version"
local drift, settings = require "mysql_ha.lib.decision.drift", require("mysql_ha.library").settings

local drift_evidence = {}

local COMMON = { "time_zone", "system_time_zone", "sql_mode", "collation_server", "autocommit",
  "lower_case_table_names", "explicit_defaults_for_timestamp", "sync_binlog", "innodb_flush_log_at_trx_commit",
  "max_connections", "max_allowed_packet", "wait_timeout", "binlog_format" }

-- Names do not show whether two time zones are equal: SYSTEM may be any. Their offsets in winter and summer do.
local OFFSET = "TIMESTAMPDIFF(MINUTE, MAKEDATE(YEAR(UTC_DATE()), DAY), "
  .. "CONVERT_TZ(MAKEDATE(YEAR(UTC_DATE()), DAY), '+00:00', @@GLOBAL.time_zone))"
local OFFSETS = ("CONCAT(%s, ',', %s) AS utc_offsets"):format(OFFSET:gsub("DAY", "15"), (OFFSET:gsub("DAY", "196")))

-- The errors that mean a lost change: an unknown column or table, a missing or duplicate row, a foreign key.
local OF_ROWS = { "1032", "1054", "1062", "1146", "1451", "1452" }

---@param release string  as VERSION() has it
---@return string
local function statement_for(release)
  local is_mariadb, number = release:find("MariaDB", 1, true), release:match("^[%d.]*%d")
  local prefix = not is_mariadb and version.compare(number, "8.0.26") >= 0 and "replica" or "slave"
  local isolation = version.compare(number, is_mariadb and "11.1" or "5.7.20") >= 0 and "transaction" or "tx"
  local columns = { OFFSETS, ("@@GLOBAL.%s_isolation AS transaction_isolation"):format(isolation) }
  for _, name in ipairs { prefix .. "_skip_errors", prefix .. "_exec_mode", unpack(COMMON) } do
    columns[#columns + 1] = ("@@GLOBAL.%s AS %s"):format(name, name)
  end
  return "SELECT " .. table.concat(columns, ", ")
end

--- MySQL has no counter of skipped errors. But its applier runs without an account, and an error of the skip list that
--- such a thread has raised was skipped. In a logged statement, INSERT IGNORE raises these errors too.
---@param query mysql_ha.Query
---@param variables table<string, string>
---@param skipped string  the skip list
---@return integer?
local function skipped_by_mysql(query, variables, skipped)
  local numbers = {}
  for _, number in ipairs(OF_ROWS) do
    if skipped:upper() == "ALL" or ("," .. skipped .. ","):find("," .. number .. ",", 1, true) then
      numbers[#numbers + 1] = number
    end
  end
  if not numbers[1] or variables.binlog_format ~= "ROW" then return nil end
  local rows = query(("SELECT SUM(SUM_ERROR_RAISED) AS Value FROM performance_schema.events_errors_summary_by_account_"
    .. "by_error WHERE USER IS NULL AND ERROR_NUMBER IN (%s)"):format(table.concat(numbers, ", ")), true)
  return rows and rows[1] and tonumber(rows[1].Value)
end

--- Adds `variables` and `skipped_errors` to a member, as far as the server reports them.
---@param query mysql_ha.Query
---@param member mysql_ha.Member
function drift_evidence.read(query, member)
  local row, variables = (query(statement_for(member.version), true) or {})[1], {}
  if not row then return end
  for _, name in ipairs(row.columns) do variables[name] = row[name] ~= nil and tostring(row[name]) or nil end
  if variables.time_zone == "SYSTEM" then variables.time_zone = "SYSTEM/" .. variables.system_time_zone end
  variables.collation_server = variables.collation_server:gsub("^utf8_", "utf8mb3_")
  member.variables = variables
  -- Only a restart changes the skip list, and that resets the counts too.
  local skipped = variables.replica_skip_errors or variables.slave_skip_errors or ""
  if skipped == "" or skipped == "OFF" then return end
  if member.version:find("MariaDB", 1, true) then
    local counter = (query("SHOW GLOBAL STATUS LIKE 'Slave_skipped_errors'", true) or {})[1]
    member.skipped_errors = counter and tonumber(counter.Value)
  else
    member.skipped_errors = skipped_by_mysql(query, variables, skipped)
  end
end

--- drift.damage of one server, for a caller without the facts of the group.
---@param server mysql_ha.Server
---@param release string  its version
---@return string?
function drift_evidence.damage(server, release)
  ---@type table
  local member = { name = server.name, version = release }
  drift_evidence.read(function(sql)
    -- MySQL 5.7 lacks the table of errors, and an account may lack the privilege for it.
    return (ops.try(function() return server.db:query(sql, nil, { timeout = settings.times.query }) end,
      { "mysql.access", "mysql.unknown_table" }))
  end, member)
  return drift.damage(member)
end

return drift_evidence
