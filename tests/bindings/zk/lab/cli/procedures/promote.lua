-- Makes the lab's replica the primary, under a lock. Each step and each undo checks that the lock is held.
local mysql, ops, procedure, zk = require "mysql", require "ops", require "ops.procedure", require "zk"

local LOCK = "/promote/lock"

return procedure.define {
  summary = "Promote the replica", uses = { mysql = "change", zk = "change" },
  run = function(ctx)
    local function server(name)
      return mysql.connect { socket = os.getenv("LAB_MYSQL_" .. name .. "_SOCKET"), user = "root" },
        tonumber(os.getenv("LAB_MYSQL_" .. name .. "_PORT"))
    end
    local first, first_port = server("PRIMARY")
    local second, second_port = server("REPLICA")
    local keeper = zk.connect { hosts = os.getenv("LAB_ZK_CONNECT"),
      session_timeout = os.getenv("OPSHOST_KILL_AT") and "2s" or nil }
    local password = ops.secret.env("LAB_MYSQL_REPLICATION_PASSWORD")

    local function replicate(db, port)
      db:stop_replica()
      db:execute("SET GLOBAL gtid_slave_pos = @@gtid_current_pos", {}, { repeatable = true })
      db:execute("CHANGE MASTER TO MASTER_HOST = ?, MASTER_PORT = ?, MASTER_USER = ?, MASTER_PASSWORD = ?,"
        .. " MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1, MASTER_HEARTBEAT_PERIOD = 1",
        { "127.0.0.1", port, os.getenv("LAB_MYSQL_REPLICATION_USER"), password }, { repeatable = true })
      db:start_replica()
    end
    local function stand_alone(db)
      if db:replica_status() then db:stop_replica() end
      db:execute("RESET SLAVE ALL", {}, { repeatable = true })
    end

    keeper:lock(LOCK, {}, function(lock)
      local function locked(what, fn)
        return function()
          print(("%s: %d holder, token %s"):format(what, #keeper:contenders(LOCK), lock.token))
          fn()
        end
      end
      local function step(name, run, undo) ctx:step(name, { run = locked("run", run), undo = locked("undo", undo) }) end
      step("close the first", function() first:set_read_only(true) end, function() first:set_read_only(false) end)
      step("release the second", function() stand_alone(second) end, function() replicate(second, first_port) end)
      step("the first replicates", function() replicate(first, second_port) end, function() stand_alone(first) end)
      step("open the second", function() second:set_read_only(false) end, function() second:set_read_only(true) end)
    end)
  end,
}
