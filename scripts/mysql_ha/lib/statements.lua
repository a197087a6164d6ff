-- What an event of a binary log does to the data, from its row in SHOW BINLOG EVENTS. Only what is listed here is
-- harmless: an unknown event or statement counts as a change.
local server_text = require "shared.lib.server.text"

local statements = {}

--- The tables that mysql_tzinfo_to_sql fills, as the official image of MySQL does at its first start.
statements.TIME_ZONES = {
  { name = "time_zone", columns = "Time_zone_id, Use_leap_seconds" },
  { name = "time_zone_leap_second", columns = "Transition_time, Correction" },
  { name = "time_zone_name", columns = "Name, Time_zone_id" },
  { name = "time_zone_transition", columns = "Time_zone_id, Transition_time, Transition_type_id" },
  { name = "time_zone_transition_type", columns = "Time_zone_id, Transition_type_id, `Offset`, Is_DST, Abbreviation" },
}

local IS_TIME_ZONE = {}
for _, one in ipairs(statements.TIME_ZONES) do IS_TIME_ZONE["mysql." .. one.name] = true end

-- A row event has no effect of its own here, because the Table_map before it names its table.
local WITHOUT_EFFECT = { Xid = true, Annotate_rows = true, Rows_query = true, Write_rows = true, Update_rows = true,
  Delete_rows = true, Write_rows_v1 = true, Update_rows_v1 = true, Delete_rows_v1 = true, Format_desc = true,
  Previous_gtids = true, Gtid_list = true, Binlog_checkpoint = true, Start_encryption = true, Rotate = true,
  Stop = true }

-- MariaDB's ANALYZE DELETE runs the DELETE, and REPAIR TABLE may drop rows.
local MAINTENANCE = { "^ANALYZE%s+TABLES?[%s`]", "^OPTIMIZE%s+TABLES?[%s`]", "^FLUSH%s", "^DROP TEMPORARY TABLE ",
  "^DROP /%*!40005 TEMPORARY %*/ TABLE " }

local LONGEST = 120

---@class mysql_ha.Effect
---@field kind "none"|"database"|"time zones"|"change"  the middle two are harmless if the source has the same result
---@field text string?  for the operator; nil: it is only a part of a statement
---@field database string?  that it has created

--- The identifier at the start of a text, and the rest.
---@param text string
---@return string? name
---@return string rest
local function identifier(text)
  if text:sub(1, 1) ~= "`" then
    local name, rest = text:match("^([%w_$]+)(.*)")
    return name, rest or text
  end
  local quoted, rest = text:match("^(%b``)(.*)")
  while rest and rest:sub(1, 1) == "`" do
    local more, after = rest:match("^(%b``)(.*)")
    quoted, rest = quoted .. (more or ""), after
  end
  return rest and quoted:sub(2, -2):gsub("``", "`") or nil, rest or text
end

--- One line of ASCII. MariaDB logs passwords as they were typed.
---@param statement string
---@return string
local function shown(statement)
  local text = server_text.statement(statement:sub(1, 20 * LONGEST)):gsub("%s+", " "):gsub("[^ -~]+", "?")
  return #text > LONGEST and server_text.statement(text:sub(1, LONGEST)) .. " ..." or text
end

--- Without the comments that tools put first. The server executes those that begin with /*! or /*M!.
---@param statement string
---@return string
local function without_comments(statement)
  local rest = statement:match("^%s*(.*)")
  while rest:find("^/%*") and not rest:find("^/%*M?!") and rest:find("*/", 3, true) do
    rest = rest:match("^/%*.-%*/%s*(.*)")
  end
  return rest
end

---@param info string  "use `DATABASE`; STATEMENT"
---@return mysql_ha.Effect
local function of_query(info)
  local default, rest = identifier(info:match("^use (.*)") or "")
  local statement = without_comments(default and rest:match("^; (.*)") or info):gsub(" /%* xid=%d+ %*/$", "")
  local upper, text = statement:upper(), shown(statement)
  if upper == "BEGIN" or upper == "COMMIT" then return { kind = "none" } end
  for _, pattern in ipairs(MAINTENANCE) do
    if upper:find(pattern) then return { kind = "none", text = text } end
  end
  local start = upper:match("^CREATE%s+DATABASE%s+()") or upper:match("^CREATE%s+SCHEMA%s+()")
  if start then
    local name, options = identifier(statement:sub(upper:match("^IF%s+NOT%s+EXISTS%s+()", start) or start))
    if name and (options == "" or options:find("^%s")) then
      return { kind = "database", database = name, text = text }
    end
  end
  start = upper:match("^TRUNCATE%s+TABLE%s+()")
  local name, after = identifier(start and statement:sub(start) or "")
  return { kind = after == "" and IS_TIME_ZONE[("%s.%s"):format(default, name)] and "time zones" or "change",
    text = text }
end

---@param kind string  the column Event_type; not a GTID
---@param info string  the column Info
---@return mysql_ha.Effect
function statements.effect(kind, info)
  if kind == "Query" then return of_query(info) end
  if WITHOUT_EFFECT[kind] then
    local is_statement = kind == "Annotate_rows" or kind == "Rows_query"
    return { kind = "none", text = is_statement and shown((info:gsub("^# ", ""))) or nil }
  end
  local name = kind == "Table_map" and info:match("^table_id: %d+ %((.*)%)$")
  if not name then return { kind = "change", text = shown(("%s event %s"):format(kind, info)) } end
  return { kind = IS_TIME_ZONE[name] and "time zones" or "change", text = shown("row changes in " .. name) }
end

return statements
