-- Repairs the applier of a replica with shared.replication.repair, which Ark uses too.
local member, version = require "mysql_ha.lib.member", require "ops.version"
local patience, refused_row = require "shared.patience", require "shared.replication.refused_row"
local repair, states = require "shared.replication.repair", require "shared.replication.state"
local settings = require("mysql_ha.library").settings
local times = settings.times

local M = {}

local EXPLANATIONS = {
  [1032] = "It lacks a row that the primary has changed, so its data differs",
  [1050] = "It has a table that the primary has just created, so its schema differs",
  [1062] = "It has a row that the primary has just inserted, so its data differs",
  [1146] = "It lacks a table that the primary has changed, so its schema differs",
  [1950] = "It has written transactions of its own",
}

---@param server mysql_ha.Server
---@return shared.ReplicaServer
local function adapted(server)
  local db, number = server.db, server:value("VERSION()"):match("^[%d.]+")
  ---@param since string
  ---@return boolean
  local function is_mysql(since) return not server:is_mariadb() and version.compare(number, since) >= 0 end
  ---@param clause string  in the words of MariaDB
  ---@param values any[]?
  local function start(clause, values)
    db:execute(is_mysql "8.0.23" and "START REPLICA " .. clause:gsub("MASTER_", "SOURCE_") or "START SLAVE " .. clause,
      values, { repeatable = true })
  end
  return {
    name = server.name, log_status = is_mysql "8.2" and "SHOW BINARY LOG STATUS" or nil,
    look = function()
      return { server_runs = true, role = server:is_writable() and "RW" or "RO",
        replication = states.of(db:replica_status()) }
    end,
    query = function(sql, timeout) return db:query(sql, nil, { timeout = timeout }) end,
    start = function() db:start_replica() end,
    stop = function() db:stop_replica() end,
    set = function(name, value) db:set_global(name, value) end,
    start_until = function(log, position)
      start(("UNTIL MASTER_LOG_FILE = %s, MASTER_LOG_POS = %d"):format(refused_row.value(log), position))
    end,
    close_gaps = function() start "SQL_THREAD UNTIL SQL_AFTER_MTS_GAPS" end,
    run_unlogged = function(statements) member.run_unlogged(server, statements) end,
  }
end

---@param side table
---@return boolean
---@return string seen
local function threads(side)
  local state = side.replication or {}
  return state.io == true and state.sql == true and not state.errno, state.error or "the state of its threads"
end

--- Starts a replica, and repairs its applier. What has no safe repair is reported with ctx:found.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param server mysql_ha.Server
---@param source mysql_ha.Server
---@param rebuild string?  the next command towards its rebuild
---@return boolean  false: a problem was reported
function M.run(ctx, servers, server, source, rebuild)
  local options, is_repaired = { timeout = times.compare }, true
  rebuild = rebuild or servers:command("rebuild --target " .. server.name)
  repair.restore(ctx, {
    times = { start = times.attach, catch_up = times.apply, in_sync = times.attach, compare = times.compare },
    repairs = settings.repair.most_transactions, poll = patience.look, threads = threads, compares_all = true,
    asks_first = true,
    saved_tables = { schema = settings.repair.schema, most = settings.repair.most_saved,
      setting = "settings.mysql_ha.repair.most_saved" },
    rows = {
      parse = refused_row.parse,
      compare = function(one, other, refused) return refused_row.compare(one, other, refused, options) end,
      checksum = function(one, refused) return refused_row.checksum(one, refused, options) end,
    },
    while_saving = function(_, _, save) member.as_administrator(ctx, server, "copies", save) end,
    unequal = function(_, _, _, name)
      -- Another replica may have the same difference, so the donor is the server that the table was compared with.
      local command = rebuild:gsub("%.rebuild %-%-target %S+", function(words)
        return ("%s --from %s"):format(words, source.name)
      end)
      ctx:found(("%s could not be verified as equal on %s and %s: it differs, is being written to, or is too large. "
        .. "Compare it with pt-table-checksum, or run `%s`"):format(name, server.name, source.name, command))
    end,
    escalate = function(_, _, state, why)
      is_repaired = false
      ctx:found(("%s has stopped at error %d: %s. %s%s. Skipping the transaction would hide that; run `%s`"):format(
        server.name, state.errno, states.error_of(state):gsub("%.$", ""),
        EXPLANATIONS[state.errno] or "No safe repair is known", why and ", and " .. why or "", rebuild))
    end,
  }, adapted(server), adapted(source))
  return is_repaired
end

return M
