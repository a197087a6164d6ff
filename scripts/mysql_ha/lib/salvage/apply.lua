-- Applies saved transactions with their GTIDs. The SQL is made again from the saved events, without the transactions
-- that the server has by now: MariaDB would apply those twice.
local here, mysql, ops = require "local", require "mysql", require "ops"
local errors, files = require "mysql_ha.lib.salvage.errors", require "mysql_ha.lib.salvage.files"
local reader, sets = require "mysql_ha.lib.salvage.reader", require "mysql_ha.lib.salvage.sets"
local writer = require "mysql_ha.lib.salvage.writer"
local times = require("mysql_ha.library").settings.times

-- The session that replays holds this lock. Its client may outlive an opshost that was killed, and a resume would then
-- apply the same transactions a second time.
local LOCK = "'opshost_salvage'"
local UNKNOWN_THREAD, LARGEST_PACKET = 1094, 2 ^ 30
local FAILURES = { "mysql.*", "ssh.*", "local.*" }
local AGAIN = { repeatable = true }

--- Executes a statement that uses @value. A saved plan compares statements, and only the run knows the value.
---@param server mysql_ha.Server
---@param statement string
---@param value string|number
local function execute_with(server, statement, value)
  server.db:session(function(session)
    session:query("SELECT @value := ?", { value })
    session:execute(statement, nil, AGAIN)
  end)
end

--- Kills the session of a replay, and waits until it has committed or rolled back.
---@param server mysql_ha.Server
---@param is_run boolean
local function end_replay(server, is_run)
  server.db:session(function(session)
    session:execute("SET @kill = IFNULL(CONCAT('KILL ', IS_USED_LOCK(" .. LOCK .. ")), 'DO 0')", nil, AGAIN)
    session:execute("PREPARE end_replay FROM @kill", nil, AGAIN)
    local _, failure = ops.try(function() return session:execute("EXECUTE end_replay", nil, AGAIN) end,
      { "mysql.statement" })
    if failure and failure.detail.errno ~= UNKNOWN_THREAD then error(failure, 0) end
  end)
  if not is_run then return end
  errors.within(times.statement, "the rollback of a saved transaction on " .. server.name, function()
    ops.wait_until(function() return server:value("IS_FREE_LOCK(" .. LOCK .. ")") == 1 end,
      { timeout = 2 * times.statement, every = "20ms" })
  end)
end

---@class mysql_ha.Replay
---@field all mysql_ha.Ranges  the transactions of the file
---@field last table<string, string>  MariaDB: the last GTID that is sent, by domain
---@field has_rows boolean?
---@field obstacle string?  the GTID before which the replay has to end

