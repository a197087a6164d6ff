-- SQL files that use another database than the config database are refused.
local sql_scope = require "hotdb.lib.sql_scope"
local t = require "testing"
local test = t.test

local TARGET = { name = "db", database = "own",
  db = { databases = function() return { "own", "other", "information_schema" } end } }

local function check(sql) return sql_scope.stays_inside({ { name = "x.sql", sql = sql } }, TARGET) end

test("every way to name another database", function()
  for _, sql in ipairs {
    "USE other", "DROP DATABASE other", "ALTER TABLE other.t ADD c INT", "RENAME TABLE t TO other.t",
    "UPDATE t JOIN `other` . `u` u ON 1 SET u.a = 1", "DELETE u FROM t, other/* */.u u", "/*!50001 USE other */",
    "CREATE PROCEDURE p() DELETE FROM other.t", "CALL other.p()", "ALTER TABLE other.t ADD c REAL",
    "SET @s = 'DROP TABLE other.t'; PREPARE s FROM @s; EXECUTE s",
  } do
    t.equal({ sql, check(sql) }, { sql, false, "x.sql:1 uses the database other, but only own is backed up; correct "
      .. "the name in a copy of the file, or remove the statement" })
  end
  t.equal((check "CREATE DATABASE missing"), false)
end)

test("the own database, aliases, texts and comments", function()
  for _, sql in ipairs {
    "USE own; UPDATE own.t a SET a.other = 'other.t' /* other.t */ -- other.t\n WHERE 1",
    "SELECT COUNT(*) FROM information_schema.columns",
  } do t.equal({ sql, (check(sql)) }, { sql, true }) end
end)
