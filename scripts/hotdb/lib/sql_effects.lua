-- What SQL files leave in a config database: whether they fit it, and whether they have run there.
local mysql = require "mysql"
local sql_schema = require "hotdb.lib.sql_schema"

local M = {}

local function no_column() return false end

local function shown(one)
  return one.column and ("the column %s of %s"):format(one.column, one.table) or "the table " .. one.table
end

--- Whether nothing that the files add is there already: a file that has run must not run again. Returns a boolean and
--- what was seen. `db`: a `hotdb.lib.config_db`; `name`: its server.
function M.are_new(files, db, name)
  local schema = sql_schema.new(db:tables(name), function(table_name, column)
    return db:column(name, table_name, column) ~= nil
  end)
  for _, file in ipairs(files) do
    for _, change in ipairs(mysql.parse_changes(file.sql)) do
      local conflict = schema:apply(change)
      if conflict then
        return false, ("%s:%d would fail, because %s already exists; if all of the file has run before, leave it out "
          .. "of --sql"):format(file.name, conflict.line, shown(conflict))
      end
    end
  end
  return true, "what they add is not there"
end

--- Whether everything that a file adds is there. Returns a boolean and what was seen.
function M.are_there(file, db, name)
  local schema, live = sql_schema.new({}, no_column), {}
  for _, change in ipairs(mysql.parse_changes(file.sql)) do schema:apply(change) end
  for _, known in ipairs(db:tables(name)) do live[known:lower()] = known end
  for _, one in ipairs(schema:additions()) do
    local table_name = live[one.table:lower()]
    if not table_name or one.column and not db:column(name, table_name, one.column) then
      return false, ("%s:%d adds %s, which is not there"):format(file.name, one.line, shown(one))
    end
  end
  return true, "what it adds is there"
end

--- Whether all tables that the files change exist, or are created by them. The platform's files name other tables than
--- those of the nodes. Returns a boolean and what was seen.
function M.fit(files, tables)
  local schema = sql_schema.new(tables, no_column)
  for _, file in ipairs(files) do
    for _, change in ipairs(mysql.parse_changes(file.sql)) do
      local needs_table = change.object == "table" and change.name and change.verb ~= "DROP" and change.verb ~= "CREATE"
      if needs_table and not schema:may_have(change.name) then
        return false, ("%s:%d is about the table %s, which is not there"):format(file.name, change.line, change.name)
      end
      schema:apply(change)
    end
  end
  return true, "it has all tables that they name"
end

return M
