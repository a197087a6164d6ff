local t = require "ops.test"

local SWITCH, SITE = { "mysql_switchover.lua", old = "db1", new = "db2", zk = "zk1" }, { inventory = "test_hosts.ini" }
local DB1, DB2 = "192.0.2.21", "192.0.2.22"

-- What the checks of mysql_ha read, by a part of the query. All other queries find no rows.
local function add_checks(db, name, own)
  local function answer(part, value) db:allow("one", t.like(part), { value = value }) end
  db:allow("query", {})
  db:allow("query", "SHOW GRANTS", { { grants = "GRANT ALL PRIVILEGES ON *.* TO `admin`@`%`" } })
  answer("SELECT 1 ", 1)
  answer("VERSION", "10.11.6-MariaDB")
  answer("CURRENT_USER", "admin@%")
  answer("event_scheduler", "OFF")
  answer("server_id", name:sub(-1))
  db:allow("one", t.like "read_only", function() return { value = own.writable and "OFF" or "ON" } end)
  db:allow("one", t.like "gtid_binlog_state", function() return { value = "0-1-" .. own.rows } end)
  db:allow("gtids", function() return { received = "0-1-" .. own.rows } end)
  db:allow("execute", t.like "KILL", {})
end

local function add_server(site, name, own, other)
  local db = site:at("mysql " .. name)
  add_checks(db, name, own)
  db:allow("variables", "read_only", function() return { read_only = own.writable and "OFF" or "ON" } end)
  db:allow("replica_status", function() return own.source and { io = "running", applier = "running", delay = 0 } end)
  db:allow("replica_settings", { tls = true })
  db:allow("replicate_from", function(primary) own.source, own.tls = primary.host, primary.settings.tls end)
  db:allow("reset_replica", function() own.source = nil end)
  db:allow("wait_caught_up", function()
    if own.source then own.rows = math.max(own.rows, other.rows) end
    if other.writable then other.rows = other.rows + 1 end  -- the application continues to write
    return t.after("2s", {})
  end)
  db:allow("set_read_only", function(read_only)
    if not read_only and not own.writable then
      t.truthy(not other.writable, "the other server's read_only")
      t.truthy(own.rows >= other.rows, "having every acknowledged row")
      own.rows = own.rows + 1  -- an application writes at once
    end
    own.writable = not read_only
  end)
end

-- db1 is the primary, and its replica db2 is one row behind.
local function pair(site)
  local state = { db1 = { writable = true, rows = 10 }, db2 = { writable = false, rows = 9, source = DB1 },
    holder = "db1" }
  add_server(site, "db1", state.db1, state.db2)
  add_server(site, "db2", state.db2, state.db1)
  site:at("mysql"):allow("topology", { members = {}, problems = {}, writable = { "db1" } })
  local address = site:at "keepalived of db1, db2"
  address:allow("find_holder", function() return state.holder end)
  address:allow("switch", function(name) state.holder = name end)
  site:at("keepalived of host " .. DB1 .. " (db1)"):allow("start", {})
  return state
end

t.test("nothing begins while replication is broken", function(site)
  pair(site)
  site:at("mysql"):on("topology", { members = {}, problems = { "db2 does not replicate" }, writable = { "db1" } })
  t.equal(site:run(SWITCH, { inventory = SITE.inventory, fails = "procedure.require" }).changes, {})
end)

t.test("nothing begins with a wrong replication password", function(site)
  pair(site)
  site:at("mysql db2"):on("query", "SELECT 1", t.error "mysql.access")
  t.equal(site:run(SWITCH, { inventory = SITE.inventory, fails = "mysql.access" }).changes, {})
end)

t.test("nothing begins while the primary has an event", function(site)
  pair(site)
  site:at("mysql db1"):on("query", t.like "EVENTS", { { what = "the event purge" } })
  t.equal(site:run(SWITCH, { inventory = SITE.inventory, fails = "procedure.require" }).changes, {})
end)

t.test("nothing begins with semi-sync", function(site)
  pair(site)
  site:at("mysql"):on("topology", { members = { { semi_sync = { primary_enabled = true } } } })
  t.equal(site:run(SWITCH, { inventory = SITE.inventory, fails = "procedure.require" }).changes, {})
end)

t.test("nothing begins while a routine could write in spite of read_only", function(site)
  pair(site)
  local db1 = site:at "mysql db1"
  db1:on("query", t.like "global_priv", { { user = "root", host = "localhost" } })
  db1:on("query", t.like "GRANTS FOR", { { grants = "GRANT ALL PRIVILEGES ON *.* TO `root`@`localhost`" } })
  db1:on("query", t.like "FROM mysql.proc%s", { { db = "shop", name = "add_order", type = "PROCEDURE",
    definer = "root@localhost", security = "DEFINER", code = "INSERT INTO orders VALUES (id)" } })
  t.equal(site:run(SWITCH, { inventory = SITE.inventory, fails = "procedure.require" }).changes, {})
end)

t.test("the replica stays read-only if an administrator has written to the old primary", function(site)
  local state = pair(site)
  site:at("keepalived of db1, db2"):on("switch", function() state.db1.rows = state.db1.rows + 1 end)
  site:run(SWITCH, { inventory = SITE.inventory, fails = "procedure.guard" })
  t.equal(state.db2.writable, false)
end)

t.test("the switch stops if somebody makes the old primary writable", function(site)
  local state = pair(site)
  site:at("mysql db2"):on("wait_caught_up", function() state.db1.writable = true end)
  site:run(SWITCH, { inventory = SITE.inventory, fails = "procedure.guard" })
  t.equal({ state.holder, state.db2.source }, { "db1", DB1 })
end)

t.crash_test("a resume finishes the switch", function(site)
  local state = pair(site)
  site:run(SWITCH, SITE)
  site:resume()
  t.equal({ state.holder, state.db2.writable, state.db1.source, state.db2.source }, { "db2", true, DB2, nil })
  t.truthy(state.db1.tls, "TLS for the reversed replication")
end)

t.crash_test("a rollback switches back", function(site)
  local state = pair(site)
  site:run(SWITCH, SITE)
  site:rollback()
  t.equal({ state.holder, state.db1.writable, state.db2.source, state.db1.source }, { "db1", true, DB1, nil })
end)

t.failure_test("a rollback after any failure leaves one primary with every row", function(site)
  local state = pair(site)
  site:run(SWITCH, SITE)
  site:reconnect()
  site:rollback()
  t.equal({ state.holder, state.db1.writable, state.db2.source, state.db1.source }, { "db1", true, DB1, nil })
end)
