-- The manager port of a compute node: a MySQL server that knows only the vendor's commands. Each function returns plain
-- records, with numbers as numbers.
local mysql = require "mysql"
local ops = require "ops"
local output = require "hotdb.lib.output"
local secret = require "ops.secret"
local site = require "hotdb.site"

local M = {}
local Manager = {}
Manager.__index = Manager

--- Errors that mean that no node answers there, or not in time.
M.SILENT = { "mysql.unreachable", "mysql.lost", "mysql.timeout", "mysql.refused" }

--- Opens the manager port of a node; the host's variables `hotdb_manager_user` and `hotdb_manager_password` are the
--- account. Connects with the first statement, from the host itself.
function M.open(machine, port)
  local vars = machine.host.vars
  if not vars.hotdb_manager_user or not vars.hotdb_manager_password then
    error(("the host %s has no hotdb_manager_user and hotdb_manager_password in the inventory; they are the account "
      .. "for the manager port %d"):format(machine.name, port), 0)
  end
  return setmetatable({
    name = machine.name, port = port,
    db = mysql.connect({
      plain = true, host = "127.0.0.1", port = port, via = machine.ssh, user = vars.hotdb_manager_user,
      password = secret.from(vars.hotdb_manager_password), timeout = site.times.manager,
      connect_timeout = site.times.manager,
    }),
  }, Manager)
end

local INTEGER, TEXT = { "^%-?%d+$" }, { "." }

-- The columns that each answer must have, with Lua patterns for their values in upper case. NULL is "".
local FORMATS = {
  ["show @@version"] = { version = TEXT },
  ["show @@server"] = { role = TEXT, status = { "^ON$", "^OFF$" } },
  ["show @@cluster"] = { status = TEXT, host = TEXT },
  ["show @@usbkey"] = { usbkey_status = INTEGER, node_limit = INTEGER, left_time = INTEGER },
  ["show @@session"] = { id = INTEGER, running = { "^TRUE$", "^FALSE$" },
    trx_started = { "^$", "^NULL$", "^%d+%-%d+%-%d+ " } },
  ["show @@config_master_status"] = { file = TEXT, position = INTEGER },
  ["show @@datasource"] = { dn = INTEGER, status = INTEGER, host = TEXT, port = INTEGER },
  ["show @@database"] = { database = TEXT },
}

local function check_format(self, statement, row)
  local values = {}
  for _, name in ipairs(row.columns) do values[name:lower()] = row[name] == nil and "" or tostring(row[name]) end
  for name, patterns in pairs(FORMATS[statement]) do
    if not values[name] then output.unknown(self.name, statement, "columns " .. table.concat(row.columns, ", ")) end
    local matches = false
    for _, pattern in ipairs(patterns) do matches = matches or values[name]:upper():find(pattern) ~= nil end
    if not matches then output.unknown(self.name, statement, name .. " = " .. values[name]) end
  end
end

-- The rows with names of columns in lower case, because versions write them differently.
local function rows_of(self, statement)
  local query = site.commands.show[statement:match("@@(.*)")]
  -- A node that was restarted has closed the connection of the last question.
  local rows, failure = ops.try(function() return self.db:query(query) end, { "mysql.lost" })
  if failure then rows = self.db:query(query) end
  local list = {}
  for i, row in ipairs(rows) do
    check_format(self, statement, row)
    list[i] = {}
    for _, name in ipairs(row.columns) do list[i][name:lower()] = row[name] end
  end
  return list
end

local function row_of(self, statement)
  return rows_of(self, statement)[1] or output.unknown(self.name, statement, "no row")
end

local function number(value) return value ~= nil and tonumber(tostring(value)) or nil end

--- The version in a greeting: "5.1.27-HotDB-2.5.3 20190821" has "2.5.3-20190821". nil: it names none.
function M.parse_version(text)
  local numbers, rest = text:match("HotDB%-v?(%d[%d.]*%d)(.*)$")
  if not numbers then return nil end
  local built = rest:match("%f[%d](20%d%d%d%d%d%d)%f[%D]")
  return built and numbers .. "-" .. built or numbers
end

--- The version that runs, as `hotdb.lib.package` compares it: "2.5.3", with a build date if the node reports one.
function Manager:version()
  local greeting = row_of(self, "show @@version").version
  return M.parse_version(greeting) or output.unknown(self.name, "show @@version", greeting)
end

--- The node's own view: {role, status}. `role`: "MASTER" or "BACKUP". `status`: "ON" if it serves clients, else "OFF".
function Manager:server()
  local row = row_of(self, "show @@server")
  return { role = row.role, status = row.status:upper() }
end

--- The members of a cluster, as this node sees them: a list of {role, host}. `role`: "PRIMARY" or "SECONDARY".
--- Without a meaning for single nodes and pairs.
function Manager:cluster()
  return ops.list.map(rows_of(self, "show @@cluster"), function(row)
    return { role = row.status:upper(), host = row.host }
  end)
end

--- The licence: {valid, nodes, databases, seconds}. `nodes`, `databases`: how many data nodes and logical databases it
--- allows; versions before 2.5.6 report no `databases`. `seconds`: how long it lasts; nil: without an end.
function Manager:usbkey()
  local row = row_of(self, "show @@usbkey")
  local left = number(row.left_time)
  local databases = row.logicdb_limit and (number(row.logicdb_limit)
    or output.unknown(self.name, "show @@usbkey", "logicdb_limit = " .. row.logicdb_limit))
  return { valid = number(row.usbkey_status) == 1, nodes = number(row.node_limit), databases = databases,
    seconds = left ~= 0 and left or nil }
end

local SYSTEM_DATABASES = { information_schema = true, mysql = true, performance_schema = true, sys = true }

--- The number of logical databases.
function Manager:count_databases()
  local rows = rows_of(self, "show @@database")
  return #ops.list.filter(rows, function(row) return not SYSTEM_DATABASES[row.database:lower()] end)
end

--- The clients' sessions: {count, running}. `running`: those with a statement or transaction that has not ended.
function Manager:sessions()
  local sessions, is_busy = { count = 0, running = 0 }, {}
  -- A row also describes one backend connection, of which a session may have several.
  for _, row in ipairs(rows_of(self, "show @@session")) do
    local id, in_transaction = tostring(row.id), tostring(row.trx_started):find("^%d") ~= nil
    is_busy[id] = is_busy[id] or in_transaction or tostring(row.running):upper() == "TRUE"
  end
  for _, busy in pairs(is_busy) do
    sessions.count, sessions.running = sessions.count + 1, sessions.running + (busy and 1 or 0)
  end
  return sessions
end

--- The position in the binary log of the config database that the node uses: {file, position}. It is equal to that of
--- SHOW MASTER STATUS there.
function Manager:config_master_status()
  local row = row_of(self, "show @@config_master_status")
  return { file = row.file, position = number(row.position) }
end

--- The data sources: a list of {data_node, host, port, schema, available, listener}. `listener`: whether the node is
--- connected with the listener beside it.
function Manager:datasources()
  local sources = {}
  for i, row in ipairs(rows_of(self, "show @@datasource")) do
    sources[i] = { data_node = number(row.dn), host = row.host, port = number(row.port), schema = row.schema,
      available = number(row.status) == 1, listener = number(row.listener_status) == 1 }
  end
  -- A node that is offline may not have opened them yet.
  if #sources == 0 and self:server().status == "ON" then output.unknown(self.name, "show @@datasource", "no row") end
  return sources
end

return M
