-- The login that applies saved transactions. A log has DDL as statements, and with binlog_format = MIXED, the default
-- of MariaDB, most other changes too. A statement needs the privileges of the account that replays it, which an account
-- with the least privileges lacks. Then the database's root applies them, if root on the host can log in as that.
local list, mysql, ops = require "ops.list", require "mysql", require "ops"
local times = require("mysql_ha.library").settings.times

local replay_login = {}

--- What ordinary statements need, on all databases.
replay_login.PRIVILEGES = { "SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "INDEX", "EXECUTE",
  "CREATE TEMPORARY TABLES", "CREATE VIEW", "CREATE ROUTINE", "ALTER ROUTINE", "TRIGGER" }

--- The errors for a missing privilege: on a database, an account, a table, a column, the server, a routine.
local DENIED = { "1044", "1045", "1142", "1143", "1227", "1370", "1410" }

---@param db mysql.Database
---@param sql string
---@return table[]
local function query(db, sql) return db:query(sql, nil, { timeout = times.query }) end

---@param db mysql.Database
---@return boolean?  nil: unknown
local function can_run_statements(db)
  local rows, held = query(db, "SHOW GRANTS"), ", "
  for _, row in ipairs(rows) do
    held = held .. (row[row.columns[1]]:match("^GRANT (.-) ON %*%.%* TO ") or ""):gsub(", *", ", ") .. ", "
  end
  if not rows[1] then return nil end
  return held:find(", ALL PRIVILEGES, ", 1, true) ~= nil or not list.filter(replay_login.PRIVILEGES, function(name)
    return not held:find(", " .. name .. ", ", 1, true)
  end)[1]
end

--- A connection as root, through the server's socket. The caller closes it.
---@param server mysql_ha.Server
---@param socket string
---@return mysql.Database
function replay_login.as_root(server, socket)
  return mysql.connect { via = server:host(), socket = socket, socket_user = "root", user = "root",
    connect_timeout = times.query, timeout = times.statement }
end

--- Whether opshost's account lacks privileges for ordinary statements.
---@param server mysql_ha.Server
---@return boolean
function replay_login.is_limited(server) return can_run_statements(server.db) == false end

--- Whether opshost's account lacks privileges for any statement, also for those on accounts.
---@param server mysql_ha.Server
---@return boolean
function replay_login.may_be_denied(server)
  local rows = query(server.db, "SHOW GRANTS")
  return rows[1] ~= nil and (replay_login.is_limited(server) or not list.filter(rows, function(row)
    return row[row.columns[1]]:find(" ON %*%.%* TO .* WITH GRANT OPTION") ~= nil
  end)[1])
end

--- Whether a replay has failed for lack of a privilege.
---@param failure table
---@return boolean
function replay_login.is_denied(failure)
  return list.contains(DENIED, failure.message:match("ERROR (%d+)"))
end

--- The socket through which root could apply transactions, with the client of the server's host.
---@param server mysql_ha.Server
---@return string?
function replay_login.socket_of_root(server)
  local sql = "SELECT @@socket AS socket, @@server_id AS id"
  return (ops.try(function()
    local own = server.has_files and query(server.db, sql)[1]
    if not own then return nil end
    local works = ops.with(replay_login.as_root(server, own.socket), function(db)
      return (query(db, sql)[1] or {}).id == own.id and can_run_statements(db)
    end)
    return works and server:host():read({ "sh", "-c", "command -v mariadb || command -v mysql" }) and own.socket or nil
  end, { "mysql.*", "ssh.*", "usage.argument" }))
end

return replay_login
