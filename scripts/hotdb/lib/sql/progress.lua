-- Which statements of an SQL file have run when the mysql client stops, and what is left of the file.
local mysql = require "mysql"
local sql_text = require "hotdb.lib.sql_text"

local M = {}

--- "setup" sets up the session, and can be sent again. "value" computes something that lives in the session.
--- "batch" is several statements that the client sends as one.
---@alias hotdb.SqlKind "setup"|"value"|"begin"|"commit"|"rows"|"schema"|"call"|"batch"|"other"

--- Has no text, because the journal stores it, and a statement may have a password.
---@class hotdb.Statement
---@field digest string the same for other white space and comments
---@field line integer
---@field first integer
---@field last integer
---@field kind hotdb.SqlKind
---@field autocommit boolean? what it sets
---@field is_joined boolean? the client may report its failure with the line of the statement before it

---@class hotdb.SentSql
---@field statements hotdb.Statement[] of the whole file
---@field skipped integer how many of them had run before

--- How the client ended. Without fields, that is unknown.
---@alias hotdb.SqlStop {line: integer?, errno: integer?, has_not_begun: boolean?}

---@param text string
---@return string
local function digest_of(text)
  local one, other = 0, 0
  for _, token in ipairs(sql_text.tokens(text)) do
    local raw = text:sub(token.first, token.last):gsub("\r\n", "\n") .. " "
    for i = 1, #raw do
      one, other = (one * 257 + raw:byte(i)) % 2147483647, (other * 65599 + raw:byte(i)) % 2147483629
    end
  end
  return ("%08x%08x"):format(one, other)
end

local KINDS = { BEGIN = "begin", COMMIT = "commit", INSERT = "rows", REPLACE = "rows", UPDATE = "rows", DELETE = "rows",
  CREATE = "schema", ALTER = "schema", DROP = "schema", RENAME = "schema", TRUNCATE = "schema", CALL = "call",
  USE = "setup", PREPARE = "value" }

---@param change any
---@param outline string
---@return hotdb.SqlKind
local function kind_of(change, outline)
  local calls = outline:find("%(") ~= nil
  if outline:find(" ; ") and not outline:find("^CREATE ") then return "batch" end
  if outline:find("^START TRANSACTION") or outline:find("^%u+ [WORK ]*AND CHAIN") then return "begin" end
  if change.verb == "SET" and change.object == "session" then
    return calls and outline:find("[^@] @ [^@]") and "value" or "setup"
  end
  if change.verb == "SELECT" then return outline:find(" INTO @") and "value" or "other" end
  if change.object == "temporary table" then return "other" end
  return outline:find("^ROLLBACK") and not outline:find(" TO ") and "commit" or KINDS[change.verb] or "other"
end

