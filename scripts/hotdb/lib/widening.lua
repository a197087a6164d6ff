-- Whether a new definition of a column only widens it: the old version goes on reading and writing what it did.
local mysql = require "mysql"
local version = require "ops.version"

local M = {}

-- Types that hold all values of those before them in their list. Every other change of the type is refused. A FLOAT as
-- DOUBLE shows other digits, and a CHAR as VARCHAR keeps spaces at the end.
M.families = {
  { "tinyint", "smallint", "mediumint", "int", "bigint" },
  { "tinytext", "text", "mediumtext", "longtext" },
  { "varchar", "text", "mediumtext", "longtext" },
  { "tinyblob", "blob", "mediumblob", "longblob" },
  { "varbinary", "blob", "mediumblob", "longblob" },
}

--- Reads a live column for `judge`. Its parameters are the database, the table and the column.
M.query = [[
SELECT c.column_type AS column_type, c.is_nullable AS is_nullable, c.column_default AS column_default, c.extra AS extra,
  c.character_set_name AS character_set_name, c.collation_name AS collation_name, t.table_collation AS table_collation,
  s.default_collate_name AS default_collate_name, VERSION() AS server_version,
  (SELECT b.column_name FROM information_schema.columns b WHERE b.table_schema = c.table_schema
    AND b.table_name = c.table_name AND b.ordinal_position = c.ordinal_position - 1) AS column_before
FROM information_schema.columns c
JOIN information_schema.tables t ON t.table_schema = c.table_schema AND t.table_name = c.table_name
LEFT JOIN information_schema.character_sets s ON s.character_set_name = c.character_set_name
WHERE c.table_schema = ? AND c.table_name = ? AND c.column_name = ?]]

local function position(list, value)
  for i, item in ipairs(list) do
    if item == value then return i end
  end
  return nil
end

local function holds_type(new, old)
  if new == old then return true end
  for _, family in ipairs(M.families) do
    local from, to = position(family, old), position(family, new)
    if from and to and to >= from then return true end
  end
  return false
end

-- DECIMAL(10,4) holds fewer digits before the point than DECIMAL(10,2).
local function size_problem(new, old)
  if new.type ~= old.type then return nil end
  if (new.length == nil) ~= (old.length == nil) then return "its length changes" end
  if not new.length then return nil end
  if new.length < old.length then return "it gets shorter" end
  if new.length > old.length then
    if old.type == "binary" then return "the server fills its values up with zero bytes" end
    if old.type == "bit" and old.length == 1 then return "Java reads BIT(1) as a boolean, and longer ones as bytes" end
  end
  local scale, old_scale = new.scale or 0, old.scale or 0
  if scale < old_scale then return "it loses digits after the point" end
  if new.length - scale < old.length - old_scale then return "it loses digits before the point" end
  if old.type ~= "decimal" and scale ~= old_scale then return "its digits after the point change" end
  return nil
end

local function values_problem(new, old)
  for i, value in ipairs(old.values) do
    if new.values[i] ~= value then return ("its value '%s' is removed or reordered"):format(value) end
  end
  return nil
end

local function has_all_values(new, old)
  for _, value in ipairs(old.values) do
    if not position(new.values, value) then return false end
  end
  return true
end

-- Servers call the same character set utf8 or utf8mb3.
local function full_name(charset) return charset and (charset:lower():gsub("^utf8%f[_%z]", "utf8mb3")) end

local function new_collation(new, live)
  if new.collation then return new.collation end
  if not new.charset then return live.table_collation end
  return full_name(new.charset) == full_name(live.character_set_name) and live.default_collate_name or nil
end

local function text_problem(new, live)
  if not live.collation_name then return nil end
  local collation = new_collation(new, live)
  if full_name(collation) == full_name(live.collation_name) then return nil end
  return ("its collation %s becomes %s"):format(live.collation_name,
    collation or "that of " .. (new.charset or "the table"))
end

-- MariaDB from 10.2.7 on has texts in quotes there, and NULL as a word.
local function has_quotes(server)
  return server:find("MariaDB", 1, true) ~= nil and version.fits(server, ">= 10.2.7")
end

