-- Whether SQL files fit a config database, and whether they have run there.
local effects = require "hotdb.lib.sql_effects"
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
    { false, "x.sql:1 would fail, because the column c of a already exists; if all of the file has run before, leave "
      .. "it out of --sql" })
  t.equal(answer(effects.are_there, FILE, AFTER, "db"), { true, "what it adds is there" })
  t.equal(answer(effects.are_there, FILE, BEFORE, "db"),
    { false, "x.sql:1 adds the column c of a, which is not there" })
end)

test("what a file creates for a moment, or only if it is missing, tells nothing", function()
  for _, sql in ipairs {
    "CREATE TABLE IF NOT EXISTS a (id INT)",
    "DROP TABLE IF EXISTS a; CREATE TABLE a (id INT)",
    "CREATE TEMPORARY TABLE a (id INT)",
    "ALTER TABLE a ADD COLUMN n INT; ALTER TABLE a DROP COLUMN n",
  } do t.equal(answer(effects.are_new, { { name = "x.sql", sql = sql } }, BEFORE, "db")[1], true) end
end)

test("files name only tables that are there", function()
  t.equal(answer(effects.fit, { FILE }, { "a" }), { true, "it has all tables that they name" })
  t.equal(answer(effects.fit, { FILE }, { "other" }), { false, "x.sql:1 is about the table a, which is not there" })
  local own = { name = "x.sql", sql = "DROP TABLE IF EXISTS n; CREATE TABLE n (id INT)" }
  t.equal(answer(effects.fit, { own }, {})[1], true)
end)

test("a name that an earlier statement frees can be used again", function()
  for _, texts in ipairs {
    { "DROP TABLE a", "CREATE TABLE a (n INT); ALTER TABLE a ADD id INT" },
    { "ALTER TABLE a CHANGE id old INT", "ALTER TABLE a ADD id BIGINT" },
    { "ALTER TABLE a ADD id BIGINT, DROP id", "ALTER TABLE a CHANGE id id INT" },
    { "RENAME TABLE a TO old", "CREATE TABLE a (id INT); INSERT INTO old VALUES (1)" },
    { "CREATE TABLE n (id INT)", "RENAME TABLE a TO old, n TO a" },
    { "CALL drop_column('a', 'id')", "ALTER TABLE a ADD id INT" },
    { "ALTER TABLE a ADD COLUMN IF NOT EXISTS id INT", "ALTER TABLE a ADD n INT /*!50110 DEFAULT 1 */" },
  } do
    local files = { { name = "1.sql", sql = texts[1] }, { name = "2.sql", sql = texts[2] } }
    t.equal({ texts, (effects.are_new(files, BEFORE, "db")), (effects.fit(files, { "a" })) }, { texts, true, true })
  end
end)

test("a file that renames what it adds is recognised by its final names", function()
  for _, sql in ipairs {
    "ALTER TABLE a ADD tmp INT; ALTER TABLE a CHANGE tmp c INT",
    "ALTER TABLE a RENAME COLUMN id TO c; ALTER TABLE a ADD id INT",
    "CREATE TABLE tmp (id INT); RENAME TABLE tmp TO b",
    "ALTER TABLE a ADD c INT, ADD tmp INT; ALTER TABLE a DROP tmp",
  } do
    local file = { name = "x.sql", sql = sql }
    for db, has_run in pairs { [BEFORE] = false, [AFTER] = true } do
      t.equal({ sql, (effects.are_new({ file }, db, "db")), (effects.are_there(file, db, "db")) },
        { sql, not has_run, has_run })
    end
  end
end)
