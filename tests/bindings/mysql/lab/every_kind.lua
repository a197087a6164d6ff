-- A database with every column type and kind of object of the lab's product, and its state as the mysql client sees it.
local machine = require "local"
local support = require "bindings.mysql.lab.support"

local every_kind = {}

local is_mariadb, is_mysql8 = support.is_mariadb, not support.is_mariadb and not support.is_mysql57

--- Runs statements as root with Debian's client, which keeps comments here.
function every_kind.sql(server, statements)
  return machine.run({ "/usr/bin/mariadb", "--no-defaults", "--skip-ssl", "--user=root", "--batch", "--comments",
    "--binary-mode", "--skip-column-names", "--default-character-set=utf8mb4",
    "--socket=" .. support.env("LAB_MYSQL_" .. server .. "_SOCKET") }, { stdin = statements }).stdout
end
local sql = every_kind.sql

local BYTES = {}
for byte = 0, 255 do BYTES[byte + 1] = ("%02X"):format(byte) end
BYTES = "X'" .. table.concat(BYTES) .. "'"
local TEXT = [['🚀 \0 \r\n\Z \\ '' " -- ; /* ']]

-- A type, then its values.
local COLUMNS = {
  { "TINYINT", -128, 127 }, { "SMALLINT UNSIGNED", 0, 65535 }, { "MEDIUMINT", -8388608 }, { "INT(5) ZEROFILL", 7 },
  { "BIGINT", "-9223372036854775808" }, { "BIGINT UNSIGNED", "18446744073709551615" }, { "BOOLEAN", 2 },
  { "DECIMAL(65, 30)", "-" .. ("9"):rep(35) .. "." .. ("9"):rep(30), "0." .. ("0"):rep(29) .. "1" },
  { "FLOAT", 0.1, "-1.17549e-38", "3.40282e38", 0, 116.407 }, { "FLOAT(12, 4)", "12605.0449", "99999.9999" },
  { "DOUBLE", "1.7976931348623157e308", "4.9e-324", "0.30000000000000004" }, { "DOUBLE(30, 10)", "1e15 / 3" },
  { "BIT(1)", 0, 1 }, { "BIT(64)", "~0", "0x5C27" },
  { "DATE", "'0000-00-00'", "'9999-12-31'", "'2020-00-15'", "'2021-02-31'" },
  { "DATETIME(6)", "'1000-01-01 00:00:00.000001'", "'2021-04-31 01:00:00'" },
  { "TIMESTAMP(6) NULL", "FROM_UNIXTIME(1)", "FROM_UNIXTIME(2147483647.999999)", 0 },
  { "TIME(6)", "'-838:59:59'", "'-00:00:00.000001'" }, { "YEAR", 0, 1901, 2155 },
  { "CHAR(30)", TEXT, "''" }, { "VARCHAR(30)", TEXT, "'end  '", "'NULL'" }, { "TINYTEXT", TEXT }, { "TEXT", TEXT },
  { "MEDIUMTEXT", "REPEAT('ä', 70000)" }, { "LONGTEXT", TEXT }, { "TEXT CHARACTER SET latin1", BYTES },
  { "TEXT CHARACTER SET utf16", TEXT }, { "TEXT CHARACTER SET gbk", "X'955C'" }, { "TEXT CHARACTER SET ascii", "'a'" },
  { "BINARY(4)", "X'0020'", "''" }, { "VARBINARY(256)", BYTES, "''" }, { "TINYBLOB", "X'00'" }, { "BLOB", BYTES },
  { "MEDIUMBLOB", BYTES }, { "LONGBLOB", BYTES },
  { "ENUM('2', '1', 'it''s', 'ä')", "'1'", 3, 4, "'no member'" }, { "ENUM('', 'a')", "''" },
  { "SET('2', '1', 'c')", "''", "'1'", 7 },
  { "JSON", [['{"a": [1, 0.1, 1e300, null, "🚀\\u0000\\""], "b": 18446744073709551615}']], "'null'" },
  { "GEOMETRY", "ST_GeomFromText('POINT(0.1 1e-300)', 4326)" }, { "POINT", "POINT(1 / 3e0, 2)" },
}
for kind, shape in pairs { LINESTRING = "(0 0, 1 1)", POLYGON = "((0 0, 1 0, 1 1, 0 0))", MULTIPOINT = "(0 0, 1 1)",
  MULTILINESTRING = "((0 0, 1 1))", MULTIPOLYGON = "(((0 0, 1 0, 1 1, 0 0)))", GEOMETRYCOLLECTION = "(POINT(1 1))" } do
  COLUMNS[#COLUMNS + 1] = { kind, ("ST_GeomFromText('%s%s')"):format(kind, shape) }
end
for _, column in ipairs(is_mariadb and {
  { "INET4", "'255.0.0.1'" }, { "INET6", "'::ffff:1.2.3.4'" }, { "UUID", "'123e4567-e89b-12d3-a456-426655440000'" },
  { "TEXT COMPRESSED", "REPEAT('a', 500)" }, { "BLOB COMPRESSED", BYTES },
} or {}) do COLUMNS[#COLUMNS + 1] = column end

local OBJECTS = [[
CREATE TABLE parent (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) DEFAULT 'ä''\\' COMMENT 'a ''name''',
  raw VARBINARY(4) DEFAULT 'a\0', twice INT AS (LENGTH(name) * 2) STORED, half FLOAT AS (LENGTH(name) / 7) VIRTUAL,
  changed TIMESTAMP DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP, UNIQUE (name(5)), FULLTEXT (name))
  COMMENT 'parents';
INSERT INTO parent (id, name) VALUES (0, 'zero'), (5, 'five'), (90, 'gone');
DELETE FROM parent WHERE id = 90;
CREATE TABLE child (id INT, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE, CHECK (id < 50));
INSERT INTO child VALUES (0), (5), (5);
CREATE TABLE `odd ``name'; ä` (`a ``b` FLOAT) PARTITION BY KEY (`a ``b`) PARTITIONS 2;
INSERT INTO `odd ``name'; ä` VALUES (1.5);
CREATE TABLE in_myisam (id INT NOT NULL) ENGINE = MyISAM;
CREATE TABLE in_memory (id INT NOT NULL) ENGINE = MEMORY;
CREATE TABLE in_csv (id INT NOT NULL) ENGINE = CSV;
CREATE TABLE merged (id INT NOT NULL) ENGINE = MERGE UNION = (in_myisam);
INSERT INTO in_myisam VALUES (1); INSERT INTO in_memory VALUES (1); INSERT INTO in_csv VALUES (1);
SET sql_mode = 'STRICT_ALL_TABLES';
DELIMITER //
CREATE FUNCTION doubled(n INT) RETURNS INT DETERMINISTIC COMMENT 'twice' BEGIN
  -- a comment; in a body
  RETURN n /* another */ * 2; # a third
END//
CREATE TRIGGER second BEFORE INSERT ON child FOR EACH ROW BEGIN /* why */ SET NEW.id = NEW.id + 0; END//
CREATE TRIGGER first BEFORE INSERT ON child FOR EACH ROW PRECEDES second SET NEW.id = 5//
CREATE EVENT sweep ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO BEGIN
  -- nightly
  DELETE FROM child;
END//
CREATE EVENT once ON SCHEDULE AT '2037-01-01' ON COMPLETION PRESERVE DISABLE DO DO 1//
SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES'//
CREATE PROCEDURE "quoted"(OUT a TEXT) SQL SECURITY INVOKER SET a = 'ä\ DEFINER=`a`@`b`
second line'//
DELIMITER ;
SET sql_mode = '';
CREATE VIEW z_inner AS SELECT id, doubled(id) AS twice FROM parent WHERE id < 9;
CREATE SQL SECURITY INVOKER VIEW a_outer AS SELECT id FROM z_inner WHERE id > 0 WITH CHECK OPTION;
]]

local OF_MARIADB = [[
CREATE SEQUENCE numbers START WITH 10 INCREMENT BY 5 NOCACHE;
CREATE TABLE counted (id INT DEFAULT NEXTVAL(numbers), hidden INT INVISIBLE, long_key BLOB UNIQUE);
CREATE TABLE in_aria (id INT) ENGINE = Aria SELECT 1 AS id;
INSERT INTO counted (hidden, long_key) VALUES (1, 'a'), (2, 'b');
CREATE TABLE periods (id INT, a DATE, b DATE, PERIOD FOR valid (a, b), UNIQUE (id, valid WITHOUT OVERLAPS));
INSERT INTO periods VALUES (1, '2020-01-01', '2021-01-01');
CREATE TABLE prices (id INT PRIMARY KEY, cents INT) WITH SYSTEM VERSIONING;
CREATE TABLE rates (id INT, cents INT, since TIMESTAMP(6) AS ROW START, till TIMESTAMP(6) AS ROW END,
  PERIOD FOR SYSTEM_TIME (since, till)) WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME;
INSERT INTO prices VALUES (1, 100), (2, 5); UPDATE prices SET cents = 110; DELETE FROM prices WHERE id = 2;
INSERT INTO rates (id, cents) VALUES (1, 100); UPDATE rates SET cents = 110;
SET sql_mode = ORACLE;
DELIMITER //
CREATE PACKAGE tools AS FUNCTION one RETURN INT; END//
CREATE PACKAGE BODY tools AS FUNCTION one RETURN INT AS BEGIN RETURN 1; END; END//
SET sql_mode = ''//
CREATE AGGREGATE FUNCTION total(n INT) RETURNS INT DETERMINISTIC BEGIN
  DECLARE sum INT DEFAULT 0; DECLARE CONTINUE HANDLER FOR NOT FOUND RETURN sum;
  LOOP FETCH GROUP NEXT ROW; SET sum = sum + n; END LOOP;
END//
]]

local OF_MYSQL_8 = [[
CREATE TABLE modern (id INT, hidden INT INVISIBLE, tags JSON DEFAULT (JSON_ARRAY(1)), place POINT NOT NULL SRID 4326,
  SPATIAL KEY (place), KEY ((id + 1)), KEY (id DESC) INVISIBLE, KEY ((CAST(tags AS UNSIGNED ARRAY))),
  CHECK (id > 5) NOT ENFORCED);
INSERT INTO modern (id, hidden, place) VALUES (1, 2, ST_GeomFromText('POINT(10 120)', 4326));
SET sql_generate_invisible_primary_key = 1;
CREATE TABLE keyless (a INT);
INSERT INTO keyless VALUES (1), (2); DELETE FROM keyless WHERE a = 1;
]]

--- Creates the database `kinds`. A dump can hold all of its values.
function every_kind.create(server)
  local statements = { "DROP DATABASE IF EXISTS kinds; CREATE DATABASE kinds COLLATE utf8mb4_bin; USE kinds;",
    "SET sql_mode = 'ALLOW_INVALID_DATES,NO_AUTO_VALUE_ON_ZERO', time_zone = '+05:30';" }
  local definitions, rows = {}, {}
  for i, column in ipairs(COLUMNS) do definitions[i] = ("c%d %s"):format(i, column[1]) end
  for number = 1, 6 do
    local values = {}
    for i, column in ipairs(COLUMNS) do values[i] = column[number + 1] or "NULL" end
    rows[number] = "(" .. table.concat(values, ", ") .. ")"
  end
  statements[3] = ("CREATE TABLE types (%s); INSERT INTO types VALUES %s;"):format(table.concat(definitions, ", "),
    table.concat(rows, ", "))
  sql(server, table.concat(statements, "\n") .. "\n" .. OBJECTS
    .. (is_mariadb and OF_MARIADB or is_mysql8 and OF_MYSQL_8 or ""))
end

-- Prints the statements that show the state. Values are compared as bytes, and a FLOAT with all its digits.
local QUESTIONS = [[
SET group_concat_max_len = 100000;
SELECT CONCAT('SELECT "', table_name, '", ', GROUP_CONCAT('"', column_name, '", ', REPLACE(CASE
    WHEN data_type IN ('float', 'double', 'enum', 'set', 'bit') THEN 'CONCAT(@ + 0e0, " ", HEX(CONCAT(@)))'
    ELSE 'IF(LENGTH(@) > 40, SHA2(CAST(@ AS BINARY), 256), HEX(CAST(@ AS BINARY)))' END,
    '@', CONCAT('`', REPLACE(column_name, '`', '``'), '`')) ORDER BY ordinal_position),
    IF(table_name = 'prices', ', row_start, row_end', ''),
    ' FROM `', REPLACE(table_name, '`', '``'), '`', IF(table_name IN ('prices', 'rates'), ' FOR SYSTEM_TIME ALL', ''),
    '; SHOW CREATE TABLE `', REPLACE(table_name, '`', '``'), '`;')
  FROM information_schema.columns WHERE table_schema = 'kinds' GROUP BY table_name;
]]
local PROGRAMS = [[
SHOW CREATE DATABASE kinds;
SELECT routine_name, routine_type, routine_definition, sql_mode, definer, security_type, routine_comment,
  collation_connection, database_collation FROM information_schema.routines WHERE routine_schema = 'kinds';
SELECT trigger_name, action_order, action_statement, sql_mode, definer FROM information_schema.triggers
  WHERE trigger_schema = 'kinds';
SELECT event_name, event_definition, execute_at, starts, time_zone, status = 'ENABLED', on_completion, sql_mode,
  definer FROM information_schema.events WHERE event_schema = 'kinds';
]]

--- The rows and definitions of `kinds`, as sorted lines.
function every_kind.state(server)
  local lines = {}
  local text = sql(server, "USE kinds; SET time_zone = '+00:00';\n" .. sql(server, QUESTIONS) .. PROGRAMS)
  -- After a restore, MySQL 8 names a column's character set even if it is the table's.
  for line in text:gsub(" CHARACTER SET utf8mb4 COLLATE", " COLLATE"):gmatch("[^\n]+") do lines[#lines + 1] = line end
  table.sort(lines)
  return lines
end

return every_kind
