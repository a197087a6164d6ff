-- Completes SQL: databases, tables, columns, variables and keywords. It never uses the session of the SQL mode.
local native = ...

local code_of = native.internal("prompt/sql/code_of")
local requests = native.internal("prompt/live/requests")
local text = native.internal("front/text")

local BEFORE_TABLE = text.words("from join into update table tables describe desc truncate")
local CLAUSES = text.words("select where on set by having values using limit")
local KEYWORDS = text.words("ALTER ANALYZE AND BEGIN BETWEEN BINARY COLUMNS COMMIT COUNT CREATE DATABASES DELETE "
  .. "DESCRIBE DISTINCT DROP ENGINE EXPLAIN FROM FULL GLOBAL GRANTS GROUP HAVING INDEX INNODB INSERT INTO JOIN KILL "
  .. "LEFT LIKE LIMIT NULL ORDER PROCESSLIST REPLICA ROLLBACK SELECT SESSION SET SHOW STATUS TABLE TABLES TRUNCATE "
  .. "UNION UPDATE USE VALUES VARIABLES WARNINGS WHERE")

---@class live.Server
---@field key string
---@field connect fun(): any
---@field database string?  nil: that of the connection

--- The first column of a SHOW statement. Unlike information_schema, SHOW TABLES opens no table.
---@param server live.Server
---@param statement string
---@return string[]
local function show(server, statement)
  return requests.names(server.key .. " " .. statement, function()
    local rows = server.connect():query("SHOW " .. statement)
    return text.map(rows, function(row) return row[rows.columns[1]] end)
  end)
end

---@param name string?
---@return string
local function from(name) return name and (" FROM `%s`"):format((name:gsub("`", "``"))) or "" end

---@param server live.Server
---@param path string  "table" or "database.table"
---@return string[]
local function columns_of(server, path)
  local database, name = path:match("^(.*)%.(.*)$")
  return show(server, "COLUMNS" .. from(name or path) .. from(database or server.database))
end

--- The tables that a statement names, also by their aliases, and whether a table comes next.
---@param words string[]
---@return string[] tables
---@return table<string, string?> by_alias
---@return boolean expects_table
local function tables_in(words)
  local tables, by_alias, expects_table, is_in_list = {}, {}, false, false
  for i, word in ipairs(words) do
    local lower = word:lower()
    if text.find(BEFORE_TABLE, lower) and (lower ~= "desc" or i == 1) then
      expects_table, is_in_list = true, true
    elseif word == "(" or text.find(CLAUSES, lower) then
      expects_table, is_in_list = false, false
    elseif expects_table then
      tables[#tables + 1], by_alias[word:match("[^.]*$")], expects_table = word, word, false
    elseif is_in_list then
      by_alias[word], expects_table = tables[#tables], word == ","
    end
  end
  return tables, by_alias, expects_table
end

--- Keywords have the case of what was typed.
---@param typed string
---@return string[]
local function keywords(typed)
  if typed == "" then return {} end
  return text.map(KEYWORDS, function(word) return typed:find("%l") and word:lower() or word end)
end

---@param server live.Server
---@param sql string  the text before the cursor
---@return string[] names
---@return string typed  their start
return function(server, sql)
  local code = code_of((sql:gsub("`", "")))
  -- The cursor is in a string or a comment.
  if not code then return {}, "" end
  local path = code:reverse():match("^[%w_$.\128-\255]*"):reverse()
  local before = code:sub(1, #code - #path):gsub("^.*;", "")
  local owner, typed = path:match("^(.*)%.([^.]*)$")
  typed = typed or path
  local words = text.words((before:gsub("[,(]", " %0 ")), "[%w_$.,(\128-\255]+")
  local start = table.concat(words, " "):lower()
  if before:find("@@$") or start == "set global" or start == "set session" then
    return show(server, "VARIABLES"), typed
  end
  if start == "use" or start:find("^show .*tables from$") or start:find(" database$") then
    return show(server, "DATABASES"), typed
  end
  local tables, by_alias, expects_table = tables_in(words)
  if owner then
    if expects_table then return show(server, "TABLES" .. from(owner)), typed end
    return columns_of(server, by_alias[owner] or owner), typed
  end
  if expects_table then
    local databases = text.map(show(server, "DATABASES"), function(name) return name .. "." end)
    return text.append(databases, show(server, "TABLES" .. from(server.database))), typed
  end
  local last = before:find("[=<>,(]%s*$") and "," or (words[#words] or ""):lower()
  local expects_column = tables[1] and (last == "," or last == "and" or last == "or" or text.find(CLAUSES, last))
  if not expects_column then return keywords(typed), typed end
  local columns = {}
  for _, name in ipairs(tables) do text.append(columns, columns_of(server, name)) end
  return columns, typed
end