--- The first statements of a replay. Setting sql_log_bin to a text fails, and the error shows that text.
---@param packet integer  the server's max_allowed_packet; a session keeps the value from its start
---@param logged string?  MariaDB's gtid_binlog_pos when the transactions were chosen
---@param replay mysql_ha.Replay
---@return string
local function prelude(packet, logged, replay)
  local lines = { ("SET GLOBAL max_allowed_packet = %d"):format(packet), "SET autocommit = 1, completion_type = 0",
    "SET sql_log_bin = IF(GET_LOCK(" .. LOCK .. ", 0), 'ON', 'another session applies saved transactions')" }
  if logged then
    -- A commit since the transactions were chosen may be one of them, and MariaDB would apply it twice.
    lines[#lines + 1] = ("SET sql_log_bin = IF(@@GLOBAL.gtid_binlog_pos = '%s', 'ON', "
      .. "'the server has committed something meanwhile')"):format(logged)
    -- In another format than its source's, MariaDB may log a transaction as two, or not at all.
    lines[#lines + 1] = "SET max_statement_time = 0, binlog_format = " .. (replay.has_rows and "MIXED" or "STATEMENT")
    lines[#lines + 1] = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"
  end
  return table.concat(lines, ";\n") .. ";\n"
end

---@param path string
---@param keeps fun(origin: string, number: integer): boolean
---@param each fun(transaction: mysql_ha.Transaction)
local function read(path, keeps, each)
  local scan = reader.scan({ kind = "copy", keeps = keeps, each = each },
    { machine = files.HERE, path = path, size = here.stat(path).size })
  if scan.problem or scan.is_torn then
    errors.raise("mysql.dump", ("%s %s; save the transactions again"):format(path, scan.problem or "is truncated"))
  end
end

--- Writes the SQL for the transactions that the server lacks.
---@param server mysql_ha.Server
---@param path string  of the events
---@param sql string
---@param packet integer
---@param replay mysql_ha.Replay
local function prepare(server, path, sql, packet, replay)
  read(path, function() return false end, function(transaction)
    sets.add(replay.all, transaction.origin, transaction.number, transaction.number)
    replay.has_rows = replay.has_rows or transaction.has_rows
  end)
  writer.append(sql, prelude(packet, server:is_mariadb() and server:value "@@GLOBAL.gtid_binlog_pos" or nil, replay))
  local executed, output = sets.parse(server:executed()), writer.open(server, sql)
  read(path, function(origin, number) return not replay.obstacle and not sets.contains(executed, origin, number) end,
    function(transaction)
      if not transaction.events then return end
      local gtid = ("%s-%d"):format(transaction.origin, transaction.number)
      -- Only an applier commits the table and the rows of CREATE TABLE ... SELECT together. In a session the rows would
      -- take the GTID of the next transaction.
      if transaction.has_ddl and transaction.has_rows then
        replay.obstacle = gtid
        return
      end
      replay.last[sets.domain(transaction.origin) or ""] = gtid
      output:add(transaction)
    end)
  output:flush()
end

--- The gtid_slave_pos that includes the replayed transactions. MariaDB advances it only for its applier, so as a
--- replica the server would fetch them again, and apply them twice.
---@param server mysql_ha.Server
---@param replay mysql_ha.Replay
---@param is_complete boolean  also a transaction that has logged nothing was applied
---@return string
local function position_after(server, replay, is_complete)
  local now = server.db:one("SELECT @@GLOBAL.gtid_slave_pos AS applied, @@GLOBAL.gtid_binlog_pos AS logged, "
    .. "@@GLOBAL.gtid_current_pos AS latest, @@GLOBAL.gtid_strict_mode AS is_strict, @@server_id AS id")
  local by_domain, parts = {}, {}
  -- Strict mode refuses a position before the server's own transactions.
  for gtid, domain in (now.is_strict == 1 and now.latest or now.applied):gmatch("((%d+)%-%d+%-%d+)") do
    by_domain[domain] = gtid
  end
  local applied = sets.parse(now.applied)
  for gtid, origin, domain, id, digits in now.logged:gmatch("(((%d+)%-(%d+))%-(%d+))") do
    local number = tonumber(digits) or 0
    -- An interrupted run may have applied another file.
    local is_later = tonumber(id) ~= tonumber(now.id)
      and number > (tonumber((by_domain[domain] or ""):match("%d+$")) or 0)
    if is_later or sets.contains(replay.all, origin, number) and not sets.contains(applied, origin, number) then
      by_domain[domain] = gtid
    end
  end
  for domain, gtid in pairs(is_complete and replay.last or {}) do by_domain[domain] = gtid end
  for _, gtid in pairs(by_domain) do parts[#parts + 1] = gtid end
  return table.concat(parts, ",")
end

--- Applies what `save` has written to `path`, and leaves both replication threads stopped. Call it in a repeatable
--- step, after the server has applied its relay log, and without super_read_only.
---@param server mysql_ha.Server
---@param options {path: string, timeout: number, db: mysql.Database?}  db: another login, for the replay itself
return function(server, options)
  local folder, replay = options.path .. ".part", { all = {}, last = {} }
  local is_run, sql = writer.make_folder(folder), folder .. "/replay.sql"
  local packet = tonumber(server:value "@@GLOBAL.max_allowed_packet") or LARGEST_PACKET
  local _, failure = ops.try(function()
    return errors.within(options.timeout, ("applying %s on %s"):format(options.path, server.name), function()
      -- MySQL's applier owns the GTID of half a transaction, and MariaDB sets no position while its applier runs.
      if server.db:replica_status() then server.db:stop_replica { timeout = times.statement } end
      end_replay(server, is_run)
      if is_run then prepare(server, options.path .. ".binlog", sql, packet, replay) end
      -- All rows of a statement are sent as one BINLOG statement.
      local is_large = is_run and here.stat(sql).size > packet
      execute_with(server, "SET GLOBAL max_allowed_packet = @value", is_large and LARGEST_PACKET or packet)
      mysql.replay(options.db or server.db, sql, { repeatable = true, plannable = options.db and true })
    end)
  end, FAILURES)
  local _, late = ops.try(function()
    end_replay(server, is_run)
    execute_with(server, "SET GLOBAL max_allowed_packet = @value", packet)
    if server:is_mariadb() then
      execute_with(server, "SET GLOBAL gtid_slave_pos = @value", position_after(server, replay, not failure))
    end
  end, FAILURES)
  writer.remove_folder(folder)
  if failure and late then failure.message = failure.message .. ". The clean-up failed too: " .. late.message end
  if failure or late then error(failure or late, 0) end
  if replay.obstacle then
    errors.raise("mysql.restore", ("%s lacks the transactions of %s from %s on: MariaDB cannot replay a CREATE TABLE "
      .. "... SELECT under one GTID"):format(server.name, options.path, replay.obstacle))
  end
  local lacking = is_run and mysql.gtid_subtract(sets.text(replay.all), server:executed()) or ""
  if lacking ~= "" then
    errors.raise("mysql.restore", ("%s lacks %s after the replay of %s"):format(server.name, lacking, options.path))
  end
end