-- The default as text, and whether the server computes it; nil: none.
local function live_default(live, type)
  local text = live.column_default
  if text == nil then return nil end
  if has_quotes(live.server_version) then
    if text == "NULL" then return nil end
    local quoted = text:match("^'(.*)'$")
    if quoted then return (quoted:gsub("''", "'")), false end
    return text, not tonumber(text) and not text:find("^[bx]'")
  end
  local is_time = type == "datetime" or type == "timestamp"
  return text, live.extra:upper():find("DEFAULT_GENERATED", 1, true) ~= nil
    or is_time and text:upper():find("^CURRENT_TIMESTAMP") ~= nil
end

-- "NOW()" and "current_timestamp" are the same.
local function expression(text)
  local plain = text:lower():gsub("%(%)$", ""):gsub("^localtimestamp%f[^%w_]", "current_timestamp")
  return (plain:gsub("^localtime%f[^%w_]", "current_timestamp"):gsub("^now%f[^%w_]", "current_timestamp"))
end

-- Numbers up to this length are exact as Lua numbers.
local LONGEST_NUMBER = 15

local function same_value(one, other)
  if one == other then return true end
  return #one <= LONGEST_NUMBER and #other <= LONGEST_NUMBER and tonumber(one) ~= nil
    and tonumber(one) == tonumber(other)
end

local function shown_default(value, is_computed)
  if value == nil then return "NULL" end
  return is_computed and value or "'" .. value .. "'"
end

local function default_problem(new, old, live)
  if old.type == "timestamp" and not new.default and not new.nullable then
    return "the server's setting explicit_defaults_for_timestamp decides about its default"
  end
  local value, is_computed = live_default(live, old.type)
  local is_same
  if value == nil or new.default == nil then
    is_same = value == new.default
  elseif is_computed or new.default_is_expression then
    is_same = is_computed and new.default_is_expression and expression(value) == expression(new.default)
  else
    is_same = value == new.default or new.unsigned ~= nil and same_value(value, new.default)
  end
  if is_same then return nil end
  return ("its default %s becomes %s"):format(shown_default(value, is_computed),
    shown_default(new.default, new.default_is_expression))
end

local function attribute_problem(new, old, live)
  local extra = live.extra:lower()
  if new.generated or extra:find("virtual", 1, true) or extra:find("stored", 1, true)
    or extra:find("persistent", 1, true) then
    return "the server computes it"
  end
  if live.is_nullable == "YES" and new.nullable == false then return "it becomes NOT NULL" end
  for _, attribute in ipairs {
    { "AUTO_INCREMENT", extra:find("auto_increment", 1, true), new.auto_increment },
    { "ON UPDATE", extra:find("on update", 1, true), new.on_update },
    { "INVISIBLE", extra:find("invisible", 1, true), new.invisible },
    { "ZEROFILL", old.zerofill, new.zerofill },
  } do
    local name, was_there, is_there = attribute[1], attribute[2] and true or false, attribute[3] == true
    if was_there ~= is_there then return ("it %s %s"):format(was_there and "loses" or "gets", name) end
  end
  return nil
end

-- The old version may insert values by their place.
local function place_problem(new, live)
  local before = live.column_before and live.column_before:lower()
  local moves = new.first and before or new.after and new.after:lower() ~= before
  return moves and "it moves to another position" or nil
end

--- Why a definition does more to a live column than widen it; nil: it only widens it. `new`: an action of
--- `mysql.parse_changes`. `live`: the column's row from `widening.query`. The second result is true if the problem
--- depends on how the old version reads the column.
function M.problem(new, live)
  local read = mysql.parse_changes("ALTER TABLE t ADD c " .. live.column_type)[1]
  local old = read.actions[1]
  if read.verb == "unknown" then return ("its type %s is not known"):format(live.column_type) end
  if not holds_type(new.type, old.type) then return ("its type %s becomes %s"):format(live.column_type, new.type) end
  if (new.unsigned or false) ~= (old.unsigned or false) then return "its sign changes" end
  local problem = size_problem(new, old) or not has_all_values(new, old) and values_problem(new, old)
    or text_problem(new, live) or new.default == nil and default_problem(new, old, live)
    or attribute_problem(new, old, live) or place_problem(new, live)
  if problem then return problem end
  -- The handbook allows a wider column, also with another default or with new values between the old ones.
  problem = values_problem(new, old) or default_problem(new, old, live)
  local is_wider = new.type ~= old.type or (new.length or 0) > (old.length or 0) or #new.values > #old.values
  if problem and is_wider then return problem, true end
  if problem or old.boolean == new.boolean then return problem end
  return "Java reads TINYINT(1) as a boolean, and other integers as numbers", true
end

return M
