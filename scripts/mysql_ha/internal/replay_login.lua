-- The login that applies saved transactions. A log has DDL as statements, and with binlog_format = MIXED, the default
-- of MariaDB, most other changes too. A statement needs the privileges of the account that replays it, which an account
-- with the least privileges lacks. Then the database's root applies them, if root on the host can log in as that.
local list, mysql, ops = require "ops.list", require "mysql", require "ops"
local times = require("mysql_ha.library").settings.times

local replay_login = {}

--- What ordinary statements need, on all databases.
replay_login.PRIVILEGES = { "SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "INDEX" }

---@param db mysql.Database
---@param sql string
---@return table[]  empty in a site's test that has no answer for it
local function query(db, sql) return db:query(sql .. " /* opshost: health check */", nil, { timeout = times.query }) end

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

---@class mysql_ha.ReplayLogin
---@field socket string?  given: root applies the transactions through this socket
---@field is_limited boolean?  true: only opshost's account can log in, and it can apply nothing but row events

---@param server mysql_ha.Server
---@return mysql_ha.ReplayLogin
function replay_login.choose(server)
  if can_run_statements(server.db) ~= false then return {} end
  local sql = "SELECT @@socket AS socket, @@server_id AS id"
  local own = server.has_files and query(server.db, sql)[1]
  local works = own and ops.try(function()
    return ops.with(replay_login.as_root(server, own.socket), function(db)
      return (query(db, sql)[1] or {}).id == own.id and can_run_statements(db)
    end)
  end, { "mysql.*", "ssh.*", "usage.argument" })
  return works and { socket = own.socket } or { is_limited = true }
end

return replay_login
