-- Checks that SQL files stay inside the config database. Only that one is dumped, so only that one can be restored.
local mysql = require "mysql"
local sql_text = require "hotdb.lib.sql_text"

local M = {}

-- Upgrade scripts query these to make a change conditional.
local READ_ONLY = { information_schema = true, performance_schema = true }

--- The first of `databases` that qualifies a name, as in `other.t`.
---@param sql string
---@param databases table<string, boolean> in lower case
---@param in_strings boolean true: strings may be SQL, too
---@return string?
local function find_qualifier(sql, databases, in_strings)
  local tokens = sql_text.tokens(sql)
  for i, token in ipairs(tokens) do
    local following = tokens[i + 1]
    if following and following.kind == "symbol" and following.text == "." and databases[token.text:lower()] then
      return token.text
    end
    local inner = in_strings and token.kind == "string" and find_qualifier(token.text, databases, true)
    if inner then return inner end
  end
  return nil
end

---@param files {name: string, sql: string}[]
---@param find fun(change: any): string?
---@return string? text the first statement for which `find` returns a database
local function first_use(files, find)
  for _, file in ipairs(files) do
    for _, change in ipairs(mysql.parse_changes(file.sql)) do
      local other = find(change)
      if other then return ("%s:%d uses the database %s"):format(file.name, change.line, other) end
    end
  end
  return nil
end

--- Finds what the parser does not report: joins, targets of a rename, stored programs and prepared statements.
---@param files {name: string, sql: string}[]
---@param target {db: any, name: string, database: string}
---@return string?
local function first_qualified_use(files, target)
  local others, prepares = {}, false
  for _, name in ipairs(target.db:databases(target.name)) do
    others[name:lower()] = name:lower() ~= target.database:lower() and not READ_ONLY[name:lower()]
  end
  for _, file in ipairs(files) do
    prepares = prepares or sql_text.outline(file.sql):find("%f[%w_]EXECUTE%f[^%w_]") ~= nil
  end
  return first_use(files, function(change) return find_qualifier(change.text, others, prepares) end)
end

---@param files {name: string, sql: string}[]
---@param target {db: any, name: string, database: string} from `config_checks.find`
---@return boolean
---@return string seen
function M.stays_inside(files, target)
  local use = first_use(files, function(change)
    return change.database ~= target.database and change.database or nil
  end) or first_qualified_use(files, target)
  if not use then return true, "they use no other database" end
  return false, ("%s, but only %s is backed up; correct the name in a copy of the file, or remove the statement")
    :format(use, target.database)
end

return M
