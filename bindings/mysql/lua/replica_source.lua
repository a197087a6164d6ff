-- Sets and removes the primary of a replica, in each server's dialect.
local native = ...

local replication = native.internal("mysql/replication")

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")

module.record("Primary", "The address and account that a replica uses for its primary", {
  { "host", "string", "name or address", required = true },
  { "port", "integer", "its port", default = 3306 },
  { "user", "string", "the replication account", required = true },
  { "password", "secret", "its password", required = true },
  { "tls", "boolean", "whether to encrypt the connection; default: the replica's setting" },
})
module.error("mysql.no_gtid", "the server does not use GTIDs, so its position on another primary is unknown",
  "set gtid_mode to ON, or name the binary log position with Database:execute")

--- Returns the server, and a function that sends a repeatable statement. Refuses named channels, which MySQL would
--- reset too.
---@param db any
---@param options table
---@return table
---@return fun(sql: string, values: any[]?)
local function prepare(db, options)
  for _, status in ipairs(replication.channels(db, options)) do
    if status.channel ~= "" then
      error(native.new_error("usage.argument",
        ("the server has the replication channel %q, and this function manages only"
        .. " the default channel; use Database:execute"):format(status.channel), { target = tostring(db) }), 0)
    end
  end
  return replication.server_of(db, options), function(sql, values)
    db:execute(sql, values, { repeatable = true, timeout = options.timeout })
  end
end

replication.add_method { "replicate_from",
  params = { { "primary", "Primary", "address and account" }, { "options", "CallOptions?", "how long to wait" } },
  effect = "change", repeatable = true, waits = true,
  raises = { "mysql.no_gtid", "mysql.access", "mysql.statement", "mysql.unreachable" },
  doc = "Point the server at a primary (CHANGE MASTER) and start replication. It continues by GTID after the last "
    .. "transaction that it has applied or written. Unapplied relay logs are discarded. Check the result with "
    .. "replica_status",
  run = function(db, primary, options)
    local server, send = prepare(db, options)
    local mode = not server.mariadb
      and db:one("SELECT @@GLOBAL.gtid_mode AS mode", nil, replication.limit(options)).mode
    if mode and mode ~= "ON" then
      error(native.new_error("mysql.no_gtid", "gtid_mode is " .. mode .. "; nothing was changed",
        { target = tostring(db) }), 0)
    end
    local sql = "CHANGE MASTER TO MASTER_HOST = ?, MASTER_PORT = ?, MASTER_USER = ?, MASTER_PASSWORD = ?, "
      .. (server.mariadb and "MASTER_USE_GTID = slave_pos" or "MASTER_AUTO_POSITION = 1")
    if primary.tls ~= nil then sql = sql .. ", MASTER_SSL = " .. (primary.tls and 1 or 0) end
    -- caching_sha2_password needs the key on a connection without TLS.
    if not server.mariadb and server.number >= 80004 then sql = sql .. ", GET_MASTER_PUBLIC_KEY = 1" end
    if not server.mariadb and server.number >= 80023 then
      sql = sql:gsub("MASTER TO", "REPLICATION SOURCE TO"):gsub("MASTER_", "SOURCE_")
    end
    db:stop_replica(replication.limit(options))
    -- A former primary has its own transactions only in its binary log.
    if server.mariadb then send("SET GLOBAL gtid_slave_pos = @@gtid_current_pos") end
    send(sql, { primary.host, primary.port, primary.user, primary.password })
    db:start_replica(replication.limit(options))
  end,
}

replication.add_method { "reset_replica",
  params = { { "options", "CallOptions?", "how long to wait" } },
  effect = "change", repeatable = true, waits = true,
  raises = { "mysql.access", "mysql.statement", "mysql.unreachable" },
  doc = "Stop replication and forget the primary (RESET REPLICA ALL). Unapplied relay logs are discarded, so call"
    .. " wait_caught_up first",
  run = function(db, options)
    local server, send = prepare(db, options)
    db:stop_replica(replication.limit(options))
    send(replication.says_replica(server) and "RESET REPLICA ALL" or "RESET SLAVE ALL")
  end,
}

return {}
