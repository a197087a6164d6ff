-- mysql.topology while a server waits for room on its disk.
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
  local member, took
  pair.wait("a query that blocks", function()
    ops.try(function()
      servers.primary:execute("INSERT INTO states.wide VALUES (REPEAT('x', 6000))", nil, { timeout = "1s" })
    end, { "mysql.*" })
    local began = ops.now()
    member = mysql.topology(servers, { timeout = "3s" }).members[FULL == "primary" and 1 or 2]
    took = ops.now() - began
    return member.error ~= nil
  end)
  t.equal({ member.reachable, member.error.code, member.writable, member.server_id },
    { true, "mysql.timeout", FULL == "primary", FULL == "primary" and "1" or "2" })
  t.truthy(member.executed ~= nil and took < 6, ("GTIDs %s after %g s"):format(member.executed, took))
  support.lab("empty", "mysql-" .. FULL)
  support.lab("kill", "mysql-" .. FULL)
  support.lab("mend")
end)
