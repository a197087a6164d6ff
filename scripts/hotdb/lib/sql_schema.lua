-- A model of a config database's tables and columns that follows SQL statements in order, without running them.
local sql_text = require "hotdb.lib.sql_text"

local M = {}

--- A table or column that a statement adds. `column` is nil for a table.
---@alias hotdb.Addition {line: integer, table: string, column: string?}

---@class hotdb.ModelTable
---@field name string
---@field live string? its name in the database, if it was there before the statements
---@field line integer? of the statement that gave it its name
---@field columns table<string, {name: string, line: integer}|false> added or removed by statements

---@class hotdb.Schema
---@field tables table<string, hotdb.ModelTable?> by name in lower case
---@field unknown table<string, boolean?> names of tables that statements may have changed in unknown ways
---@field has_column fun(table_name: string, column: string): boolean
local Schema = {}
Schema.__index = Schema

---@param tables string[] the tables before the first statement
---@param has_column fun(table_name: string, column: string): boolean their columns
---@return hotdb.Schema
function M.new(tables, has_column)
  local self = setmetatable({ tables = {}, unknown = {}, has_column = has_column }, Schema)
  for _, name in ipairs(tables) do self.tables[name:lower()] = { name = name, live = name, columns = {} } end
  return self
end

--- False only if the table is known to be missing.
---@param name string
---@return boolean
function Schema:may_have(name) return self.tables[name:lower()] ~= nil or self.unknown[name:lower()] == true end

---@param model hotdb.ModelTable
---@param name string
---@param line integer
---@return hotdb.Addition? conflict
function Schema:name_table(model, name, line)
  local is_taken = self.tables[name:lower()] ~= nil and not self.unknown[name:lower()]
  model.name, model.line, self.tables[name:lower()] = name, line, model
  return is_taken and { line = line, table = name } or nil
end

local RENAMES = { change_column = true, rename_column = true }

--- One statement may free a name and use it again, in any order.
---@param model hotdb.ModelTable
---@param change any
---@return hotdb.Addition? conflict
function Schema:alter_columns(model, change)
  local conflict
  for _, action in ipairs(change.actions) do
    if action.kind == "drop_column" or RENAMES[action.kind] then model.columns[action.column:lower()] = false end
  end
  for _, action in ipairs(change.actions) do
    local name = action.kind == "add_column" and action.column
      or RENAMES[action.kind] and (action.new_name or action.column)
    if name then
      local known = model.columns[name:lower()]
      if known or known == nil and model.live and self.has_column(model.live, name) then
        conflict = conflict or { line = change.line, table = model.name, column = name }
      end
      model.columns[name:lower()] = { name = name, line = change.line }
    end
  end
  return conflict
end

---@param change any
---@return hotdb.Addition? conflict
function Schema:alter_table(change)
  local key = change.name:lower()
  local model = self.tables[key] or { name = change.name, columns = {} }
  self.tables[key] = model
  local conflict = self:alter_columns(model, change)
  for _, action in ipairs(change.actions) do
    if action.kind == "rename_table" then
      local name = action.new_name:match("[^.]*$")
      self.tables[key] = nil
      conflict = self:name_table(model, name, change.line) or conflict
      self.unknown[name:lower()] = self.unknown[key]
    end
  end
  return conflict
end

local HIDES_SQL = { unknown = true, CALL = true, SET = true, PREPARE = true, EXECUTE = true, procedure = true }

--- Follows one record of `mysql.parse_changes`.
---@param change any
---@return hotdb.Addition? conflict what the statement adds although it exists, so that the server would refuse it
function Schema:apply(change)
  local outline = sql_text.outline(change.text)
  if HIDES_SQL[change.verb] or HIDES_SQL[change.object] or outline:find("^SELECT .* INTO @") then
    for name in change.text:gmatch("[%w_$]+") do self.unknown[name:lower()] = true end
  end
  if change.verb == "DROP" and change.object == "database" then self.tables = {} end
  if not change.name or not change.object:find("table$") then return nil end
  local key, conflict = change.name:lower(), nil
  -- A temporary table hides the real one. The server decides whether it runs a versioned comment or an IF EXISTS.
  if change.object == "temporary table" or change.text:find("/%*M?!")
    or change.verb ~= "DROP" and outline:find(" IF EXISTS ") then
    self.unknown[key] = true
  end
  local is_conditional = outline:find(" IF NOT EXISTS ") ~= nil
  if change.verb == "DROP" or outline:find("^CREATE OR REPLACE ") then self.tables[key] = nil end
  if change.verb == "CREATE" and not (is_conditional and self.tables[key]) then
    conflict = self:name_table({ name = change.name, columns = {} }, change.name, change.line)
  elseif change.verb == "ALTER" or change.verb == "RENAME" then
    conflict = self:alter_table(change)
  end
  return not is_conditional and not self.unknown[key] and conflict or nil
end

--- What the statements have added and not removed again, in the order of their lines.
---@return hotdb.Addition[]
function Schema:additions()
  local list = {}
  for key, model in pairs(self.tables) do
    if not self.unknown[key] then
      if model.line then list[#list + 1] = { line = model.line, table = model.name } end
      for _, column in pairs(model.columns) do
        if column then list[#list + 1] = { line = column.line, table = model.name, column = column.name } end
      end
    end
  end
  table.sort(list, function(one, other) return one.line < other.line end)
  return list
end

return M
