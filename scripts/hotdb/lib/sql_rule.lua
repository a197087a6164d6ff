-- Which SQL allows an upgrade without downtime. Nodes of the old version go on working with the changed schema, so
-- whatever breaks them is refused, and so is what no rule names. To change the rules, copy this file to
-- /etc/opshost/scripts/hotdb/lib/sql_rule.lua and edit the copy, which then replaces this one.
local mysql = require "mysql"
local ops = require "ops"
local sql_text = require "hotdb.lib.sql_text"
local widening = require "hotdb.lib.widening"

local M = {}

-- Verdicts, the strictest last.
M.verdicts = { "allowed", "ask", "refused" }

local ALLOWED = { "allowed" }
local MAY_REFUSE_ROWS = { "ask", "it may refuse rows that the old version writes" }
local UNSEEN = { "refused", "its statements are not in the file" }
local CHANGES_ROWS = { "refused", "it changes rows that the old version works with" }
local ACCOUNTS = { "ask", "it changes accounts or rights" }

-- Functions of the server, which change nothing. Any other may be a stored one, and do anything.
local FUNCTIONS = [[
  ABS ADDDATE AVG BIN CAST CEIL CEILING CHAR_LENGTH COALESCE CONCAT CONCAT_WS CONVERT COUNT CURDATE CURRENT_DATE
  CURRENT_TIMESTAMP CURRENT_USER CURTIME DATABASE DATE DATEDIFF DATE_ADD DATE_FORMAT DATE_SUB FIELD FLOOR FORMAT
  FROM_UNIXTIME GREATEST GROUP_CONCAT HEX IF IFNULL INSTR ISNULL LAST_INSERT_ID LEAST LEFT LENGTH LOCATE LOWER LPAD
  LTRIM MAX MD5 MIN MOD NOW NULLIF PASSWORD REPEAT REPLACE REVERSE RIGHT ROUND RPAD RTRIM SHA SHA1 SHA2 STR_TO_DATE
  SUBSTR SUBSTRING SUBSTRING_INDEX SUM SYSDATE TRIM UNHEX UNIX_TIMESTAMP UPPER USER UTC_TIMESTAMP UUID VERSION]]
M.functions = {}
for name in FUNCTIONS:gmatch("%S+") do M.functions[name] = true end

-- Variables of the session that matter beyond it.
M.variables = {
  sql_log_bin = { "refused", "without the binary log the other config database does not get the changes" },
}

local function call(action)
  if M.functions[action.name:upper()] then return "allowed" end
  return "refused", ("%s() may be a stored function, and its statements are not in the file"):format(action.name)
end

local function set_variable(action) return unpack(M.variables[action.name:lower()] or ALLOWED) end

local function set_global(action)
  return unpack(M.variables[action.name:lower()] or { "ask", "it changes the whole server" })
end

local function add_column(action)
  if action.stored then
    return "ask", ("%s is stored, so the server rebuilds the whole table, while the old version works with it")
      :format(action.column)
  end
  local has_value = action.nullable ~= false or action.default or action.auto_increment or action.generated
  if has_value then return "allowed" end
  return "refused", ("%s is NOT NULL without a default, so inserts of the old version fail"):format(action.column)
end

-- CREATE TABLE IF NOT EXISTS may be about a table that is there.
local function is_new_table(statement, context)
  if statement.database and statement.database ~= context.database then return false end
  for _, action in ipairs(statement.actions) do
    if action.kind == "add_column" and context.column(statement.name, action.column) then return false end
  end
  return true
end

-- Whether every foreign key of a statement lets the row that it refers to be deleted.
local function follows_deletes(statement)
  local outline = sql_text.outline(statement.text)
  local function count(text) return select(2, outline:gsub(text, "")) end
  return count(" ON DELETE CASCADE") + count(" ON DELETE SET NULL") == count(" REFERENCES ")
end

-- The handbook allows it.
local function drop_index(action)
  if (action.name or ""):upper() == "PRIMARY" then return unpack(M.alter_table.drop_primary_key) end
  return "allowed"
end

