-- Sets of GTIDs of MySQL and MariaDB. Scripts have them as text, which fits into facts, plans and JSON.
local native = ...

local module = native.internal("declare").module("mysql", "MySQL and MariaDB: queries, changes, replication")

module.error("mysql.bad_gtid", "a text is not a set of GTIDs, or the sets are of different products",
  "pass sets as the server prints them: \"UUID:1-5:7\" for MySQL, \"0-1-105,0-2-7\" for MariaDB")

--- Origin -> sorted, disjoint ranges. An origin is "UUID" or "UUID:TAG" for MySQL, and "DOMAIN-SERVER" for MariaDB,
--- whose GTID also stands for all earlier ones of its origin.
---@alias mysql.GtidSet table<string, {first: integer, last: integer}[]>

local gtid = {}

local UUID = "^" .. ("%x"):rep(8) .. ("%-" .. ("%x"):rep(4)):rep(3) .. "%-" .. ("%x"):rep(12) .. "$"

---@param part string
---@param why string
local function refuse(part, why)
  error(native.new_error("mysql.bad_gtid", ("%q %s"):format(#part > 100 and part:sub(1, 100) .. "..." or part, why)), 0)
end

local MALFORMED = 'is not a GTID; write "UUID:1-5:7" for MySQL, or "DOMAIN-SERVER-NUMBER" for MariaDB'

---@param digits string
---@param part string for the error
---@return integer
local function number_of(digits, part)
  local number = tonumber(digits) --[[@as integer]]
  if number >= 2 ^ 53 then refuse(part, "has a number of 2^53 or more, which opshost cannot compare") end
  return number
end

---@param ranges {first: integer, last: integer}[]
---@return {first: integer, last: integer}[]
local function merged(ranges)
  table.sort(ranges, function(a, b) return a.first < b.first end)
  local result = {}
  for _, range in ipairs(ranges) do
    local before = result[#result]
    if before and range.first <= before.last + 1 then
      before.last = math.max(before.last, range.last)
    else
      result[#result + 1] = { first = range.first, last = range.last }
    end
  end
  return result
end

---@param part string "UUID:1-5:7:TAG:1"
---@param add fun(origin: string, first: integer, last: integer)
local function read_mysql(part, add)
  local uuid, rest = part:lower():match("^([^:]*)(:.*)$")
  if not uuid or not uuid:find(UUID) or not rest:find(":%d[%d-]*$") then refuse(part, MALFORMED) end
  local origin = uuid
  for item in rest:gmatch(":([^:]*)") do
    if item:find("^[%a_][%w_]*$") then
      origin = uuid .. ":" .. item
    else
      local from, to = item:match("^(%d+)%-(%d+)$")
      if not from and not item:find("^%d+$") then refuse(part, MALFORMED) end
      local first, last = number_of(from or item, part), number_of(to or item, part)
      if first < 1 or last < first then refuse(part, MALFORMED) end
      add(origin, first, last)
    end
  end
end

---@param origin string
---@return boolean
local function is_mariadb(origin) return origin:find("^%d+%-%d+$") ~= nil end

--- Reads the union of the texts.
---@param ... string
---@return mysql.GtidSet
function gtid.parse(...)
  local set, of_mariadb = {}, nil
  -- The mysql client prints a line break as \n in batch mode.
  for spaced in table.concat({ ... }, ","):gsub("\\n", " "):gmatch("[^,]+") do
    local part = spaced:match("^%s*(.*%S)")
    local function add(origin, first, last)
      if of_mariadb == not is_mariadb(origin) then
        refuse(part, "cannot be combined with GTIDs of the other product")
      end
      of_mariadb, set[origin] = is_mariadb(origin), set[origin] or {}
      table.insert(set[origin], { first = first, last = last })
    end
    local domain, server, number = (part or ""):match("^(%d+)%-(%d+)%-(%d+)$")
    if domain then
      add(("%d-%d"):format(number_of(domain, part), number_of(server, part)), 0, number_of(number, part))
    elseif part then
      read_mysql(part, add)
    end
  end
  for origin, ranges in pairs(set) do set[origin] = merged(ranges) end
  return set
end

---@param set mysql.GtidSet
---@return string
function gtid.text(set)
  local origins, parts, before = {}, {}, nil
  for origin in pairs(set) do origins[#origins + 1] = origin end
  table.sort(origins)
  for _, origin in ipairs(origins) do
    local ranges = set[origin]
    if is_mariadb(origin) then
      parts[#parts + 1] = (",%s-%d"):format(origin, ranges[#ranges].last)
    else
      local uuid = origin:sub(1, 36)
      parts[#parts + 1], before = uuid == before and origin:sub(37) or "," .. origin, uuid
      for _, range in ipairs(ranges) do
        parts[#parts + 1] = (range.first == range.last and ":%d" or ":%d-%d"):format(range.first, range.last)
      end
    end
  end
  return table.concat(parts):sub(2)
end

---@param ... string
---@return string
function gtid.union(...) return gtid.text(gtid.parse(...)) end

---@param ranges {first: integer, last: integer}[]
---@param holes {first: integer, last: integer}[]
---@return {first: integer, last: integer}[]
local function without(ranges, holes)
  local left, i = {}, 1
  for _, range in ipairs(ranges) do
    local first = range.first
    while holes[i] and holes[i].first <= range.last do
      if holes[i].first > first then left[#left + 1] = { first = first, last = holes[i].first - 1 } end
      first = math.max(first, holes[i].last + 1)
      if holes[i].last > range.last then break end
      i = i + 1
    end
    if first <= range.last then left[#left + 1] = { first = first, last = range.last } end
  end
  return left
end

---@param text string
---@param other string
---@return string
function gtid.subtract(text, other)
  local set, holes = gtid.parse(text), gtid.parse(other)
  local own, foreign = next(set), next(holes)
  if own and foreign and is_mariadb(own) ~= is_mariadb(foreign) then
    refuse(other, "cannot be combined with GTIDs of the other product")
  end
  for origin, ranges in pairs(set) do
    local left = without(ranges, holes[origin] or {})
    set[origin] = left[1] and left or nil
  end
  return gtid.text(set)
end

--- The part of a set whose origins `accepts` takes.
---@param text string
---@param accepts fun(origin: string): boolean
---@return string
function gtid.filter(text, accepts)
  local set = gtid.parse(text)
  for origin in pairs(set) do
    if not accepts(origin) then set[origin] = nil end
  end
  return gtid.text(set)
end

--- A position of MariaDB, which has one GTID for each domain.
---@param text string
---@return table<string, {origin: string, number: number, gtid: string}>
function gtid.by_domain(text)
  local domains = {}
  for domain, server, number in text:gmatch("(%d+)%-(%d+)%-(%d+)") do
    local origin = domain .. "-" .. server
    domains[domain] = { origin = origin, number = tonumber(number), gtid = origin .. "-" .. number }
  end
  return domains
end

local SETS = { { "set", "string", "GTIDs of MySQL or MariaDB; may be empty" }, { "other", "string", "another set" } }

module.fn { "gtid_union", params = SETS, returns = "string", raises = { "mysql.bad_gtid" },
  doc = "Combine two sets of GTIDs. The result is sorted, so equal sets have equal texts",
  run = gtid.union,
}

module.fn { "gtid_subtract", params = SETS, returns = "string", raises = { "mysql.bad_gtid" },
  returns_doc = "empty: `other` has all of `set`",
  doc = "Find the GTIDs of `set` that `other` lacks. For MariaDB the result has the last one of each domain and server",
  run = gtid.subtract,
}

module.fn { "gtid_compare", params = SETS, returns = '"equal"|"ahead"|"behind"|"diverged"',
  returns_doc = "ahead: `set` has all of `other`, and more; diverged: each has GTIDs that the other lacks",
  raises = { "mysql.bad_gtid" },
  doc = "Compare two sets of GTIDs. A GTID of MariaDB includes the earlier ones of its domain and server, but none of "
    .. "another server. So compare the results of Database:gtids, not positions such as gtid_slave_pos",
  run = function(set, other)
    local has_more, has_less = gtid.subtract(set, other) ~= "", gtid.subtract(other, set) ~= ""
    if has_more then return has_less and "diverged" or "ahead" end
    return has_less and "behind" or "equal"
  end,
}

gtid.exports = module.exports
return gtid
