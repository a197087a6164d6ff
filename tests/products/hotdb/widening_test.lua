-- Which new definitions of a column only widen it.
local mysql = require "mysql"
local t = require "testing"
local widening = require "hotdb.lib.widening"
local test = t.test

local MYSQL, MARIADB = "5.7.44-log", "10.11.6-MariaDB"

-- The problem of changing a live column to this definition. `changes`: fields of the live column.
local function problem(column_type, definition, changes)
  local live = {
    column_type = column_type, is_nullable = "YES", extra = "", table_collation = "utf8_general_ci",
    server_version = MYSQL,
  }
  if column_type:find("char") or column_type:find("text") or column_type:find("^enum") then
    live.character_set_name, live.collation_name, live.default_collate_name = "utf8", "utf8_general_ci",
      "utf8_general_ci"
  end
  for name, value in pairs(changes or {}) do live[name] = value end
  local statement = mysql.parse_changes("ALTER TABLE t MODIFY c " .. definition)[1]
  t.equal({ definition, statement.why }, { definition })
  return widening.problem(statement.actions[1], live)
end

local function all(samples)
  for _, sample in ipairs(samples) do
    t.equal({ sample[1], sample[2], problem(sample[1], sample[2], sample[4]) },
      { sample[1], sample[2], sample[3], sample.is_asked })
  end
end

test("types", function()
  all {
    { "int(11)", "INT(5)" }, { "tinyint(4)", "BIGINT" }, { "varchar(20)", "TEXT" }, { "text", "LONGTEXT" },
    { "varbinary(9)", "MEDIUMBLOB" }, { "int(10) unsigned", "BIGINT UNSIGNED" },
    { "bigint(20)", "INT", "its type bigint(20) becomes int" },
    { "varchar(20)", "TINYTEXT", "its type varchar(20) becomes tinytext" },
    { "text", "VARCHAR(9999)", "its type text becomes varchar" },
    { "char(5)", "VARCHAR(5)", "its type char(5) becomes varchar" },
    { "float", "DOUBLE", "its type float becomes double" },
    { "int(11)", "VARCHAR(20)", "its type int(11) becomes varchar" },
    { "int(11)", "BIGINT UNSIGNED", "its sign changes" },
    { "int(10) unsigned", "BIGINT", "its sign changes" },
    { "geomcollection", "POINT", "its type geomcollection is not known" },
  }
end)

test("lengths and digits", function()
  all {
    { "varchar(20)", "VARCHAR(20)" }, { "char(5)", "CHAR(6)" }, { "datetime", "DATETIME(3)" }, { "bit(2)", "BIT(8)" },
    { "bit(1)", "BIT" }, { "binary(16)", "BINARY(16)" },
    { "bit(1)", "BIT(8)", "Java reads BIT(1) as a boolean, and longer ones as bytes" },
    { "binary(16)", "BINARY(20)", "the server fills its values up with zero bytes" },
    { "decimal(10,2)", "DECIMAL(12,4)" }, { "float(7,3)", "FLOAT(9,3)" },
    { "varchar(20)", "VARCHAR(19)", "it gets shorter" },
    { "datetime(3)", "DATETIME", "it gets shorter" },
    { "decimal(10,2)", "DECIMAL(12,1)", "it loses digits after the point" },
    { "decimal(10,2)", "DECIMAL(10,4)", "it loses digits before the point" },
    { "float(7,3)", "FLOAT(9,4)", "its digits after the point change" },
    { "float(7,3)", "FLOAT", "its length changes" },
  }
end)

test("integers that Java reads as booleans depend on the old version", function()
  local reason = "Java reads TINYINT(1) as a boolean, and other integers as numbers"
  t.equal({ problem("tinyint(1)", "INT") }, { reason, true })
  t.equal({ problem("tinyint(1)", "TINYINT") }, { reason, true })
  t.equal({ problem("tinyint(4)", "BOOL") }, { reason, true })
  t.equal({ problem("tinyint(1)", "INT NOT NULL") }, { "it becomes NOT NULL" })
  t.equal({ problem("tinyint(1)", "BOOLEAN") }, {})
end)

test("values of ENUM and SET are only added at the end", function()
  all {
    { "enum('a','b''c')", "ENUM('a', 'b''c', 'd')" },
    { "set('a','b')", "SET('a', 'b')" },
    { "enum('a','b')", "ENUM('b', 'a')", "its value 'a' is removed or reordered" },
    { "enum('a','b')", "ENUM('a', 'c', 'b')", "its value 'b' is removed or reordered", is_asked = true },
    { "enum('a','b')", "ENUM('a')", "its value 'b' is removed or reordered" },
  }
end)

test("character set and collation", function()
  local own = {
    character_set_name = "latin1", collation_name = "latin1_bin", default_collate_name = "latin1_swedish_ci",
  }
  all {
    { "varchar(5)", "VARCHAR(9) CHARACTER SET utf8" },
    { "varchar(5)", "VARCHAR(9) CHARACTER SET utf8mb3 COLLATE utf8mb3_general_ci" },
    { "varchar(5)", "VARCHAR(9) CHARACTER SET latin1 COLLATE latin1_bin", nil, own },
    { "varchar(5)", "VARCHAR(9)", "its collation latin1_bin becomes utf8_general_ci", own },
    { "varchar(5)", "VARCHAR(9) CHARACTER SET latin1", "its collation latin1_bin becomes latin1_swedish_ci", own },
    { "varchar(5)", "VARCHAR(9) CHARACTER SET utf8mb4", "its collation utf8_general_ci becomes that of utf8mb4" },
    { "varchar(5)", "VARCHAR(9) COLLATE utf8_bin", "its collation utf8_general_ci becomes utf8_bin" },
  }
end)

