-- A database server whose replication is to be repaired. Control databases are asked with the client in their
-- container, business databases through a connection. Both have the same functions:
--   name             for messages
--   look()           its state, as ark.lib.survey has it: {server_runs, role, replication, error}
--   query(sql, timeout)  rows as tables of texts; each has `columns`, the names in order
--   start(), stop()  both threads of its replication
--   set(name, value) sets a global variable
--   start_until(log, position)   replicates up to there
--   close_gaps()     applies what several threads have left out; only MySQL knows that
-- What changes something may run twice.
local database_steps = require "ark.lib.database_steps"
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

M.CLOSE_GAPS = "START SLAVE SQL_THREAD UNTIL SQL_AFTER_MTS_GAPS"

-- The client's table: cells separated by tabs, with "\t", "\n" and "\\" for these characters.
local ESCAPES = { ["\\t"] = "\t", ["\\n"] = "\n", ["\\\\"] = "\\", ["\\0"] = "\0" }

local function cells(line)
  local list = {}
  for cell in (line .. "\t"):gmatch("([^\t]*)\t") do list[#list + 1] = cell:gsub("\\.", ESCAPES) end
  return list
end

--- Parses what `mysql --batch` prints. The list has `is_unknown` if the text is cut off, or is only one line: the
--- client prints no header without a row.
function M.rows(text)
  local rows, columns = {}, nil
  for line in text:gmatch("([^\n]*)\n") do
    if not columns then
      columns = cells(line)
    else
      local row = { columns = columns }
      for index, cell in ipairs(cells(line)) do row[columns[index]] = cell end
      rows[#rows + 1] = row
    end
  end
  rows.is_unknown = text ~= "" and (#rows == 0 or text:sub(-1) ~= "\n") or nil
  return rows
end

--- The command that prints the rows of a query in a control database's container.
function M.command(sql)
  local command = survey.client(sql)
  table.insert(command, #command - 1, "--batch")
  return command
end

--- The server of one side of a control database. Only changes need `world.machine`, which is its machine.
function M.in_container(world, side)
  local function run(statement) database_steps.run_sql(world, side.container, statement) end
  return {
    name = side.container,
    look = function() return database_steps.look(world.swarm, side) end,
    query = function(sql, timeout)
      return M.rows(world.swarm:container(side.id):read(M.command(sql), { timeout = timeout }).stdout)
    end,
    start = function() run(site.commands.replicate) end,
    stop = function() run("STOP SLAVE") end,
    set = function(name, value)
      run(("SET GLOBAL %s = %s"):format(name, tonumber(value) or "'" .. value .. "'"))
    end,
    start_until = function(log, position)
      run(("START SLAVE UNTIL MASTER_LOG_FILE = '%s', MASTER_LOG_POS = %d"):format(log, position))
    end,
    close_gaps = function() run(M.CLOSE_GAPS) end,
  }
end

return M
