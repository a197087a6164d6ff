-- Dumps and restores that could change the wrong data; compressed dumps; seeding a replica.
local machine = require "local"
local mysql = require "mysql"
local pair = require "bindings.mysql.lab.pair"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local test, sql, is_mariadb = t.test, pair.sql, support.is_mariadb
local admin, replica = support.administrator(), support.administrator("REPLICA")
local folder = machine.temp()
local path = folder .. "/dump.sql"
local END = "-- Dump completed\n"

local function database(name, statements)
  sql("PRIMARY", ("DROP DATABASE IF EXISTS %s; CREATE DATABASE %s; USE %s; %s")
    :format(name, name, name, statements or ""))
  return support.administrator("PRIMARY", { database = name })
end

local function shop() return database("shop", "CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2)") end
local function count(name) return tonumber(sql("PRIMARY", "SELECT COUNT(*) FROM " .. name)) end

local function refused(code, db, options)
  local failure = t.raises(code, nil, function() mysql.restore(db, path, options) end)
  t.equal(failure.maybe_applied, false)
  return failure.message
end

test("a dump of one database does not reach it when another one is named", function()
  shop()
  database("stage")
  mysql.dump(admin, path, { databases = { "shop" } })
  sql("PRIMARY", "INSERT INTO shop.t VALUES (3)")
  t.equal((refused("mysql.other_database", admin, { database = "stage" }):gsub("line %d+", "line N")),
    ('the dump %q names the database "shop" in line N, and would change it instead of "stage"; nothing was sent. '
      .. 'For a copy, remove the name there; a dump without `databases` has no USE. To change "shop", remove the '
      .. "option `database`"):format(path))
  local stage = support.administrator("PRIMARY", { database = "stage" })
  t.truthy(refused("mysql.other_database", stage):find('To change "shop", connect without `database`$'))
  mysql.dump(admin, path, { databases = { "stage", "shop" } })
  refused("mysql.other_database", stage, { replace = true })
  for _, switch in ipairs { "use shop;", "  USE\t`shop`\r", "DO 1; Use shop; -- now", "USE\nshop;",
    "/*!40000 USE shop*/;", "USE`shop`;", "DO 'a'; USE shop;", "/*!40000 DROP DATABASE IF EXISTS `shop`*/;" } do
    machine.write_file(path, switch .. "\nDELETE FROM t;\n" .. END)
    refused("mysql.other_database", admin, { database = "stage" })
  end
  t.equal(count("shop.t"), 3)
  machine.write_file(path, "USE stage;\nCREATE TABLE t (a TEXT, id INT PRIMARY KEY);\n"
    .. "INSERT INTO t VALUES ('; use shop;', 1);\n-- use shop;\nSELECT id FROM t\nUSE INDEX (PRIMARY);\n" .. END)
  mysql.restore(admin, path, { database = "stage" })
  t.equal(count("stage.t"), 1)
end)

test("a copy creates no trigger in the original database", function()
  local db = shop()
  sql("PRIMARY", "CREATE TRIGGER shop.doubled BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.id = NEW.id * 2")
  mysql.dump(db, path)
  sql("PRIMARY", "DROP TRIGGER shop.doubled")
  -- MySQL 8 stores the statement without the name of the database.
  if is_mariadb or support.is_mysql57 then
    refused("mysql.other_database", database("stage"))
  else
    mysql.restore(database("stage"), path)
  end
  t.equal(sql("PRIMARY", "SHOW TRIGGERS FROM shop"), "")
  mysql.restore(db, path)
end)