---@param sql string
---@return hotdb.Statement[]
function M.statements(sql)
  sql = sql_text.blank_dashes(sql)
  local list, starts, at = {}, { 1 }, 1
  for start in sql:gmatch("\n()") do starts[#starts + 1] = start --[[@as integer]] end
  for _, change in ipairs(mysql.parse_changes(sql)) do
    -- A statement has several records if it is about several objects. Only its first record finds the text.
    local first, last = sql:find(change.text, math.max(at, starts[change.line]), true)
    if first and first < (starts[change.line + 1] or math.huge) then
      local gap, outline = sql:sub(at, first - 1), sql_text.outline(change.text)
      local one = { digest = digest_of(change.text), line = change.line, first = first, last = last,
        kind = kind_of(change, outline) }
      local value = change.verb == "SET" and outline:match("AUTOCOMMIT :? ?= (%S+)")
      if value then one.autocommit = value ~= "0" and value ~= "OFF" and value ~= "FALSE" end
      if list[1] and (not gap:find("\n[ \t]*$") or gap:find("^[^\n]*/%*")) then one.is_joined = true end
      list[#list + 1], at = one, last + 1
    end
  end
  return list
end

--- The transaction that is open when a statement begins.
---@param statements hotdb.Statement[]
---@param index integer
---@return integer? start its first statement
---@return boolean? may_have_ended a statement in it may have committed
local function open_transaction(statements, index)
  local start, is_manual, may_have_ended = nil, false, false
  for i = 1, index - 1 do
    local one = statements[i]
    if one.kind == "commit" or one.kind == "schema" or one.autocommit and is_manual then start = nil end
    if one.autocommit ~= nil then is_manual = not one.autocommit end
    local is_opaque = one.kind == "call" or one.kind == "batch" or one.kind == "other"
    if one.kind == "begin" or is_manual and not start and (one.kind == "rows" or is_opaque) then
      start, may_have_ended = i, false
    end
    may_have_ended = may_have_ended or is_opaque
  end
  return start, may_have_ended
end

local SYNTAX_ERROR = 1064
-- The server refuses the statement before it changes a row: syntax, names, the number of values, privileges.
local REFUSED = { [SYNTAX_ERROR] = true, [1054] = true, [1146] = true, [1136] = true, [1142] = true, [1305] = true }
-- A shutdown, a killed statement, a failed commit, a killed connection. The client's own errors are 2000 to 2999.
local INTERRUPTED = { [1053] = true, [1317] = true, [1180] = true, [1927] = true }

--- How many statements have taken effect: at least and at most.
---@param sent hotdb.SentSql
---@param stop hotdb.SqlStop
---@param has_plain_tables fun(): boolean whether the database has tables without transactions
---@return {least: integer, most: integer, why: string?}
function M.count(sent, stop, has_plain_tables)
  local statements = sent.statements
  local function range(least, most, why)
    least, most = math.max(least, sent.skipped), math.max(most, sent.skipped)
    return { least = least, most = most, why = least < most and why or nil }
  end
  if stop.has_not_begun then return range(0, 0) end
  local first = 1
  while statements[first] and statements[first].line < (stop.line or math.huge) do first = first + 1 end
  if not statements[first] then return range(0, #statements, "the result of the mysql client is unknown") end
  local last = first
  while statements[last + 1] and statements[last + 1].is_joined do last = last + 1 end
  first = math.min(math.max(first, sent.skipped + 1), last)
  local start, may_have_ended = open_transaction(statements, first)
  local least, errno, kind = (start or first) - 1, stop.errno or 0, statements[last].kind
  if INTERRUPTED[errno] or errno >= 2000 and errno < 3000 then
    return range(least, last, "the statement was interrupted, and may have taken effect")
  elseif first < last then
    return range(least, last - 1, "several statements share the line of the error")
  elseif kind == "batch" then
    return range(least, last, "the statement has several parts, and the first ones may have taken effect")
  elseif kind == "call" and errno ~= SYNTAX_ERROR and errno ~= 1305 then
    return range(least, last, "the stored procedure may have done a part of its work")
  elseif (start or kind == "rows" and not REFUSED[errno]) and has_plain_tables() then
    return range(least, last, "tables without transactions keep the rows of a failed statement or transaction")
  elseif start and (may_have_ended or kind ~= "rows" and kind ~= "commit" and errno ~= SYNTAX_ERROR) then
    return range(least, last - 1, "the open transaction was either rolled back, or committed implicitly")
  end
  return range(least, least)
end

--- The digests of the statements that must not be sent again. The last ones do not count if they have only prepared
--- the session: the mistake may be in them.
---@param statements hotdb.Statement[]
---@param count integer
---@return string[]
function M.digests(statements, count)
  while count > 0 and (statements[count].kind == "setup" or statements[count].kind == "value") do count = count - 1 end
  local digests = {}
  for i = 1, count do digests[i] = statements[i].digest end
  return digests
end

local LAST_ID = "LAST_INSERT_ID()"

--- What a statement reads from its session, and what it leaves there.
---@param text string
---@param kind hotdb.SqlKind
---@return string[] uses any name may be that of a temporary table
---@return table<string, true> sets
local function session_names(text, kind)
  local outline, uses, sets = " " .. sql_text.outline(text):gsub("@ @ ", "") .. " ", {}, {}
  local is_program = kind == "schema"
  for before, name, after in outline:gmatch("()@ (%S+) ()") do
    local prefix = outline:sub(1, before - 1)
    local is_set = outline:find("^: =", after) or prefix:find(" INTO [@%w_ ,]*$") and not prefix:find(" FROM ")
      and not prefix:find("^ INSERT") or prefix:find(" INTO $")
      or outline:find("^=", after) and (prefix:find(" SET $") or prefix:find("^ SET .*, $"))
    if not is_program and (is_set or kind == "call") then sets["@" .. name] = true end
    if not is_program and not is_set then uses[#uses + 1] = "@" .. name end
  end
  local created = outline:match("^ PREPARE (%S+)") or outline:match("^ CREATE TEMPORARY TABLE IF NOT EXISTS (%S+)")
    or outline:match("^ CREATE TEMPORARY TABLE (%S+)")
  if created then sets[created] = true end
  for name in outline:gmatch("%S+") do
    if name ~= created then uses[#uses + 1] = name == "LAST_INSERT_ID" and not is_program and LAST_ID or name end
  end
  if outline:find("^ INSERT ") or outline:find("^ REPLACE ") then sets[LAST_ID] = true end
  return uses, sets
end

--- The first statement after `count` that needs something of the session that has ended.
---@param sql string
---@param statements hotdb.Statement[]
---@param count integer
---@return integer? line
---@return string? name
local function first_use_of_lost(sql, statements, count)
  local lost = {}
  for i, one in ipairs(statements) do
    local uses, sets = session_names(sql:sub(one.first, one.last), one.kind)
    local is_lost = i <= count and one.kind ~= "setup"
    for _, name in ipairs(uses) do
      if lost[name] and i > count then return one.line, name end
      is_lost = is_lost or lost[name] == true
    end
    for name in pairs(sets) do lost[name] = is_lost end
  end
  return nil
end

--- The file without the statements that have run, with the same line numbers. The session's setup stays.
---@param name string
---@param sql string
---@param ran string[] from `digests`
---@return string? rest
---@return string? problem
function M.rest(name, sql, ran)
  if #ran == 0 then return sql end
  local statements, parts, at = M.statements(sql), {}, 1
  for i, digest in ipairs(ran) do
    local one = statements[i]
    if not one or one.digest ~= digest then
      return nil, ("the first %d statements of %s have run, and statement %d%s is not the same any more. Put it back, "
        .. "and make corrections in later statements"):format(#ran, name, i, one and " in line " .. one.line or "")
    end
    if one.kind ~= "setup" then
      parts[#parts + 1] = sql:sub(at, one.first - 1) .. sql:sub(one.first, one.last):gsub("[^\n]+", "")
      at = one.last + 1
    end
  end
  local line, lost = first_use_of_lost(sql, statements, #ran)
  if line then
    return nil, ("%s:%d uses %s, which ended with the session of the failed attempt. Set it again after line %d, or "
      .. "write its value into the statement"):format(name, line, lost, statements[#ran].line)
  end
  return table.concat(parts) .. sql:sub(at)
end

--- The file up to the end of a statement.
---@param sql string
---@param count integer
---@return string
function M.head(sql, count)
  local statements = M.statements(sql)
  local last = statements[math.min(count, #statements)]
  return last and sql:sub(1, last.last) or ""
end

return M
