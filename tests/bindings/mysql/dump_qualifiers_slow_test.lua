-- Which names of a dump belong to another database than the one that it is restored into, with each awk.
local machine = require "local"
local t = require "testing"

local native = {}
function native.internal(name)
  return assert(loadfile(os.getenv "OPSHOST_SOURCE" .. "/bindings/mysql/lua/" .. name:sub(#"mysql/" + 1) .. ".lua"))(
    native)
end
local READER = native.internal "mysql/dump/reader"
local path = machine.temp() .. "/dump.sql"

local AWKS = {}
for _, awk in ipairs { "mawk", "gawk", "busybox awk" } do
  if machine.read({ "sh", "-c", awk .. " 'BEGIN {}'" }, { accept = "any" }).exit_code == 0 then
    AWKS[#AWKS + 1] = awk
  end
end
assert(AWKS[1], "no awk is installed")

local function header(name) return "-- MariaDB dump 10.19\n--\n-- Host: localhost    Database: " .. name .. "\n" end
local function body(sql) return "DELIMITER ;;\n" .. sql .. " ;;\nDELIMITER ;\n" end
local function routine(sql) return body("CREATE DEFINER=`a`@`10.0.0.1` PROCEDURE `p`()\nBEGIN\n" .. sql .. ";\nEND") end
local function trigger(sql)
  return body("/*!50003 CREATE*/ /*!50017 DEFINER=`a`@`b.c`*/ /*!50003 TRIGGER g BEFORE UPDATE ON t FOR EACH ROW "
    .. sql .. " */")
end

--- `expected`: "LINE NAME", "NAME", or "" for none.
local function finds(expected, sql, database)
  machine.write_file(path, sql)
  for _, awk in ipairs(AWKS) do
    local script = ("set -eu; export LC_ALL=C; awk() { command %s \"$@\"; }\n%s\nformat=plain only_database=%s\n"
      .. "read_dump \"$1\"; fact foreign"):format(awk, READER, database or "stage")
    local found = machine.read({ "sh", "-s", path }, { stdin = script }).stdout:gsub("\n$", "")
    t.equal({ awk, sql, expected:find "^%d" and found or (found:gsub("^%d+ ", "")) }, { awk, sql, expected })
  end
end

local OF_LIVE = {
  "UPDATE live.stock SET n = n - 1",
  "UPDATE `live` . `stock` SET live = 1",
  'DELETE FROM "live"."orders" WHERE "live" = 1',
  "DELETE FROM live\n.orders",
  "INSERT INTO live.log (live) VALUES (1)",
  "INSERT IGNORE live.live VALUES (1)",
  "REPLACE INTO t SELECT live FROM a, live.b",
  "UPDATE a JOIN b ON a.id = b.id, live.live SET a.n = 1",
  "SELECT live INTO @a FROM (live.a JOIN b)",
  "SELECT live FROM a WHERE n IN\n(SELECT n FROM live.b)",
  "SET @a = (SELECT live.t.n FROM live)",
  "TRUNCATE live.live",
  "DROP TABLE IF EXISTS a, live.live",
  "RENAME TABLE a TO live.a",
  "CREATE TABLE a LIKE live.a",
  "CREATE TABLE a (live INT DEFAULT nextval(`live`.`s`))",
  "CREATE TABLE a (live INT REFERENCES live.b (id))",
  "CALL live.refresh",
  "SELECT live, live.total(1)",
  "DO 'it''s', 'a\\'b', \"'\" /* ' */; DELETE FROM live.a",
  "DO 1; -- it's\nDELETE FROM live.a",
  "DO 'a\nb'; DELETE FROM live.a",
  "INSERT INTO a VALUES (1); INSERT INTO live.a VALUES (2)",
}

t.test("a name in another database is found in statements, routines and triggers", function()
  for _, sql in ipairs(OF_LIVE) do
    finds("live", sql .. ";\n")
    finds("live", header "live" .. routine(sql))
  end
  finds("5 live", header "live" .. trigger "UPDATE live.stock SET n = NEW.n")
  finds("old", trigger "DELETE FROM old.orders WHERE id = OLD.id")
  finds("audit", header "live" .. trigger "INSERT INTO audit.log VALUES (NEW.id)")
  finds("4 live", header "live" .. "INSERT INTO `live`.`a` VALUES\n(1);\n")
  finds("6 live", header "live" .. "INSERT INTO `a` VALUES\n(1);\nDROP TABLE live.a;\r\n")
  finds("3 live", ("INSERT INTO a VALUES (1);\n"):rep(2) .. "INSERT INTO a VALUES (2); DROP TABLE live.a;\n")
  finds("live", "/*!50001 CREATE ALGORITHM=UNDEFINED */\n/*!50001 VIEW `v` AS select 1 from `live`.`a` */;\n")
  finds("live", body "/*!50106 CREATE*/ /*!50106 EVENT `e` ON SCHEDULE EVERY 1 DAY DO DELETE FROM live.a */")
  finds("live", "delimiter $$\nCREATE PROCEDURE p() SELECT live FROM live$$\nCALL live.p$$\n")
  finds("live", header "live" .. routine "SET @s = CONCAT('DELETE FROM `live`.', name); PREPARE s FROM @s")
  finds("live", "/*!50003 SET sql_mode = 'NO_BACKSLASH_ESCAPES' */ ;\n" .. routine "DO '\\'; DELETE FROM live.a")
  finds("mysql", "DELETE FROM mysql.user;\n")
  finds("my-shop", "DELETE FROM `my-shop`.a;\n")
end)

t.test("tables, aliases, variables, strings and rows are no databases", function()
  for _, sql in ipairs {
    "SELECT o.id, live.n, `L`.* FROM orders o JOIN live ON live.id = o.id, lines AS l GROUP BY o.a, o.b",
    "UPDATE live, stage.b SET live.n = b.n, live.m = stage.b.m ORDER BY live.a, live.b",
    "INSERT INTO live SELECT * FROM b ON DUPLICATE KEY UPDATE live.n = b.n, live.m = 1",
    "SELECT EXTRACT(YEAR FROM o.day), TRIM('x' FROM o.name), TRUNCATE(o.n, 1), REPLACE(o.a, o.b, '') FROM o",
    "SELECT STRAIGHT_JOIN o.a, d.b FROM (SELECT o.a, o.b FROM o) d, o WHERE EXISTS (SELECT o.a) FOR UPDATE",
    "DELETE FROM o.* USING orders o",
    "SELECT 1.5, .5, 1.e3, @a.b, @@session.sql_mode, @@GLOBAL.x, 2*.5",
    "SELECT 'FROM live.a', \"see live.a\", 'a\nFROM live.a' /* FROM live.a\nFROM live.a */ # FROM live.a\n",
    "SELECT 1 -- FROM live.a\n",
    "SELECT tables.n FROM information_schema.tables, PERFORMANCE_SCHEMA.threads",
    "INSERT INTO a VALUES ('x); DROP TABLE live.a;'),\n('y);\nFROM live.a'),\n('z\\'); FROM live.a')",
    "CREATE TABLE IF NOT EXISTS stage.a (n DECIMAL(3,1) DEFAULT 0.5 COMMENT 'as live.a', d mariadb_schema.date)",
  } do
    finds("", sql .. ";\n")
    finds("", header "live" .. routine(sql))
  end
  finds("", header "live" .. trigger "SET NEW.n = old.n + 1, `new`.m = 2")
  finds("", header "live" .. routine "DECLARE r ROW(a INT, b INT); SELECT a, b FROM t INTO r.a, r.b")
  finds("", header "live" .. routine "FOR r IN (SELECT a FROM t) DO DO r.a; END FOR; SELECT user FROM mysql.user")
  finds("", header "live" .. routine "DECLARE n TYPE OF t.n; SET n = s.nextval" .. "CREATE TABLE t (n INT);\n"
    .. "CREATE SEQUENCE `s`;\n")
  finds("", header "live" .. routine "SELECT tools.total(1)" .. body "CREATE PACKAGE BODY tools AS BEGIN NULL; END")
  finds("", header "live" .. routine "SET @s = 'SELECT alive.n FROM alive'; PREPARE s FROM @s")
  finds("", header "live" .. "INSERT INTO `a` VALUES (1,'FROM live.a'),\n(2,'FROM live.a');\n")
end)

t.test("in its own database, a dump's definitions may use others", function()
  local definitions = trigger "INSERT INTO audit.log SELECT * FROM live.a"
    .. "CREATE TABLE a (n INT REFERENCES common.b (id));\n"
  finds("", header "live" .. definitions, "live")
  finds("", "USE live;\n" .. definitions, "live")
  finds("", header "live" .. "USE live;\n" .. definitions .. "DELETE FROM audit.log;\n", "")
  finds("audit", definitions, "live")
  finds("audit", header "live" .. "USE stage;\n" .. definitions)
  finds("audit", header "live" .. "DROP TABLE a, audit.log;\n", "live")
  finds("audit", header "live" .. "CREATE OR REPLACE TABLE audit.log (n INT);\n", "live")
  finds("live", "USE stage;\n" .. body "CREATE TRIGGER live.g BEFORE INSERT ON live.t FOR EACH ROW DO 1", "")
end)
