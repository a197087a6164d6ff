-- Sets and removes the primary of a replica, in each server's dialect.
local native = ...

local default_timeout = native.internal("default_timeout")
local gtid = native.internal("mysql/gtid")
local relay_log = native.internal("mysql/relay_log")
local replication = native.internal("mysql/replication")
local route = native.internal("mysql/route")
local threads = native.internal("mysql/replica_threads")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")

-- The field, its type, its option of CHANGE MASTER, and its column of SHOW SLAVE STATUS.
local SETTINGS = {
  { "tls", "boolean", "SSL", "Master_SSL_Allowed" },
  { "verify", "boolean", "SSL_VERIFY_SERVER_CERT", "Master_SSL_Verify_Server_Cert" },
  { "ca", "string", "SSL_CA", "Master_SSL_CA_File" }, { "capath", "string", "SSL_CAPATH", "Master_SSL_CA_Path" },
  { "cert", "string", "SSL_CERT", "Master_SSL_Cert" }, { "key", "string", "SSL_KEY", "Master_SSL_Key" },
  { "crl", "string", "SSL_CRL", "Master_SSL_Crl" }, { "crlpath", "string", "SSL_CRLPATH", "Master_SSL_Crlpath" },
  { "cipher", "string", "SSL_CIPHER", "Master_SSL_Cipher" },
  { "tls_version", "string", "TLS_VERSION", "Master_TLS_Version" },
  { "connect_retry", "integer", "CONNECT_RETRY", "Connect_Retry" },
  { "retry_count", "integer", "RETRY_COUNT", "Master_Retry_Count" },
  { "heartbeat", "number", "HEARTBEAT_PERIOD", "Slave_heartbeat_period" },
  { "delay", "integer", "DELAY", "SQL_Delay" },
}
local fields = {}
for i, one in ipairs(SETTINGS) do fields[i] = { one[1], one[2], "MASTER_" .. one[3] } end
module.record("ReplicaSettings", "TLS, retries and delay of a replica; the files are on its host", fields)
module.record("Primary", "The address and account that a replica uses for its primary", {
  { "host", "string", "name or address", required = true },
  { "port", "integer", "its port", default = 3306 },
  { "user", "string", "the replication account", required = true },
  { "password", "secret", "its password", required = true },
  { "tls", "boolean", "whether to encrypt the connection; default: the replica's setting" },
  { "settings", "ReplicaSettings", "further options, as replica_settings returns them; `tls` has priority" },
})
local DISCARD = { "discard_relay_log", "boolean", "true: delete transactions that were received and not applied",
  default = false }
local TIMEOUT = { "timeout", "duration",
  "timeout of each statement, and of the wait for the applier; default: the connection's, or 60s" }
module.record("ResetReplicaOptions", "How to forget a primary", { DISCARD, TIMEOUT })
module.record("ReplicateOptions", "How to change the primary", {
  DISCARD,
  { "position", "string", "MariaDB: the GTIDs after which to continue (gtid_slave_pos); \"\" is the start of the "
    .. "primary's first binary log. A wrong position skips or repeats transactions" },
  TIMEOUT,
})
module.error("mysql.no_gtid", "the server does not use GTIDs, so its position on another primary is unknown",
  "set gtid_mode to ON, or name the binary log position with Database:execute")
module.error("mysql.diverged", "the server has transactions that its new primary lacks; nothing was changed",
  "save those transactions and seed the server from a dump, or pass the `position` after which it continues")

--- Returns the server, a function that sends a repeatable statement, and the status of the channels. The checks before
--- the first change share that status, because they run while no server takes writes. Refuses named channels, which
--- MySQL would reset too.
---@param db any
---@param options table
---@return table
---@return fun(sql: string, values: any[]?)
---@return table[]? statuses  nil: the server does not support the check
local function prepare(db, options)
  local server = replication.server_of(db, options)
  local statuses = replication.check_channels(db, server, options)
  for _, status in ipairs(statuses or replication.channels(db, options, server)) do
    if status.channel ~= "" then
      error(native.new_error("usage.argument",
        ("the server has the replication channel %q, and this function manages only"
        .. " the default channel; use Database:execute"):format(status.channel), { target = tostring(db) }), 0)
    end
  end
  return server, function(sql, values)
    db:execute(sql, values, default_timeout.keep_usual { repeatable = true, timeout = options.timeout })
  end, statuses
end

