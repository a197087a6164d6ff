-- Which statements an upgrade without downtime may have: each row of the rule, and what is near it.
local sql_rule = require "hotdb.lib.sql_rule"
local t = require "testing"
local test = t.test

-- A live column as a MySQL 5.7 shows it.
local function live(column_type, changes)
  local row = {
    column_type = column_type, is_nullable = "YES", extra = "", table_collation = "utf8_general_ci",
    server_version = "5.7.44-log",
  }
  if column_type:find("char") or column_type:find("text") or column_type:find("^enum") then
    row.character_set_name, row.collation_name, row.default_collate_name = "utf8", "utf8_general_ci", "utf8_general_ci"
  end
  for name, value in pairs(changes or {}) do row[name] = value end
  return row
end

local COLUMNS = {
  ["t.a"] = live "int(11)",
  ["t.b"] = live("varchar(20)", { column_default = "x" }),
}

local function judge(sql, columns)
  return sql_rule.judge({ { name = "2.5.4.sql", sql = sql } }, {
    database = "app",
    column = function(table_name, column) return (columns or COLUMNS)[table_name .. "." .. column] end,
  })
end

-- The verdict, rule and reason of a script with one statement.
local function verdict(sql, columns)
  local list = judge(sql, columns)
  t.equal({ sql, #list }, { sql, 1 })
  return { list[1].verdict, list[1].rule, list[1].reason }
end

local function all(samples)
  for _, sample in ipairs(samples) do
    t.equal({ sample[1], verdict(sample[1]) }, { sample[1], { sample[2], sample[3], sample[4] } })
  end
end

local MAY_REFUSE = "it may refuse rows that the old version writes"
local CHANGES_ROWS = "it changes rows that the old version works with"
local UNSEEN = "its statements are not in the file"
local ACCOUNTS = "it changes accounts or rights"
local NO_BINARY_LOG = "without the binary log the other config database does not get the changes"

test("new tables and indexes", function()
  all {
    { "CREATE TABLE n (id INT PRIMARY KEY, a INT NOT NULL, UNIQUE (a)) ENGINE=InnoDB DEFAULT CHARSET=utf8 COMMENT 'n'",
      "allowed", "CREATE table: add_column" },
    { "CREATE TABLE IF NOT EXISTS app.n LIKE t", "allowed", "CREATE table: like" },
    { "CREATE OR REPLACE TABLE t (a INT)", "refused", "CREATE table: or_replace",
      "it deletes the table that is there" },
    { "CREATE TABLE n AS SELECT a FROM t", "refused", "CREATE table: select",
      "it copies rows that the old version continues to change" },
    { "CREATE INDEX i ON t (a)", "allowed", "CREATE index: add_index" },
    { "ALTER TABLE t ADD INDEX (a)", "allowed", "ALTER table: add_index" },
    { "CREATE TEMPORARY TABLE n (a INT)", "refused", "CREATE", "no rule allows this statement" },
  }
end)

test("a new table that refers to an old one is asked", function()
  local function asked(name) return "it refers to the table " .. name .. ", so deletes of the old version may fail" end
  all {
    { "CREATE TABLE n (a INT, FOREIGN KEY (a) REFERENCES t (a))", "ask", "CREATE table: add_foreign_key", asked "t" },
    { "CREATE TABLE n (a INT, b INT REFERENCES app.t (a))", "ask", "CREATE table: add_foreign_key", asked "app.t" },
    { "CREATE TABLE n (a INT KEY, b INT, FOREIGN KEY (b) REFERENCES N (a))", "allowed", "CREATE table: add_column" },
  }
  local function last(sql)
    local list = judge(sql)
    return list[#list].verdict
  end
  local child = "CREATE TABLE n (a INT, FOREIGN KEY (a) REFERENCES app.p (a))"
  t.equal(last("CREATE TABLE p (a INT PRIMARY KEY);" .. child), "allowed")
  t.equal(last("CREATE TABLE other.p (a INT PRIMARY KEY);" .. child), "ask")
  t.equal(last("CREATE TABLE IF NOT EXISTS t (a INT PRIMARY KEY);" .. child:gsub("app.p", "t")), "ask")
end)

test("new columns", function()
  all {
    { "ALTER TABLE t ADD n INT", "allowed", "ALTER table: add_column" },
    { "ALTER TABLE t ADD n INT NOT NULL DEFAULT 0", "allowed", "ALTER table: add_column" },
    { "ALTER TABLE t ADD n TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP", "allowed", "ALTER table: add_column" },
    { "ALTER TABLE t ADD n INT NOT NULL", "refused", "ALTER table: add_column",
      "n is NOT NULL without a default, so inserts of the old version fail" },
    { "ALTER TABLE t ADD n INT AS (a + 1)", "allowed", "ALTER table: add_column" },
    { "ALTER TABLE t ADD n INT AS (a + 1) STORED", "ask", "ALTER table: add_column",
      "n is stored, so the server rebuilds the whole table, while the old version works with it" },
  }
end)

test("what may refuse rows is asked", function()
  all {
    { "ALTER TABLE t ADD UNIQUE (a)", "ask", "ALTER table: add_unique", MAY_REFUSE },
    { "CREATE UNIQUE INDEX i ON t (a)", "ask", "CREATE index: add_unique", MAY_REFUSE },
    { "ALTER TABLE t ADD n INT UNIQUE", "ask", "ALTER table: add_unique", MAY_REFUSE },
    { "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES u (id)", "ask", "ALTER table: add_foreign_key", MAY_REFUSE },
    { "ALTER TABLE t ADD CHECK (a > 0)", "ask", "ALTER table: add_check", MAY_REFUSE },
    { "CREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW SET NEW.a = 1", "ask", "CREATE trigger", MAY_REFUSE },
  }
end)

test("changed columns are compared with the live ones", function()
  all {
    { "ALTER TABLE t MODIFY a BIGINT", "allowed", "ALTER table: modify_column" },
    { "ALTER TABLE t CHANGE b b VARCHAR(40) DEFAULT 'x'", "allowed", "ALTER table: change_column" },
    { "ALTER TABLE t MODIFY b VARCHAR(10) DEFAULT 'x'", "refused", "ALTER table: modify_column",
      "t.b: it gets shorter" },
    { "ALTER TABLE t CHANGE b c VARCHAR(40) DEFAULT 'x'", "refused", "ALTER table: change_column",
      "it renames t.b, which the old version uses" },
    { "ALTER TABLE t MODIFY n INT", "refused", "ALTER table: modify_column",
      "there is no live column t.n to compare with" },
  }
  t.equal(verdict("ALTER TABLE t MODIFY a INT", { ["t.a"] = live "tinyint(1)" }), { "ask",
    "ALTER table: modify_column", "t.a: Java reads TINYINT(1) as a boolean, and other integers as numbers" })
  local list = judge "ALTER TABLE t MODIFY a TINYINT"
  t.equal(list, { {
    file = "2.5.4.sql", line = 1, statement = "ALTER TABLE t MODIFY a TINYINT", verdict = "refused",
    rule = "ALTER table: modify_column", reason = "t.a: its type int(11) becomes tinyint", column = COLUMNS["t.a"],
  } })
end)

test("a column that the scripts add may be changed by a later one", function()
  local files = {
    { name = "1.sql", sql = "ALTER TABLE t ADD n INT" }, { name = "2.sql", sql = "ALTER TABLE t MODIFY N BIGINT" },
    { name = "3.sql", sql = "ALTER TABLE t MODIFY n BIGINT NOT NULL" },
  }
  local verdicts = {}
  for i, one in ipairs(sql_rule.judge(files, { database = "app", column = function() return nil end })) do
    verdicts[i] = { one.file, one.verdict }
  end
  t.equal(verdicts, { { "1.sql", "allowed" }, { "2.sql", "allowed" }, { "3.sql", "refused" } })
end)

test("what the old version uses stays", function()
  all {
    { "ALTER TABLE t RENAME COLUMN a TO c", "refused", "ALTER table: rename_column",
      "the old version uses the column's name" },
    { "ALTER TABLE t RENAME TO u", "refused", "ALTER table: rename_table", "the old version uses the table's name" },
    { "RENAME TABLE t TO u", "refused", "RENAME", "the old version uses the name" },
    { "DROP TABLE IF EXISTS t", "refused", "DROP", "the old version uses it" },
    { "DROP DATABASE app", "refused", "DROP", "the old version uses it" },
    { "DROP INDEX `PRIMARY` ON t", "refused", "DROP index: drop_index", "the old version relies on unique rows" },
    { "ALTER TABLE t DROP a", "refused", "ALTER table: drop_column", "the old version uses the column" },
    { "ALTER TABLE t DROP PRIMARY KEY", "refused", "ALTER table: drop_primary_key",
      "the old version relies on unique rows" },
    { "TRUNCATE t", "refused", "TRUNCATE", CHANGES_ROWS },
    { "ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4", "refused", "ALTER table: convert_charset",
      "it changes the texts of all columns" },
    { "ALTER TABLE t ENGINE=InnoDB", "refused", "ALTER table: engine",
      "it rebuilds the whole table, while the old version works with it" },
    { "ALTER TABLE t DROP PARTITION p", "refused", "ALTER table: partition", "it moves or deletes rows" },
    { "ALTER TABLE t ALTER a SET DEFAULT 1", "refused", "ALTER table: set_default",
      "the old version relies on the default" },
    { "ALTER IGNORE TABLE t ADD UNIQUE (a)", "refused", "ALTER table: other", "no rule allows IGNORE" },
    { "ALTER TABLE t DISABLE KEYS", "refused", "ALTER table: other", "no rule allows DISABLE KEYS" },
    { "ALTER TABLE t COMMENT 'x'", "refused", "ALTER table: table_option", "no rule allows table_option" },
  }
end)

test("rows", function()
  all {
    { "INSERT INTO t VALUES (1, 'x')", "allowed", "INSERT" },
    { "INSERT IGNORE INTO app.t (a, b) VALUES (1, UPPER('x'))", "allowed", "INSERT: call_function" },
    { "INSERT INTO t VALUES (1, 'x') ON DUPLICATE KEY UPDATE a = 2", "refused", "INSERT: on_duplicate_key_update",
      CHANGES_ROWS },
    { "INSERT INTO t VALUES (own(1), 'x')", "refused", "INSERT: call_function",
      "own() may be a stored function, and its statements are not in the file" },
    { "UPDATE t SET a = 1", "refused", "UPDATE", CHANGES_ROWS },
    { "DELETE FROM t", "refused", "DELETE", CHANGES_ROWS },
    { "WITH c AS (SELECT 1) DELETE FROM t WHERE a IN (SELECT * FROM c)", "refused", "DELETE", CHANGES_ROWS },
    { "REPLACE INTO t VALUES (1, 'x')", "refused", "REPLACE", CHANGES_ROWS },
    { "LOAD DATA INFILE 'x' INTO TABLE t", "refused", "LOAD", CHANGES_ROWS },
  }
end)

test("what runs unseen", function()
  all {
    { "CREATE PROCEDURE p() SELECT 1", "refused", "CREATE procedure", UNSEEN },
    { "CREATE FUNCTION f() RETURNS INT RETURN 1", "refused", "CREATE function", UNSEEN },
    { "CALL p()", "refused", "CALL", UNSEEN },
    { "PREPARE s FROM @sql", "refused", "PREPARE", UNSEEN },
    { "EXECUTE s", "refused", "EXECUTE", UNSEEN },
    { "DO f(1)", "refused", "DO", UNSEEN },
    { "SELECT app.f(1)", "refused", "SELECT: call_function",
      "app.f() may be a stored function, and its statements are not in the file" },
  }
end)

test("the session, the database, accounts", function()
  all {
    { "SET NAMES utf8", "allowed", "SET session: set_variable" },
    { "SET @a = CONCAT('x', 'y'), foreign_key_checks = 0", "allowed", "SET session: set_variable" },
    { "SET sql_log_bin = 0", "refused", "SET session: set_variable", NO_BINARY_LOG },
    { "USE app", "allowed", "USE database" },
    { "USE other", "refused", "other database", "it is about the database other, not app" },
    { "ALTER TABLE other.t ADD n INT", "refused", "other database", "it is about the database other, not app" },
    { "SELECT COUNT(*) FROM t", "allowed", "SELECT: call_function" },
    { "SELECT 1", "allowed", "SELECT" },
    { "START TRANSACTION", "allowed", "START" },
    { "COMMIT", "allowed", "COMMIT" },
    { "START SLAVE", "refused", "START", "only BEGIN, START TRANSACTION and COMMIT alone are allowed" },
    { "GRANT SELECT ON app.* TO u", "ask", "GRANT", ACCOUNTS },
    { "CREATE USER u", "ask", "CREATE user", ACCOUNTS },
    { "SET GLOBAL max_connections = 5", "ask", "SET global: set_variable", "it changes the whole server" },
    { "SET @@`sql_log_bin` = 0", "refused", "SET session: set_variable", NO_BINARY_LOG },
    { "SET GLOBAL max_connections = 5, SESSION sql_log_bin = 0", "refused", "SET global: set_variable", NO_BINARY_LOG },
    { "REVOKE SELECT ON app.* FROM u", "refused", "REVOKE", "no rule allows this statement" },
  }
end)

test("both readings of an executable comment have to pass", function()
  all {
    { "/*!50110 DROP TABLE t */", "refused", "DROP", "the old version uses it" },
    { "ALTER TABLE t ADD n INT NOT NULL /*!50110 DEFAULT 1 */", "refused", "ALTER table: add_column",
      "n is NOT NULL without a default, so inserts of the old version fail" },
    { "/*!40101 SET NAMES utf8 */", "allowed", "SET session: set_variable" },
  }
end)

test("a statement is as strict as its strictest part, with all reasons", function()
  all {
    { "ALTER TABLE t ADD n INT, ADD UNIQUE (n), DROP a, DROP b, RENAME TO u", "refused", "ALTER table: drop_column",
      "the old version uses the column; the old version uses the table's name" },
    { "DROP TABLE t, other.u", "refused", "DROP",
      "the old version uses it; it is about the database other, not app" },
  }
end)

test("what is not read is refused with its line", function()
  all {
    { "ALTER TABLE t ADD n INT FROBNICATE", "refused", "unknown", "`FROBNICATE` is not understood here (line 1)" },
    { "ALTER TABLE t MODIFY a REAL", "refused", "unknown",
      "sql_mode decides which type REAL is; write FLOAT or DOUBLE" },
  }
  t.equal(judge "SELECT 1;\n\nSELECT 'x", { {
    file = "2.5.4.sql", line = 3, statement = "", verdict = "refused", rule = "unknown",
    reason = "line 3: a string that begins with ' is not closed",
  } })
end)

test("statements are told with their lines", function()
  local lines = {}
  for i, one in ipairs(judge "-- new\nSELECT 1;\n\nINSERT INTO t VALUES (1, 'x');\nDROP TABLE t;\n") do
    lines[i] = { one.line, one.statement, one.verdict }
  end
  t.equal(lines, {
    { 2, "SELECT 1", "allowed" }, { 4, "INSERT INTO t VALUES (1, 'x')", "allowed" }, { 5, "DROP TABLE t", "refused" },
  })
end)

test("a script without statements has no verdicts", function() t.equal(judge "-- nothing to change\n", {}) end)

test("what the handbook allows is not refused", function()
  local key = "FOREIGN KEY (a) REFERENCES t (a)"
  for sql, expected in pairs {
    ["DROP INDEX i ON t"] = "allowed",
    ["ALTER TABLE t DROP INDEX i"] = "allowed",
    ["CREATE TABLE n (a INT, " .. key .. " ON DELETE CASCADE, " .. key .. " on delete\nset null)"] = "allowed",
    ["CREATE TABLE n (a INT, " .. key .. " ON DELETE CASCADE, " .. key .. " ON UPDATE CASCADE)"] = "ask",
    ["CREATE TABLE n (a INT COMMENT ' ON DELETE CASCADE', " .. key .. ")"] = "ask",
    ["ALTER TABLE t MODIFY b VARCHAR(40) DEFAULT 'y'"] = "ask",
    ["ALTER TABLE t MODIFY b VARCHAR(20) DEFAULT 'y'"] = "refused",
    ["ALTER TABLE t MODIFY b VARCHAR(40) NOT NULL DEFAULT 'y'"] = "refused",
    ["ALTER TABLE t MODIFY b VARCHAR(40)"] = "refused",
    ["ALTER TABLE t MODIFY e ENUM('a', 'c', 'b')"] = "ask",
    ["ALTER TABLE t MODIFY e ENUM('a', 'c', 'd')"] = "refused",
  } do
    t.equal({ sql, verdict(sql, { ["t.b"] = COLUMNS["t.b"], ["t.e"] = live "enum('a','b')" })[1] }, { sql, expected })
  end
end)