test("a copy does not reach the original through a trigger, routine, event or view", function()
  for _, definition in ipairs {
    "CREATE TRIGGER sold AFTER INSERT ON t FOR EACH ROW DELETE FROM %sshop WHERE shop.id = NEW.id",
    "CREATE PROCEDURE purge_all() DELETE shop FROM t JOIN %sshop ON shop.id = t.id",
    "CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM %sshop",
  } do
    for _, qualifier in ipairs { "", "shop." } do
      local db = shop()
      sql("PRIMARY", "USE shop; CREATE TABLE shop (id INT, note TEXT); INSERT INTO shop VALUES (1, 'FROM shop.t'); "
        .. "CREATE VIEW v AS SELECT s.id FROM shop s, t; " .. definition:format(qualifier))
      mysql.dump(db, path)
      if qualifier == "" then
        mysql.restore(database("stage"), path)
        t.equal(count("stage.v"), 2)
      else
        t.equal((refused("mysql.other_database", database("stage")):gsub("line %d+", "line N")),
          ('the dump %q has a name in the database "shop" in line N, so restoring it into "stage" could change or read '
            .. '"shop"; nothing was sent. Remove "shop" from the dump\'s qualified names, also in triggers, routines, '
            .. "events and views"):format(path))
        t.equal(sql("PRIMARY", "SHOW TABLES FROM stage"), "")
      end
      mysql.restore(db, path)
    end
  end
  local db = shop()
  database("common", "CREATE TABLE c (id INT); CREATE VIEW shop.v AS SELECT t.id FROM shop.t, c")
  mysql.dump(db, path)
  refused("mysql.other_database", database("stage"))
  mysql.restore(db, path)
  sql("PRIMARY", "DROP VIEW shop.v; DROP DATABASE common")
end)

test("a restored table leaves the routines and events of its database alone", function()
  local db = shop()
  sql("PRIMARY", "USE shop; CREATE FUNCTION rate() RETURNS INT DETERMINISTIC RETURN 1; "
    .. "CREATE EVENT sweep ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM t; "
    .. "CREATE TRIGGER doubled BEFORE INSERT ON t FOR EACH ROW SET NEW.id = NEW.id * 2")
  mysql.dump(db, path, { tables = { "t" } })
  sql("PRIMARY", "USE shop; DROP EVENT sweep; DROP FUNCTION rate; CREATE FUNCTION rate() RETURNS INT DETERMINISTIC "
    .. "RETURN 2")
  mysql.restore(db, path)
  t.equal(sql("PRIMARY", "USE shop; SHOW EVENTS; INSERT INTO t VALUES (5); SELECT rate(), MAX(id) FROM t"), "2\t10")
end)

test("an account that cannot see everything cannot dump it, and cannot restore the triggers of another", function()
  local db = shop()
  sql("PRIMARY", "CREATE TRIGGER shop.doubled BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.id = NEW.id * 2; "
    .. "DROP USER IF EXISTS backup@localhost; CREATE USER backup@localhost; "
    .. "GRANT SELECT, LOCK TABLES, SHOW VIEW, EVENT ON `sho_`.* TO backup@localhost")
  local backup = support.administrator("PRIMARY", { user = "backup", database = "shop" })
  local grants = ("GRANT TRIGGER ON `sho_`.* TO `backup`@`localhost`; GRANT %s TO `backup`@`localhost`;")
    :format((is_mariadb or support.is_mysql57) and "SELECT ON mysql.proc" or "SHOW_ROUTINE ON *.*")
  machine.write_file(path, "the last backup")
  t.raises("mysql.dump", "the account cannot see the triggers of shop, the routines of shop, so the dump could be "
    .. "incomplete; nothing was written. Run: " .. grants .. ' To dump less, name `tables`, or put "--skip-triggers" '
    .. 'or "--skip-routines" into `arguments`', function() mysql.dump(backup, path) end)
  t.raises("mysql.dump", nil, function() mysql.dump(backup, path, { tables = { "t" } }) end)
  t.equal(machine.read_file(path), "the last backup")
  t.equal(mysql.dump(backup, path, { arguments = { "--skip-triggers", "--routines=0" } }).warnings, {})
  sql("PRIMARY", grants)
  t.equal(mysql.dump(backup, path).warnings, {})
  sql("PRIMARY", "GRANT ALL ON `sho_`.* TO backup@localhost")
  t.equal({ mysql.dump(backup, path).warnings, mysql.dump(db, path).warnings }, { {}, {} })
  t.equal(refused("mysql.incompatible_dump", backup), ("the dump %q has views, triggers or routines of "
    .. "root@localhost, which this account may not create; nothing was sent. Restore as that account or as an "
    .. "administrator, or pass `drop_definers = true`"):format(path))
  machine.write_file(path, (machine.read_file(path):gsub("DEFINER=`root`", "DEFINER=`backup`")))
  local trust = sql("PRIMARY", "SELECT @@log_bin_trust_function_creators; SET GLOBAL log_bin_trust_function_creators "
    .. "= 0")
  local ok, failure = pcall(function()
    t.truthy(refused("mysql.incompatible_dump", backup):find("set log_bin_trust_function_creators$"))
    t.equal(t.raises("mysql.statement", nil, function()
      backup:execute("CREATE TRIGGER own BEFORE UPDATE ON t FOR EACH ROW SET NEW.id = 1")
    end).detail.errno, 1419)
    sql("PRIMARY", "SET GLOBAL log_bin_trust_function_creators = 1")
    mysql.restore(backup, path)
  end)
  sql("PRIMARY", "SET GLOBAL log_bin_trust_function_creators = " .. trust .. "; DROP USER backup@localhost")
  assert(ok, failure)
end)

