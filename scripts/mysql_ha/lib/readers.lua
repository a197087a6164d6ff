-- Who reads the binary log of a server: its replicas, and tools that capture changes.
local list, ops, version = require "ops.list", require "ops", require "ops.version"
local settings = require("mysql_ha.library").settings

local readers = {}

---@class mysql_ha.Reader
---@field id string?  its server_id
---@field host string?  as it reports itself; MySQL knows that only with report_host
---@field port integer?

---@param db mysql.Database
---@param sql string
---@return table[]?  nil: the account may not see that, or the server does not answer
local function rows_of(db, sql)
  return (ops.try(function()
    return db:query(sql, nil, { timeout = settings.times.query })
  end, { "mysql.*" }))
end

--- The readers that have registered as replicas. Needs REPLICATION SLAVE, or on MariaDB REPLICATION MASTER ADMIN.
---@param db mysql.Database
---@param release string  the result of VERSION()
---@return mysql_ha.Reader[]?  nil: unknown
function readers.registered(db, release)
  local is_new = not release:find("MariaDB", 1, true) and version.compare(release:match("^[%d.]*%d"), "8.0.22") >= 0
  local rows = rows_of(db, is_new and "SHOW REPLICAS" or "SHOW SLAVE HOSTS")
  local found = rows and list.map(rows, function(row)
    return { id = tostring(rawget(row, "Server_id") or row.Server_Id), host = row.Host ~= "" and row.Host or nil,
      port = row.Port ~= 0 and row.Port or nil }
  end)
  if found then table.sort(found, function(a, b) return tonumber(a.id) < tonumber(b.id) end) end
  return found
end

--- The host of each connection that reads the log. Needs PROCESS.
---@param db mysql.Database
---@return string[]?  nil: unknown
function readers.clients(db)
  -- Without PROCESS this query fails, while SHOW PROCESSLIST only leaves out the sessions of other accounts.
  local rows = rows_of(db, "SELECT COUNT(*) FROM information_schema.INNODB_TRX") and rows_of(db, "SHOW PROCESSLIST")
  if not rows then return nil end
  local hosts = list.map(list.filter(rows, function(row) return row.Command:find("^Binlog Dump") ~= nil end),
    function(row) return (row.Host:gsub(":%d+$", "")) end)
  table.sort(hosts)
  return hosts
end

---@param db mysql.Database
---@param release string
---@return { registered: mysql_ha.Reader[]?, clients: string[]? }
function readers.read(db, release)
  return { registered = readers.registered(db, release), clients = readers.clients(db) }
end

--- The readers of a server that are none of the group. A member that does not answer has no known id, and may be one
--- of them, so they are reported only if there are more.
---@param group mysql_ha.Group
---@param survey table
---@param member table  of the survey
---@return mysql_ha.Reader[]?  nil: unknown
function readers.unlisted(group, survey, member)
  local db, is_id, is_host, silent, attached = group:get(member.name).db, {}, {}, 0, 0
  for _, other in ipairs(survey.members) do
    if other.server_id then is_id[other.server_id] = true else silent = silent + 1 end
    if other.source == member.name then attached = attached + 1 end
  end
  for _, server in ipairs(group.servers) do
    for alias in pairs(server.aliases) do is_host[alias] = true end
  end
  local registered = readers.registered(db, member.version)
  if registered then
    local unknown = list.filter(registered, function(reader) return not is_id[reader.id] end)
    if silent == 0 then return unknown end
    return #unknown > silent and list.filter(unknown, function(reader) return not is_host[reader.host or ""] end) or {}
  end
  local clients = readers.clients(db)
  if not clients or #clients <= attached + silent then return clients and {} end
  return list.map(list.filter(clients, function(host) return not is_host[host] end),
    function(host) return { host = host } end)
end

---@param reader mysql_ha.Reader
---@return string
function readers.name(reader)
  local id = reader.id and "server_id " .. reader.id
  if not reader.host then return id --[[@as string]] end
  return reader.host .. (reader.port and (":" .. reader.port) or "") .. (id and (" (%s)"):format(id) or "")
end

return readers
