-- Switches GTIDs on, by the online procedures of the vendors: "Enabling GTID Transactions Online" of MySQL, and
-- "Switching an Existing Old-Style Replica to Use GTID" of MariaDB.
local list, mysql, ring = require "ops.list", require "mysql", require "mysql_ha.lib.ring"
local facts, refusals = require "mysql_ha.lib.prepare.facts", require "mysql_ha.lib.prepare.refusals"
local transactions, version = require "mysql_ha.lib.transactions", require "ops.version"
local times = require("mysql_ha.library").settings.times
local procedure = require "ops.procedure"
local server_text = require "shared.lib.server.text"

local gtids = {}

---@param file string  such as "mysql-bin.000007"
---@return number
local function number_of(file) return tonumber(file:match("%d+$")) or 0 end

--- Waits until a replica has applied the files that its source has closed.
---@param job mysql_ha.Job
---@param server mysql_ha.Server
---@param file string  the source's present file
local function await_file(job, server, file)
  local delay = job.members[server.name].replica.delay
  job.ctx:wait("applied", function()
    if job.ctx.planning then return false, "only after the changes" end
    local status = server.db:replica_status()
    if not status then return false, server.name .. " is no replica any more" end
    if status.applier ~= "running" then
      job.ctx:fail(("the applier of %s is stopped%s. Start it, then continue with `opshost resume %s`"):format(
        server.name, status.applier_error and ": " .. server_text.message(status.applier_error.message)
          or "", procedure.run_id()))
    end
    return number_of(status.applied.file) >= number_of(file), "it has applied up to " .. status.applied.file
  end, { timeout = times.apply + delay, every = "200ms", title = ("%s has applied all anonymous transactions%s"):format(
    server.name, delay > 0 and (", which takes its delay of %d s"):format(delay) or "") })
end