test("compressed dumps are written by their name, and read by their content", function()
  local db = shop()
  for ending, program in pairs { gz = "gzip", zst = "zstd", XZ = "xz", bz2 = "bzip2" } do
    local dump = mysql.dump(db, path .. "." .. ending)
    t.equal({ dump.size, dump.sha256 }, { machine.stat(dump.path).size, machine.checksum(dump.path) })
    t.truthy(machine.run({ program, "-dc", dump.path }).stdout:find("\n%-%- Dump completed"))
    local packed = machine.read_file(dump.path)
    sql("PRIMARY", "DELETE FROM shop.t")
    for _, damaged in ipairs { packed:sub(1, -3), packed:sub(1, 200), packed:sub(1, 300) .. "x" .. packed:sub(301) } do
      machine.write_file(path, damaged)
      t.truthy(refused("mysql.incomplete_dump", db):find("is truncated or damaged: " .. ".*%a.*; nothing was sent$"))
    end
    t.equal(count("shop.t"), 0)
    machine.write_file(path, packed)
    mysql.restore(db, path, { size = dump.size, sha256 = dump.sha256:upper() })
    t.equal(count("shop.t"), 2)
    t.equal(t.raises("mysql.dump", nil, function() mysql.dump(db, dump.path, { tables = { "missing" } }) end)
      .detail.exit_code, 6)
    t.equal({ machine.read_file(dump.path) == packed, machine.exists(dump.path .. ".part") }, { true })
  end
  -- Earlier versions wrote plain text under any name.
  machine.write_file(path .. ".gz", "DELETE FROM t;\n" .. END)
  mysql.restore(db, path .. ".gz")
  t.equal(count("shop.t"), 0)
  machine.write_file(path, "PK\3\4\0\0")
  t.truthy(refused("mysql.dump_file", db):find("has the format zip; nothing was sent. Convert it", 1, true))
end)

