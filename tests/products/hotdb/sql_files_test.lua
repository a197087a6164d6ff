-- Which versions the vendor's SQL files are for, and whether they lead to the new one without a gap.
local machine = require "local"
local sql_files = require "hotdb.lib.sql_files"
local t = require "testing"
local test = t.test

-- Calls fn(read) with these empty files in a folder of their own; read{NAME...} reads some of them.
local function with_files(names, fn)
  local folder = machine.temp()
  for _, name in ipairs(names) do machine.write_file(folder .. "/" .. name, "") end
  fn(function(wanted)
    local paths = {}
    for i, name in ipairs(wanted) do paths[i] = folder .. "/" .. name end
    return sql_files.read(paths)
  end)
  machine.delete(folder, { recursive = true })
end

local function answer(...)
  local complete, seen = sql_files.are_complete(...)
  return { complete == nil and "ask" or complete, seen }
end

test("the version is in a file's name", function()
  t.equal(sql_files.version_of("hotdb_config_2.5.4.sql"), "2.5.4")
  t.equal(sql_files.version_of("hotdb-config-V2.5.3.1.sql"), "2.5.3.1")
  t.equal(sql_files.version_of("upgrade.sql"), nil)
end)

test("files in order, without a gap", function()
  with_files({ "c_2.5.3.sql", "c_2.5.4.sql", "c_2.5.6.sql", "other_2.5.5.sql" }, function(read)
    local from, to = "2.5.3-20190821", "2.5.6-20200901-linux"
    t.equal(answer(read { "c_2.5.4.sql", "c_2.5.6.sql" }, from, to), { true, "from 2.5.3 to 2.5.6" })
    t.equal(answer(read { "c_2.5.6.sql" }, from, to), { false, "c_2.5.4.sql is left out" })
    t.equal(answer(read { "c_2.5.6.sql", "c_2.5.4.sql" }, from, to),
      { false, "c_2.5.4.sql does not come after version 2.5.6" })
    t.equal(answer(read { "c_2.5.3.sql" }, from, to), { false, "c_2.5.3.sql does not come after version 2.5.3" })
    t.equal(answer(read { "c_2.5.6.sql" }, from, "2.5.4"), { false, "c_2.5.6.sql is for a later version than 2.5.4" })
  end)
end)

test("a person decides what the names do not tell", function()
  with_files({ "c_2.5.4.sql", "upgrade.sql" }, function(read)
    t.equal(answer({}, "2.5.3", "2.5.4"), { "ask", "no SQL file is given" })
    t.equal(answer(read { "upgrade.sql" }, "2.5.3", "2.5.4"), { "ask", "upgrade.sql names no version" })
    t.equal(answer(read { "c_2.5.4.sql" }, "2.5.3", "2.5.6"),
      { "ask", "the last file is for 2.5.4, and the new version is 2.5.6" })
  end)
end)

local function page(sql, nodes_run)
  local db = { database = "app", column = function() return nil end }
  return sql_files.page(sql_files.judge({ { name = "x.sql", sql = sql } }, db, "db"), nodes_run)
end

test("the page calls nothing refused that will run", function()
  t.equal(page("DROP TABLE t", false), "x.sql:1: DROP TABLE t")
  t.equal(page("DROP TABLE t", true), "x.sql:1: excepted by --allow: DROP TABLE t (the old version uses it)")
end)

test("a long page only counts the harmless statements", function()
  t.equal(page(("INSERT INTO t VALUES (1);\n"):rep(230) .. "DROP TABLE t", false),
    "x.sql:231: DROP TABLE t\nnot shown: 230 statements that are compatible with the old version")
end)

test("the page hides passwords, but no expressions", function()
  for sql, shown in pairs {
    ["UPDATE u SET password_date = NOW(), name = 'a'"] = "UPDATE u SET password_date = NOW(), name = 'a'",
    ["UPDATE u SET `pwd` = CONCAT('a b','c''d') WHERE n = 'e'"] = "UPDATE u SET `pwd` = CONCAT(***,***) WHERE n = 'e'",
    ["UPDATE u SET token = 1234"] = "UPDATE u SET token = ***",
    ["CREATE USER u IDENTIFIED WITH p BY 'a b'"] = "CREATE USER u IDENTIFIED WITH p BY ***",
    ["INSERT INTO t VALUES ('jdbc:x?password=a&b=c')"] = "INSERT INTO t VALUES ('jdbc:x?password=***&b=c')",
  } do t.equal(page(sql, false), "x.sql:1: " .. shown) end
end)
