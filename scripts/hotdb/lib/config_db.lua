-- The config database of the compute nodes, or that of the platform: one server, or several that replicate with each
-- other. Where they are and how to log in is in the program's own configuration file. Changes nothing.
local mysql = require "mysql"
local ops = require "ops"
local patience = require "shared.patience"
local replicas = require "hotdb.lib.checks.replicas"
local secret = require "ops.secret"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local widening = require "hotdb.lib.widening"

local M = {}
local ConfigDb = {}
ConfigDb.__index = ConfigDb

-- Where each program has the addresses and accounts: the one in use first.
local PLACES = {
  node = {
    file = "conf/server.xml",
    { url = "url", user = "username", password = "password" },
    { url = "bakUrl", user = "bakUsername", password = "bakPassword" },
    { url = "bak1Url", user = "bak1Username", password = "bak1Password" },
  },
  platform = {
    file = "conf/application.properties",
    { url = "spring.datasource.url", user = "spring.datasource.username", password = "spring.datasource.password" },
  },
  -- The copy in the recovery room of a site with two rooms.
  copy = {
    file = "conf/server.xml",
    { url = "drUrl", user = "drUsername", password = "drPassword" },
    { url = "drBakUrl", user = "drBakUsername", password = "drBakPassword" },
  },
}

--- Parses "jdbc:mysql://10.0.0.1:3306/hotdb_config?useSSL=false" to {host, port, database, asks_key}; nil for other
--- texts. `asks_key`: whether the program may ask the server for the key that protects a password without TLS.
function M.parse_url(url)
  local host, port, database = url:match("^jdbc:mysql://([^:/,]+):?(%d*)/([%w_$-]+)%f[?%z]")
  if not host then return nil end
  local asks_key = url:lower():find("[?&]allowpublickeyretrieval=true") ~= nil
  return { host = host, port = tonumber(port) or 3306, database = database, asks_key = asks_key }
end

-- The account for upgrades, if the inventory has one.
local function account(machine, settings, place)
  local vars = machine.host.vars
  if vars.hotdb_config_user then return vars.hotdb_config_user, secret.from(vars.hotdb_config_password) end
  return settings:get(place.user), settings:get(place.password)
end

local function connect(program, settings, place, about, has_journal)
  local user, password = account(program.machine, settings, place)
  -- The journal hides passwords wherever they are, also in the name of the database.
  if has_journal and type(password) == "string" and password ~= ""
    and (about.database .. " " .. user):find(password, 1, true) then
    return nil, ("the password of %s for %s is part of the user name or the database name, which the journal would "
      .. "then have to hide; name another account in hotdb_config_user and hotdb_config_password of the "
      .. "inventory"):format(user, about.host)
  end
  return mysql.connect({ host = about.host, port = about.port, database = about.database, user = user,
    password = password, get_server_public_key = about.asks_key, via = program.machine.ssh })
end

-- Calls fn(place, about) for each server that the settings of a program name. `about`: from `parse_url`.
local function each_server(program, settings, places, fn)
  for _, place in ipairs(places) do
    local url = settings:get(place.url)
    if url and url ~= "" then
      fn(place, M.parse_url(url) or error(("%s in %s of %s is %q, not jdbc:mysql://HOST:PORT/DATABASE"):format(
        place.url, places.file, program.name, url), 0))
    end
  end
end

