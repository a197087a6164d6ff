-- mysql.restore with `replace`: what is dropped, and the dumps that are refused before anything is dropped.
-- opshost: any version
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"
local pair = require "bindings.mysql.lab.pair"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local test, admin, folder = t.test, support.administrator(), machine.temp()
local path = folder .. "/dump.sql"

local function sql(statements) return pair.sql("PRIMARY", statements) end
local function tables(name) return (sql("SHOW TABLES FROM " .. name):gsub("\n", " ")) end

--- Dumps the database shop, and then migrates it.
local function migrated(file, options)
  sql("DROP DATABASE IF EXISTS blog; DROP DATABASE IF EXISTS shop; CREATE DATABASE shop; CREATE DATABASE blog; "
    .. "CREATE TABLE blog.post (id INT); USE shop; CREATE TABLE item (id INT PRIMARY KEY); "
    .. "INSERT INTO item VALUES (1), (2); CREATE VIEW cheap AS SELECT id FROM item")
  local dump = mysql.dump(admin, file, options or { databases = { "shop" } })
  sql("CREATE TABLE shop.newer (id INT); CREATE TABLE blog.newer (id INT); DELETE FROM shop.item")
  return dump
end

local function refused(code, file, options)
  local failure = t.raises(code, nil, function() mysql.restore(admin, file, options or { replace = true }) end)
  t.equal({ failure.maybe_applied, tables("shop") }, { false, "cheap item newer" })
  return failure.message
end

test("only the databases of the dump are replaced, also if a crash has left one missing", function()
  for _, file in ipairs { path, path .. ".gz" } do
    migrated(file)
    local db = support.administrator("PRIMARY", { database = "shop" })
    t.equal(mysql.restore(db, file, { replace = true, check_only = true }).replaced, { "shop" })
    t.equal(tables("shop"), "cheap item newer")
    t.equal(mysql.restore(db, file, { replace = true }).replaced, { "shop" })
    t.equal({ tables("shop"), tables("blog") }, { "cheap item", "newer post" })
    sql("DROP DATABASE shop")
    mysql.restore(db, file, { replace = true, database = "shop" })
    t.equal(sql("SELECT COUNT(*) FROM shop.cheap"), "2")
  end
end)

test("several databases, an awkward name, and a foreign key from another database", function()
  sql("DROP DATABASE IF EXISTS `a``b &/c`; CREATE DATABASE `a``b &/c`")
  migrated(path, { databases = { "a`b &/c", "shop" } })
  sql("CREATE TABLE `a``b &/c`.newer (id INT); "
    .. "CREATE TABLE blog.ad (id INT, FOREIGN KEY (id) REFERENCES shop.item (id))")
  t.equal(mysql.restore(admin, path, { replace = true }).replaced, { "a`b &/c", "shop" })
  t.equal({ tables("`a``b &/c`"), tables("shop") }, { "", "cheap item" })
  sql("DROP DATABASE `a``b &/c`")
end)

test("a repeated restore waits for the first one, which a killed run may have left running", function()
  migrated(path)
  machine.edit(path, function(text) return (text:gsub("\nLOCK TABLES", "\nDO SLEEP(1);%0")) end)
  ops.each({ 1, 2 }, {}, function() mysql.restore(admin, path, { replace = true }) end)
  t.equal(sql("SELECT COUNT(*) FROM shop.item"), "2")
end)

test("a plan names the databases, and drops none", function()
  migrated(path, { databases = { "shop", "blog" } })
  machine.write_file(folder .. "/p.lua", ([[
    local mysql = require "mysql"
    mysql.restore(mysql.connect { socket = %q, user = "root" }, %q, { replace = true })]])
    :format(support.env "LAB_MYSQL_PRIMARY_SOCKET", path))
  local program = machine.stat("/proc/self/exe", { follow = false }).target
  local plan = machine.read({ program, "plan", folder .. "/p.lua" }, { accept = "any" })
  t.truthy(plan.stdout:find("drops the databases shop, blog\n", 1, true), plan.stdout .. plan.stderr)
  t.equal(tables("shop"), "cheap item newer")
end)

test("a system database is never dropped", function()
  migrated(path)
  machine.edit(path, function(text)
    return (text:gsub("\nCREATE DATABASE ", "\nCREATE DATABASE IF NOT EXISTS `mysql`;%0", 1))
  end)
  t.equal(mysql.restore(admin, path, { replace = true }).replaced, { "shop" })
  t.truthy(tables("mysql"):find("user"))
end)

test("a cut or damaged dump drops nothing", function()
  local dump = migrated(path)
  local whole = machine.read_file(path)
  local half = whole:match("^.-UNLOCK TABLES;\n")
  local function damaged(text, options)
    machine.write_file(path, text)
    return (refused("mysql.incomplete_dump", path, options):gsub('^the dump ".-" ', ""):gsub("line %d+", "line N"))
  end
  damaged("")
  damaged(half)
  t.equal(damaged(half .. whole), "is incomplete: it breaks off, and another dump begins in line N; nothing was sent")
  t.equal(damaged((whole:gsub("INSERT INTO[^;]*;", function(rows)
    return ("\0"):rep(#rows)
  end))), "is damaged: it has NUL bytes; nothing was sent. If they belong to it, pass its `sha256`")
  damaged((whole:gsub("%(2%)", "(3)")), { replace = true, sha256 = dump.sha256 })
  local packed = machine.read({ "gzip" }, { stdin = whole }).stdout
  damaged(packed:sub(1, -5))
  damaged(packed:sub(1, -9) .. "crc!" .. packed:sub(-4))
  refused("usage.argument", path, { replace = true, compact = true })
end)

test("a dump that does not create its database, or creates another one, drops nothing", function()
  migrated(path)
  refused("mysql.other_database", path, { replace = true, database = "blog" })
  machine.edit(path, function(text) return (text:gsub("\nCREATE DATABASE [^\n]*", "")) end)
  t.truthy(refused("mysql.incompatible_dump", path):find('has tables of the database "shop", but does not', 1, true))
  mysql.dump(support.administrator("PRIMARY", { database = "shop" }), path, { tables = { "item" } })
  t.equal(refused("mysql.incompatible_dump", path, { replace = true, database = "shop" }),
    ("the dump %q does not create a database for `replace` to drop; nothing was sent. Dump with "
      .. '`databases = { "NAME" }` (mysqldump --databases), or restore without `replace`'):format(path))
end)

test("a failure names the dropped database, and leaves later ones alone", function()
  migrated(path, { databases = { "shop", "blog" } })
  machine.edit(path, function(text) return (text:gsub("INSERT INTO", "INSERT ONTO NO", 1)) end)
  local failure = t.raises("mysql.restore", nil, function() mysql.restore(admin, path, { replace = true }) end)
  t.equal(failure.message:match("later ones.*"),
    'later ones were not loaded. The database "shop" was dropped, and is incomplete until the restore is repeated')
  t.equal({ failure.maybe_applied, tables("blog") }, { true, "newer post" })
end)