test("NULL, and values that the server makes", function()
  local numbered = { extra = "auto_increment", is_nullable = "NO" }
  all {
    { "int(11)", "INT", nil, { is_nullable = "NO" } },
    { "int(11)", "BIGINT NOT NULL", nil, { is_nullable = "NO" } },
    { "int(11)", "INT NOT NULL", "it becomes NOT NULL" },
    { "int(11)", "BIGINT NOT NULL AUTO_INCREMENT", nil, numbered },
    { "int(11)", "BIGINT NOT NULL", "it loses AUTO_INCREMENT", numbered },
    { "int(11)", "BIGINT NOT NULL AUTO_INCREMENT", "it gets AUTO_INCREMENT", { is_nullable = "NO" } },
    { "int(11)", "BIGINT", "the server computes it", { extra = "VIRTUAL GENERATED" } },
  }
end)

test("columns stay where they are", function()
  all {
    { "int(11)", "BIGINT AFTER a", nil, { column_before = "A" } },
    { "int(11)", "BIGINT FIRST" },
    { "int(11)", "BIGINT AFTER b", "it moves to another position", { column_before = "a" } },
    { "int(11)", "BIGINT AFTER b", "it moves to another position" },
    { "int(11)", "BIGINT FIRST", "it moves to another position", { column_before = "a" } },
  }
end)

test("defaults stay", function()
  all {
    { "int(11)", "INT DEFAULT 5", nil, { column_default = "5" } },
    { "decimal(8,3)", "DECIMAL(9,3) DEFAULT 1.5", nil, { column_default = "1.500" } },
    { "varchar(5)", "VARCHAR(9) DEFAULT ''", nil, { column_default = "" } },
    { "int(11)", "INT", "its default '5' becomes NULL", { column_default = "5" } },
    { "varchar(5)", "VARCHAR(9)", "its default '' becomes NULL", { column_default = "" } },
    { "varchar(5)", "VARCHAR(9) DEFAULT '05'", "its default '5' becomes '05'", { column_default = "5" },
      is_asked = true },
    { "int(11)", "INT DEFAULT 5", "its default NULL becomes '5'" },
  }
end)

test("defaults of MariaDB, which has texts in quotes", function()
  local function default(text) return { column_default = text, server_version = MARIADB } end
  all {
    { "varchar(5)", "VARCHAR(9) DEFAULT 'it''s'", nil, default "'it''s'" },
    { "varchar(5)", "VARCHAR(9)", nil, default "NULL" },
    { "varchar(5)", "VARCHAR(9) DEFAULT 'NULL'", nil, default "'NULL'" },
    { "int(11)", "INT DEFAULT 5", nil, default "5" },
    { "datetime", "DATETIME DEFAULT NOW()", nil, default "current_timestamp()" },
    { "varchar(40)", "VARCHAR(50) DEFAULT 'uuid()'", "its default uuid() becomes 'uuid()'", default "uuid()",
      is_asked = true },
  }
  t.equal(problem("varchar(5)", "VARCHAR(9) DEFAULT 'NULL'", { column_default = "NULL" }), nil)
end)

test("times that the server sets", function()
  local now = { column_default = "CURRENT_TIMESTAMP", extra = "on update CURRENT_TIMESTAMP", is_nullable = "NO" }
  all {
    { "timestamp", "TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP", nil, now },
    { "timestamp", "TIMESTAMP NOT NULL DEFAULT NOW()", "it loses ON UPDATE", now },
    { "timestamp", "TIMESTAMP NOT NULL",
      "the server's setting explicit_defaults_for_timestamp decides about its default", now },
    { "timestamp", "TIMESTAMP NULL" },
    { "datetime", "DATETIME ON UPDATE NOW()", "it gets ON UPDATE" },
    { "int(5) unsigned zerofill", "INT UNSIGNED", "it loses ZEROFILL" },
    { "int(10) unsigned", "INT ZEROFILL", "it gets ZEROFILL" },
  }
end)

test("words in comments and texts are no attributes", function()
  local now = { extra = "on update CURRENT_TIMESTAMP" }
  all {
    { "varchar(5)", "VARCHAR(9) COMMENT 'last update'" },
    { "datetime", "DATETIME /* UPDATE */ COMMENT 'ON UPDATE'", "it loses ON UPDATE", now },
    { "int(5) unsigned zerofill", "INT UNSIGNED COMMENT 'no ZEROFILL'", "it loses ZEROFILL" },
    { "int(11)", "INT COMMENT 'INVISIBLE'", "it loses INVISIBLE", { extra = "INVISIBLE" } },
    { "int(11)", "INT INVISIBLE", "it gets INVISIBLE" },
  }
end)

test("each column of a statement has its own attributes", function()
  local statement = mysql.parse_changes("ALTER TABLE t MODIFY c DATETIME, ADD d DATETIME ON UPDATE NOW()")[1]
  local live = { column_type = "datetime", is_nullable = "YES", extra = "", server_version = MYSQL }
  t.equal(widening.problem(statement.actions[1], live), nil)
  t.equal(widening.problem(statement.actions[2], live), "it gets ON UPDATE")
end)
