-- Business databases: MySQL servers on the hosts themselves, in pairs that the platform's own database lists. Changes
-- nothing by itself.
local answers = require "ark.lib.answers"
local database_server = require "ark.lib.recovery.database_server"
local instance_process = require "ark.lib.recovery.instance_process"
local lists = require "ark.lib.lists"
local lost_data = require "ark.lib.recovery.lost_data"
local mysql = require "mysql"
local ops = require "ops"
local replication_state = require "shared.replication.state"
local secret = require "ops.secret"
local server_text = require "shared.lib.server.text"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"

local M = {}

-- The list -----------------------------------------------------------------------------------------------------------

local LIST = ("SELECT instance_id, host_name, ip, port, role FROM %s.dbfree_instance_list "
  .. "ORDER BY instance_id, ip, port"):format(settings.platform_database.schema)

--- The question for the list, which ark.lib.survey can ask along with the state of its databases.
M.MORE = { [settings.platform_database.pair] = survey.batch_client(LIST) }

--- The server of the platform's database: a `database_server` that only reads; nil and why there is none. The read-only
--- side has the list, too. `databases`: from ark.lib.survey. `listed` has the list, if that was asked for.
function M.platform(world, databases)
  local pair = survey.select(databases, { name = settings.platform_database.pair })[1]
  if not pair then return nil, "the site has no database " .. settings.platform_database.pair end
  local found = pair.writable or lists.find(pair.sides, function(side) return side.role end)
  if not found then return nil, ("no server of %s answers; recover it first"):format(pair.name) end
  local server, said = database_server.in_container(world, found), found.said
  server.listed = said and said.exit_code == 0 and answers.rows(said.stdout) or nil
  return server
end

local function host_of(world, row)
  local host = lists.find(world.machines, function(one) return one.address == row.ip or one.name == row.host_name end)
  return host and host.name
end

--- All instances, as the platform lists them: {pair, host, address, port, role}. `role` is "master" or "slave". `host`
--- is nil if the inventory lacks it. For an output of another format the list is empty, and a second result says so.
function M.list(world, platform)
  local list, rows = {}, platform.listed or platform.query(LIST)
  local unknown = "the platform's list of business databases has an unknown format; see ark.doctor"
  if rows.is_unknown then return {}, unknown end
  for _, row in ipairs(rows) do
    if not (row.instance_id and row.ip and row.role and tonumber(row.port)) then return {}, unknown end
    list[#list + 1] = {
      pair = row.instance_id, host = host_of(world, row), address = row.ip, port = tonumber(row.port),
      role = row.role,
    }
  end
  return list
end

--- Why the platform's list contradicts the instance that is writable; nil: it is the only master of its pair there.
function M.listing_problem(list, writer)
  for _, one in ipairs(list) do
    local is_writer = one.address == writer.address and one.port == writer.port
    if one.pair == writer.pair and (one.role == "master") ~= is_writer then
      return ("the business database %s is writable, but the platform lists %s:%d as %s, so clients may use the wrong "
        .. "server. Correct the roles in the console of DBPaaS"):format(M.name(writer), one.host or one.address,
        one.port, one.role)
    end
  end
  return nil
end

