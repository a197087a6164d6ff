-- What parse_changes tells of a statement is what the server then does: statements of the manuals, and random ones.
local mysql = require "mysql"
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local admin = support.administrator()
support.recreate(admin, "DATABASE", "changes_test", "CHARACTER SET utf8mb4")
local db = support.administrator("PRIMARY", { database = "changes_test" })

local function columns_of(name)
  local list = {}
  for _, row in ipairs(db:query([[SELECT column_name AS name, ordinal_position AS position, data_type AS type,
      column_type AS whole_type, character_maximum_length AS characters, numeric_precision AS digits,
      numeric_scale AS scale, datetime_precision AS fraction, is_nullable AS nullable, column_default AS `default`,
      extra AS extra, character_set_name AS charset, collation_name AS collation, generation_expression AS expression
    FROM information_schema.columns WHERE table_schema = 'changes_test' AND table_name = ? ORDER BY 2]], { name })) do
    list[row.name:lower()] = row
    list[row.position] = row.name:lower()
  end
  return list
end

local LENGTH = { decimal = "digits", float = "digits", double = "digits", bit = "digits", time = "fraction",
  datetime = "fraction", timestamp = "fraction" }

local function values_of(whole_type)
  local values = {}
  for value in whole_type:match("%b()"):gmatch("'([^']*)'") do values[#values + 1] = value end
  return values
end

local function plain_default(row)
  local text = row.default
  if text == nil or text == "NULL" then return nil end
  if row.whole_type:find("zerofill", 1, true) then return tostring(tonumber(text:match("%d+"))) end
  return (text:match("^'(.*)'$") or text):gsub("''", "'"), nil
end

local function compare_type(action, row)
  local is_json = action.type == "json" and support.is_mariadb
  t.equal(row.type, is_json and "longtext" or action.type)
  if action.length then t.equal(row[LENGTH[action.type] or "characters"], action.length) end
  if action.scale then t.equal(row.scale, action.scale) end
  if action.unsigned ~= nil then t.equal(row.whole_type:find("unsigned", 1, true) ~= nil, action.unsigned) end
  if #action.values > 0 then t.equal(values_of(row.whole_type), action.values) end
  if action.charset and not is_json then t.equal((row.charset:gsub("utf8mb3", "utf8")), action.charset) end
  if action.collation then t.equal(row.collation, action.collation) end
end

local function compare_column(action, row)
  compare_type(action, row)
  if action.nullable ~= nil then t.equal(row.nullable == "YES", action.nullable) end
  t.equal(row.extra:find("auto_increment", 1, true) ~= nil, action.auto_increment == true)
  t.equal((row.expression or "") ~= "", action.generated == true)
end

local function compare_default(action, row)
  if action.default_is_expression then
    t.truthy(row.default, "the default")
  elseif action.nullable ~= nil and not action.generated then
    t.equal(plain_default(row), action.default)
  end
end

local function compare_place(action, columns, name)
  if action.first then t.equal(columns[1], name) end
  if not action.after then return end
  for i, other in ipairs(columns) do
    if other == action.after:lower() then t.equal(columns[i + 1], name) end
  end
end

local DEFINES = { add_column = true, modify_column = true, change_column = true }

local function name_after(action)
  return (action.new_name or action.column or ""):lower()
end

-- Compares the columns of a table with the actions that were told. Of two definitions of a column the last one counts,
-- and later parts of a statement may move a column again.
local function compare(change, without_place)
  local columns, last = columns_of(change.name), {}
  for i, action in ipairs(change.actions) do
    if DEFINES[action.kind] or action.kind == "rename_column" then last[name_after(action)] = i end
  end
  for i, action in ipairs(change.actions) do
    local name = name_after(action)
    if DEFINES[action.kind] and last[name] == i then
      t.truthy(columns[name], "the column " .. name)
      compare_column(action, columns[name])
      compare_default(action, columns[name])
      if not without_place then compare_place(action, columns, name) end
    elseif action.kind == "set_default" then
      t.equal(plain_default(columns[name]), action.default)
    elseif action.kind == "rename_column" then
      t.truthy(columns[name], "the column " .. name)
    end
    local is_gone = action.kind == "drop_column" or action.column and name ~= action.column:lower()
    if is_gone and not last[action.column:lower()] then t.equal(columns[action.column:lower()], nil) end
  end
end

local function fresh_table()
  db:execute("DROP TABLE IF EXISTS t, other")
  db:execute("CREATE TABLE other (id INT PRIMARY KEY)")
  db:execute("CREATE TABLE t (id INT PRIMARY KEY, a INT, b VARCHAR(20) DEFAULT 'x', c INT NOT NULL, KEY i (a))")
end

-- MariaDB 11.8 reserves the word.
local VECTOR = support.is_mariadb and support.major >= 11 and "`vector`" or "vector"

-- Each begins with "ALTER TABLE t " or is a whole statement. "mariadb: " and "mysql: " go to that server alone.
local STATEMENTS = {
  "ADD d INT",
  "ADD COLUMN d INTEGER(5) UNSIGNED NOT NULL DEFAULT 5 AFTER a",
  "ADD (d BIGINT, e CHAR NOT NULL, KEY (d))",
  "MODIFY b VARCHAR(30) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL DEFAULT 'it''s' FIRST",
  "CHANGE COLUMN a a DECIMAL(12, 2), CHANGE b d DEC",
  "CHANGE a e NUMERIC(5)",
  "DROP a, DROP COLUMN b",
  "RENAME COLUMN a TO d",
  "ALTER a SET DEFAULT -5, ALTER COLUMN b DROP DEFAULT",
  "ADD d TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3) ON UPDATE CURRENT_TIMESTAMP(3) COMMENT 'x'",
  "ADD d ENUM('x', 'y, z ') DEFAULT 'x', ADD e SET('1') NULL",
  "ADD d INT GENERATED ALWAYS AS (a + (1)) STORED, ADD e INT AS (1) VIRTUAL",
  "DROP PRIMARY KEY, ADD d SERIAL FIRST",
  "DROP PRIMARY KEY, ADD d BIGINT AUTO_INCREMENT PRIMARY KEY, ADD e INT UNIQUE KEY",
  "ADD d BIT(1) DEFAULT b'0', ADD e BOOL DEFAULT TRUE, ADD f DOUBLE PRECISION ZEROFILL",
  "ADD d FLOAT(24), ADD e FLOAT(25), ADD f FLOAT(7,3), ADD g BLOB(70000), ADD h YEAR(4), ADD j JSON",
  "ADD d DATETIME, ADD e TIME(6), ADD f DATE DEFAULT '2026-12-21', ADD g BINARY(3), ADD h VARBINARY(9)",
  "ADD d TINYTEXT, ADD e TEXT NOT NULL, ADD f LONGBLOB, ADD g CHARACTER VARYING(5) CHARSET latin1",
  "ADD type INT, ADD COLUMN period INT, ADD COLUMN " .. VECTOR .. " INT, ADD comment TEXT COMMENT 'x'",
  "ADD d POINT NOT NULL, ADD SPATIAL INDEX (d)",
  "ADD INDEX (a), ADD KEY j USING BTREE (b(10), c DESC) COMMENT 'x', ADD INDEX type (c)",
  "ADD FULLTEXT j (b)",
  "ADD CONSTRAINT u UNIQUE KEY (a), DROP PRIMARY KEY, ADD CONSTRAINT PRIMARY KEY (id, c), ADD CHECK (a > 0)",
  "ADD CONSTRAINT f FOREIGN KEY (a) REFERENCES changes_test.other (id) ON DELETE CASCADE ON UPDATE NO ACTION",
  "DROP PRIMARY KEY, DROP INDEX i",
  "RENAME INDEX i TO j",
  "RENAME TO changes_test.renamed, ALGORITHM=INPLACE, LOCK EXCLUSIVE",
  "CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
  "ENGINE=InnoDB ROW_FORMAT DYNAMIC, DEFAULT CHARSET latin1, COMMENT 'new', FORCE",
  "ADD d INT PARTITION BY HASH (id) PARTITIONS 4",
  "DISABLE KEYS, ORDER BY a DESC, b",
  "ADD d VARCHAR(5) /*!50110 NOT NULL */ DEFAULT 'x'",
  "mariadb: ADD COLUMN IF NOT EXISTS d UUID, MODIFY IF EXISTS a BIGINT, DROP IF EXISTS nothing, ADD e INET6",
  "mariadb: ADD d INT INVISIBLE, ADD e VARCHAR(9) DEFAULT CONCAT('a', 'b'), ADD f INT CHECK (f > 1)",
  "mariadb: ADD COLUMN system INT",
  "mariadb: ADD SYSTEM VERSIONING",
  "mariadb: ALTER INDEX i IGNORED",
  "mysql: ADD d INT INVISIBLE, ADD e VARCHAR(9) DEFAULT (CONCAT('a', 'b')), ALTER INDEX i INVISIBLE",
  "mysql: ADD UNIQUE ((LOWER(b))), ADD CONSTRAINT k CHECK (a > 0) NOT ENFORCED",
  "CREATE TABLE new (id INT, a INT, PRIMARY KEY (id), KEY k (a)) ENGINE=InnoDB, DEFAULT CHARSET=utf8mb4",
  "CREATE TABLE new LIKE t",
  "CREATE TABLE new (LIKE t)",
  "CREATE TABLE new SELECT a FROM t",
  "CREATE TABLE new (SELECT 1 AS a)",
  "CREATE TABLE new (a INT) PARTITION BY RANGE (a) (PARTITION p VALUES LESS THAN (1)) AS SELECT 0 AS a",
  "CREATE TEMPORARY TABLE new (a INT)",
  "CREATE INDEX j ON changes_test.t (a, b) ALGORITHM = INPLACE",
  "CREATE UNIQUE INDEX j USING BTREE ON t (a)",
  "DROP INDEX i ON t",
  "DROP TABLE IF EXISTS t, other CASCADE",
  "RENAME TABLE t TO new, other TO changes_test.t",
  "TRUNCATE t",
  "ALTER DATABASE CHARACTER SET utf8mb4",
  "CREATE OR REPLACE ALGORITHM = MERGE DEFINER = root@localhost SQL SECURITY INVOKER VIEW v AS SELECT 1",
  "INSERT IGNORE INTO t (id, c) VALUES (1, ABS(2)) ON DUPLICATE KEY UPDATE a = VALUES(a)",
  "INSERT INTO t (SELECT id, 1, 'x', 2 FROM other)",
  "REPLACE t SET id = 1, c = 2",
  "UPDATE t AS x SET a = 1",
  "DELETE t FROM t JOIN other USING (id)",
  "SET @a = 1, sql_mode = CONCAT(@@sql_mode, ',ANSI')",
}

-- MySQL 5.7 lacks the syntax of the first two, and refuses the third with GTIDs.
local function needs_mysql8(text)
  return text:find("^mysql: ") or text:find("^RENAME COLUMN") or text:find("^CREATE TABLE .*SELECT")
end

local function statement_of(text)
  if support.is_mysql57 and needs_mysql8(text) then return nil end
  local only, rest = text:match("^(%l+): (.*)$")
  if only and only ~= (support.is_mariadb and "mariadb" or "mysql") then return nil end
  text = rest or text
  for _, verb in ipairs { "ADD", "MODIFY", "CHANGE", "DROP %l", "DROP COLUMN", "DROP PRIMARY", "RENAME TO",
    "RENAME COLUMN", "RENAME INDEX", "ALTER %l", "ALTER INDEX", "CONVERT", "ENGINE", "DISABLE" } do
    if text:find("^" .. verb) then return "ALTER TABLE t " .. text end
  end
  return text
end

test("statements of the manuals: the server takes them, and does what was told", function()
  local wrong = {}
  for _, text in ipairs(STATEMENTS) do
    local sql = statement_of(text)
    if sql then
      fresh_table()
      db:execute("DROP TABLE IF EXISTS new, renamed")
      local changes = mysql.parse_changes(sql)
      local ok, failure = pcall(function()
        t.truthy(changes[1].verb ~= "unknown", changes[1].why)
        db:session(function(session) session:execute(sql) end)
        local change = changes[1]
        local is_defined = (change.verb == "ALTER" or change.verb == "CREATE") and change.object == "table"
        if is_defined and not sql:find("RENAME TO", 1, true) then compare(change) end
      end)
      if not ok then wrong[#wrong + 1] = sql .. ":\n  " .. tostring(failure) end
    end
  end
  t.equal(table.concat(wrong, "\n"), "")
end)

-- Random statements ---------------------------------------------------------------------------------------------------

-- A generator of its own, so that a seed gives the same statements everywhere.
local function numbers(seed)
  local state = seed
  return function(most)
    state = (state * 16807) % 2147483647
    return state % most + 1
  end
end

local TYPES = { "INT", "INT UNSIGNED", "TINYINT(1)", "BIGINT(20)", "SMALLINT ZEROFILL", "DECIMAL(8,3)", "NUMERIC",
  "DOUBLE", "FLOAT", "CHAR(4)", "VARCHAR(17)", "VARCHAR(17) CHARACTER SET latin1", "VARCHAR(5) COLLATE utf8mb4_bin",
  "TEXT", "MEDIUMBLOB", "BINARY(2)", "DATE", "DATETIME(2)", "TIMESTAMP NULL", "TIME", "YEAR", "BIT(3)",
  "ENUM('5', 'x')", "SET('5', 'y')", "BLOB(10)", "BOOLEAN", "JSON" }
local ATTRIBUTES = { "NOT NULL", "NULL", "DEFAULT '5'", "DEFAULT 5", "DEFAULT NULL", "COMMENT 'a,(b'", "UNIQUE",
  "UNIQUE KEY", "DEFAULT (5)", "CHECK (1 = 1)", "INVISIBLE", "/*NOT-NULL*/" }
local NAMES = { "a", "b", "c", "d", "`e,f`", "G" }

local function random_statement(random)
  local function one(list) return list[random(#list)] end
  local function definition()
    local words = { one(TYPES) }
    for _ = 1, random(3) - 1 do words[#words + 1] = one(ATTRIBUTES) end
    if random(4) == 1 then words[#words + 1] = random(2) == 1 and "FIRST" or "AFTER " .. one(NAMES) end
    return table.concat(words, " ")
  end
  local parts = {}
  local forms = {
    function() return "ADD " .. one(NAMES) .. " " .. definition() end,
    function() return "ADD COLUMN " .. one(NAMES) .. " " .. definition() end,
    function() return "MODIFY " .. one(NAMES) .. " " .. definition() end,
    function() return "CHANGE " .. one(NAMES) .. " " .. one(NAMES) .. " " .. definition() end,
    function() return "DROP " .. one(NAMES) end,
    function() return "RENAME COLUMN " .. one(NAMES) .. " TO " .. one(NAMES) end,
    function() return "ALTER " .. one(NAMES) .. " SET DEFAULT 5" end,
    function() return "ADD INDEX (" .. one(NAMES) .. ")" end,
  }
  for i = 1, random(2) do parts[i] = one(forms)() end
  local sql = "ALTER TABLE t " .. table.concat(parts, ", ")
  -- Some lose a word: if the server takes them all the same, they have to be read as it reads them.
  if random(5) > 1 then return sql end
  local words = {}
  for word in sql:gmatch("%S+") do words[#words + 1] = word end
  table.remove(words, 3 + random(#words - 3))
  return table.concat(words, " ")
end

local SEEDS, ROUNDS = { 1, 20261221, 777 }, 150

test("random ALTER statements: information_schema shows the change that was told", function()
  local taken, read, wrong = 0, 0, {}
  db:session(function(session)
    session:execute("SET sql_mode = 'STRICT_ALL_TABLES'")
    for _, seed in ipairs(SEEDS) do
      local random = numbers(seed)
      for round = 1, ROUNDS do
        fresh_table()
        local sql = random_statement(random)
        local change = mysql.parse_changes(sql)[1]
        if pcall(session.execute, session, sql) then
          taken = taken + 1
          if change.verb ~= "unknown" then
            read = read + 1
            local ok, failure = pcall(compare, change, true)
            if not ok then
              wrong[#wrong + 1] = ("seed %d, round %d: %s:\n  %s"):format(seed, round, sql, tostring(failure))
            end
          end
        end
      end
    end
  end)
  t.equal(table.concat(wrong, "\n"), "")
  t.truthy(taken > #SEEDS * ROUNDS / 5, "enough for the server to take, of which there are " .. taken .. ",")
  t.truthy(read > taken * 0.9, "enough to read, which are " .. read .. " of " .. taken .. ",")
end)
