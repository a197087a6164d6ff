-- What the tests of `mysql` share: the lab's servers, tables of one's own, servers that break.
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"
local t = require "testing"

local support = {}

--- A variable of the lab: "LAB_MYSQL_HOST".
function support.env(name)
  return os.getenv(name) or error("this test needs " .. name .. " of the lab")
end
local env = support.env

support.host, support.port = env("LAB_MYSQL_HOST"), tonumber(env("LAB_MYSQL_PRIMARY_PORT"))
support.target = "mysql " .. env("LAB_MYSQL_USER") .. "@" .. support.host .. ":" .. support.port

--- The primary as the application's user, unless the options say otherwise.
function support.connect(options)
  local all = { host = support.host, port = support.port, user = env("LAB_MYSQL_USER"),
    password = env("LAB_MYSQL_PASSWORD"), database = env("LAB_MYSQL_DATABASE"), get_server_public_key = true }
  for key, value in pairs(options or {}) do all[key] = value end
  return mysql.connect(all)
end

--- "PRIMARY", "REPLICA" or "TLS" as root.
function support.administrator(server, options)
  local all = { socket = env("LAB_MYSQL_" .. (server or "PRIMARY") .. "_SOCKET"), user = "root" }
  for key, value in pairs(options or {}) do all[key] = value end
  return mysql.connect(all)
end

--- What the lab's servers are, for the tests where the products differ.
local version = support.administrator():one("SELECT VERSION() AS version").version
support.is_mariadb = version:find("MariaDB", 1, true) ~= nil
support.major = tonumber(version:match("^%d+"))
support.is_mysql57 = version:find("^5%.7%.") ~= nil
support.has_modern_tls = not support.is_mysql57

--- A derived table whose column `i` counts from 1 to at most 1,000. MySQL 5.7 has no WITH RECURSIVE.
function support.numbers(count)
  local digits = "(SELECT 0 AS d" .. ("123456789"):gsub(".", " UNION ALL SELECT %0") .. ")"
  return ("(SELECT a.d * 100 + b.d * 10 + c.d + 1 AS i FROM %s AS a, %s AS b, %s AS c ORDER BY 1 LIMIT %d)")
    :format(digits, digits, digits, count)
end

--- PATH with Debian's clients, which are MariaDB's in every lab.
support.MARIADB_CLIENTS = "/usr/bin:/bin"

local OPSHOST = machine.read({ "sh", "-c", "readlink /proc/$PPID/exe" }).stdout:gsub("\n$", "")

--- Runs Lua code in another opshost, with `mysql` and with `db`, a server as root. `options`: {server, database,
--- clients = its PATH, may_fail}.
function support.eval(code, options)
  local start = ("local mysql = require 'mysql'; "
    .. "local db = mysql.connect{ socket = %q, user = 'root', database = %q }; ")
    :format(env("LAB_MYSQL_" .. (options.server or "PRIMARY") .. "_SOCKET"), options.database or "")
  return machine.run({ OPSHOST, "eval", start .. code }, { env = { PATH = options.clients },
    accept = options.may_fail and { 0, 2 } or nil })
end

--- The end of a server's binary log, {file = NAME, position = N}.
function support.end_of_log(db)
  local is_new = not support.is_mariadb and not support.is_mysql57 and not version:find("^8%.0%.")
  local row = db:one(is_new and "SHOW BINARY LOG STATUS" or "SHOW MASTER STATUS")
  return { file = row.File, position = row.Position }
end

--- A table's primary key, as errors name it.
function support.key(name)
  return (support.is_mariadb or support.is_mysql57) and "'PRIMARY'" or ("'%s.PRIMARY'"):format(name)
end

--- Drops and makes anew: "TABLE", "a.t", "(id INT)". Not every server has CREATE OR REPLACE.
function support.recreate(db, kind, name, definition)
  db:execute(("DROP %s IF EXISTS %s"):format(kind, name))
  db:execute(("CREATE %s %s %s"):format(kind, name, definition or ""))
end

--- Has a replica go on from that place of the binary log, {file = NAME, position = N}; without one by GTID.
function support.follow(replica, place)
  local words = support.is_mariadb and { "MASTER", "MASTER", "MASTER_USE_GTID = no", "MASTER_USE_GTID = slave_pos" }
    or support.is_mysql57 and { "MASTER", "MASTER", "MASTER_AUTO_POSITION = 0", "MASTER_AUTO_POSITION = 1" }
    or { "REPLICATION SOURCE", "SOURCE", "SOURCE_AUTO_POSITION = 0", "SOURCE_AUTO_POSITION = 1" }
  replica:stop_replica()
  replica:execute("CHANGE " .. words[1] .. " TO " .. (place and ("%s, %s_LOG_FILE = '%s', %s_LOG_POS = %d"):format(
    words[3], words[2], place.file, words[2], place.position) or words[4]))
  replica:start_replica()
end

--- Calls fn(name) with an empty table of that definition.
function support.with_table(db, definition, fn)
  db:execute("DROP TABLE IF EXISTS statements_test")
  db:execute("CREATE TABLE statements_test (" .. definition .. ")")
  fn("statements_test")
  db:execute("DROP TABLE statements_test")
end

--- $LAB_COMMAND: breaks and mends servers.
function support.lab(...)
  machine.run({ env("LAB_COMMAND"), ... }, { timeout = "2m" })
end

--- t.test; what one that fails has broken is mended, or every test after it fails too.
function support.breaking_test(name, fn)
  t.test(name, function()
    local ok, failure = pcall(fn)
    if ok then return end
    support.lab("mend")
    error(failure, 0)
  end)
end

--- Waits until look(status of the replica) holds.
function support.wait_for_replica(replica, what, look)
  return ops.wait_until(function()
    local status = replica:replica_status()
    return look(status) and true or false, status
  end, { timeout = "20s", every = "50ms", what = what })
end

--- Waits until no statement like `pattern` runs on the server.
function support.wait_nothing_left(admin, pattern)
  ops.wait_until(function()
    local left = admin:query("SELECT id, info FROM information_schema.processlist WHERE info LIKE ? AND "
      .. "id <> CONNECTION_ID()", { pattern })
    return #left == 0, #left .. " statements"
  end, { timeout = "20s", every = "50ms", what = "the server to end them" })
end

--- Restores the settings of the lab that reset_replica removes.
function support.restore_replica_settings(replica)
  replica:stop_replica()
  replica:execute((support.is_mariadb or support.is_mysql57)
    and "CHANGE MASTER TO MASTER_CONNECT_RETRY = 1, MASTER_HEARTBEAT_PERIOD = 1, MASTER_SSL_VERIFY_SERVER_CERT = 0"
    or "CHANGE REPLICATION SOURCE TO SOURCE_CONNECT_RETRY = 1, SOURCE_HEARTBEAT_PERIOD = 1")
  replica:start_replica()
end

return support