test("BLOBs that fit the server are restored, although their hexadecimal form does not", function()
  local packet, LIMIT = sql("PRIMARY", "SELECT @@max_allowed_packet"), 2 ^ 20
  local db = database("shop", [[CREATE TABLE t (first LONGBLOB, note TEXT, last LONGBLOB, id INT PRIMARY KEY);
    SET @noise = CONCAT(UNHEX(SHA2('a', 512)), 0x005C27);
    INSERT INTO t VALUES ('small', 'a', '', 1), (REPEAT(@noise, 9000), 'b', NULL, 2), ('', 'c', 'small', 4),
      (REPEAT(@noise, 5001), CONCAT('it''s \\'',0x', REPEAT('AB', 3000), ',\\'), REPEAT(@noise, 7000), 3)]])
  local function content()
    return sql("PRIMARY", "SELECT SHA2(first, 256), SHA2(note, 256), SHA2(last, 256) FROM shop.t ORDER BY id")
  end
  local before = content()
  mysql.dump(db, path .. ".gz")
  sql("PRIMARY", ("UPDATE shop.t SET last = REPEAT('x', %d) WHERE id = 4"):format(LIMIT + 1))
  mysql.dump(db, path)
  sql("PRIMARY", ("DELETE FROM shop.t WHERE id = 2; SET GLOBAL max_allowed_packet = %d"):format(LIMIT))
  local ok, failure = pcall(function()
    t.truthy(refused("mysql.incompatible_dump", db):find(("of %d bytes in line"):format(LIMIT + 1), 1, true))
    mysql.restore(db, path .. ".gz")
  end)
  sql("PRIMARY", "SET GLOBAL max_allowed_packet = " .. packet)
  assert(ok, failure)
  t.equal(content(), before)
end)

test("a dump with the line ends of Windows is restored with its triggers", function()
  local db = shop()
  sql("PRIMARY", "USE shop; CREATE TRIGGER doubled BEFORE INSERT ON t FOR EACH ROW SET NEW.id = NEW.id * 2")
  mysql.dump(db, path)
  machine.write_file(path, "\239\187\191" .. machine.read_file(path):gsub("\n", "\r\n"))
  mysql.restore(database("stage"), path)
  t.equal(sql("PRIMARY", "INSERT INTO stage.t VALUES (5); SELECT SUM(id) FROM stage.t"), "13")
end)

test("what the server would refuse after dropping a table is found before", function()
  local db = shop()
  sql("PRIMARY", "CREATE TRIGGER shop.doubled BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.id = NEW.id * 2")
  mysql.dump(db, path)
  local text = machine.read_file(path)
  local packet = tonumber(sql("PRIMARY", "SELECT @@max_allowed_packet"))
  for wanted, changed in pairs {
    ["lacks: Unknown collation: 'utf8mb4_9999_ai_ci'"] = text:gsub("%) ENGINE=[^;]*", ") COLLATE=utf8mb4_9999_ai_ci"),
    ["lacks: Variable 'sql_mode' can't be set"] = text:gsub("(SET sql_mode +)= '[^']*'", "%1= 'NO_SUCH_MODE'"),
    ["max_allowed_packet is " .. packet] = text:gsub("%(2%)", "(" .. ("0"):rep(packet) .. "2)"),
  } do
    machine.write_file(path, changed)
    local message = refused("mysql.incompatible_dump", db)
    t.truthy(message:find(wanted, 1, true), message)
  end
  t.equal(count("shop.t"), 2)
end)

test("options without effect are refused", function()
  local db = shop()
  mysql.dump(db, path)
  for _, options in ipairs { { sha256 = "" }, { discard_history = true }, { ca = support.env("LAB_MYSQL_CA") } } do
    refused("usage.argument", support.connect(), options)
  end
  t.raises("usage.argument", nil, function() mysql.dump(db, path, { all_databases = true, tables = { "t" } }) end)
  refused("usage.argument", support.administrator("PRIMARY", { password = "unused" }),
    { ca = support.env("LAB_MYSQL_CA") })
  t.raises("usage.argument", folder .. "/dump.gpg would be plain SQL text, although its name ends with .gpg; end it "
    .. "with .sql, or for compression with .gz, .zst, .xz, .bz2 or .lz4",
    function() mysql.dump(db, folder .. "/dump.gpg") end)
  t.raises("usage.argument", nil, function() replica:stop_replica { discard_relay_log = true } end)
  t.raises("usage.argument", nil, function()
    db:transaction(function(tx) tx:execute("DELETE FROM t", nil, { repeatable = true }) end)
  end)
  t.raises("mysql.dump", ("the dump %q cannot be written: %s is a directory"):format(folder, folder),
    function() mysql.dump(db, folder) end)
end)

