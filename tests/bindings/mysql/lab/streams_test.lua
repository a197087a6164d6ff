-- Rows, dumps and restores over a slow link, and with the middle hop restarted.
local machine = require "local"
local mysql = require "mysql"
local relay = require "support.relay"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local COUNT, ALL = 1000, "SELECT * FROM wide WHERE id > ?"

--- fn(db, link, direct): `db` is behind the relay. The table `wide` has 1 MB.
local function test(name, fn)
  t.test(name, function()
    local admin = support.administrator "PRIMARY"
    admin:execute "DROP DATABASE IF EXISTS streams"
    admin:execute "CREATE DATABASE streams"
    support.recreate(admin, "USER", "'streams'@'%'", "IDENTIFIED BY 'lab-streams'")
    admin:execute "GRANT ALL ON *.* TO 'streams'@'%'"
    local direct, rows = support.administrator("PRIMARY", { database = "streams" }), {}
    direct:execute "CREATE TABLE wide (id INT PRIMARY KEY, filler TEXT)"
    for id = 1, COUNT do rows[id] = { id = id, filler = ("x"):rep(1000) } end
    direct:insert_many("wide", rows)
    relay.to(support.host .. ":" .. support.port, function(link)
      fn(mysql.connect { host = "127.0.0.1", port = link.port, user = "streams", password = "lab-streams",
        database = "streams", get_server_public_key = true }, link, direct)
    end)
    admin:execute "DROP DATABASE streams"
    admin:execute "DROP USER 'streams'@'%'"
  end)
end

test("all rows arrive, or the query fails", function(db, link)
  for _, count in ipairs {
    function() return #db:query "SELECT * FROM wide" end,
    function() return #db:query(ALL, { 0 }) end,
    function()
      local seen = 0
      for _ in db:rows(ALL, { 0 }) do seen = seen + 1 end
      return seen
    end,
    function() return db:session(function(session) return #session:query(ALL, { 0 }) end) end,
  } do
    t.equal(link:during({ rate = 6e6 }, count), COUNT)
    link:breaks("mysql.lost", count)
  end
end)

test("a cut dump keeps the old file, and a cut restore fails", function(db, link, direct)
  local path = machine.temp() .. "/dump.sql.gz"
  machine.write_file(path, "old")
  link:breaks("mysql.dump", function() mysql.dump(db, path) end)
  t.equal(machine.read_file(path), "old")
  link:during({ rate = 2e6 }, function() mysql.dump(db, path) end)
  t.equal(link:breaks("mysql.restore", function() mysql.restore(db, path) end, "up").maybe_applied, true)
  direct:execute "DROP TABLE IF EXISTS wide"
  link:during({ rate = 2e6 }, function() mysql.restore(db, path) end)
  t.equal(direct:one("SELECT COUNT(*) AS n FROM wide WHERE LENGTH(filler) = 1000").n, COUNT)
end)
