-- Refuses statements that depend on one connection, because each call of a Database takes any connection of its pool.
-- Statements that only end such a state, like COMMIT and UNLOCK TABLES, are harmless and pass.
local native = ...

local code_of = native.internal("prompt/sql/code_of")
local route = native.internal("mysql/route")

local TRANSACTION = "a transaction"

--- By the first word: patterns for the rest of the statement, each with the state that it creates or needs.
---@type table<string, table<string, string>>
local STATES = {
  use = { [""] = "USE" },
  begin = { ["^[%s;]*$"] = TRANSACTION, ["^%s*work[%s;]*$"] = TRANSACTION },
  start = { ["^%s*transaction"] = TRANSACTION },
  commit = { ["and%s+chain"] = TRANSACTION },
  rollback = { ["and%s+chain"] = TRANSACTION },
  savepoint = { [""] = TRANSACTION },
  xa = { ["^%s*start"] = "XA START", ["^%s*begin"] = "XA BEGIN" },
  lock = { [""] = "LOCK" },
  flush = { ["with%s+read%s+lock"] = "FLUSH ... WITH READ LOCK", ["for%s+export"] = "FLUSH ... FOR EXPORT" },
  backup = { ["^%s*stage%s+start"] = "BACKUP STAGE", ["^%s*lock"] = "BACKUP LOCK" },
  create = { ["^%s*temporary%s"] = "a temporary table", ["^%s*or%s+replace%s+temporary%s"] = "a temporary table" },
  prepare = { [""] = "PREPARE" },
  handler = { [""] = "HANDLER" },
  show = { ["^%s*warnings"] = "SHOW WARNINGS", ["^%s*errors"] = "SHOW ERRORS",
    ["^%s*count%s*%("] = "SHOW COUNT(*)" },
}

--- These evaluate their expressions at once, unlike CREATE PROCEDURE.
local EVALUATES = { select = true, with = true, values = true, insert = true, replace = true, update = true,
  delete = true, ["do"] = true, call = true, set = true, execute = true }

--- A word to search for first, the pattern of the call, and its name.
local FUNCTIONS = {
  { "get_lock", "%f[%w_]get_lock%s*%(", "GET_LOCK" },
  { "last_insert_id", "%f[%w_]last_insert_id%s*%(%s*%)", "LAST_INSERT_ID()" },
  { "found_rows", "%f[%w_]found_rows%s*%(", "FOUND_ROWS()" },
  { "row_count", "%f[%w_]row_count%s*%(%s*%)", "ROW_COUNT()" },
  { "lastval", "%f[%w_]lastval%s*%(", "LASTVAL" },
  { "previous", "%f[%w_]previous%s+value%s+for%s", "PREVIOUS VALUE FOR" },
}
local VARIABLE = "%f[%w_@]@ ?([%w_$][%w_$.]*)"

local ADVICE = {
  [TRANSACTION] = "Use db:transaction(function(tx) ... end)",
  USE = "Give `database` to mysql.connect, or use db:session(function(session) ... end)",
  ["LAST_INSERT_ID()"] = "Take `last_insert_id` from the result of execute, or use db:session",
  ["ROW_COUNT()"] = "Take `affected` from the result of execute, or use db:session",
}
local USUAL_ADVICE = "Send it and the statements that depend on it inside db:session(function(session) ... end)"
local PLAIN_ADVICE = "Connect without `plain`, and use db:session"

local SERVER_SCOPES = { global = true, persist = true, persist_only = true }

--- GLOBAL also holds for later assignments that name no scope; @@GLOBAL. does not.
---@param assignments string the code after SET
---@return boolean
local function sets_session(assignments)
  if assignments:find("^%s*global%s+transaction%s") or assignments:find("^%s*resource%s+group%s.*%sfor%s") then
    return false
  end
  local is_global = false
  for assignment in assignments:gsub("%b()", ""):gmatch("[^,]+") do
    local word = assignment:match("^%s*([%w_]+)%s+[%w_]")
    if word then is_global = SERVER_SCOPES[word] == true end
    local prefix = assignment:match("^%s*@@([%w_]+)%.") or assignment:match("^%s*(@)")
    if not (SERVER_SCOPES[prefix] or not prefix and is_global) then return true end
  end
  return false
end

--- A statement may use the variables that it assigns itself, as in `SELECT @n := @n + 1 FROM t, (SELECT @n := 0) n`.
---@param code string
---@return string?
local function foreign_variable(code)
  local assigned = {}
  for name in code:gmatch(VARIABLE .. "%s*:=") do assigned[name] = true end
  for name in code:gmatch(VARIABLE) do
    if not assigned[name] then return "the variable @" .. name end
  end
  return nil
end

---@param code string in lower case, from code_of
---@param is_plain boolean
---@return string? state
local function state_in(code, is_plain)
  local verb, rest = code:match("^[%s(]*([%w_]*)(.*)")
  for pattern, state in pairs(STATES[verb] or {}) do
    if rest:find(pattern) then return state end
  end
  if verb == "set" then
    local inner = rest:match("^%s*statement%s.-%f[%w_]for%f[^%w_](.*)")
    if inner then return state_in(inner, is_plain) end
    -- On the admin port of a proxy, SET changes the proxy's configuration.
    if is_plain or rest:find("^%s*password%f[^%w_]") or rest:find("^%s*default%s+role%f[^%w_]") then return nil end
    if sets_session(rest) then return "SET without GLOBAL" end
  end
  if not EVALUATES[verb] then return nil end
  for _, call in ipairs(FUNCTIONS) do
    if rest:find(call[2]) then return call[3] end
  end
  -- An OUT parameter needs a variable, even if nothing reads it.
  return verb ~= "call" and foreign_variable(rest) or nil
end

--- False for most reads and changes of rows, which are then not parsed.
---@param sql string in lower case
---@return boolean
local function is_suspect(sql)
  local verb = sql:match("^%s*(%l+)")
  if not EVALUATES[verb] or verb == "set" then return true end
  for _, call in ipairs(FUNCTIONS) do
    if sql:find(call[1], 1, true) then return true end
  end
  return sql:find("@", 1, true) ~= nil and sql:find("%f[%w_@]@[^@]") ~= nil
end

---@param sql string in lower case
---@param is_plain boolean
---@return string? state
local function state_of(sql, is_plain)
  -- With NO_BACKSLASH_ESCAPES, 'C:\' is a complete string.
  local code = code_of(sql) or code_of((sql:gsub("\\", "")))
  return code and state_in((code:gsub("%*/", " ")), is_plain)
end

---@param db table
---@param sql any
local function check(db, sql)
  if type(sql) ~= "string" then return end
  local lower = sql:lower()
  if not is_suspect(lower) then return end
  local is_plain = route.is_plain(db)
  -- Whether a server runs an executable comment depends on its version.
  local as_code, comments = lower:gsub("/%*m?!%d*", " ")
  local state = state_of(as_code, is_plain) or comments > 0 and state_of(lower, is_plain)
  if not state then return end
  error(native.new_error("mysql.needs_session", ("%s belongs to one connection, but each call may use another one of "
    .. "the pool; nothing was sent. %s"):format(state, is_plain and PLAIN_ADVICE or ADVICE[state] or USUAL_ADVICE),
    { target = tostring(db) }), 0)
end

--- Adds the check to `query` or `execute`.
---@param method function
---@return function
return function(method)
  return function(db, sql, ...)
    check(db, sql)
    return method(db, sql, ...)
  end
end