support.breaking_test("a restore onto a full disk says how far it got", function()
  local db = database("shop", "CREATE TABLE a (id INT); CREATE TABLE b (id INT); CREATE TABLE c (id INT); "
    .. "INSERT INTO b VALUES (1)")
  mysql.dump(db, path)
  -- Without the binary log, for which the server would wait until there is space.
  machine.write_file(path, (machine.read_file(path):gsub("\n", "\nSET sql_log_bin = 0;\n", 1)
    :gsub("\nINSERT INTO `b`", "\nDO GET_LOCK('filled', 60);\nALTER TABLE b ADD filler LONGTEXT;\n"
      .. "INSERT INTO b (filler) VALUES (REPEAT('x', 3000000));%0")))
  machine.run({ "gzip", "-kf", path })
  sql("TLS", "DROP DATABASE IF EXISTS shop; CREATE DATABASE shop")
  local target = support.administrator("TLS", { database = "shop" })
  local failure = target:session(function(session)
    session:execute("DO GET_LOCK('filled', 10)")
    return require("ops").each({ function()
      return t.raises("mysql.restore", nil, function()
        mysql.restore(target, path .. ".gz", { timeout = "2m", position = "keep" })
      end)
    end, function()
      pair.wait("the restore", function() return sql("TLS", "SHOW PROCESSLIST"):find("'filled', 60") ~= nil end)
      support.lab("fill", "mysql-tls")
      session:execute("DO RELEASE_LOCK('filled')")
    end }, {}, function(run) return run() end)[1].value
  end)
  support.lab("empty", "mysql-tls")
  local detail = failure.detail
  t.equal({ failure.maybe_applied, detail.table, detail.tables_done, detail.tables }, { true, "b", 1, 3 })
  t.equal(failure.message:match("; it stopped.*"), ("; it stopped in line %d of %d. Restored tables: 1 of 3; `b` "
    .. "may be missing or incomplete, and later ones were not touched"):format(detail.line, detail.lines))
  t.equal(sql("TLS", "SHOW TABLES FROM shop"), "a\nb")
end)

test("a dump with its position seeds a replica, and is an ordinary backup too", function()
  sql("PRIMARY", "DROP DATABASE IF EXISTS shop; DROP DATABASE IF EXISTS stage")
  replica:wait_caught_up(admin, { every = "20ms" })
  pair.reset()
  sql("PRIMARY", "CREATE EVENT states.sweep ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM states.t")
  -- A transaction of an earlier primary, so that the set has two origins.
  sql("PRIMARY", is_mariadb and "SET server_id = 9; INSERT INTO states.t VALUES (-1, 'earlier')"
    or "SET gtid_next = 'ffffffff-ffff-ffff-ffff-ffffffffffff:1'; INSERT INTO states.t VALUES (-1, 'earlier')")
  pair.write_applied()
  local SEED = { position = "seed", discard_history = true }
  mysql.dump(admin, path, { databases = { "states" }, position = true })
  t.truthy(refused("mysql.cannot_seed", replica, SEED):find("Call reset_replica() first", 1, true))
  t.truthy(refused("mysql.cannot_seed", admin, SEED):find("is the primary of 127.0.0.1", 1, true))
  local before, CHECK = replica:gtids().executed, { position = "seed", discard_history = true, check_only = true }
  sql("REPLICA", "SET sql_log_bin = 0; UPDATE states.t SET text = 'kept' WHERE id = -1")
  mysql.restore(replica, path, CHECK)
  t.equal({ replica:gtids().executed, pair.has("REPLICA", "kept") }, { before, true })
  replica:reset_replica()
  t.truthy(refused("mysql.cannot_seed", replica, { position = "seed" }):find("discard_history", 1, true))
  mysql.dump(admin, path, { databases = { "states" } })
  t.equal(refused("mysql.cannot_seed", replica, SEED), ("the dump %q has no GTID position; nothing was sent. Dump a "
    .. "server of the same product with `position = true`"):format(path))
  refused("mysql.cannot_seed", replica, CHECK)

  sql("REPLICA", "DROP DATABASE states")
  pair.write()
  pair.purge("PRIMARY")
  local dump = mysql.dump(admin, path .. ".zst", { databases = { "states" }, position = true })
  local executed = admin:gtids().executed
  pair.write()
  local restored = mysql.restore(replica, dump.path, SEED)
  t.equal({ restored.position, restored.binary_log, replica:gtids().executed }, { dump.position, false, executed })
  t.truthy(sql("REPLICA", "SELECT status FROM information_schema.events WHERE event_name = 'sweep'")
    :find("SIDE_DISABLED"))
  replica:replicate_from(pair.address("PRIMARY"))
  pair.write_applied()
  t.equal(pair.rows("REPLICA"), pair.rows("PRIMARY"))
  t.equal(mysql.topology({ primary = admin, replica = replica }).problems, {})

  t.equal(mysql.restore(admin, dump.path).binary_log, true)
  sql("PRIMARY", "DROP EVENT states.sweep")
  pair.write_applied()
  t.equal(pair.rows("REPLICA"), pair.rows("PRIMARY"))
end)

