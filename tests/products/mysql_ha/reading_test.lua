-- Comparing transactions, and drawing the tree.
local report, transactions = require "mysql_ha.lib.report", require "mysql_ha.lib.transactions"
local t = require "testing"

t.test("a seeded MariaDB lacks nothing from before its seed", function()
  t.equal(transactions.lacking("0-1-5,0-2-40", "3", "0-2-41"), "")
end)

t.test("every other missing GTID of MariaDB counts", function()
  t.equal(transactions.lacking("0-3-5,0-2-40", "3", "0-2-41"), "0-3-5")  -- its own
  t.equal(transactions.lacking("0-1-7,0-2-40", "3", "0-1-5,0-2-41"), "0-1-7")  -- of a server that both know
  t.equal(transactions.lacking("0-1-7", "3", "0-2-41"), "0-1-7")  -- its last one
  t.equal(transactions.lacking("1-1-5,0-2-40", "3", "0-2-41"), "1-1-5")  -- of another domain
end)

t.test("the tree has chains, rings, blocking sessions and no control characters", function()
  local function server(name, source, more)
    return require("ops.table").merge({ name = name, source = source, reachable = true, version = "8.4.2-log" },
      more or {})
  end
  t.equal(report.text { findings = { { text = "bad\27[2J", command = "opshost run mysql_ha.repair" } }, servers = {
    server("a", nil, { writable = true,
      blockers = { { id = 7, user = "app", seconds = 9, statement = "ALTER\nTABLE" } } }),
    server("b", "a", { lag = 3 }), server("c", "b", { io = "connecting" }), server("d", "a", { errant = "0-4-1" }),
    server("x", "y"), server("y", "x"), { name = "z", reachable = false },
  } }, [[
a  writable, 8.4.2
│  session 7 of app has been writing for 9 s: ALTER TABLE
├─ b  read-only, 8.4.2, lag 3 s
│  └─ c  read-only, 8.4.2, I/O thread connecting
└─ d  read-only, 8.4.2, errant 0-4-1
z  cannot be queried
x  read-only, 8.4.2, replicates from y
└─ y  read-only, 8.4.2

- bad [2J; run `opshost run mysql_ha.repair`]])
end)

t.test("binary logs in InnoDB are not archived", function()
  local variables = { version = "12.3.2-MariaDB", log_bin = "ON", log_slave_updates = "ON", gtid_strict_mode = "ON",
    binlog_storage_engine = "innodb" }
  local db = { variables = function() return variables end, replica_channels = function() return {} end }
  t.equal(require("mysql_ha.lib.backups.archive").obstacle { name = "db1", db = db },
    "db1 keeps its binary logs in InnoDB (.ibb files), which opshost cannot read. Remove binlog_storage_engine from "
    .. "its options, and restart it")
end)