--- Stops replication, so that deleting the relay log loses nothing. An applier that somebody has stopped stays stopped:
--- the next transaction may be the DROP TABLE that the replica was saved from.
---@param db table
---@param server table
---@param options table
---@param statuses table[]? as just read
---@param is_elsewhere fun(gtids: string): boolean true if the new primary has these transactions
local function stop_without_loss(db, server, options, statuses, is_elsewhere)
  local wait, both = { timeout = options.timeout or 60, every = 0.05 }, { thread = "both", timeout = options.timeout }
  ---@param status table?
  ---@return string? description
  ---@return table status
  local function at_risk(status)
    if not status then return nil, {} end
    local unapplied, gtids = relay_log.unapplied(db, server, status, options)
    -- The question to the primary and the wait for the applier take time, so the stop has to read the status again.
    if unapplied then statuses = nil end
    return unapplied and not (gtids ~= "" and is_elsewhere(gtids)) and unapplied or nil, status
  end
  local unapplied, status = nil, {}
  if not replication.is_state_unknown() then unapplied, status = at_risk(statuses and statuses[1]) end
  if unapplied and options.discard_relay_log then
    native.warn(("%s: discards transactions that it has received and not applied (%s)"):format(tostring(db), unapplied))
  elseif unapplied and status.applier == "stopped" then
    local failure = status.applier_error
    relay_log.refuse(db, status, unapplied, failure and ("the applier failed: %s [%s]"):format(failure.message,
      tostring(failure.errno)) or "the applier is stopped")
  elseif unapplied and not native.is_plan() then
    local _, failure = native.globals.require("ops").try(function() return relay_log.wait(db, server, wait) end,
      { "wait.timeout", "mysql.replication_broken" })
    if failure then relay_log.refuse(db, status, unapplied, "the applier did not finish: " .. failure.message) end
  end
  local stopped = threads.stop(db, server, both, statuses)
  if options.discard_relay_log or native.is_plan() or not status.channel then return end
  -- The primary may have sent more until the stop.
  local was_applying = status.applier ~= "stopped"
  unapplied, status = at_risk(stopped or (replication.check_channels(db, server, options) or {})[1])
  if not unapplied then return end
  if not was_applying then relay_log.refuse(db, status, unapplied, "replication is stopped now") end
  relay_log.apply(db, server, wait)
  threads.stop(db, server, both)
end

--- Returns a function that queries the transactions of the new primary: on the script's own connection to it, or else
--- with the replication account. It returns nil and the reason if that fails.
---@param db table
---@param server table
---@param primary table
---@return fun(): string?, string?
local function history_reader(db, server, primary)
  local sql = server.mariadb and "SELECT CONCAT(@@GLOBAL.gtid_binlog_state, ',', @@GLOBAL.gtid_slave_pos) AS gtids"
    or "SELECT @@GLOBAL.gtid_executed AS gtids"
  local reason
  return function()
    if reason then return nil, reason end
    local function ask(other, timeout) return replication.check(other, sql, { timeout = timeout }) end
    local rows, failure = route.ask_open_primary(db, primary, ask), nil
    if not rows then rows, failure = route.ask_primary(db, primary, ask) end
    if rows then return rows[1].gtids end
    reason = failure and failure.message or "it does not support the query"
    return nil, reason
  end
end

--- RESET MASTER starts the numbers again and keeps gtid_slave_pos, which then hides what the server writes. That looks
--- the same as a server that has applied more than its new primary, so the caller has to decide.
---@param db table
---@param primary table
---@param positions {id: integer, applied: string, written: string}
---@param history_of_primary fun(): string?, string?
local function refuse_unknown_position(db, primary, positions, history_of_primary)
  local applied = gtid.by_domain(positions.applied)
  for domain, written in pairs(gtid.by_domain(positions.written)) do
    local last = applied[domain]
    local history = last and last.number >= written.number and last.gtid ~= written.gtid
      and written.origin == ("%s-%d"):format(domain, positions.id) and history_of_primary()
    if history and gtid.by_domain(history)[domain] and gtid.subtract(last.gtid, history) ~= "" then
      error(native.new_error("mysql.diverged", ("the server has applied %s, which %s:%d lacks; nothing was changed. If "
        .. "that is from before a RESET MASTER, pass `position = %q`, the end of its binary log. Otherwise choose a "
        .. "primary that has it"):format(last.gtid, primary.host, primary.port, positions.written),
        { target = tostring(db) }), 0)
    end
  end
end

