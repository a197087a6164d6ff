-- Dumps by MySQL's own programs.
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local admin = support.administrator()

local function fresh_database(name)
  support.recreate(admin, "DATABASE", name, "CHARACTER SET utf8mb4")
  return support.administrator("PRIMARY", { database = name })
end

local function fill(db)
  local all = {}
  for i = 0, 255 do all[#all + 1] = string.char(i) end
  db:execute("CREATE TABLE values_of (id INT PRIMARY KEY, text TEXT, bytes BLOB, number DECIMAL(20, 4))")
  db:insert_many("values_of", {
    { id = 1, text = "🚀 -- no comment; 'quoted' \\ \"text\"\n", bytes = table.concat(all), number = "0.1000" },
    { id = 2, text = ops.null, bytes = "", number = ops.null },
  })
  db:execute("CREATE VIEW doubled AS SELECT id * 2 AS twice FROM values_of")
  db:execute("CREATE TRIGGER no_less BEFORE UPDATE ON values_of FOR EACH ROW SET NEW.id = GREATEST(NEW.id, OLD.id)")
  db:execute("CREATE PROCEDURE answer() SELECT 42 AS answer")
end

local function contents(db)
  local rows = db:query("SELECT id, text, HEX(bytes) AS bytes, number FROM values_of ORDER BY id")
  local list = {}
  for i, row in ipairs(rows) do list[i] = { row.id, row.text or "NULL", row.bytes, row.number or "NULL" } end
  return list
end

test("what is dumped comes back as it was, all of it", function()
  local from, to = fresh_database("dump_from"), fresh_database("dump_to")
  fill(from)
  local path = machine.temp() .. "/a dump.sql"
  local dump = mysql.dump(from, path)
  t.equal({ dump.path, dump.size }, { path, machine.stat(path).size })
  t.equal(dump.sha256, machine.checksum(path))
  t.equal(machine.stat(path).mode, "0600")
  t.equal(machine.exists(path .. ".part"), nil)
  local restored = mysql.restore(to, path, { size = dump.size, sha256 = dump.sha256 })
  t.equal(restored.size, dump.size)
  t.equal(contents(to), contents(from))
  t.equal(#to:query("SELECT * FROM doubled"), 2)
  t.equal(to:execute("CALL answer()").results[1][1].answer, 42)
  to:execute("UPDATE values_of SET id = 0 WHERE id = 2")
  t.equal(to:one("SELECT MAX(id) AS id FROM values_of").id, 2)
end)

test("further options of mysqldump override the usual ones", function()
  local db, path = fresh_database("dump_from"), machine.temp() .. "/dump.sql"
  fill(db)
  mysql.dump(db, path, { arguments = { "--skip-triggers", "--where=id = 2", "--skip-extended-insert" } })
  local to = fresh_database("dump_to")
  mysql.restore(to, path)
  t.equal({ #contents(to), #to:query("SHOW TRIGGERS") }, { 1, 0 })
  for _, argument in ipairs { "-d", "--", "other", "--pass=x", "--result_file=x", "--compact" } do
    local _, failure = pcall(mysql.dump, db, path, { arguments = { argument } })
    t.equal(failure.code, "usage.argument")
  end
end)

test("what is restored reaches the replicas, also on the server it came from", function()
  local replica = support.administrator("REPLICA")
  local db = fresh_database("dump_from")
  fill(db)
  local path = machine.temp() .. "/dump.sql"
  mysql.dump(db, path)
  mysql.restore(db, path)
  local copy = fresh_database("dump_to")
  t.equal(mysql.restore(copy, path).binary_log, true)
  replica:wait_caught_up(admin, { timeout = "20s", every = "50ms" })
  t.equal(contents(support.administrator("REPLICA", { database = "dump_to" })), contents(copy))
end)

test("a dump that switches the binary log off is restored, and told to be one", function()
  local path = machine.temp() .. "/dump.sql"
  machine.write_file(path, "SET @@SESSION.SQL_LOG_BIN= 0;\nCREATE TABLE aside (id INT);\n-- Dump completed\n")
  t.equal(mysql.restore(fresh_database("dump_to"), path, { position = "keep" }).binary_log, false)
  support.administrator("PRIMARY", { database = "dump_to" }):session(function(session)
    session:execute("SET sql_log_bin = 0")
    session:execute("DROP TABLE aside")
  end)
end)

test("the sandbox line of MariaDB's dumps stops no client", function()
  local path = machine.temp() .. "/dump.sql"
  machine.write_file(path, "/*!999999\\- enable the sandbox mode */ \nCREATE TABLE t (id INT);\n-- Dump completed\n")
  local db = fresh_database("dump_to")
  mysql.restore(db, path)
  t.equal(#db:query("SHOW TABLES"), 1)
end)

test("who has a database alone may dump it", function()
  local db = support.connect()
  support.with_table(db, "id INT", function(name)
    local path = machine.temp() .. "/dump.sql"
    mysql.dump(db, path, { tables = { name } })
    mysql.restore(db, path)
    t.equal(#db:query("SELECT * FROM " .. name), 0)
  end)
end)

test("tables alone, and databases by name", function()
  local from = fresh_database("dump_from")
  from:execute("CREATE TABLE a (id INT)")
  from:execute("CREATE TABLE b (id INT)")
  local path = machine.temp() .. "/dump.sql"
  mysql.dump(from, path, { tables = { "b" } })
  local to = fresh_database("dump_to")
  mysql.restore(admin, path, { database = "dump_to" })
  t.equal(#to:query("SHOW TABLES"), 1)
  mysql.dump(admin, path, { databases = { "dump_from", "dump_to" } })
  admin:execute("DROP DATABASE dump_from")
  mysql.restore(admin, path)
  t.equal(#from:query("SHOW TABLES"), 2)
  t.raises("usage.argument", "no database is selected: give `databases`, or connect with a `database`", function()
    mysql.dump(admin, path)
  end)
  t.raises("usage.argument", "give `tables`, or `databases`: not both", function()
    mysql.dump(from, path, { tables = { "a" }, databases = { "dump_from" } })
  end)
end)

test("a dump that is cut in half, or another one, is refused before anything is sent", function()
  local from, to = fresh_database("dump_from"), fresh_database("dump_to")
  fill(from)
  local path = machine.temp() .. "/dump.sql"
  local dump = mysql.dump(from, path)
  local text = machine.read_file(path)
  machine.write_file(path, text:sub(1, math.floor(#text / 2)))
  local why = ('the dump "%s" is incomplete: its last line is not mysqldump\'s "-- Dump completed"; nothing was sent')
    :format(path)
  local failure = t.raises("mysql.incomplete_dump", why, function() mysql.restore(to, path) end)
  t.equal({ failure.maybe_applied, failure.target }, { false, tostring(to) })
  t.raises("mysql.incomplete_dump", ('the dump "%s" has %d bytes instead of %d; nothing was sent')
    :format(path, math.floor(#text / 2), dump.size), function() mysql.restore(to, path, { size = dump.size }) end)
  machine.write_file(path, (text:gsub("0%.1000", "0.2000")))
  t.raises("mysql.incomplete_dump", ('the dump "%s" has the SHA-256 %s instead of %s; nothing was sent')
    :format(path, machine.checksum(path), dump.sha256), function()
      mysql.restore(to, path, { size = dump.size, sha256 = dump.sha256 })
    end)
  t.equal(#to:query("SHOW TABLES"), 0)
end)

test("what stops a dump leaves no file, what stops a restore is told with its line", function()
  local from, to = fresh_database("dump_from"), fresh_database("dump_to")
  local path = machine.temp() .. "/dump.sql"
  local failure = t.raises("mysql.dump", 'mysqldump ended with exit code 6: mysqldump: Couldn\'t find table: "missing"',
    function() mysql.dump(from, path, { tables = { "missing" } }) end)
  t.equal(failure.detail.exit_code, 6)
  t.equal(machine.exists(path), nil)
  t.equal(machine.exists(path .. ".part"), nil)
  local wrong = support.connect({ password = "not the password" })
  t.equal(t.raises("mysql.dump", nil, function() mysql.dump(wrong, path) end).detail.errno, 1045)

  machine.write_file(path, "CREATE TABLE t (id INT);\nSELECT 1;\nCREATE TABLE t (id INT);\n-- Dump completed\n")
  failure = t.raises("mysql.restore", ("mysql ended with exit code 1 in the dump %q: ERROR 1050 (42S01) at line 3: "
    .. "Table 't' already exists; it stopped in line 3 of 4"):format(path), function() mysql.restore(to, path) end)
  t.equal({ failure.maybe_applied, failure.detail.line, failure.detail.errno, failure.detail.sqlstate },
    { true, 3, 1050, "42S01" })
  failure = t.raises("mysql.restore", nil, function() mysql.restore(wrong, path) end)
  t.equal({ failure.maybe_applied, failure.detail.errno }, { false, 1045 })
  failure = t.raises("mysql.dump_file", ('the dump "%s.no" cannot be read: cannot open %s.no: No such file')
    :format(path, path), function() mysql.restore(to, path .. ".no") end)
  t.equal(failure.target, tostring(to))
end)

test("values for a generated column, which MySQL refuses, stop the dump and the restore before data is lost", function()
  local db = fresh_database("dump_from")
  db:execute("CREATE TABLE t (id INT PRIMARY KEY, twice INT AS (id * 2) STORED)")
  db:execute("INSERT INTO t (id) VALUES (1), (2)")
  local path = machine.temp() .. "/dump.sql"
  local dumped = support.eval(("mysql.dump(db, %q)"):format(path),
    { database = "dump_from", clients = support.MARIADB_CLIENTS, may_fail = true })
  if not support.is_mariadb then
    t.equal(dumped.stderr:match("mysqldump wrote[^\n]*version"), "mysqldump wrote values for the generated column "
      .. "`t`.`twice`, which MySQL refuses in a restore, so the dump was deleted; install the mysqldump of the "
      .. "server's product and version")
    t.equal({ machine.exists(path), machine.exists(path .. ".part") }, {})
    machine.run({ "/usr/bin/mysqldump", "--no-defaults", "--user=root", "--result-file=" .. path,
      "--socket=" .. support.env("LAB_MYSQL_PRIMARY_SOCKET"), "dump_from" })
    local failure = t.raises("mysql.incompatible_dump", ("the dump %q has values for the generated column `t`.`twice`, "
      .. "which MySQL refuses; nothing was sent. Create the dump with MySQL's own mysqldump"):format(path),
      function() mysql.restore(db, path) end)
    t.equal(failure.maybe_applied, false)
    mysql.dump(db, path)
  end
  mysql.restore(db, path)
  t.equal(db:one("SELECT SUM(twice) AS sum FROM t").sum, 6)
end)

-- The mysqldump of MySQL 5.7 takes MySQL 8's DEFAULT_GENERATED for a generated column.
test("a dump without the values of a column is refused", function()
  local folder = machine.temp()
  machine.write_file(folder .. "/written", table.concat({ "-- MySQL dump 10.13  Distrib 5.7.20", "CREATE TABLE `t` (",
    "  `id` int NOT NULL,", "  `at` timestamp NULL DEFAULT CURRENT_TIMESTAMP", ") ENGINE=InnoDB;",
    "INSERT INTO `t` (`id`) VALUES (1);", "-- Dump completed", "" }, "\n"))
  machine.write_file(folder .. "/mysqldump",
    '#!/bin/sh\ncase $2 in --result-file=*) cp "${0%/*}/written" "${2#*=}"; esac\n',
    { mode = "0755" })
  local dumped = support.eval(("mysql.dump(db, %q)"):format(folder .. "/dump.sql"),
    { database = "app", clients = folder .. ":" .. support.MARIADB_CLIENTS, may_fail = true })
  t.equal(dumped.stderr:match("mysqldump left[^\n]*deleted"),
    "mysqldump left out the values of the column `t`.`at`, so the dump was deleted")
end)

local function files_of(folder)
  return machine.read({ "ls", "-A", folder }).stdout
end

test("a dump and a restore that take too long are ended, name the server and leave nothing", function()
  local db = fresh_database("dump_slow")
  db:execute("CREATE TABLE slow (id INT)")
  local folder = machine.temp()
  local path = folder .. "/dump.sql"
  db:session(function(session)
    session:execute("LOCK TABLES slow WRITE")
    local failure = t.raises("mysql.timeout", "mysqldump did not end within 2s and was stopped", function()
      mysql.dump(db, path, { timeout = "2s" })
    end)
    t.equal({ failure.target, failure.cause.code, failure.maybe_applied }, { tostring(db), "local.timeout", true })
    t.equal(files_of(folder), "")
    machine.write_file(path, "INSERT INTO slow VALUES (1);\n-- Dump completed\n")
    failure = t.raises("mysql.timeout", nil, function() mysql.restore(db, path, { timeout = "2s" }) end)
    t.equal((failure.message:gsub("; it had read %d+ of 47 bytes, so the restore may be partly done$", "")),
      "mysql did not end within 2s and was stopped")
    t.equal({ failure.target, failure.maybe_applied }, { tostring(db), true })
    session:execute("UNLOCK TABLES")
  end)
  support.wait_nothing_left(admin, "%slow%")
  t.equal(machine.read({ "sh", "-c", 'ls "${TMPDIR:-/tmp}"' }).stdout:match("opshost%-options%S+"), nil)
end)

test("the password is in no argument and in no file that stays", function()
  local db = support.administrator("PRIMARY", { database = "dump_from" })
  support.recreate(admin, "USER", "dumper@localhost", "IDENTIFIED BY 'a\\\\ \"b\\'#;'")
  admin:execute("GRANT ALL ON dump_from.* TO dumper@localhost")
  db:execute("CREATE TABLE slow (id INT)")
  local dumper = support.administrator("PRIMARY", { user = "dumper", password = "a\\ \"b'#;", database = "dump_from" })
  local path = machine.temp() .. "/dump.sql"
  local arguments = db:session(function(session)
    session:execute("LOCK TABLES slow WRITE")
    local function look()
      ops.wait_until(function()
        return #admin:query("SELECT 1 AS x FROM information_schema.processlist WHERE user = 'dumper' "
          .. "AND state LIKE 'Waiting for table%'") > 0
      end, { timeout = "20s", every = "20ms" })
      local found = machine.read({ "pgrep", "-a", "-f", "mysqldump --defaults-file=/dev/fd/9" }).stdout
      session:execute("UNLOCK TABLES")
      return found
    end
    local results = ops.each({ function() mysql.dump(dumper, path) end, look }, {}, function(run) return run() end)
    return results[2].value
  end)
  t.truthy(arguments:find("--single-transaction", 1, true), arguments)
  t.equal(arguments:find("#;", 1, true), nil)
  local left = machine.read({ "sh", "-c", 'ls "${TMPDIR:-/tmp}"' }).stdout
  t.equal(left:match("opshost%-options%S+"), nil)
end)
