-- mysql.topology while a server waits for room on its disk.
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"
local pair = require "bindings.mysql.lab.pair"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

-- MariaDB's replica blocks SHOW SLAVE STATUS, and MySQL's primary SHOW BINARY LOG STATUS.
local FULL = support.is_mariadb and "replica" or "primary"

support.breaking_test("a server whose status query blocks is reachable, and costs one timeout", function()
  pair.reset()
  local servers = { primary = support.administrator(), replica = support.administrator("REPLICA") }
  servers.primary:execute("CREATE TABLE states.wide (text LONGTEXT)")
  servers.replica:wait_caught_up(servers.primary)
  support.lab("fill", "mysql-" .. FULL)
  -- MySQL aborts if a commit that waits for room is killed, so the writer is a client without a timeout.
  machine.run { "sh", "-c", 'mariadb --no-defaults --skip-ssl -uroot -S "$0" -e "$1" >/dev/null 2>&1 &',
    support.env("LAB_MYSQL_PRIMARY_SOCKET"), ("INSERT INTO states.wide VALUES (REPEAT('x', 6000));"):rep(3) }
  local member, took
  pair.wait("a query that blocks", function()
    local began = ops.now()
    member = mysql.topology(servers, { timeout = "5s" }).members[FULL == "primary" and 1 or 2]
    took = ops.now() - began
    return member.error ~= nil
  end)
  t.equal({ member.reachable, member.error.code, member.writable, member.server_id },
    { true, "mysql.timeout", FULL == "primary", FULL == "primary" and "1" or "2" })
  -- The server gets 3 s to end a query after its timeout.
  t.truthy(member.executed ~= nil and took < 10, ("GTIDs %s after %g s"):format(member.executed, took))
  support.lab("empty", "mysql-" .. FULL)
  support.lab("kill", "mysql-" .. FULL)
  support.lab("mend")
end)
