-- What a quiet primary hides: a replica that cannot connect, or has lost its delay.
local ops = require "ops"
local pair = require "bindings.mysql.lab.pair"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local primary, replica = support.administrator(), support.administrator("REPLICA")
local SOON = { timeout = "20s", every = "20ms" }

local function address(changes) return require("ops.table").merge(pair.address("PRIMARY"), changes) end

t.test("a replica with a wrong password or port has not caught up", function()
  pair.reset()
  replica:replicate_from(address { password = ops.secret.hide "mistyped" })
  local failure = t.raises("mysql.replication_broken", nil, function() replica:wait_caught_up(primary, SOON) end)
  t.equal(failure.message, ("the I/O thread cannot log in: %s [1045]; the replica gets no further transactions. "
    .. "Correct the account on the primary, or call replicate_from() with the right one")
    :format(failure.detail.io_error.message))

  replica:replicate_from(address { port = 9 })
  pair.wait_for("Last_IO_Errno", "2003")
  failure = t.raises("wait.timeout", nil, function() replica:wait_caught_up(primary, { timeout = "300ms" }) end)
  t.truthy(failure.message:find("for the replica to connect to its primary; last seen: .*%[2003%]"), failure.message)

  replica:replicate_from(address {})
  t.equal(replica:wait_caught_up(primary, SOON).io, "running")
end)

t.test("a replica catches up with a primary that goes down during the wait", function()
  if support.is_mariadb then t.skip "the comparison of MariaDB's positions needs the primary until the end" end
  pair.reset()
  replica:session(function(session)
    session:execute("LOCK TABLES states.t WRITE")
    pair.write_received()
    ops.group(function(fibers)
      fibers:spawn(function() t.equal(replica:wait_caught_up(primary, SOON).io, "connecting") end)
      t.raises("wait.timeout", nil, function() replica:wait_caught_up(primary, { timeout = "500ms" }) end)
      pair.break_primary("kill")
      pair.wait_for("Last_IO_Errno", "2003")
      session:execute("UNLOCK TABLES")
    end)
  end)
  pair.repair_primary()
end)

t.test("the settings of a replica restore its delay", function()
  pair.reset()
  t.equal(replica:replica_settings().delay, nil)
  pair.sql("REPLICA", "STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 3600")
  local settings = replica:replica_settings()
  replica:reset_replica { discard_relay_log = true }
  replica:replicate_from(address { settings = settings })
  t.equal({ settings.delay, pair.status().SQL_Delay }, { 3600, "3600" })
  replica:replicate_from(address { settings = { delay = 0 } })
  t.equal(pair.status().SQL_Delay, "0")
  pair.reset()
end)
