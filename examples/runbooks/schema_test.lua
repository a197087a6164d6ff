local list, t = require "ops.list", require "ops.test"

local SITE = { inventory = "hosts.ini" }

local function change(alter)
  return { "schema.lua", host = "db1", replicas = "db2", database = "shop", table = "orders", batch_size = 2,
    alter = alter or "ADD note TEXT" }
end

local function failing(code) return { inventory = SITE.inventory, fails = code } end

-- A server whose tables are sorted lists of ids. The test may change `foreign_keys`, `key` and `lag`.
local function shop(site)
  site:host("local").files["hosts.ini"] = "db1\ndb2\n"
  local server = { tables = { orders = { 1, 2, 5, 900, 901, 70000 } }, triggers = {}, foreign_keys = {}, key = { "id" },
    lag = 0 }
  local db, tables = site:at "mysql db1", server.tables
  local function within(ids, sql)
    local first, last = sql:match("BETWEEN (%S+) AND ([%d-]+)")
    return list.filter(ids, function(id) return id >= tonumber(first) and id <= tonumber(last) end)
  end
  local function named(names) return list.map(names, function(name) return { name = name } end) end
  local function answer(pattern, rows) db:allow("query", t.like(pattern), rows) end

  db:allow("variables", t.any, { read_only = "OFF" })
  site:at("mysql db2"):allow("replica_status", function() return { io = "running", lag = server.lag } end)
  answer("^SELECT table_type", function(_, names)
    return { tables[names[1]] and { kind = "BASE TABLE", engine = "InnoDB" } }
  end)
  answer("^SELECT table_name", function(_, names) return named { tables[names[1]] and names[1] } end)
  answer("information_schema.triggers", function() return named(tables._orders_old and {} or server.triggers) end)
  answer("referential_constraints", function() return named(server.foreign_keys) end)
  answer("information_schema.statistics", function() return named(server.key) end)
  answer("information_schema.columns", { { name = "id", type = "int", is_generated = 0 },
    { name = "total", type = "decimal", is_generated = 0 } })
  answer("^SELECT MIN", { { lowest = 1, highest = 70000 } })
  answer("OFFSET", function(sql)
    local id = within(tables.orders, sql)[sql:match("OFFSET (%d+)") + 1]
    return { id and { id = id } }
  end)
  answer("AS original", function(sql)
    local copied = within(tables._orders_new, sql)
    local equal = list.filter(copied, function(id) return list.contains(tables.orders, id) end)
    return { { original = #within(tables.orders, sql), copied = #copied, equal = #equal } }
  end)
  db:allow("execute", t.any, function(sql)
    local verb, trigger = sql:match("^(%u+) TRIGGER [^`]*`(.-)`")
    if verb then
      server.triggers = list.filter(server.triggers, function(name) return name ~= trigger end)
      if verb == "CREATE" then table.insert(server.triggers, trigger) end
    elseif sql:find("^%u+ TABLE .*`_orders_new`") and not sql:find("^ALTER") then
      if sql:find("^RENAME") then tables._orders_old, tables.orders = tables.orders, tables._orders_new end
      tables._orders_new = sql:find("^CREATE") and {} or nil
    end
    return {}
  end)
  db:allow("commit", t.any, function(statements)
    for _, id in ipairs(within(tables.orders, statements[#statements])) do
      if not list.contains(tables._orders_new, id) then table.insert(tables._orders_new, id) end
    end
    if server.on_batch then server.on_batch() end
  end)
  return server
end

local function is_swapped(server)
  local ids = { 1, 2, 5, 900, 901, 70000 }
  t.equal({ server.tables, server.triggers }, { { orders = ids, _orders_old = ids }, {} })
end

t.test("gaps in the ids cost no batches", function(site)
  local server, batches = shop(site), 0
  function server.on_batch() batches = batches + 1 end
  site:run(change(), SITE)
  is_swapped(server)
  t.equal(batches, 3)
end)

t.test("the copy waits while a replica lags, and a resume continues it", function(site)
  local server = shop(site)
  function server.on_batch() server.lag = 60 end
  site:run(change(), failing "procedure.goal")
  t.equal(server.tables._orders_new, { 1, 2, 5 })
  server.lag, server.on_batch = 0, nil
  site:resume()
  is_swapped(server)
end)

t.test("tables that differ are not swapped, and a rollback removes all", function(site)
  local server = shop(site)
  function server.on_batch() server.tables._orders_new[1] = 3 end
  site:run(change(), failing "procedure.failed")
  site:rollback()
  t.equal({ server.tables, server.triggers }, { { orders = { 1, 2, 5, 900, 901, 70000 } }, {} })
end)

t.test("a change that would lose values is refused", function(site)
  shop(site)
  for _, alter in ipairs { "CHANGE total amount INT", "DROP id", "ADD a INT; DROP TABLE orders" } do
    t.equal(site:run(change(alter), failing "procedure.refused").changes, {})
  end
end)

for name, value in pairs { triggers = { "audit" }, foreign_keys = { "of_customer" }, key = { "id", "total" } } do
  t.test("a table is refused for its " .. name:gsub("_", " "), function(site)
    shop(site)[name] = value
    t.equal(site:run(change(), failing "procedure.refused").changes, {})
  end)
end

t.crash_test("a resume copies all rows", function(site)
  local server = shop(site)
  site:run(change(), SITE)
  site:resume()
  is_swapped(server)
end)

t.failure_test("so it does after a lost reply or a pause", function(site)
  local server = shop(site)
  site:run(change(), SITE)
  site:resume()
  is_swapped(server)
end, { faults = { "lost_reply", "pause" } })
