-- Finds tables that a rebuild has lost or emptied. It reads at most one row of each table; mysql_ha.verify reads all.
local list, ops = require "ops.list", require "ops"
local grants, times = require "mysql_ha.lib.checks.grants", require("mysql_ha.library").settings.times

local rebuilt_tables = {}

local TABLES = [[
SELECT table_schema AS db, table_name AS name, engine AS engine, table_rows AS count, update_time AS updated,
  create_time AS created FROM information_schema.tables
WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')
  AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND COALESCE(engine, '') <> 'MEMORY' ORDER BY 1, 2]]
-- A read of another engine may reach a foreign server.
local LOCAL_ENGINES = { "InnoDB", "MyISAM", "Aria", "CSV", "ARCHIVE", "ROCKSDB" }
-- Their statistics have the exact number of rows, which needs no SELECT privilege.
local COUNTING_ENGINES = { "MyISAM", "Aria" }
local TABLES_PER_QUERY, ROUNDS = 100, 3
local NO_SUCH_TABLE = 1146

---@class mysql_ha.TableList
---@field server mysql_ha.Server
---@field may_select boolean
---@field rows table<string, table>  those of TABLES, by the quoted name
---@field names string[]

---@param server mysql_ha.Server
---@return mysql_ha.TableList
local function tables_of(server)
  local found = { server = server, rows = {}, names = {} }
  found.may_select = grants.giving(grants.own(server), "SELECT", "*.*") ~= nil
  for _, row in ipairs(server.db:query(TABLES, nil, { timeout = times.apply })) do
    local name = grants.quoted(row.db) .. "." .. grants.quoted(row.name)
    found.rows[name] = row
    table.insert(found.names, name)
  end
  return found
end

--- The rows of a query; nil: its table has been dropped meanwhile.
---@param server mysql_ha.Server
---@param query string
---@return table[]?
local function rows_of(server, query)
  local rows, failure = ops.try(function() return server.db:query(query, nil, { timeout = times.apply }) end,
    { "mysql.statement" })
  if failure and failure.detail.errno ~= NO_SUCH_TABLE then error(failure, 0) end
  return rows
end

--- Those of some tables that are known to be empty, or known to have rows.
---@param tables mysql_ha.TableList
---@param names string[]
---@param has_rows boolean
---@return string[]
local function select_by_rows(tables, names, has_rows)
  if not tables.may_select then
    return list.filter(names, function(name)
      local row = tables.rows[name]
      return list.contains(COUNTING_ENGINES, row.engine) and ((tonumber(row.count) or 0) > 0) == has_rows
    end)
  end
  local found = {}
  names = list.filter(names, function(name) return list.contains(LOCAL_ENGINES, tables.rows[name].engine) end)
  ---@param first integer
  ---@param last integer
  local function probe(first, last)
    local probes = {}
    for i = first, last do
      probes[#probes + 1] = ("SELECT %d AS i FROM DUAL WHERE %s EXISTS (SELECT 1 FROM %s)"):format(i,
        has_rows and "" or "NOT", names[i])
    end
    local rows = rows_of(tables.server, table.concat(probes, " UNION ALL "))
    for _, row in ipairs(rows or {}) do found[#found + 1] = names[tonumber(row.i)] end
    for i = first, not rows and first < last and last or 0 do probe(i, i) end
  end
  for first = 1, #names, TABLES_PER_QUERY do probe(first, math.min(first + TABLES_PER_QUERY - 1, #names)) end
  return found
end

--- A text that changes if the table is recreated, or loses its first row.
---@param tables mysql_ha.TableList
---@param name string
---@param is_missing boolean  on the target, so that its rows do not matter
---@return string
local function fingerprint(tables, name, is_missing)
  local row = tables.rows[name]
  local parts = { tostring(row.created) }
  if is_missing then return parts[1] end
  if not tables.may_select then return ("%s %s %s"):format(parts[1], row.count, row.updated) end
  local first = (rows_of(tables.server, ("SELECT * FROM %s LIMIT 1"):format(name)) or {})[1]
  for _, column in ipairs(first and first.columns or {}) do parts[#parts + 1] = tostring(first[column]) end
  return table.concat(parts, "\0")
end

--- The tables that the target lacks or has empty, each with its fingerprint on the donor.
---@param target mysql_ha.Server
---@param donor mysql_ha.Server
---@return table<string, string>  by a clause such as "`app`.`log` is empty"
local function differences(target, donor)
  local own, theirs = tables_of(target), tables_of(donor)
  local found, common = {}, {}
  for _, name in ipairs(theirs.names) do
    if own.rows[name] then
      common[#common + 1] = name
    else
      found[name .. " is missing"] = fingerprint(theirs, name, true)
    end
  end
  for _, name in ipairs(select_by_rows(theirs, select_by_rows(own, common, false), true)) do
    found[name .. " is empty"] = fingerprint(theirs, name, false)
  end
  return found
end

--- Clients write meanwhile. So a difference counts only if it outlasts the catching up of both servers, several times,
--- while the donor's table stays the same.
---@param target mysql_ha.Server
---@param donor mysql_ha.Server
---@param primary mysql_ha.Server
---@return string[]  clauses
function rebuilt_tables.lost(target, donor, primary)
  local lasting = differences(target, donor)
  for _ = 2, ROUNDS do
    if not next(lasting) then break end
    for _, server in ipairs { target, donor ~= primary and donor or nil } do
      server.db:wait_caught_up(primary.db, { timeout = times.apply, every = "100ms" })
    end
    local now = differences(target, donor)
    for clause, before in pairs(lasting) do lasting[clause] = now[clause] == before and before or nil end
  end
  local clauses = {}
  for clause in pairs(lasting) do clauses[#clauses + 1] = clause end
  table.sort(clauses)
  return clauses
end

return rebuilt_tables
