-- Copies of all tables in which the repair of a duplicate key can overwrite rows. The applier reports only the first
-- conflict, but the repair applies the whole transaction.
local ops = require "ops"
local refused_row = require "shared.replication.refused_row"
local server_text = require "shared.lib.server.text"

local M = {}

---@class shared.SavedTable
---@field table string  "SCHEMA.TABLE"
---@field copy string  the same for its copy

local PAGE, MOST_PAGES = 1000, 100
local LONGEST_NAME = 64

local value = refused_row.value

---@param name string  "SCHEMA.TABLE"
---@return string
local function quoted(name) return refused_row.table_name({ table = name }) end

---@param event table  of SHOW BINLOG EVENTS
---@return boolean
local function ends_transaction(event)
  return event.Event_type == "Xid" or event.Event_type == "Query" and tostring(event.Info):find("^COMMIT") ~= nil
end

--- The tables in the partner's binary log, from the applied position to the end of the refused transaction.
---@param partner any
---@param state {log: string, position: integer}
---@param refused {log: string, position: integer}
---@param policy shared.RepairPolicy
---@return {names: string[], log: string, position: integer}?  with that end; nil: it was not found
local function tables_in_log(partner, state, refused, policy)
  local names, log, position = {}, state.log, state.position
  for _ = 1, MOST_PAGES do
    local events = partner.query(("SHOW BINLOG EVENTS IN %s FROM %d LIMIT %d"):format(value(log), position, PAGE),
      policy.times.compare)
    if events.is_unknown or not events[1] then return nil end
    for _, event in ipairs(events) do
      local info, ends = tostring(event.Info), tonumber(event.End_log_pos)
      if not ends then return nil end
      if ends > 0 then position = math.floor(ends) end
      if event.Event_type == "Table_map" then names[#names + 1] = info:match("^table_id: %d+ %((.*)%)$") end
      local is_reached = refused.position == 0 or log == refused.log and position >= refused.position
      if is_reached and ends_transaction(event) then return { names = names, log = log, position = position } end
      if event.Event_type == "Rotate" then log, position = info:match("^(.*);pos="), 4 end
    end
  end
  return nil
end

--- Adds the tables whose rows a foreign key changes when a row of these is replaced. Each name appears once.
---@param server any
---@param queue string[]  is emptied
---@param policy shared.RepairPolicy
---@return string[]
local function with_children(server, queue, policy)
  local list, known = {}, {}
  while queue[1] do
    local name = table.remove(queue)
    if not known[name] then
      list[#list + 1], known[name] = name, true
      local schema, only = name:match("^([^.]+)%.(.+)$")
      for _, row in ipairs(server.query(("SELECT CONCAT(constraint_schema, '.', table_name) AS child FROM "
        .. "information_schema.referential_constraints WHERE unique_constraint_schema = %s AND referenced_table_name = "
        .. "%s AND (delete_rule IN ('CASCADE', 'SET NULL') OR update_rule IN ('CASCADE', 'SET NULL'))"):format(
        value(schema), value(only)), policy.times.compare)) do
        queue[#queue + 1] = row.child
      end
    end
  end
  table.sort(list)
  return list
end

--- The size of a table's rows as the server estimates it; nil: there is no such table.
---@param server any
---@param name string
---@return number?
local function size_of(server, name)
  local schema, only = name:match("^([^.]+)%.(.+)$")
  local row = server.query(("SELECT data_length AS size FROM information_schema.tables WHERE table_schema = %s AND "
    .. "table_name = %s"):format(value(schema), value(only)))[1]
  return row and (tonumber(row.size) or 0)
end

--- A name for a copy that no earlier repair has used.
---@param server any
---@param name string
---@param taken table<string, true>
---@param schema string
---@return string
local function free_name(server, name, taken, schema)
  local number = 0
  local copy
  repeat
    number = number + 1
    -- Room for the suffix of an unfinished copy.
    copy = schema .. "." .. (number .. "_" .. name:gsub("%W", "_")):sub(1, LONGEST_NAME - 4)
  until not taken[copy] and not size_of(server, copy)
  taken[copy] = true
  return copy
end

--- What has to be saved before the refused transaction is applied, or why that is not possible.
---@param server any
---@param partner any
---@param state table  the replication status of `server`
---@param refused table  from refused_row.parse
---@param policy shared.RepairPolicy
---@return {tables: shared.SavedTable[]?, problem: string?, log: string?, position: integer?}  with its end
function M.find(server, partner, state, refused, policy)
  local found, failure = ops.try(function() return tables_in_log(partner, state, refused, policy) end,
    { "docker.exit", "docker.timeout", "mysql.*" })
  if not found then
    return { problem = ("the rows that a repair would overwrite cannot be saved, because the transaction was not found "
      .. "in the binary log of %s%s"):format(partner.name, failure and " ("
      .. server_text.message(failure.message) .. ")" or "") }
  end
  local names, limits = found.names, policy.saved_tables
  names[#names + 1] = refused.table
  local tables, total, taken = {}, 0, {}
  for _, name in ipairs(with_children(server, names, policy)) do
    local size = size_of(server, name)
    if size then
      tables[#tables + 1], total = { table = name, copy = free_name(server, name, taken, limits.schema) }, total + size
    end
  end
  if total <= ops.bytes(limits.most) then return { tables = tables, log = found.log, position = found.position } end
  return { problem = ("the tables in which a repair could overwrite rows have %s, too much for a copy "
    .. "(%s is %s)"):format(ops.size_text(total), limits.setting, limits.most) }
end

--- "lab.note as opshost_saved.1_lab_note, ..."
---@param tables shared.SavedTable[]
---@return string
function M.text(tables)
  local parts = {}
  for index, one in ipairs(tables) do parts[index] = one.table .. " as " .. one.copy end
  return table.concat(parts, ", ")
end

--- Makes the copies on this server alone. A copy gets its name only when it is complete, and is never made twice.
---@param ctx any
---@param server any
---@param tables shared.SavedTable[]
---@param schema string
function M.save(ctx, server, tables, schema)
  for _, one in ipairs(tables) do
    local unfinished = quoted(one.copy .. "_new")
    ctx:step(("save %s in %s"):format(one.table, server.name), {
      host = server.host, title = ("copy %s to %s in %s"):format(one.table, one.copy, server.name),
      trust_done = true,
      done = function() return size_of(server, one.copy) ~= nil, one.copy end,
      run = function()
        server.run_unlogged({
          "CREATE DATABASE IF NOT EXISTS " .. quoted(schema),
          "DROP TABLE IF EXISTS " .. unfinished,
          ("CREATE TABLE %s AS SELECT * FROM %s"):format(unfinished, quoted(one.table)),
          ("RENAME TABLE %s TO %s"):format(unfinished, quoted(one.copy)),
        })
      end,
    })
  end
end

return M
