-- wait_caught_up succeeds only if the replica has what the given server has.
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local test = support.breaking_test

local primary, replica = support.administrator("PRIMARY"), support.administrator("REPLICA")
local other = support.administrator("TLS")
local SOON = { timeout = "20s", every = "50ms" }

-- Gives `other` a table that the replica lacks, and the replica a longer history than `other` has.
local function diverge()
  support.recreate(other, "DATABASE", "only_there")
  local function log_number(db) return tonumber(support.end_of_log(db).file:match("%d+$")) end
  while log_number(primary) <= log_number(other) do primary:execute("FLUSH BINARY LOGS") end
  local function sequence(db) return tonumber(db:one("SELECT @@gtid_binlog_pos AS gtid").gtid:match("%d+$")) end
  repeat support.recreate(primary, "DATABASE", "filler") until not support.is_mariadb
    or sequence(primary) > sequence(other)
  replica:wait_caught_up(primary, SOON)
  return support.end_of_log(primary)
end

local function refusal(server_id, why)
  return ("the replica replicates from 127.0.0.1:%d (server_id 1), not from %s (server_id %d): %s"):format(support.port,
    tostring(other), server_id, why)
end

test("with GTIDs, the replica never catches up with a server whose transactions it lacks", function()
  diverge()
  t.raises("wait.timeout", nil, function() replica:wait_caught_up(other, { timeout = "1s", every = "50ms" }) end)
end)

test("with positions, another server than the replica's primary is refused", function()
  support.follow(replica, diverge())
  local failure = t.raises("mysql.other_primary",
    refusal(3, "positions in the binary logs of different servers cannot be compared"),
    function() replica:wait_caught_up(other, SOON) end)
  t.equal(failure.detail.primary_port, support.port)
  replica:wait_caught_up(primary, SOON)
  support.follow(replica)
end)

test("a server of another pair is refused although it has the primary's server_id", function()
  other:set_global("server_id", 1)
  other:close()  -- MariaDB copies the server_id into each session
  other = support.administrator("TLS")
  local ok, failure = pcall(function()
    local applied = diverge()
    local why = support.is_mariadb and refusal(1, "the replica has received more than that server has written") or nil
    if support.is_mariadb then t.raises("mysql.other_primary", why, function() replica:wait_caught_up(other, SOON)
      end) end
    support.follow(replica, applied)
    t.raises("mysql.other_primary", why, function() replica:wait_caught_up(other, SOON) end)
    support.follow(replica)
  end)
  other:set_global("server_id", 3)
  other:close()
  other = support.administrator("TLS")
  if support.is_mariadb then other:execute("RESET MASTER") end
  assert(ok, failure)
end)

test("the end of a chain of MariaDB servers catches up with its start", function()
  if not support.is_mariadb then t.skip "MySQL compares sets of GTIDs, whatever the route" end
  replica:wait_caught_up(primary, SOON)
  other:execute("RESET MASTER")
  other:set_global("gtid_slave_pos", primary:one("SELECT @@gtid_binlog_pos AS gtid").gtid)
  other:execute("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = ?, MASTER_USER = ?, MASTER_PASSWORD = ?, "
    .. "MASTER_USE_GTID = slave_pos, MASTER_SSL = 0, MASTER_SSL_VERIFY_SERVER_CERT = 0",
    { tonumber(support.env("LAB_MYSQL_REPLICA_PORT")), support.env("LAB_MYSQL_REPLICATION_USER"),
      support.env("LAB_MYSQL_REPLICATION_PASSWORD") })
  other:start_replica()
  local ok, failure = pcall(function()
    primary:execute("CREATE DATABASE chained")
    other:wait_caught_up(primary, SOON)
    t.equal(#other:query("SHOW DATABASES LIKE 'chained'"), 1)
  end)
  other:stop_replica()
  for _, statement in ipairs { "RESET SLAVE ALL", "RESET MASTER", "SET GLOBAL gtid_slave_pos = ''" } do
    other:execute(statement)
  end
  assert(ok, failure)
end)
