-- Sets of GTIDs that take and test single GTIDs quickly. An origin is "UUID" or "UUID:TAG" for MySQL, and
-- "DOMAIN-SERVER" for MariaDB.
local mysql = require "mysql"

---@alias mysql_ha.Ranges table<string, {first: number, last: number}[]>

local sets = {}

---@param origin string
---@return string?  nil: the origin is of MySQL
function sets.domain(origin) return origin:match("^(%d+)%-%d+$") end

---@param set mysql_ha.Ranges
---@param origin string
---@param first number
---@param last number
function sets.add(set, origin, first, last)
  local ranges = set[origin] or {}
  local before = ranges[#ranges]
  set[origin] = ranges
  if before and before.last + 1 == first then
    before.last = last
  else
    ranges[#ranges + 1] = { first = first, last = last }
  end
end

--- A GTID of MariaDB includes the earlier ones of its origin.
---@param text string
---@return mysql_ha.Ranges
function sets.parse(text)
  local set = {}
  for part in mysql.gtid_union(text, ""):gmatch("[^,]+") do
    local origin, number = part:match("^(%d+%-%d+)%-(%d+)$")
    if origin then sets.add(set, origin, 0, tonumber(number) or 0) end
    origin = part:sub(1, 36)
    for item in part:gmatch(":([^:]+)") do
      local first, last = item:match("^(%d+)%-?(%d*)$")
      if first then
        sets.add(set, origin, tonumber(first) or 0, tonumber(last) or tonumber(first) or 0)
      else
        origin = part:sub(1, 37) .. item
      end
    end
  end
  return set
end

---@param set mysql_ha.Ranges
---@return string
function sets.text(set)
  local parts = {}
  for origin, ranges in pairs(set) do
    local is_mariadb = sets.domain(origin)
    for _, range in ipairs(ranges) do
      parts[#parts + 1] = is_mariadb and ("%s-%d"):format(origin, range.last)
        or ("%s:%d-%d"):format(origin, range.first, range.last)
    end
  end
  return mysql.gtid_union(table.concat(parts, ","), "")
end

---@param set mysql_ha.Ranges
---@param origin string
---@param number number
---@return boolean
function sets.contains(set, origin, number)
  local ranges = set[origin]
  for i = 1, ranges and #ranges or 0 do
    if number >= ranges[i].first and number <= ranges[i].last then return true end
  end
  return false
end

--- The GTIDs of `wanted` that `has` lacks. For MariaDB each range begins after the GTID in `has`.
---@param wanted string
---@param has string
---@return mysql_ha.Ranges
function sets.between(wanted, has)
  local set, lower = sets.parse(mysql.gtid_subtract(wanted, has)), sets.parse(has)
  for origin, ranges in pairs(set) do
    if sets.domain(origin) and lower[origin] then ranges[1].first = lower[origin][1].last + 1 end
  end
  return set
end

---@param set mysql_ha.Ranges
---@param text string
---@return string  the GTIDs that are in both
function sets.common(set, text)
  local common = {}
  for origin, others in pairs(sets.parse(text)) do
    for _, other in ipairs(others) do
      for _, range in ipairs(set[origin] or {}) do
        local first, last = math.max(range.first, other.first), math.min(range.last, other.last)
        if first <= last then sets.add(common, origin, first, last) end
      end
    end
  end
  return sets.text(common)
end

return sets
