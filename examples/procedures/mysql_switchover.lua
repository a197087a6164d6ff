-- Makes the replica of a MySQL or MariaDB pair its primary, and moves the keepalived address there. Writes fail for a
-- few seconds, and no acknowledged write is lost. A rollback switches back, with the rows that were written since;
-- that needs both servers.
--   REPLICATION_PASSWORD=... opshost plan --inventory hosts mysql_switchover.lua --old db1 --new db2 --zk zk1,zk2,zk3
--
-- The pair needs GTIDs and binary logs, and `nopreempt` in keepalived.conf. Configure both servers to start read-only:
-- this procedure does not edit my.cnf. It refuses events, semi-sync and further replicas; `opshost help mysql_ha` has a
-- switchover that moves them. The other checks are those of that library, so they use its settings, and a copy of this
-- file gets their fixes. They refuse accounts and stored routines that could write in spite of read_only.
local inventory, procedure, secret = require "ops.inventory", require "ops.procedure", require "ops.secret"
local keepalived, mysql, ssh, zk = require "keepalived", require "mysql", require "ssh", require "zk"
local assumptions, groups = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.group"
local readiness, sessions = require "mysql_ha.lib.checks.readiness", require "mysql_ha.lib.sessions"
local transactions = require "mysql_ha.lib.transactions"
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

--- Gives `to` every write of the read-only `from`. An open session could still commit an XA transaction there.
---@param ctx ops.procedure.Context
---@param from table  a server of the group
---@param to table
local function catch_up(ctx, from, to)
  sessions.end_all(ctx, from, 10)
  to.db:wait_caught_up(from.db)
end

-- What this switch would leave behind on the old primary.
local OBSTACLES = [[
SELECT CONCAT('the event ', EVENT_NAME) AS what FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'
UNION SELECT CONCAT(COUNT(*), ' replicas') FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'
  HAVING COUNT(*) > 1]]

return procedure.define {
  summary = "Switch a MySQL pair and its virtual address to the replica",
  command_timeout = "60s",  -- clients cannot write meanwhile, so a hung command has to fail soon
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
    local group = groups.open { p.old, p.new }
    local old_server, new_server = group:get(p.old), group:get(p.new)
    local old, new = old_server.db, new_server.db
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
        if #seen.problems > 0 or seen.writable[1] ~= p.old then
          return false, { writable = seen.writable, problems = seen.problems }
        end
        -- A replica that is delayed, or receives nothing, may report no lag. Writes would wait for it.
        local delay = new:replica_status().delay
        if delay > 5 then return false, ("%s is delayed by %d s; set its MASTER_DELAY to 0"):format(p.new, delay) end
        new:wait_caught_up(old, { timeout = "10s" })
        return true
      end)
      assumptions:require(ctx, group, { "switchover privileges", "persisted" })
      ctx:require("the primary has the address", function() return pair:find_holder() == p.old, pair:find_holder() end)
      settings = ctx:fact("replica settings", function() return new:replica_settings() end, { if_unrecorded = {} })
      ctx:require("nothing else needs the old primary", function()
        local obstacle = old:query(OBSTACLES)[1]
        if obstacle then return false, obstacle.what end
        local roles = { old = p.old, new = p.new, replicas = { p.old } }  ---@type table
        local problems, unchecked = readiness.problems(group, roles)
        for _, seen in ipairs(unchecked) do ctx:log("Not checked: " .. seen) end
        return #problems == 0, table.concat(problems, ". ")
      end)
      -- The switch erases the replica's working password, and a rollback needs this one too.
      ctx:require("the replication account can log in", function()
        for _, name in ipairs { p.old, p.new } do
          mysql.connect({ host = name, user = p.account, password = password }):query("SELECT 1")
        end
        return true
      end)
      ctx:step("stop writes", {
        trust_done = true,
        done = function() return is_read_only(old) end,
        run = function() old:set_read_only(true) end,
        undo = function() old:set_read_only(false) end,
      })
      ctx:guard("the old primary is read-only", function() return is_read_only(old) end, function()
        ctx:step("catch up", {
          repeatable = true,
          run = function() catch_up(ctx, old_server, new_server) end,
          undo = function() end,  -- clients reconnect by themselves
        })
        ctx:step("detach the replica", {
          trust_done = true,
          done = function() return new:replica_status() == nil end,
          run = function() new:reset_replica() end,
          undo = function() follow(new, p.old) end,
          verify_undo = function() return replicates(new) end,
        })
        ctx:step("reverse replication", {
          trust_done = true,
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
        -- An administrator can write in spite of read_only. A rollback then keeps that write.
        ctx:guard("the new primary has every write", function()
          local extra = ctx.planning and "" or transactions.extra(old_server, new_server)
          return extra == "", "it lacks " .. (extra == "" and "none" or extra)
        end, function()
          ctx:step("allow writes", {
            trust_done = true,
            done = function() return not is_read_only(new) end,
            run = function() new:set_read_only(false) end,
            undo = function()
              new:set_read_only(true)
              catch_up(ctx, new_server, old_server)
            end,
          })
        end)
      end)
    end)
  end,
}