test("a dump of all databases brings the accounts to a new replica", function()
  pair.reset()
  replica:reset_replica()
  sql("PRIMARY", "CREATE USER seeded@localhost; GRANT SELECT ON states.* TO seeded@localhost")
  sql("PRIMARY", "CREATE EVENT states.sweep ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM states.t")
  local dump = mysql.dump(admin, path, { all_databases = true, position = true })
  mysql.restore(replica, path, { position = "seed", discard_history = true })
  t.equal(sql("REPLICA", "SELECT status LIKE '%SIDE_DISABLED' FROM information_schema.events"), "1")
  t.equal(replica:gtids().executed, dump.position)
  replica:replicate_from(pair.address("PRIMARY"))
  pair.write_applied()
  t.equal(#support.administrator("REPLICA", { user = "seeded" }):query("SELECT id FROM states.t"), 6)
  sql("PRIMARY", "DROP USER seeded@localhost; DROP EVENT states.sweep")
  pair.write_applied()
end)

test("a dump of mysqldump itself with a position seeds a replica, or is restored without the position", function()
  pair.reset()
  replica:reset_replica()
  pair.write()
  local flags = is_mariadb and "--gtid --master-data --skip-ssl"
    or support.is_mysql57 and "--master-data --ssl-mode=DISABLED" or "--source-data"
  machine.run({ "sh", "-c", ('mysqldump --no-defaults -uroot -S "$LAB_MYSQL_PRIMARY_SOCKET" --single-transaction %s '
    .. '-B states >"$1"'):format(flags), "sh", path })
  pair.write()
  if is_mariadb then
    -- As the manual says. The restore is in the replica's own binary log, with higher numbers than the position.
    mysql.restore(replica, path)
  else
    refused("mysql.has_replicas", replica)
    t.truthy(t.raises("mysql.restore", nil, function() mysql.restore(replica, path, { position = "keep" }) end).message
      :find('before the first table. The dump sets a GTID position: pass `position = "ignore"`', 1, true))
    mysql.restore(replica, path, { position = "seed", discard_history = true })
  end
  replica:replicate_from(pair.address("PRIMARY"))
  pair.write_applied()
  t.equal(pair.rows("REPLICA"), pair.rows("PRIMARY"))
  t.equal(mysql.restore(admin, path, { position = "ignore" }).binary_log, true)
  pair.write_applied()
  t.equal({ pair.rows("REPLICA"), pair.status("PRIMARY") }, { (pair.rows("PRIMARY")) })
  pair.reset()
end)
