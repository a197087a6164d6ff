-- set_global checks that the variable has the value.
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local db = support.administrator("TLS")

local function value_of(name) return db:variables(name)[name] end

-- Calls fn, then puts the variable back by the text that variables() gave.
local function keeping(name, fn)
  local before = value_of(name)
  local ok, failure = pcall(fn)
  db:set_global(name, before)
  t.equal(value_of(name), before)
  assert(ok, failure)
end

-- Standard error of a program that sets the variable.
local function log_of(name, value)
  return support.eval(("db:set_global(%q, %d)"):format(name, value), { server = "TLS" }).stderr
end

test("every kind of value can be put back as text", function()
  for name, value in pairs { max_connections = 77, long_query_time = 0.25, max_join_size = "18446744073709551614",
    general_log = false, sql_mode = "traditional", init_connect = "17", time_zone = "+8:00", low_priority_updates = "1",
    concurrent_insert = 2, completion_type = 1, character_set_server = "utf8" } do
    keeping(name, function() db:set_global(name, value) end)
  end
  keeping("init_connect", function()
    db:set_global("init_connect", "007")
    t.equal(value_of("init_connect"), "007")
  end)
end)

test("a value beyond the limits raises, and the error has the server's value", function()
  keeping("max_connections", function()
    local failure = t.raises("mysql.variable_differs", "max_connections is 100000 instead of 100001; the server warns: "
      .. "Truncated incorrect max_connections value: '100001' [1292]; choose a value within the variable's limits",
      function() db:set_global("max_connections", 100001) end)
    t.equal({ failure.maybe_applied, failure.detail }, { true, { name = "max_connections", value = "100000" } })
  end)
  for name, value in pairs { max_allowed_packet = 2 ^ 31, max_binlog_size = 1, thread_cache_size = 20000,
    long_query_time = -1 } do
    keeping(name, function() t.raises("mysql.variable_differs", nil, function() db:set_global(name, value) end) end)
  end
end)

test("a value that another variable limits raises", function()
  if support.is_mariadb then t.skip "MariaDB accepts a capacity above the maximum" end
  keeping("innodb_io_capacity", function()
    local most = tonumber(value_of("innodb_io_capacity_max"))
    t.raises("mysql.variable_differs", nil, function() db:set_global("innodb_io_capacity", most + 1) end)
  end)
end)

test("rounding to the block size is accepted", function()
  keeping("max_allowed_packet", function()
    t.equal({ log_of("max_allowed_packet", 20000000), value_of("max_allowed_packet") }, { "", "19999744" })
  end)
end)

test("a variable that starts an action keeps no value", function()
  db:set_global("innodb_buffer_pool_dump_now", "ON")
  t.equal(value_of("innodb_buffer_pool_dump_now"), "OFF")
end)

test("a value outlasts a restart with `persist`, or is not set", function()
  local function persist(value) db:set_global("max_connections", value, { persist = true }) end
  local before = value_of("max_connections")
  if support.is_mariadb or support.is_mysql57 then
    t.raises("mysql.cannot_persist", "max_connections was not set, because only MySQL 8.0 and later have SET PERSIST. "
      .. "Set it without `persist`, and write it to the server's option file", function() persist(77) end)
    return t.equal(value_of("max_connections"), before)
  end
  keeping("max_connections", function()
    persist(77)
    t.raises("mysql.variable_differs", nil, function() persist(100001) end)
    local stored = db:one("SELECT variable_value AS value FROM performance_schema.persisted_variables "
      .. "WHERE variable_name = 'max_connections'")
    db:execute("RESET PERSIST max_connections")
    t.equal(stored.value, "77")
  end)
end)
