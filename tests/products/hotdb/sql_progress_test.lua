-- Where an SQL file continues after the mysql client has stopped.
local sql_progress = require "hotdb.lib.sql.progress"
local t = require "testing"
local test = t.test

local A, B, C = "INSERT INTO t VALUES (1);", "INSERT INTO t VALUES (2);", "ALTER TABLE t ADD c INT;"
local UNKNOWN_COLUMN, DUPLICATE, SYNTAX, LOST = 1054, 1062, 1064, 2013

local function lines(...) return table.concat({ ... }, "\n") end

-- The statements that have taken effect: "2", or "2 to 3".
local function count(sql, line, errno, options)
  options = options or {}
  local found = sql_progress.count({ statements = sql_progress.statements(sql), skipped = options.skipped or 0 },
    { line = line, errno = errno }, function() return options.has_plain_tables end)
  return found.why and ("%d to %d"):format(found.least, found.most) or tostring(found.least)
end

local function rest(sent, done, edited)
  local ran = sql_progress.digests(sql_progress.statements(sent), done)
  local text, problem = sql_progress.rest("a.sql", edited or sent, ran)
  return text or problem
end

test("the line of the error names the statement", function()
  t.equal(count(lines(A, "-- " .. B, "DROP TABLE a,", "b;", B), 5, UNKNOWN_COLUMN), "2")
  t.equal(count(lines(A .. A, "INSRT 1;"), 2, SYNTAX), "2")
  t.equal(count(lines(A, "/* about", "it */", B), 2, DUPLICATE), "1")
  t.equal(count(lines(A, B .. " " .. C), 2, DUPLICATE, { skipped = 2 }), "2")
end)

test("a comment without a space after its dashes is no part of a statement", function()
  t.equal(count(lines(A, "--1. it's new", "-----", B, C), 4, UNKNOWN_COLUMN), "1")
  t.equal(count(lines("--one", "BEGIN;", A, B), 4, DUPLICATE), "0")
  t.equal(count(lines("/*", "--one */", A, "DO 1", "--1;", B), 6, DUPLICATE), "2")
  t.equal(rest(lines("--one", "SET @a = 1;", "DO '", "--two';", B), 2), lines("--one", "SET @a = 1;", "", ";", B))
end)

test("an error that leaves a doubt", function()
  t.equal(count(lines(A, B, C), nil, nil, { skipped = 1 }), "1 to 3")
  t.equal(count(lines(A, B, C), 2, LOST), "1 to 2")
  t.equal(count(lines(A, "INSERT INTO t", "VALUES (3); " .. B, C), 2, DUPLICATE), "1 to 2")
  t.equal(count(lines(A, "DELIMITER $$", B .. " INSRT 1$$"), 3, SYNTAX), "1 to 2")
  t.equal(count(lines(A, "CALL p();"), 2, DUPLICATE), "1 to 2")
  t.equal(count(lines(A, B), 2, DUPLICATE, { has_plain_tables = true }), "1 to 2")
  t.equal(count(lines(A, B), 2, UNKNOWN_COLUMN, { has_plain_tables = true }), "1")
end)

test("the server rolls back an open transaction", function()
  t.equal(count(lines(C, "BEGIN;", A, B), 4, DUPLICATE), "1")
  t.equal(count(lines("BEGIN;", A, "COMMIT;", B), 4, DUPLICATE), "3")
  t.equal(count(lines("START TRANSACTION;", A, "COMMIT AND CHAIN;", A, B), 5, DUPLICATE), "2")
  t.equal(count(lines("START SLAVE;", A, B), 3, DUPLICATE), "2")
  t.equal(count(lines("BEGIN;", A, C, B), 4, DUPLICATE), "3")
  t.equal(count(lines("SET autocommit = 0;", A, "COMMIT;", A, B), 5, DUPLICATE), "3")
  t.equal(count(lines("BEGIN;", A, C), 3, UNKNOWN_COLUMN), "0 to 2")
  t.equal(count(lines("BEGIN;", A, B), 3, DUPLICATE, { has_plain_tables = true }), "0 to 3")
end)

test("the rest keeps the lines, the delimiters and the setup of the session", function()
  local setup = lines("/*!40101 SET NAMES utf8 */;", "DELIMITER $$")
  t.equal(rest(lines(setup, "CREATE PROCEDURE p()", "BEGIN DO 1; END$$", "DO 2$$"), 2),
    lines(setup, "", "$$", "DO 2$$"))
end)

test("statements that have run must be the same, except for their layout", function()
  t.equal(rest(lines(A, B), 1, "-- new\r\nINSERT  INTO t\r\nVALUES(1);\r\n" .. C), "-- new\r\n\n;\r\n" .. C)
  t.equal(rest(lines(A, B, C), 2, lines(A, C)), "the first 2 statements of a.sql have run, and statement 2 in line 2 "
    .. "is not the same any more. Put it back, and make corrections in later statements")
end)

test("long statements and those with passwords are left out too", function()
  local long = "INSERT INTO t VALUES " .. ("(1), "):rep(5000) .. "(1);"
  t.equal(rest(lines(long, "CREATE USER a IDENTIFIED BY 'b';", B), 2), lines(";", ";", B))
end)

test("a prepared statement is built again", function()
  local function dynamic(sql) return lines("SET @s = CONCAT('" .. sql .. "');", "PREPARE p FROM @s;", "EXECUTE p;") end
  t.equal(rest(lines(dynamic "DO 1", dynamic "DO x"), 5, lines(dynamic "DO 1", dynamic "DO 2")),
    lines(";", ";", ";", dynamic "DO 2"))
end)

test("values of the ended session are not computed again", function()
  t.equal(rest(lines("SELECT MAX(n) + 1 INTO @n FROM t;", A, "INSERT INTO u VALUES (@n);"), 2),
    "a.sql:3 uses @N, which ended with the session of the failed attempt. Set it again after line 2, or write its "
    .. "value into the statement")
  for _, sql in ipairs {
    lines("SET @n = UUID();", "SET @m = @n;", A, "INSERT INTO u VALUES (@m);"),
    lines(C, C, A, "INSERT INTO u VALUES (LAST_INSERT_ID());"),
    lines("CREATE TEMPORARY TABLE u (n INT);", A, A, "INSERT INTO u VALUES (1);"),
  } do
    t.truthy(rest(sql, 3):find("^a.sql:4 uses "), sql)
  end
end)
