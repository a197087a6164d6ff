-- A restore gives back what was dumped, or the dump has said what it loses.
local every_kind = require "bindings.mysql.lab.every_kind"
local machine = require "local"
local mysql = require "mysql"
local pair = require "bindings.mysql.lab.pair"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local test, sql, is_mariadb = t.test, every_kind.sql, support.is_mariadb
local admin, other = support.administrator(), support.administrator("TLS")
local path = machine.temp() .. "/dump.sql"
local END = "-- Dump completed\n"

local function database(statements)
  sql("TLS", "DROP DATABASE IF EXISTS copied; CREATE DATABASE copied CHARACTER SET utf8mb4; USE copied; "
    .. "SET sql_mode = ''; " .. (statements or ""))
  return support.administrator("TLS", { database = "copied" })
end

local function dump_by_hand(flags)
  machine.run({ "sh", "-c", 'mysqldump --no-defaults -uroot -S "$LAB_MYSQL_TLS_SOCKET" $1 copied >"$2"', "sh",
    flags .. (support.is_mysql57 and " --ssl-mode=DISABLED" or ""), path })
  return machine.read_file(path)
end

local function refused(code, db, options)
  local failure = t.raises(code, nil, function() mysql.restore(db, path, options) end)
  t.equal(failure.maybe_applied, false)
  return failure.message
end

test("every type and kind of object comes back, also on the replica", function()
  pair.reset()
  every_kind.create("TLS")
  local state = every_kind.state("TLS")
  t.equal(mysql.dump(other, path, { databases = { "kinds" } }).warnings, {})
  sql("PRIMARY", "DROP DATABASE IF EXISTS kinds")
  mysql.restore(admin, path)
  pair.write_applied()
  t.equal(every_kind.state("PRIMARY"), state)
  local function is_no_event(line) return not line:find("^sweep\t") end
  local filter = require("ops.list").filter
  t.equal(filter(every_kind.state("REPLICA"), is_no_event), filter(state, is_no_event))

  sql("PRIMARY", "CREATE USER heir@localhost; GRANT ALL ON *.* TO heir@localhost")
  mysql.restore(support.administrator("PRIMARY", { user = "heir" }), path, { drop_definers = true })
  local inherited = table.concat(every_kind.state("PRIMARY"), "\n")
  sql("PRIMARY", "DROP DATABASE kinds; DROP USER heir@localhost")
  sql("TLS", "DROP DATABASE kinds")
  t.equal(inherited, (table.concat(state, "\n"):gsub("root(`?@)", "heir%1")))
end)

