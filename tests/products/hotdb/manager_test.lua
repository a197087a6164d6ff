-- The answers of a manager port, with the columns of the vendor's documents and with others.
local cluster = require "hotdb.lib.cluster"
local manager = require "hotdb.lib.manager"
local t = require "testing"
local test = t.test

local function port_with(query)
  local vars = { hotdb_manager_user = "ops", hotdb_manager_password = "env:PATH" }
  local port = manager.open({ name = "db1", host = { vars = vars } }, 3325)
  port.db = { query = query }
  return port
end

-- A port that answers with these rows. false is NULL.
local function answering(...)
  local rows = {}
  for i, values in ipairs { ... } do
    rows[i] = { columns = {} }
    for name, value in pairs(values) do
      table.insert(rows[i].columns, name)
      rows[i][name] = value or nil
    end
  end
  return port_with(function() return rows end)
end

local GOOD = {
  version = { VERSION = "5.7.25-HotDB-2.5.3" },
  server = { role = "MASTER", status = "ON" },
  cluster = { status = "PRIMARY", host = "10.0.0.1" },
  usbkey = { usbkey_status = 1, node_limit = 16, left_time = 0 },
  sessions = { id = 1, running = "FALSE", trx_started = false },
  config_master_status = { file = "bin.000001", position = 4 },
  datasources = { dn = 1, status = 1, host = "10.0.0.3", port = "3306" },
  count_databases = { database = "shop" },
}
local MAY_BE_EMPTY = { cluster = true, sessions = true, count_databases = true }

for name, good in pairs(GOOD) do
  test(name .. ": empty, failed, truncated and foreign answers", function()
    local function is_accepted(port) return (pcall(port[name], port)) end
    t.equal(is_accepted(answering(good)), true)
    t.equal(is_accepted(answering()), MAY_BE_EMPTY[name] == true)
    t.equal(is_accepted(port_with(function() error("unsupported statement") end)), false)
    t.equal(is_accepted(answering { message = "ok" }), false)
    for missing in pairs(good) do
      local row = {}
      for column, value in pairs(good) do row[column] = value end
      row[missing] = nil
      t.equal({ missing, is_accepted(answering(row)) }, { missing, false })
    end
  end)
end

test("unknown values", function()
  for name, row in pairs {
    version = { version = "5.7.25-log" }, server = { role = "MASTER", status = "STARTING" },
    sessions = { id = 1, running = "yes", trx_started = false },
    usbkey = { usbkey_status = 1, node_limit = 16, left_time = 0, logicdb_limit = "many" },
  } do
    local port = answering(row)
    local ok, message = pcall(port[name], port)
    t.truthy(not ok and message:find("has an unknown format"), name)
  end
end)

test("a member with an unknown status, or no member, is not a healthy cluster", function()
  for _, port in ipairs { answering(), answering { status = "JOINING", host = "10.0.0.1" } } do
    t.equal({ cluster.agree { { name = "db1", host = "10.0.0.1", members = port:cluster() } } },
      { false, "db1 does not see db1" })
  end
end)

test("an open transaction is work in progress", function()
  local open = { id = 7, running = "FALSE", trx_started = "2026-01-05 10:00:00.120" }
  t.equal(answering(open, open, GOOD.sessions, { id = 8, running = "true", trx_started = "" }):sessions(),
    { count = 3, running = 2 })
end)
