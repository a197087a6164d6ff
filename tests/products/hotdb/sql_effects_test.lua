-- Whether SQL files fit a config database, and whether they have run there.
local effects = require "hotdb.sql_effects"
local t = require "testing"
local test = t.test

-- A config database with these tables, each a list of columns.
local function database(tables)
  return {
    tables = function()
      local names = {}
      for name in pairs(tables) do names[#names + 1] = name end
      return names
    end,
    column = function(_, _, table_name, column)
      for _, name in ipairs(tables[table_name]) do
        if name == column then return { column_type = "int(11)" } end
      end
      return nil
    end,
  }
end

local BEFORE, AFTER = database { a = { "id" } }, database { a = { "id", "c" }, b = { "id" } }
local FILE = {
  name = "x.sql", sql = "ALTER TABLE a ADD COLUMN c INT;\nCREATE TABLE b (id INT);\nINSERT INTO a VALUES (1);",
}

local function answer(fn, ...)
  local holds, seen = fn(...)
  return { holds, seen }
end

test("a file that has run is known by what it adds", function()
  t.equal(answer(effects.are_new, { FILE }, BEFORE, "db"), { true, "what they add is not there" })
  t.equal(answer(effects.are_new, { FILE }, AFTER, "db"),
    { false, "x.sql:1 adds the column c of a, which is there: the file has run before, so leave it out of --sql" })
  t.equal(answer(effects.are_there, FILE, AFTER, "db"), { true, "what it adds is there" })
  t.equal(answer(effects.are_there, FILE, BEFORE, "db"),
    { false, "x.sql:1 adds the column c of a, which is not there" })
end)

test("what a file creates for a moment, or only if it is missing, tells nothing", function()
  for _, sql in ipairs {
    "CREATE TABLE IF NOT EXISTS a (id INT)",
    "DROP TABLE IF EXISTS a; CREATE TABLE a (id INT)",
    "CREATE TEMPORARY TABLE a (id INT)",
    "ALTER TABLE a ADD COLUMN id INT; ALTER TABLE a DROP COLUMN id",
  } do t.equal(answer(effects.are_new, { { name = "x.sql", sql = sql } }, BEFORE, "db")[1], true) end
end)

test("files name only tables that are there", function()
  t.equal(answer(effects.fit, { FILE }, { "a" }), { true, "it has all tables that they name" })
  t.equal(answer(effects.fit, { FILE }, { "other" }), { false, "x.sql:1 is about the table a, which is not there" })
  local own = { name = "x.sql", sql = "DROP TABLE IF EXISTS n; CREATE TABLE n (id INT)" }
  t.equal(answer(effects.fit, { own }, {})[1], true)
end)
