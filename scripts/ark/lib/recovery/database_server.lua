-- A database server whose replication is to be repaired. Control databases are asked with the client in their
-- container, business databases through a connection. Both have the same functions:
--   name, host       for messages; for step hooks
--   side             its identity: {container, host, addresses, port}
--   look()           its state, as ark.lib.survey has it: {server_runs, role, replication, error}
--   query(sql, timeout)  rows as tables of texts; each has `columns`, the names in order
--   start(), stop()  both threads of its replication
--   set(name, value) sets a global variable
--   start_until(log, position)   replicates up to there
--   close_gaps()     applies what several threads have left out; only MySQL knows that
--   run_unlogged(statements)     runs them in one session, without the binary log
-- What changes something may run twice.
local answers = require "ark.lib.answers"
local control_databases = require "ark.lib.control_databases"
local library = require "ark.library"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"

local M = {}

M.CLOSE_GAPS = "START SLAVE SQL_THREAD UNTIL SQL_AFTER_MTS_GAPS"
M.UNLOGGED = "SET SESSION sql_log_bin = 0"

--- The server of one side of a control database. Only changes need `world.machine`, which is its machine.
function M.in_container(world, side)
  local function run(statement) control_databases.run_sql(world, side.container, statement) end
  return {
    name = side.container, host = side.host,
    side = side,
    look = function() return control_databases.look(world.swarm, side) end,
    query = function(sql, timeout)
      return answers.rows(world.swarm:container(side.id):read(survey.batch_client(sql), { timeout = timeout }).stdout)
    end,
    start = function() run(library:command "commands.replicate") end,
    stop = function() run(library:command "commands.stop_replication") end,
    set = function(name, value)
      run(("SET GLOBAL %s = %s"):format(name, tonumber(value) or "'" .. value .. "'"))
    end,
    start_until = function(log, position)
      run(("START SLAVE UNTIL MASTER_LOG_FILE = '%s', MASTER_LOG_POS = %d"):format(log, position))
    end,
    close_gaps = function() run(M.CLOSE_GAPS) end,
    run_unlogged = function(statements)
      world.machine:container(side.container):run(survey.client(M.UNLOGGED .. "; " .. table.concat(statements, "; ")),
        { repeatable = true, timeout = settings.times.catch_up })
    end,
  }
end

return M
