-- The lab's primary and replica, set up and judged with the mysql client, not with the binding.
local machine = require "local"
local ops = require "ops"
local support = require "bindings.mysql.lab.support"

local pair = {}

local env = support.env
local is_mariadb = support.is_mariadb
local version = support.administrator():one("SELECT VERSION() AS version").version

--- Statements are written for MariaDB and MySQL 5.7, and translated here.
local function in_dialect(statements)
  if is_mariadb or support.is_mysql57 then return statements end
  return (statements:gsub("RESET MASTER", version:find("^8%.0%.") and "%0" or "RESET BINARY LOGS AND GTIDS")
    :gsub("CHANGE MASTER TO", "CHANGE REPLICATION SOURCE TO GET_SOURCE_PUBLIC_KEY = 1,"):gsub("MASTER_", "SOURCE_")
    :gsub("(%u) SLAVE", "%1 REPLICA"))
end

--- Runs statements as root on "PRIMARY", "REPLICA" or "TLS", and returns the output.
function pair.sql(server, statements, format)
  return (machine.run({ "/usr/bin/mariadb", "--no-defaults", "--skip-ssl", "--user=root", "--batch",
    format or "--skip-column-names", "--socket=" .. env("LAB_MYSQL_" .. server .. "_SOCKET"),
    "--execute=" .. in_dialect(statements) }).stdout:gsub("\n$", ""))
end
local sql = pair.sql

--- The first channel's status with the column names of MariaDB; nil: it is no replica.
function pair.status(server)
  local status = {}
  local text = sql(server or "REPLICA", is_mariadb and "SHOW ALL SLAVES STATUS" or "SHOW SLAVE STATUS", "--vertical")
  for name, value in text:gmatch("\n *([%w_]+): ([^\n]*)") do
    status[name:gsub("Replica_", "Slave_"):gsub("Source", "Master")] = value
  end
  return next(status) and status or nil
end

function pair.wait(what, look) ops.wait_until(look, { timeout = "30s", every = "20ms", what = what }) end

function pair.wait_for(name, value, server)
  pair.wait(name .. " = " .. value, function()
    local status = pair.status(server)
    return status[name]:find(value) ~= nil, status
  end)
end

function pair.port(server) return tonumber(env("LAB_MYSQL_" .. server .. "_PORT")) end

--- The argument of replicate_from.
function pair.address(server)
  return { host = support.host, port = pair.port(server), user = env("LAB_MYSQL_REPLICATION_USER"),
    password = ops.secret.env("LAB_MYSQL_REPLICATION_PASSWORD"), tls = false }
end

--- The statements that make a server a replica of `primary`.
function pair.follow(primary, channel)
  local before = channel and is_mariadb and ("'%s' "):format(channel) or ""
  local after = channel and not is_mariadb and (" FOR CHANNEL '%s'"):format(channel) or ""
  return ("CHANGE MASTER %sTO MASTER_HOST = '%s', MASTER_PORT = %d, MASTER_USER = '%s', MASTER_PASSWORD = '%s', "
    .. "MASTER_CONNECT_RETRY = 1, MASTER_HEARTBEAT_PERIOD = 1, MASTER_SSL = 0, MASTER_SSL_VERIFY_SERVER_CERT = 0, "
    .. "%s%s; START SLAVE %s%s;"):format(before, support.host, pair.port(primary), env("LAB_MYSQL_REPLICATION_USER"),
    env("LAB_MYSQL_REPLICATION_PASSWORD"), is_mariadb and "MASTER_USE_GTID = slave_pos" or "MASTER_AUTO_POSITION = 1",
    after, before, after)
end

local faults = {}

--- "kill" or "freeze", until the next reset.
function pair.break_primary(how)
  support.lab(how, "mysql-primary")
  faults[how == "kill" and "start" or "thaw"] = true
end

function pair.repair_primary()
  for repair in pairs(faults) do support.lab(repair, "mysql-primary") end
  faults = {}
end

--- Leaves a server without replication, history and filters.
function pair.forget(server, more)
  local named = is_mariadb and (pair.status(server) or {}).Connection_name or ""
  sql(server, (is_mariadb and ("STOP ALL SLAVES; RESET SLAVE '%s' ALL; RESET SLAVE ALL; "):format(named)
    .. "SET GLOBAL replicate_ignore_table = '', gtid_strict_mode = 0;"
    or "STOP SLAVE; RESET SLAVE ALL; CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = (); "
      .. "SET GLOBAL super_read_only = 0;")
    .. (more or "") .. "RESET MASTER;" .. (is_mariadb and "SET GLOBAL gtid_slave_pos = '';" or ""))
end

local written = 0

--- Inserts three rows in a transaction each. Returns the text of the last one, which no other row has.
function pair.write(server)
  local statements = ""
  for _ = 1, 3 do
    written = written + 1
    statements = statements .. ("INSERT INTO states.t VALUES (%d, 'row-%d.');"):format(written, written)
  end
  sql(server or "PRIMARY", statements)
  return ("row-%d."):format(written)
end

function pair.has(server, text)
  return sql(server, ("SELECT COUNT(*) FROM states.t WHERE text = '%s'"):format(text)) == "1"
end

function pair.rows(server) return sql(server, "SELECT * FROM states.t ORDER BY id") end

local datadir = sql("REPLICA", "SELECT @@datadir")

--- True if a file of the replica's relay log has the row.
function pair.is_in_relay_log(text)
  return machine.run({ "sh", "-c", 'cat "$1"/relay*.0* | grep -qaF "$2"', "sh", datadir, text },
    { accept = { 0, 1 } }).exit_code == 0
end

--- Writes on the primary, and waits until the replica has received it.
function pair.write_received()
  local text = pair.write()
  local log = support.end_of_log(support.administrator())
  pair.wait("the relay log", function()
    local status = pair.status()
    return status.Master_Log_File == log.file and tonumber(status.Read_Master_Log_Pos) == log.position, status
  end)
  return text
end

--- Writes on a server, and waits until the other one has applied it.
function pair.write_applied(from, to)
  local text = pair.write(from)
  pair.wait(text .. " on the replica", function() return pair.has(to or "REPLICA", text) end)
  return text
end

--- Deletes all binary logs of a server but a new one. A log stays while a replica reads it.
function pair.purge(server)
  sql(server, "FLUSH BINARY LOGS")
  local file = support.end_of_log(support.administrator(server)).file
  pair.wait("the purge", function()
    return not sql(server, ("PURGE BINARY LOGS TO '%s'; SHOW BINARY LOGS"):format(file)):find("\n")
  end)
end

local has_table = false

--- A healthy pair with three rows in states.t, and no other history.
function pair.reset(channel)
  pair.repair_primary()
  local empty = has_table and "DELETE FROM states.t;" or "DROP DATABASE IF EXISTS states; CREATE DATABASE states; "
    .. "CREATE TABLE states.t (id INT PRIMARY KEY, text VARCHAR(20));"
  pair.forget("REPLICA", empty .. "SET GLOBAL read_only = 1;")
  pair.forget("PRIMARY", empty .. "SET GLOBAL read_only = 0;")
  has_table = true
  sql("REPLICA", pair.follow("PRIMARY", channel))
  pair.write_applied()
end

--- Makes the replica the primary, by hand.
function pair.switch()
  sql("PRIMARY", "SET GLOBAL read_only = 1")
  sql("REPLICA", "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only = 0")
end

return pair
