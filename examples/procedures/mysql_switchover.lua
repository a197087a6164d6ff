-- Makes the replica of a MySQL or MariaDB pair its primary, and moves the keepalived address there. Writes fail for a
-- few seconds, and no acknowledged write is lost. A rollback switches back, with the rows that were written since;
-- that needs both servers.
--   REPLICATION_PASSWORD=... opshost plan --inventory hosts mysql_switchover.lua --old db1 --new db2 --zk zk1,zk2,zk3
--
-- The pair needs GTIDs and binary logs, and `nopreempt` in keepalived.conf. Applications must not have a privilege that
-- overrides read_only. Configure both servers to start read-only: this procedure does not edit my.cnf. It refuses
-- events, semi-sync and further replicas; `opshost help mysql_ha` has a switchover that moves them.
local inventory, procedure, secret = require "ops.inventory", require "ops.procedure", require "ops.secret"
local keepalived, mysql, ssh, zk = require "keepalived", require "mysql", require "ssh", require "zk"
local param = procedure.param

---@param db mysql.Database
---@return boolean
local function is_read_only(db) return db:variables("read_only").read_only ~= "OFF" end

---@param db mysql.Database
---@return boolean, any
local function replicates(db)
  local status = db:replica_status()
  if not status then return false, "no primary" end
  return status.io == "running" and status.applier == "running", status.io_error or status.applier_error or status.io
end

-- What this switch would leave behind on the old primary, or would wait for with writes stopped.
local OBSTACLES = [[
SELECT CONCAT('the event ', EVENT_NAME) AS what FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'
UNION SELECT CONCAT(COUNT(*), ' replicas') FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'
  HAVING COUNT(*) > 1
UNION SELECT CONCAT('a long write of the session ', trx_mysql_thread_id) FROM information_schema.INNODB_TRX
  WHERE trx_rows_modified > 0 AND trx_started < CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM') - INTERVAL 5 SECOND]]

return procedure.define {
  summary = "Switch a MySQL pair and its virtual address to the replica", api = 1,
  forbid_skips = "both servers could accept writes",
  params = {
    old = param.host { doc = "the primary" },
    new = param.host { doc = "its replica" },
    zk = param.string { doc = "the ZooKeeper servers for the lock" },
    lock = param.string { default = "/locks/mysql-switchover", doc = "the lock's node" },
    account = param.string { default = "repl", doc = "the replication user" },
  },
  uses = { mysql = "change", ssh = "change", zk = "change" },
  run = function(ctx, p)
    local password = secret.env("REPLICATION_PASSWORD")
    local old, new = mysql.connect { host = p.old }, mysql.connect { host = p.new }
    local hosts = { [p.old] = ssh.connect { host = p.old }, [p.new] = ssh.connect { host = p.new } }
    local pair = keepalived.cluster(hosts, { as_user = "root" })
    local settings  -- of the replica's connection: TLS and retries
    local function follow(db, name)
      local primary, own = inventory.host(name), require("ops.table").merge(settings, {})
      if db == old then own.delay = nil end  -- the delay belongs to the replica
      db:replicate_from { host = primary.address, port = tonumber(primary.vars.mysql_port or 3306), user = p.account,
        password = password, settings = own }
    end

    zk.connect { hosts = p.zk }:lock(p.lock, { timeout = "2m" }, function()
      ctx:require("replication is healthy", function()
        local seen = mysql.topology({ [p.old] = old, [p.new] = new }, { max_lag = 5 })
        for _, member in ipairs(seen.members) do
          if member.semi_sync and member.semi_sync.primary_enabled then return false, "it uses semi-sync" end
        end
        return #seen.problems == 0 and seen.writable[1] == p.old, { writable = seen.writable, problems = seen.problems }
      end)
      ctx:require("the primary has the address", function() return pair:find_holder() == p.old, pair:find_holder() end)
      settings = ctx:fact("replica settings", function() return new:replica_settings() end, { if_unrecorded = {} })
      ctx:require("nothing else needs the old primary", function()
        local obstacle = old:query(OBSTACLES)[1]
        return not obstacle, obstacle and obstacle.what
      end)
      -- The switch erases the replica's working password, and a rollback needs this one too.
      ctx:require("the replication account can log in", function()
        for _, name in ipairs { p.old, p.new } do
          mysql.connect({ host = name, user = p.account, password = password }):query("SELECT 1")
        end
        return true
      end)
      ctx:step("stop writes", {
        done = function() return is_read_only(old) end,
        run = function() old:set_read_only(true) end,
        undo = function() old:set_read_only(false) end,
      })
      ctx:guard("the old primary is read-only", function() return is_read_only(old) end, function()
        ctx:step("catch up", { run = function() new:wait_caught_up(old) end })
        ctx:step("detach the replica", {
          done = function() return new:replica_status() == nil end,
          run = function() new:reset_replica() end,
          undo = function() follow(new, p.old) end,
          verify_undo = function() return replicates(new) end,
        })
        ctx:step("reverse replication", {
          done = function() return replicates(old) end,
          run = function() follow(old, p.new) end,
          undo = function() old:reset_replica() end,
        })
        ctx:step("move the address", {
          run = function() pair:switch(p.new) end,
          undo = function()
            pair[p.old]:start()  -- an interrupted switch leaves keepalived stopped there
            pair:switch(p.old)
          end,
        })
        ctx:step("allow writes", {
          done = function() return not is_read_only(new) end,
          run = function() new:set_read_only(false) end,
          undo = function()
            new:set_read_only(true)
            old:wait_caught_up(new)
          end,
        })
      end)
    end)
  end,
}