--- With gtid_mode = ON, a replica stops at an anonymous transaction, and a source cannot send a file that has one. So
--- each server, from the primary down, waits for its last one and begins a new file.
---@param job mysql_ha.Job
local function drain(job)
  local ctx, changes, files = job.ctx, job.changes, {}
  ---@param server mysql_ha.Server
  local function visit(server)
    local file = files[changes.sources[server.name] or ""]
    if file then await_file(job, server, file) end
    ctx:wait("none is open", function()
      local row = server.db:one("SHOW GLOBAL STATUS LIKE 'Ongoing_anonymous_transaction_count'")
      return row.Value == "0", row.Value .. " are open"
    end, { timeout = times.apply, every = "200ms", title = server.name .. " has no open anonymous transaction" })
    if job.setups[server.name].variables.log_bin ~= "ON" and not list.contains(changes.restarts, server.name) then
      return
    end
    ctx:step("new file", { title = "begin a new binary log", repeatable = true,
      run = function() server.db:execute("FLUSH LOCAL BINARY LOGS") end })
    files[server.name] = ctx.planning and "" or ctx:fact("file", function()
      local logs = server.db:query("SHOW BINARY LOGS")
      return logs[#logs].Log_name
    end)
  end
  job:each("drain", changes.order, visit)
  -- In a two-way pair, the transactions of the passive side have to go round too.
  if changes.sources[changes.primary] then job:each("drain again", changes.order, visit) end
end

--- Stores one step of gtid_mode for the next start, then sets it. In the other order, a restart in between would undo
--- the step, and replication would stop when the other servers take the next one.
---@param job mysql_ha.Job
---@param server mysql_ha.Server
---@param name string
---@param value string
local function take_step(job, server, name, value)
  local setup = job.setups[server.name]
  local has_files = setup.files and not setup.files.obstacle and not setup.files.fixed[name]
  if has_files then
    job:store(server, { [name] = value })
    job:reset_persisted(server, name)
  elseif not setup.persisted then
    job.ctx:manual("option", { text = ("Set %s = %s in the options of %s. Do not restart it."):format(name, value,
      server.name) })
  end
  job:set(server, name, value, not has_files and setup.persisted ~= nil)
end

--- The steps of MySQL towards gtid_mode = ON.
---@param job mysql_ha.Job
function gtids.switch_on(job)
  local ctx = job.ctx
  for _, mode in ipairs(job.changes.modes) do
    if mode.value == "ON_PERMISSIVE" then
      -- Checked again, because a reader that has connected since the decision would stop at the first GTID.
      ctx:require("only the listed servers read binary logs", function()
        local survey = job.group:survey()
        for _, member in ipairs(survey.members) do
          local readers = member.reachable and facts.readers(job.group, survey, member.name) or nil
          local why = refusals.of_readers(member.name, readers, refusals.AT_A_GTID)
          if why then return false, why end
        end
        return true, "no other reader"
      end)
      ctx:point_of_no_return("GTIDs", "transactions get GTIDs from here on")
    end
    if mode.name == "gtid_mode" and mode.value == "ON" then drain(job) end
    job:each(("%s = %s"):format(mode.name, mode.value), mode.servers, function(server)
      take_step(job, server, mode.name, mode.value)
    end)
  end
end

--- A MariaDB follows its GTID position also while it replicates by file and position. If somebody has skipped events or
--- set the position, the two differ, and only the source knows the right one.
---@param job mysql_ha.Job
---@param server mysql_ha.Server
---@param source mysql_ha.Server
local function check_position(job, server, source)
  local applied = assert(server.db:replica_status()).applied
  local expected = source.db:one("SELECT BINLOG_GTID_POS(?, ?) AS gtids", { applied.file, applied.position }).gtids
  local present = server:value "@@GLOBAL.gtid_slave_pos"
  if expected and transactions.reaches(present, expected) and transactions.reaches(expected, present) then return end
  server.db:start_replica()
  job.ctx:fail(expected and ("%s is at %s:%s, which is the GTID position %q on %s, but its gtid_slave_pos is %q. Stop "
    .. "it, set gtid_slave_pos to BINLOG_GTID_POS() of its position, and continue with `opshost resume %s`"):format(
    server.name, applied.file, applied.position, expected, source.name, present, procedure.run_id())
    or ("%s no longer has %s, which %s still has to apply. When it has, continue with `opshost resume %s`"):format(
    source.name, applied.file, server.name, procedure.run_id()))
end

--- Changes how a replica finds its position, and nothing else of its connection.
---@param server mysql_ha.Server
---@param uses_gtid boolean
local function change_method(server, uses_gtid)
  local is_new = not server:is_mariadb() and version.compare(server.version:match("^[%d.]*%d"), "8.0.23") >= 0
  server.db:execute(server:is_mariadb() and "CHANGE MASTER TO MASTER_USE_GTID = " .. (uses_gtid and "slave_pos" or "no")
    or ("CHANGE %s_AUTO_POSITION = %d"):format(is_new and "REPLICATION SOURCE TO SOURCE" or "MASTER TO MASTER",
    uses_gtid and 1 or 0))
  -- The source has all that the relay log had.
  server.db:start_replica { discard_relay_log = true }
end

--- Steps that change the replicas from file and position to GTIDs.
---@param job mysql_ha.Job
function gtids.use_for_positions(job)
  job:each("position", job.changes.positions, function(server)
    local ctx, source = job.ctx, job.group:get(job.changes.sources[server.name])
    -- The primary of a two-way pair writes meanwhile, which moves its own GTID position.
    if server == job.primary then return ring.connect(ctx, job.group, server, source) end
    if not server:is_mariadb() then
      -- The change deletes the relay log. Transactions in it that the source has purged could not be fetched again.
      ctx:wait("its source can send the relay log again", function()
        local purged = mysql.gtid_subtract(source:value "@@GLOBAL.gtid_purged", server:executed())
        return purged == "", purged == "" and "it can" or ("it has yet to apply %s, which is purged"):format(purged)
      end, { timeout = times.apply + job.members[server.name].replica.delay })
      -- Not checked again: the next step stops the replica, which then lacks every new transaction.
      ctx:require("it has the GTIDs of its source", function()
        local unknown = ctx.planning and "" or facts.unknown_gtids(server, source)
        return unknown == "", unknown == "" and "all" or "it lacks " .. unknown
      end, { recheck = false })
    end
    ctx:step("use GTIDs", { title = "replicate by GTIDs", repeatable = true, timeout = times.attach, every = "100ms",
      trust_done = true,
      done = function()
        local status = server.db:replica_status() or {}
        local failure = status.io_error or status.applier_error
        return status.uses_gtid == true and status.io == "running" and status.applier == "running"
          and status.received.file ~= "", failure and server_text.message(failure.message)
          or ("its I/O thread is %s"):format(status.io)
      end,
      run = function()
        server.db:stop_replica()
        if not ctx.planning and server:is_mariadb() and not assert(server.db:replica_status()).uses_gtid then
          check_position(job, server, source)
        end
        change_method(server, true)
      end,
      undo = function()
        server.db:stop_replica()
        change_method(server, false)
      end })
  end)
end

return gtids