-- A row that others refer to cannot be deleted.
local function refer(action, statement, context)
  local parent = action.references:lower()
  local prefix = (context.database or ""):lower() .. "."
  if parent:sub(1, #prefix) == prefix then parent = parent:sub(#prefix + 1) end
  if context.created[parent] or parent == statement.name:lower() or follows_deletes(statement) then return "allowed" end
  return "ask", ("it refers to the table %s, so deletes of the old version may fail"):format(action.references)
end

-- Compares with the live column. A column that these scripts added before is not live yet.
local function change_column(action, statement, context)
  local column = statement.name .. "." .. action.column
  if action.new_name and action.new_name:lower() ~= action.column:lower() then
    return "refused", ("it renames %s, which the old version uses"):format(column)
  end
  local live = context.column(statement.name, action.column)
  if not live then
    if context.added[column:lower()] then return add_column(action) end
    return "refused", ("there is no live column %s to compare with"):format(column)
  end
  local problem, may_fit = widening.problem(action, live)
  if not problem then return "allowed", nil, live end
  return may_fit and "ask" or "refused", ("%s: %s"):format(column, problem), live
end

-- What the parts of ALTER TABLE and CREATE INDEX may do. An entry is a verdict with its reason, or a function that
-- returns verdict, reason and live column.
M.alter_table = {
  add_column = add_column,
  modify_column = change_column,
  change_column = change_column,
  add_index = ALLOWED,
  drop_index = drop_index,
  add_unique = MAY_REFUSE_ROWS,
  add_primary_key = MAY_REFUSE_ROWS,
  add_foreign_key = MAY_REFUSE_ROWS,
  add_check = MAY_REFUSE_ROWS,
  rename_column = { "refused", "the old version uses the column's name" },
  rename_table = { "refused", "the old version uses the table's name" },
  drop_column = { "refused", "the old version uses the column" },
  drop_primary_key = { "refused", "the old version relies on unique rows" },
  set_default = { "refused", "the old version relies on the default" },
  drop_default = { "refused", "the old version relies on the default" },
  convert_charset = { "refused", "it changes the texts of all columns" },
  engine = { "refused", "it rebuilds the whole table, while the old version works with it" },
  partition = { "refused", "it moves or deletes rows" },
}

-- The old version knows nothing of a new table.
M.create_table = {
  add_column = ALLOWED, add_index = ALLOWED, add_unique = ALLOWED, add_primary_key = ALLOWED,
  add_foreign_key = refer, add_check = ALLOWED, engine = ALLOWED, table_option = ALLOWED, default_charset = ALLOWED,
  partition = ALLOWED, like = ALLOWED,
  or_replace = { "refused", "it deletes the table that is there" },
  select = { "refused", "it copies rows that the old version continues to change" },
}

M.rows = {
  call_function = call,
  on_duplicate_key_update = CHANGES_ROWS,
}

local TRANSACTIONS = { ["BEGIN"] = true, ["START TRANSACTION"] = true, ["COMMIT"] = true }

-- BEGIN may also begin a program, and START a replica.
local function transaction(statement)
  if TRANSACTIONS[(statement.text:upper():gsub("%s+", " "))] then return "allowed" end
  return "refused", "only BEGIN, START TRANSACTION and COMMIT alone are allowed"
end

-- Statements by "VERB object", or by their verb alone. An entry is a verdict with its reason, a function that returns
-- both, or a table of actions.
M.statements = {
  ["CREATE table"] = M.create_table,
  ["CREATE index"] = M.alter_table,
  ["DROP index"] = M.alter_table,
  ["ALTER table"] = M.alter_table,
  ["CREATE trigger"] = MAY_REFUSE_ROWS,
  ["CREATE procedure"] = UNSEEN,
  ["CREATE function"] = UNSEEN,
  ["CREATE event"] = UNSEEN,
  ["CREATE user"] = ACCOUNTS,
  GRANT = ACCOUNTS,
  DROP = { "refused", "the old version uses it" },
  RENAME = { "refused", "the old version uses the name" },
  TRUNCATE = CHANGES_ROWS,
  INSERT = M.rows,
  SELECT = M.rows,
  REPLACE = CHANGES_ROWS,
  UPDATE = CHANGES_ROWS,
  DELETE = CHANGES_ROWS,
  LOAD = CHANGES_ROWS,
  CALL = UNSEEN,
  PREPARE = UNSEEN,
  EXECUTE = UNSEEN,
  DO = UNSEEN,
  ["SET session"] = { set_variable = set_variable, call_function = call },
  ["SET global"] = { set_variable = set_global, call_function = call },
  ["SET user"] = ACCOUNTS,
  ["USE database"] = ALLOWED,
  BEGIN = transaction,
  START = transaction,
  COMMIT = transaction,
}

local function rank(verdict)
  for i, name in ipairs(M.verdicts) do
    if name == verdict then return i end
  end
  error(("hotdb.sql_rule has no verdict %q"):format(tostring(verdict)), 0)
end

local function finding(rule, verdict, reason, column)
  return { rule = rule, verdict = verdict, reason = reason, column = column }
end

-- Calls `add` for each action, or once for the statement.
local function judge_actions(name, rules, statement, context, add)
  for _, action in ipairs(statement.actions) do
    local rule, entry = name .. ": " .. action.kind, rules[action.kind]
    if entry == nil then
      local what = action.kind == "other" and action.name or action.kind
      add(finding(rule, "refused", "no rule allows " .. what))
    elseif type(entry) == "function" then
      add(finding(rule, entry(action, statement, context)))
    else
      add(finding(rule, unpack(entry)))
    end
    if action.kind == "add_column" then
      context.added[(statement.name .. "." .. action.column):lower()] = true
    end
  end
  if #statement.actions == 0 then add(finding(name, "allowed")) end
  if name == "CREATE table" and is_new_table(statement, context) then context.created[statement.name:lower()] = true end
end

local function judge(statement, context, add)
  if statement.verb == "unknown" then return add(finding("unknown", "refused", statement.why)) end
  if statement.database and statement.database ~= context.database then
    add(finding("other database", "refused", ("it is about the database %s, not %s"):format(statement.database,
      context.database)))
  end
  local name = statement.verb .. " " .. statement.object
  if not M.statements[name] then name = statement.verb end
  local rules = M.statements[name]
  if not rules then return add(finding(name, "refused", "no rule allows this statement")) end
  if type(rules) == "function" then return add(finding(name, rules(statement))) end
  if rules[1] then return add(finding(name, unpack(rules))) end
  judge_actions(name, rules, statement, context, add)
  if statement.why then add(finding(name, "refused", statement.why)) end
end

-- Takes a finding into a verdict: the strictest one counts, with all its reasons.
local function take(verdict, found)
  local difference = rank(found.verdict) - rank(verdict.verdict or M.verdicts[1])
  if verdict.verdict and difference < 0 then return end
  if not verdict.verdict or difference > 0 then
    verdict.verdict, verdict.rule, verdict.reason, verdict.column = found.verdict, found.rule, nil, nil
  end
  verdict.column = verdict.column or found.column
  if not verdict.reason then
    verdict.reason = found.reason
  elseif found.reason and not ("; " .. verdict.reason .. "; "):find("; " .. found.reason .. "; ", 1, true) then
    verdict.reason = verdict.reason .. "; " .. found.reason
  end
end

-- Servers of different versions may read a statement differently, and it may be about several objects: it is in the
-- list once for each, and all have to pass.
local function judge_file(file, context, list)
  local statements, failure = ops.try(function() return mysql.parse_changes(file.sql) end, { "mysql.parse" })
  if not statements then
    list[#list + 1] = { file = file.name, line = tonumber(failure.message:match("^line (%d+)")) or 1, statement = "",
      verdict = "refused", rule = "unknown", reason = failure.message }
    return
  end
  local verdict
  for _, statement in ipairs(statements) do
    if not verdict or verdict.line ~= statement.line or verdict.statement ~= statement.text then
      verdict = { file = file.name, line = statement.line, statement = statement.text }
      list[#list + 1] = verdict
    end
    judge(statement, context, function(found) take(verdict, found) end)
  end
end

--- Judges upgrade scripts, in the order in which they will run. `files`: a list of {name, sql}. `options.database`: the
--- database that they are for. `options.column`: a function that gets a table's and a column's name and returns the
--- live column, a row of `hotdb.lib.widening`'s query, or nil if there is none.
--- Returns one record for each statement: {file, line, statement, verdict, rule, reason, column}. `verdict` is
--- "allowed", "ask" or "refused"; `rule` is where the verdict stands in this file; `column` is the live column that the
--- statement was compared with.
function M.judge(files, options)
  local context, list = { database = options.database, column = options.column, added = {}, created = {} }, {}
  for _, file in ipairs(files) do judge_file(file, context, list) end
  return list
end

return M