--- What ADHA has written since yesterday about instances, the latest first: a list of texts.
function M.switches(platform, instances)
  local names, lines = {}, {}
  for index, one in ipairs(instances) do
    names[index] = ("'%s:%d'"):format(one.address:gsub("[^%w.:-]", ""), one.port)
  end
  for _, row in ipairs(platform.query(("SELECT objName, gmt_create, runMesg FROM %s.adha_switch_log WHERE objName IN "
    .. "(%s) AND gmt_create >= NOW() - INTERVAL 1 DAY ORDER BY gmt_create DESC LIMIT 20"):format(
    settings.platform_database.schema, table.concat(names, ", ")))) do
    lines[#lines + 1] = ("%s %s: %s"):format(row.gmt_create, row.objName, row.runMesg)
  end
  return lines
end

-- One server ---------------------------------------------------------------------------------------------------------

--- Whether the inventory has the account for the business databases of a host.
function M.has_account(host) return host.vars.dbnode_user ~= nil end

local function connect(world, instance)
  local machine = worlds.machine(world, instance.host)
  local vars = machine.host.vars
  return mysql.connect({
    host = "127.0.0.1", port = instance.port, user = vars.dbnode_user,
    password = vars.dbnode_password and secret.from(vars.dbnode_password), via = machine.ssh,
    connect_timeout = settings.times.connect,
  })
end

--- Whether the data of an instance is on its host.
function M.has_data(world, instance)
  local folder = settings.instance_data:gsub("PORT", tostring(instance.port))
  return worlds.machine(world, instance.host).ssh:exists(folder, { as_user = site.docker.as_user }) ~= nil
end

--- The name of an instance, for messages and rebuilds.
function M.name(instance) return ("%s:%d"):format(instance.host, instance.port) end

--- A command of the settings for this port.
function M.for_port(command, port)
  local words = {}
  for index, word in ipairs(command) do words[index] = word:gsub("PORT", tostring(port)) end
  return words
end

--- A server that hangs, or that cannot be reached from here, may still write for its clients.
function M.may_run(world, instance)
  local command = M.for_port(settings.commands.instance_process, instance.port)
  local exists = ops.try(function()
    return instance_process.exists(worlds.machine(world, instance.host).ssh, command)
  end, { "ssh.*" })
  return exists ~= false
end

--- Whether a server that is down only has to be started.
function M.can_start(world, instance)
  return ops.try(function()
    return M.has_data(world, instance) and not lost_data.is_open(worlds.machine(world, instance.host), M.name(instance))
  end, { "ssh.*" }) == true
end

-- Errors that show that no server runs there. All others, such as a full list of connections, do not tell.
local DOWN = { ["mysql.unreachable"] = true, ["mysql.lost"] = true, ["ssh.channel"] = true }

-- `container` is the name that messages show.
local function identity(world, instance)
  return { host = instance.host, container = "mysqld " .. instance.port, port = instance.port,
    addresses = { instance.address, worlds.machine(world, instance.host).address, instance.host } }
end

-- In the form of ark.lib.survey, with `is_unknown` if nothing can be said of the server.
local function look(db, side)
  side.container_runs, side.server_runs = true, false
  local row, failure = ops.try(function()
    local row = { read_only = db:one("SELECT @@global.read_only AS read_only").read_only }
    local status = db:replica_status()
    row.replication = replication_state.of(status)
    if status then row.replication.filters = status.filters end
    return row
  end, { "mysql.*", "ssh.*" })
  if failure then
    side.is_unknown = not DOWN[failure.code]
    side.error = side.is_unknown and "it cannot be queried: " .. server_text.message(failure.message)
      or "its server does not answer"
    return side
  end
  side.server_runs, side.replication = true, row.replication
  side.role = (tostring(row.read_only) == "0" or row.read_only == "OFF") and "RW" or "RO"
  return side
end

--- The server of an instance, as ark.lib.recovery.database_server describes it.
function M.server(world, instance)
  if world.lacks_mysql then
    return require("ark.lib.maintenance.business_client").server(worlds.machine(world, instance.host), instance.port,
      function() return identity(world, instance) end)
  end
  local db = connect(world, instance)
  local function run(statement) db:execute(statement, nil, { repeatable = true }) end
  return {
    name = M.name(instance), host = instance.host,
    side = identity(world, instance),
    look = function() return look(db, identity(world, instance)) end,
    query = function(sql, timeout) return db:query(sql, nil, { timeout = timeout }) end,
    start = function() db:start_replica() end,
    stop = function() db:stop_replica() end,
    set = function(name, value) db:set_global(name, tonumber(value) or value) end,
    start_until = function(log, position)
      run(("START SLAVE UNTIL MASTER_LOG_FILE = '%s', MASTER_LOG_POS = %d"):format(log, position))
    end,
    close_gaps = function() run(database_server.CLOSE_GAPS) end,
    run_unlogged = function(statements)
      db:session(function(session)
        for _, statement in ipairs { database_server.UNLOGGED, unpack(statements) } do
          session:execute(statement, nil, { repeatable = true, timeout = settings.times.catch_up })
        end
      end)
    end,
  }
end

return M
