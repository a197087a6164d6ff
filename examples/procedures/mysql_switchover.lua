-- Makes the replica of a MySQL or MariaDB pair its primary, and moves the keepalived address there. Writes fail for a
-- few seconds, and no acknowledged write is lost. A rollback switches back, with the rows that were written since.
--   REPLICATION_PASSWORD=... opshost plan --inventory hosts mysql_switchover.lua --old db1 --new db2 --zk zk1,zk2,zk3
--
-- The pair needs GTIDs and binary logs, and `nopreempt` in keepalived.conf. Applications must not have a privilege that
-- overrides read_only. Configure both servers to start read-only: this procedure does not edit my.cnf.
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
    local function follow(db, name)
      local primary = inventory.host(name)
      db:replicate_from { host = primary.address, port = tonumber(primary.vars.mysql_port or 3306), user = p.account,
        password = password }
    end

    zk.connect { hosts = p.zk }:lock(p.lock, { timeout = "2m" }, function()
      ctx:require("replication is healthy", function()
        local seen = mysql.topology({ [p.old] = old, [p.new] = new }, { max_lag = 5 })
        return #seen.problems == 0 and seen.writable[1] == p.old, { writable = seen.writable, problems = seen.problems }
      end)
      ctx:require("the primary has the address", function() return pair:find_holder() == p.old, pair:find_holder() end)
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