--- MariaDB has two positions: gtid_slave_pos ends with what it has applied, gtid_current_pos with its own later
--- transactions. A former primary continues after its own. A replica's own statements are on no other server, and
--- continuing after them would skip transactions. Only the new primary can tell the two cases apart.
---@param db table
---@param primary table
---@param options table
---@param history_of_primary fun(): string?, string?
---@return boolean true: it continues after its own transactions
local function continues_after_own(db, primary, options, history_of_primary)
  if replication.is_state_unknown() then return true end
  local rows = replication.check(db, "SELECT @@GLOBAL.gtid_slave_pos AS applied, @@GLOBAL.gtid_current_pos AS own, "
    .. "@@GLOBAL.gtid_binlog_pos AS written, @@GLOBAL.server_id AS id", options)
  if not rows then return true end
  refuse_unknown_position(db, primary, rows[1], history_of_primary)
  local applied, later = gtid.by_domain(rows[1].applied), {}
  for domain, own in pairs(gtid.by_domain(rows[1].own)) do
    if not applied[domain] or applied[domain].gtid ~= own.gtid then later[domain] = own end
  end
  if not next(later) then return false end
  local history, reason = history_of_primary()
  local address, lacking = ("%s:%d"):format(primary.host, primary.port), {}
  -- The replication account often admits only the servers' network. A server that replicates from nowhere and has
  -- written since is then taken for a former primary.
  local channels = not history and replication.check_channels(db, { mariadb = true }, options)
  if channels and not channels[1] then
    native.warn(("%s: continues after %s, as a former primary. %s could not be queried to confirm that (%s); for a"
      .. " former replica, pass %q as `position`"):format(tostring(db), rows[1].own, address, reason, rows[1].applied))
    return true
  end
  for domain, own in pairs(later) do
    local known = gtid.parse(history or "")[own.origin]
    local shared = known and known[1].last or 0
    -- A domain that the primary does not know has nothing to skip.
    local is_safe = history and (shared >= own.number or not gtid.by_domain(history)[domain])
      or not history and not applied[domain]
    if not is_safe and history and shared >= (applied[domain] and applied[domain].number + 1 or 0) then
      error(native.new_error("mysql.diverged", ("the server has written transactions up to %s, and %s has %s; nothing "
        .. "was changed. Save them and seed the server from a dump, or pass the `position` after which it continues")
        :format(own.gtid, address, known and ("them only up to %s-%d"):format(own.origin, shared) or "none of them"),
        { target = tostring(db) }), 0)
    end
    if not is_safe then lacking[#lacking + 1] = own.gtid end
  end
  if #lacking == 0 then return true end
  native.warn(("%s: continues after %s, the last transaction that it has applied. It has also written %s itself, %s")
    :format(tostring(db), rows[1].applied, gtid.union(table.concat(lacking, ",")), history
      and "which " .. address .. " lacks"
      or ("and %s could not be queried for that (%s). For a former primary, pass it as `position`")
      :format(address, reason)))
  return false
end

--- A replica that was set up by file and position has no GTID position before its first transaction. It would fetch
--- all binary logs again.
---@param db table
---@param server table
---@param status table?
local function refuse_without_position(db, server, status)
  if replication.is_state_unknown() or not status then return end
  if status.uses_gtid or status.applied_gtid or status.applied.file == "" then return end
  error(native.new_error("mysql.no_gtid", ("the replica is at %s:%s and has no GTID position; nothing was changed. %s")
    :format(status.applied.file, tostring(status.applied.position), server.mariadb
      and "Pass the `position` that BINLOG_GTID_POS() gives for it on the primary" or "Set gtid_purged first"),
    { target = tostring(db) }), 0)
end

---@param server table
---@param primary table
---@return string sql
---@return any[] values
local function change_statement(server, primary)
  local values = { primary.host, primary.port, primary.user, primary.password }
  local sql = "CHANGE MASTER TO MASTER_HOST = ?, MASTER_PORT = ?, MASTER_USER = ?, MASTER_PASSWORD = ?, "
    .. (server.mariadb and "MASTER_USE_GTID = slave_pos" or "MASTER_AUTO_POSITION = 1")
  if primary.tls ~= nil then sql = sql .. ", MASTER_SSL = " .. (primary.tls and 1 or 0) end
  for _, one in ipairs(primary.settings and SETTINGS or {}) do
    local value = primary.settings[one[1]]
    if type(value) == "string" then
      sql, values[#values + 1] = ("%s, MASTER_%s = ?"):format(sql, one[3]), value
    elseif value ~= nil and (one[1] ~= "tls" or primary.tls == nil) then
      sql = ("%s, MASTER_%s = %.14g"):format(sql, one[3], value == true and 1 or value or 0)
    end
  end
  -- caching_sha2_password needs the key on a connection without TLS.
  if not server.mariadb and server.number >= 80004 then sql = sql .. ", GET_MASTER_PUBLIC_KEY = 1" end
  if not server.mariadb and server.number >= 80023 then
    sql = sql:gsub("MASTER TO", "REPLICATION SOURCE TO"):gsub("MASTER_", "SOURCE_")
  end
  return sql, values
end

replication.add_method { "replica_settings",
  params = { { "options", "CallOptions?", "how long to wait" } },
  returns = "ReplicaSettings?", returns_doc = "nil: the server has no default channel",
  waits = true, raises = { "mysql.access", "mysql.unreachable" },
  doc = "Query the TLS options, retries and delay of a replica. reset_replica forgets them, and a former primary has "
    .. "none; pass them to replicate_from. Only MariaDB reports the heartbeat. `delay` is nil unless the replica is "
    .. "delayed; remove it from settings that are for another server",
  run = function(db, options)
    local sql = replication.status_statement(replication.server_of(db, options))
    for _, row in ipairs(db:query(sql, nil, replication.limit(options))) do
      local columns, settings = {}, {}
      for name, value in pairs(row) do columns[name:gsub("^Source_", "Master_")] = value end
      for _, one in ipairs(SETTINGS) do
        local value = columns[one[4]]
        if value ~= nil and value ~= "" then
          settings[one[1]] = one[2] == "boolean" and value == "Yes"
          if one[2] ~= "boolean" then settings[one[1]] = one[2] == "string" and value or tonumber(value) end
        end
      end
      if settings.delay == 0 then settings.delay = nil end
      -- Some versions of MariaDB show the CA in the columns of the revocation lists.
      if settings.crl == settings.ca then settings.crl = nil end
      if settings.crlpath == settings.capath then settings.crlpath = nil end
      if (columns.Channel_Name or columns.Connection_name or "") == "" then return settings end
    end
    return nil
  end,
}

replication.add_method { "replicate_from",
  params = { { "primary", "Primary", "address and account" },
    { "options", "ReplicateOptions?", "position and timeout" } },
  effect = "change", repeatable = true, waits = true,
  raises = { "mysql.unapplied", "mysql.diverged", "mysql.no_gtid", "mysql.access", "mysql.statement",
    "mysql.unreachable" },
  doc = "Point the server at a primary (CHANGE MASTER) and start replication. It continues by GTID after the last "
    .. "transaction that it has applied; a former primary, after the last one that it has written. It waits for "
    .. "unapplied transactions that the new primary lacks, and refuses if the applier is stopped. To find these cases, "
    .. "opshost may query the primary: on a connection that the script has to it, or else with the replication "
    .. "account. Check the result with replica_status",
  run = function(db, primary, options)
    local server, send, statuses = prepare(db, options)
    local mode = not server.mariadb
      and db:one("SELECT @@GLOBAL.gtid_mode AS mode", nil, replication.limit(options)).mode
    if mode and mode ~= "ON" then
      error(native.new_error("mysql.no_gtid", "gtid_mode is " .. mode .. "; nothing was changed",
        { target = tostring(db) }), 0)
    end
    if options.position and not server.mariadb then
      error(native.new_error("usage.argument", "`position` is for MariaDB; MySQL requests the transactions that are "
        .. "missing from gtid_executed", { target = tostring(db) }), 0)
    end
    local history_of_primary, after_own = history_reader(db, server, primary), false
    if options.position then
      if not native.is_unknown(options.position) then gtid.subtract("0-0-0", options.position) end
    else
      refuse_without_position(db, server, statuses and statuses[1])
      after_own = server.mariadb and continues_after_own(db, primary, options, history_of_primary)
    end
    -- The primary may have been slow to answer, and a replica goes on receiving meanwhile.
    if server.mariadb and statuses and statuses[1] then statuses = replication.check_channels(db, server, options) end
    stop_without_loss(db, server, options, statuses, function(gtids)
      local history = history_of_primary()
      return history ~= nil and gtid.subtract(gtids, history) == ""
    end)
    if options.position then send("SET GLOBAL gtid_slave_pos = ?", { options.position }) end
    if after_own then send("SET GLOBAL gtid_slave_pos = @@gtid_current_pos") end
    send(change_statement(server, primary))
    send(replication.thread_statement(server, "START", "both"))
  end,
}

replication.add_method { "reset_replica",
  params = { { "options", "ResetReplicaOptions?", "relay log and timeout" } },
  effect = "change", repeatable = true, waits = true,
  raises = { "mysql.unapplied", "mysql.access", "mysql.statement", "mysql.unreachable" },
  doc = "Stop replication and forget the primary (RESET REPLICA ALL). It first waits until the replica has applied "
    .. "what it has received, and refuses if the applier is stopped before that",
  run = function(db, options)
    local server, send, statuses = prepare(db, options)
    stop_without_loss(db, server, options, statuses, function() return false end)
    send(replication.says_replica(server) and "RESET REPLICA ALL" or "RESET SLAVE ALL")
  end,
}

return {}