-- With `may_fail`, it returns nil and the reason if the account cannot be used.
local function open(program, from, places, has_journal, may_fail)
  local text = from and program:text_before(places.file, from) or program:text(places.file)
  if not text then error(("%s has no %s"):format(program.name, program:path(places.file)), 0) end
  local settings = program:settings(text, places.file)
  local self = setmetatable({ program = program, names = {}, servers = {} }, ConfigDb)
  self.is_group = tostring(settings:get("configMGR")) == "true"
  local unusable
  each_server(program, settings, places, function(place, about)
    local name = about.host .. ":" .. about.port
    self.names[#self.names + 1] = name
    if not unusable then self.servers[name], unusable = connect(program, settings, place, about, has_journal) end
    self.database = self.database or about.database
  end)
  if unusable and not may_fail then error(unusable, 0) end
  if unusable then return nil, unusable end
  if #self.names == 0 then
    error(("%s of %s names no config database in %s"):format(places.file, program.name, places[1].url), 0)
  end
  return self
end

--- Opens the config database of a compute node or platform (`hotdb.lib.program`), as seen from its host. `from`: the
--- version before an upgrade, if one is under way: its folder has the right accounts. Returns it with
---   database   its name
---   names      its servers, as "HOST:PORT", in the order of the file
---   servers    the connections by these names
--- `may_fail`: if the account cannot be used, it returns nil and the reason instead of raising.
function M.open(program, from, may_fail) return open(program, from, PLACES[program.kind], true, may_fail) end

--- The same for a script without a journal, which can also use the account of a default installation.
function M.open_for_report(program) return open(program, nil, PLACES[program.kind], false) end

--- Opens the copy of the config database in the recovery room, which a compute node of the center names. It replicates
--- from the center.
function M.open_copy(program, from)
  local self = open(program, from, PLACES.copy, true)
  self.is_copy = true
  return self
end

local LOOPBACK = { ["localhost"] = true, ["127.0.0.1"] = true, ["::1"] = true }

-- The address of a server as other hosts have it. `machine`: the host whose configuration names it.
local function address_of(host, machine) return LOOPBACK[host] and machine.internal_address or host end

--- Whether another compute node has this database in its server.xml.
function ConfigDb:is_named_by(node)
  local own, found = {}, false
  for _, name in ipairs(self.names) do
    local host, port = name:match("^(.*):(%d+)$")
    own[address_of(host, self.program.machine) .. ":" .. port] = true
  end
  local settings = node:settings(node:text(PLACES.node.file), PLACES.node.file)
  each_server(node, settings, PLACES.node, function(_, about)
    local name = address_of(about.host, node.machine) .. ":" .. about.port
    found = found or own[name] == true and about.database == self.database
  end)
  return found
end

-- The connections of one of its servers: a list of {address, user}, and the one that asks.
local function connections(self, name)
  local server, list, own = { internal_address = name:match("^(.*):%d+$") }, {}, {}
  for i, row in ipairs(self.servers[name]:query("SELECT p.host AS host, p.user AS user, p.id = CONNECTION_ID() AS asks "
    .. "FROM information_schema.processlist p WHERE p.db = ?", { self.database })) do
    list[i] = { address = address_of((row.host:gsub(":%d+$", "")), server), user = row.user }
    if tostring(row.asks) == "1" then own = list[i] end
  end
  return list, own
end

-- Without this right an account sees its own connections only. Nodes usually have one account.
local SEES_ALL = "SELECT COUNT(*) AS count FROM information_schema.user_privileges WHERE privilege_type = 'PROCESS' "
  .. "AND grantee = CONCAT('''', REPLACE(CURRENT_USER(), '@', '''@'''), '''')"

local function sees_all(self, name)
  return self.program.machine.host.vars.hotdb_config_user == nil
    or tostring(self.servers[name]:one(SEES_ALL).count) ~= "0"
end

--- The addresses of other hosts that are connected with it, and their accounts: a list of {address, user}. A node keeps
--- such a connection. The second result is false if the account may not see those of others.
function ConfigDb:clients()
  local clients, known, sees_others = {}, {}, sees_all(self, self.names[1])
  for _, name in ipairs(self.names) do
    local list, own = connections(self, name)
    for _, one in ipairs(list) do
      sees_others = sees_others or one.user ~= own.user
      if one.address ~= own.address and not known[one.address] then
        clients[#clients + 1], known[one.address] = one, true
      end
    end
  end
  return clients, sees_others
end

-- The servers of a group decide about writing and reading themselves, but only while they are in it: one that was
-- started without its group answers too, and can be written to. Returns the state that a server reports of itself, and
-- whether it is "ONLINE".
local function group_state(self, name)
  local row, failure = ops.try(function()
    return self.servers[name]:one("SELECT member_state AS state FROM performance_schema.replication_group_members "
      .. "WHERE member_id = @@GLOBAL.server_uuid")
  end, { "mysql.*" })
  if failure and failure.code == "mysql.access" then
    return "does not show its group to the account; grant it SELECT on performance_schema.replication_group_members, "
      .. "or name another one in hotdb_config_user of the inventory", false
  end
  if failure then return "does not report its state in the group: " .. failure.message, false end
  local state = row and row.state or "OFFLINE"
  return "is " .. state .. " in its group", state == "ONLINE"
end

local function primary_of_group(self)
  local seen = {}
  for i, name in ipairs(self.names) do
    local state, online = group_state(self, name)
    if online and self:is_writable(name) then return name end
    seen[i] = name .. " " .. (online and "is read-only" or state)
  end
  return nil, "the group has no primary that can be written to: " .. table.concat(seen, "; ")
end

local function group_is_level(self)
  local problems = {}
  for _, name in ipairs(self.names) do
    local state, online = group_state(self, name)
    if not online then problems[#problems + 1] = name .. " " .. state end
  end
  if #problems > 0 then return false, table.concat(problems, "; ") end
  return true, table.concat(self.names, ", ") .. " are ONLINE in their group"
end

local function position(server)
  local row = server:query("SHOW MASTER STATUS")[1] or {}
  return { file = row.File, position = tonumber(tostring(row.Position)) }
end

-- The servers whose binary log passed the position that the node reports. Positions move while clients write, so each
-- is read before and after the node's.
local function servers_at_position(self, manager)
  local before, names = {}, {}
  for _, name in ipairs(self.names) do before[name] = position(self.servers[name]) end
  local status = manager:config_master_status()
  for _, name in ipairs(self.names) do
    local first, last = before[name], position(self.servers[name])
    if first.file == status.file and last.file == status.file and first.position <= status.position
      and status.position <= last.position then
      names[#names + 1] = name
    end
  end
  return names
end

--- The name of the server to change: the primary of a group, or the one that the node uses, which its manager port
--- tells. `manager`: `hotdb.lib.manager` of a running node; nil: the first that the configuration names. Returns nil
--- and the problem if it cannot be told.
function ConfigDb:in_use(manager)
  if self.is_group then return primary_of_group(self) end
  if not manager or #self.names == 1 then return self.names[1] end
  local names
  for _ = 1, 5 do
    names = servers_at_position(self, manager)
    if #names == 1 then break end
  end
  -- Of servers with equal logs, the node prefers the first one in its configuration.
  if names[1] then return names[1] end
  return nil, "no config database has the position that the node reports (show @@config_master_status)"
end

--- Whether all servers have applied what the others wrote. Nodes start and switch only then. Returns a boolean and what
--- was seen.
function ConfigDb:is_level()
  if #self.names == 1 and not self.is_copy then return true, "there is one config database" end
  if self.is_group then return group_is_level(self) end
  local problems = replicas.problems(self)
  if #problems > 0 then return false, table.concat(problems, "; ") end
  return true, table.concat(self.names, " and ") .. (#self.names > 1 and " are in sync" or " is in sync")
end

--- The same after a wait: nodes that run write to them, so one may lag for a moment.
function ConfigDb:becomes_level() return patience.look(site.times.lag, function() return self:is_level() end) end

--- Whether a server can be written to. Returns a boolean and what was seen.
function ConfigDb:is_writable(name)
  local value = tostring(self.servers[name]:one("SELECT @@GLOBAL.read_only AS read_only").read_only)
  local writable = value == "0" or value == "OFF"
  return writable, name .. (writable and " is writable" or " is read-only")
end

--- Whether the account may dump the database. Returns a boolean and what was seen.
function ConfigDb:may_dump(name)
  local _, failure = ops.try(function()
    return self.servers[name]:query("SHOW EVENTS FROM `" .. self.database .. "`")
  end, { "mysql.access" })
  return not failure, failure and failure.message .. "; name an account with all rights on it in hotdb_config_user"
    or "the account may read everything in it"
end

--- The names of all databases that the account can use on a server.
function ConfigDb:databases(name)
  return site_access.names(self.servers[name]:query("SELECT schema_name AS name FROM information_schema.schemata"))
end

--- The names of its tables, in their order.
function ConfigDb:tables(name)
  return site_access.names(self.servers[name]:query("SELECT table_name AS name FROM information_schema.tables "
    .. "WHERE table_schema = ? ORDER BY table_name", { self.database }))
end

--- A live column, as `hotdb.lib.sql_rule` asks for it; nil: there is none.
function ConfigDb:column(name, table_name, column)
  return self.servers[name]:one(widening.query, { self.database, table_name, column })
end

local FINGERPRINT = [[
SELECT COUNT(*) AS columns, COALESCE(SUM(CRC32(CONCAT_WS('|', table_name, ordinal_position, column_name, column_type,
  is_nullable, COALESCE(column_default, 'none'), extra))), 0) AS sum
FROM information_schema.columns WHERE table_schema = ?]]
local INDEXES = [[
SELECT COUNT(*) AS columns, COALESCE(SUM(CRC32(CONCAT_WS('|', table_name, index_name, seq_in_index, column_name,
  non_unique))), 0) AS sum
FROM information_schema.statistics WHERE table_schema = ?]]

--- A short text that is the same for the same tables, columns and indexes, on any server.
function ConfigDb:fingerprint(name)
  local parts = {}
  for i, statement in ipairs { FINGERPRINT, INDEXES } do
    local row = self.servers[name]:one(statement, { self.database })
    parts[i] = ("%s-%s"):format(tostring(row.columns), tostring(row.sum))
  end
  return table.concat(parts, "/")
end

--- Whether all its servers are level and have the tables with this fingerprint. Returns a boolean and what was seen.
function ConfigDb:has_tables(fingerprint)
  local level, seen = self:is_level()
  if not level then return level, seen end
  for _, name in ipairs(self.names) do
    if self:fingerprint(name) ~= fingerprint then return false, name .. " has other tables" end
  end
  return true, seen
end

--- Its name for people: "hotdb_config on 10.0.0.1:3306".
function ConfigDb:shown(name) return ("%s on %s"):format(self.database, name) end

return M