test("a dump names exactly the tables whose values it changes", function()
  local CASES = {
    { "FLOAT", "116.40739", "116.407", "FLOAT values of %s are rounded to 6 digits" },
    { "JSON", "JSON_ARRAY(NOW())", "JSON_ARRAY(0.1e0)",
      not is_mariadb and "dates, times or binary strings inside JSON values of %s become text" },
    { "JSON", "JSON_ARRAY(19.90)", "JSON_ARRAY(19.9e0, 1e2)",
      not is_mariadb and "decimal numbers inside JSON values of %s become doubles" },
    { "TEXT CHARACTER SET cp932", "X'ED40'", "X'FA5C'",
      "characters of %s that have no Unicode code point of their own are replaced" },
    { "ENUM('🚀', 'b')", 1, 2, "ENUM or SET values of %s with emoji or other 4-byte characters are lost" },
    { "SET('', 'a', 'b')", 1, 6, "ENUM or SET values of %s confuse the member '' with no member" },
  }
  local statements, expected = "", {}
  for i, case in ipairs(CASES) do
    statements = statements .. ("CREATE TABLE `lost?%d` (`a?` %s); CREATE TABLE kept%d LIKE `lost?%d`; "
      .. "INSERT INTO `lost?%d` VALUES (NULL), (%s); INSERT INTO kept%d VALUES (NULL), (%s);")
      :format(i, case[1], i, i, i, case[2], i, case[3])
    expected[#expected + 1] = case[4] and "in the dump, " .. case[4]:format("copied.lost?" .. i) or nil
  end
  local db = database(statements .. "CREATE TABLE preset (a FLOAT DEFAULT 1.2345678); INSERT INTO preset VALUES (1);")
  expected[#expected + 1] = "in the dump, column defaults of copied.preset are rounded or lose characters"
  local _, failure = require("ops").try(function() return mysql.dump(db, path) end, { "mysql.inexact_dump" })
  t.truthy(failure.message:find(expected[1], 1, true), failure.message)
  t.truthy(require("local").exists(path), "the file of that dump")
  local dump = mysql.dump(db, path, { allow_inexact = true })
  t.equal({ dump.losses, dump.warnings }, { expected, expected })

  local function values(i, name)
    return sql("TLS", ("SELECT HEX(CAST(`a?` AS BINARY)), %s FROM copied.`%s%d`"):format(
      CASES[i][1] == "JSON" and "JSON_TYPE(JSON_EXTRACT(`a?`, '$[0]'))" or "`a?` + 0e0", name, i))
  end
  local before = {}
  for i in ipairs(CASES) do before[i] = { values(i, "lost?"), values(i, "kept") } end
  t.equal({ mysql.dump(db, path, { tables = { "kept1" } }).losses,
    mysql.dump(db, path, { check_values = false }).losses }, { {}, {} })
  mysql.restore(db, path)
  for i, case in ipairs(CASES) do
    t.equal({ case[1], values(i, "lost?") == before[i][1], values(i, "kept") }, { case[1], not case[4], before[i][2] })
  end
end)

test("a decimal number is found at any depth of a JSON value", function()
  if is_mariadb then t.skip "MariaDB stores JSON as text" end
  if sql("TLS", "SELECT VERSION()"):find "^5" then t.skip "MySQL 5.7 cannot list the members of a JSON value" end
  for _, value in ipairs { "CAST(19.9 AS JSON)", "JSON_ARRAY(19.9)",
    "JSON_OBJECT('a', JSON_ARRAY(1, JSON_OBJECT('b', 19.9)))" } do
    local db = database(("CREATE TABLE price (j JSON); INSERT INTO price VALUES ('[1.5]'), (%s);"):format(value))
    t.equal({ value, mysql.dump(db, path, { allow_inexact = true }).losses },
      { value, { "in the dump, decimal numbers inside JSON values of copied.price become doubles" } })
  end
end)

test("history that cannot be dumped is named", function()
  if not is_mariadb then t.skip "MySQL has no system-versioned tables" end
  local db = database("CREATE TABLE prices (id INT, note INT INVISIBLE) WITH SYSTEM VERSIONING; "
    .. "INSERT INTO prices VALUES (1); UPDATE prices SET id = 2;")
  local function versions() return tonumber(sql("TLS", "SELECT COUNT(*) FROM copied.prices FOR SYSTEM_TIME ALL")) end
  mysql.restore(db, mysql.dump(db, path).path)
  t.equal(versions(), 2)
  t.equal(mysql.dump(db, path, { history = false }).losses, {})
  mysql.restore(db, path)
  t.equal(versions(), 1)
  sql("TLS", "CREATE TABLE copied.exact (id INT, a BIGINT UNSIGNED AS ROW START, b BIGINT UNSIGNED AS ROW END, "
    .. "PERIOD FOR SYSTEM_TIME (a, b)) WITH SYSTEM VERSIONING")
  t.equal(mysql.dump(db, path, { allow_inexact = true }).losses,
    { "the dump lacks the earlier row versions of copied.exact, copied.prices: "
    .. "mysqldump cannot dump history together with copied.exact, which is versioned by transaction ids" })
  mysql.restore(db, path)
end)

test("current rows stay current in a MariaDB with another last TIMESTAMP", function()
  if not is_mariadb then t.skip "MySQL has no system-versioned tables" end
  local OLD, NEW = "2038-01-19 03:14:07.999999", "2106-02-07 06:28:15.999999"
  local function dump_as_other_version(columns)
    local db = database(("CREATE TABLE prices (id INT%s) WITH SYSTEM VERSIONING; INSERT INTO prices (id) VALUES (1); "
      .. "UPDATE prices SET id = 2;"):format(columns))
    machine.write_file(path, (machine.read_file(mysql.dump(db, path).path)
      :gsub("[%d-]+ [%d:]+%.999999", { [OLD] = NEW, [NEW] = OLD })))
    return db
  end
  mysql.restore(dump_as_other_version(""), path)
  t.equal(sql("TLS", "USE copied; SELECT id FROM prices; SELECT COUNT(*) FROM prices FOR SYSTEM_TIME ALL"), "2\n2\n")
  t.equal(refused("mysql.incompatible_dump", dump_as_other_version(", a TIMESTAMP(6) AS ROW START, b TIMESTAMP(6) AS "
    .. "ROW END, later INT, PERIOD FOR SYSTEM_TIME (a, b)")), ("the dump %q marks the current rows of the "
    .. "system-versioned table `prices` with another row_end than this version of MariaDB does; nothing was sent. Dump "
    .. "with `history = false`, or for an upgrade with mariadb-dump --dump-history --update-history"):format(path))
end)

test("history in local time is restored only if its current rows stay current", function()
  if not is_mariadb then t.skip "MySQL has no system-versioned tables" end
  local db = database("CREATE TABLE prices (id INT) WITH SYSTEM VERSIONING; INSERT INTO prices VALUES (1); "
    .. "UPDATE prices SET id = 2;")
  local function in_zone(zone, body)
    sql("TLS", ("SET GLOBAL time_zone = '%s'"):format(zone))
    local ok, result = pcall(body)
    sql("TLS", "SET GLOBAL time_zone = DEFAULT")
    assert(ok, result)
    return result
  end
  local function refusal() return refused("mysql.incompatible_dump", db) end
  local text = in_zone("+01:00", function() return dump_by_hand "--dump-history --skip-tz-utc" end)
  in_zone("+01:00", function() mysql.restore(db, path) end)
  t.equal(sql("TLS", "SELECT id FROM copied.prices"), "2\n")
  in_zone("+02:00", refusal)

  local OLD, NEW = "2038-01-19 04:14:07", "2106-02-07 07:28:15"
  local own, foreign = OLD, NEW
  if text:find(NEW, 1, true) then own, foreign = NEW, OLD end
  machine.write_file(path, (text:gsub("[%d-]+ [%d:]+", { [own] = foreign })))
  t.equal(in_zone("+01:00", refusal), ("the dump %q sets no time zone, and the current rows of the system-versioned "
    .. "table `prices` end at %s, but on this server at %s, so they would not stay current; nothing was sent. Dump "
    .. "again without --skip-tz-utc"):format(path, foreign, own))
end)

test("a routine that was written on Windows keeps its line ends", function()
  local db = database()
  machine.write_file(path, "-- MySQL dump 10.13\nDELIMITER ;;\nCREATE FUNCTION two_lines() RETURNS TEXT NO SQL\r\n"
    .. "RETURN 'a\r\nb' ;;\nDELIMITER ;\n" .. END)
  mysql.restore(db, path)
  t.equal(sql("TLS", "SELECT HEX(copied.two_lines())"), "610D0A62\n")
end)

test("each kind of impossible date comes back", function()
  for _, date in ipairs { "2021-02-29", "2022-02-29", "2010-02-29", "1900-02-29", "2024-02-30", "2021-11-31" } do
    machine.write_file(path, "-- MySQL dump 10.13\n/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE="
      .. ("'NO_AUTO_VALUE_ON_ZERO' */;\nCREATE TABLE t (a DATE);\nINSERT INTO t VALUES\n('%s');\n"):format(date) .. END)
    mysql.restore(database(), path)
    t.equal(sql("TLS", "SELECT a FROM copied.t"), date .. "\n")
  end
end)

test("history is not sent to a server that would refuse it", function()
  if is_mariadb then t.skip "this server accepts it" end
  machine.write_file(path, "/*M!101100 SET @old_system_versioning_insert_history=1 */;\n" .. END)
  t.equal(refused("mysql.incompatible_dump", database()), ("the dump %q has the history of system-versioned tables, "
    .. "which the server would refuse: Unknown system variable 'system_versioning_insert_history'; nothing was sent. "
    .. "Restore on MariaDB 10.11 or later as an account that secure_timestamp allows, or dump with `history = false`")
    :format(path))
end)

test("a copy does not use the sequence of the original", function()
  if not is_mariadb then t.skip "MySQL has no sequences" end
  mysql.dump(database("CREATE SEQUENCE s; CREATE TABLE t (id INT DEFAULT NEXTVAL(s));"), path)
  refused("mysql.other_database", other, { database = "app" })
end)

test("dumps made with --skip-comments or --compact are restored, unless they are cut", function()
  local TABLES = "SET time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO'; CREATE TABLE z (id INT "
    .. "AUTO_INCREMENT PRIMARY KEY); CREATE TABLE a (id INT, at TIMESTAMP, FOREIGN KEY (id) REFERENCES z (id)); "
    .. "INSERT INTO z VALUES (0); INSERT INTO a VALUES (0, FROM_UNIXTIME(86400));"
  local function restored(options)
    local db = database()
    sql("TLS", "SET GLOBAL time_zone = '+08:00'")
    local ok, failure = pcall(mysql.restore, db, path, options)
    sql("TLS", "SET GLOBAL time_zone = DEFAULT")
    assert(ok, failure)
    return sql("TLS", "SELECT z.id, UNIX_TIMESTAMP(at) FROM copied.a, copied.z")
  end
  database(TABLES)
  local text = dump_by_hand("--skip-comments")
  t.equal(restored { position = "ignore" }, "0\t86400\n")
  machine.write_file(path, text:match("^.-UNLOCK TABLES;\n"))
  refused("mysql.incomplete_dump", other)
  refused("mysql.incomplete_dump", other, { compact = true })

  text = dump_by_hand("--compact")
  t.equal(refused("mysql.incomplete_dump", other):match("Run other.*"),
    "Run other SQL files with db:script. If it was made with --compact, pass `compact = true`")
  t.equal(restored { position = "ignore", compact = true }, "0\t86400\n")
  machine.write_file(path, text:match("^.-INSERT INTO `a`"))
  t.equal(refused("mysql.incomplete_dump", other, { compact = true }),
    ("the dump %q ends in the middle of a statement; nothing was sent"):format(path))
end)

test("a dump that bypasses the binary log is refused, also without connected replicas", function()
  pair.reset()
  local db = support.administrator("PRIMARY", { database = "states" })
  local function write(switch) machine.write_file(path, switch .. "\nINSERT INTO t VALUES (-5, 'sent');\n" .. END) end
  local function has(server) return pair.has(server, "sent") end
  for _, switch in ipairs { "SET @@SESSION.SQL_LOG_BIN= 0;", "set sql_log_bin=OFF;",
    "/*!40000 SET SESSION sql_log_bin = 0 */;", "SET @@GLOBAL.GTID_PURGED='';" } do
    write(switch)
    t.equal(refused("mysql.has_replicas", db), ("the dump %q switches the binary log off or sets gtid_purged, so "
      .. "replicas and recoveries from the binary log would lack its data; nothing was sent. Pass `position = "
      .. '"ignore"`, so that replicas get the data; "seed" makes a new replica, and "keep" restores on this server '
      .. "alone"):format(path))
    t.equal({ has("PRIMARY"), mysql.restore(db, path, { position = "ignore" }).binary_log }, { false, true })
    pair.write_applied()
    t.truthy(has("REPLICA"))
    sql("PRIMARY", "DELETE FROM states.t WHERE id = -5")
  end
  write("SET foreign_key_checks = 0, sql_log_bin = 0;")
  t.truthy(refused("mysql.has_replicas", db, { position = "ignore" }):find("on a line of its own", 1, true))
  refused("mysql.has_replicas", support.administrator("REPLICA"))
  sql("TLS", "DROP DATABASE copied")
end)
