-- Compares states of a cluster, and the transactions of archived logs with them. A state is a GTID set of MySQL, or
-- the last GTID of each domain and server of MariaDB.
local mysql = require "mysql"
local sets, transactions = require "mysql_ha.lib.salvage.sets", require "mysql_ha.lib.transactions"

---@class mysql_ha.Run  Transactions of one origin with consecutive numbers.
---@field origin string  as in mysql_ha.Ranges
---@field first integer
---@field last integer
---@field began integer?  the start of the first one, in seconds since 1970
---@field latest integer?  the highest time of all

local states = {}

--- No MariaDB has the server_id 0. It stands for the unknown author of what a server has from its seed.
local UNKNOWN = "0"
states.UNKNOWN = UNKNOWN

--- The last GTID of each domain of MariaDB. Empty for MySQL.
---@param gtids string
---@return table<string, { number: number, authors: table<string, boolean> }>
function states.positions(gtids)
  local found = {}
  for domain, author, digits in (gtids:find(":", 1, true) and "" or gtids):gmatch("(%d+)%-(%d+)%-(%d+)") do
    local number, top = tonumber(digits), found[domain]
    if not top or number > top.number then found[domain] = { number = number, authors = {} } end
    local authors = found[domain].number == number and found[domain].authors or {}
    authors[UNKNOWN] = nil
    if author ~= UNKNOWN or not next(authors) then authors[author] = true end
  end
  return found
end

---@param a { number: number, authors: table<string, boolean> }?
---@param b { number: number, authors: table<string, boolean> }
---@return boolean
function states.is_same_position(a, b)
  if not a or a.number ~= b.number then return false end
  for author in pairs(a.authors) do
    if b.authors[author] or b.authors[UNKNOWN] or author == UNKNOWN then return true end
  end
  return false
end

--- The highest number of each domain or origin in a state. Parsing is slow, and a repository has thousands of logs.
---@type table<string, table<string, number>>
local highest = setmetatable({}, { __index = function(known, gtids)
  local found = {}
  for origin, ranges in pairs(sets.parse(gtids)) do
    local key = sets.domain(origin) or origin
    found[key] = math.max(found[key] or 0, ranges[#ranges].last)
  end
  known[gtids] = found
  return found
end })
states.highest = highest

--- Whether all transactions of a log have higher numbers than those of a state.
---@param log mysql_ha.ArchivedLog
---@param gtids string
---@return boolean
function states.is_after(log, gtids)
  for _, run in ipairs(log.runs) do
    if run.first <= (highest[gtids][sets.domain(run.origin) or run.origin] or 0) then return false end
  end
  return log.runs[1] ~= nil
end

--- Whether a state has transactions with higher numbers than all of `other`, or for MySQL any that it lacks.
---@param gtids string
---@param other string
---@return boolean
function states.is_beyond(gtids, other) return not transactions.reaches(other, gtids) end

--- The state after some transactions.
---@param before string
---@param runs mysql_ha.Run[]
---@return string
function states.after(before, runs)
  local set = {}
  for _, run in ipairs(runs) do sets.add(set, run.origin, run.first, run.last) end
  return mysql.gtid_union(before, sets.text(set))
end

--- The part of some runs that is in a state, or that is not.
---@param runs mysql_ha.Run[]
---@param gtids string
---@param is_inside boolean
---@param by_domain boolean?  true: of MariaDB's GTIDs only the numbers count
---@return mysql_ha.Run[]
function states.clip(runs, gtids, is_inside, by_domain)
  local found, set, tops = {}, sets.parse(gtids), states.positions(gtids)
  ---@param run mysql_ha.Run
  ---@param first number
  ---@param last number
  local function add(run, first, last)
    first, last = math.max(first, run.first), math.min(last, run.last)
    if first > last then return end
    found[#found + 1] = { origin = run.origin, first = first, last = last, began = run.began, latest = run.latest }
  end
  for _, run in ipairs(runs) do
    local domain, ranges, next_outside = sets.domain(run.origin), set[run.origin] or {}, 0
    if domain then
      local seeded = by_domain and tops[domain] and tops[domain].number
        or (set[domain .. "-" .. UNKNOWN] or { { last = 0 } })[1].last
      ranges = { { first = 0, last = math.max(seeded, ranges[1] and ranges[1].last or 0) } }
    end
    for _, range in ipairs(ranges) do
      if is_inside then add(run, range.first, range.last) else add(run, next_outside, range.first - 1) end
      next_outside = range.last + 1
    end
    if not is_inside then add(run, next_outside, math.huge) end
  end
  return found
end

--- The GTIDs of the domains that a state of MariaDB lacks: a server has those from its seed, and no log lists them.
---@param gtids string
---@param logged string
---@return string
function states.seeded(gtids, logged)
  local tops, found = states.positions(logged), {}
  for domain, top in pairs(states.positions(gtids)) do
    if not tops[domain] then found[#found + 1] = ("%s-%s-%d"):format(domain, next(top.authors), top.number) end
  end
  return table.concat(found, ",")
end

---@param runs mysql_ha.Run[]
---@param origin string
---@param number number
---@return boolean
function states.has(runs, origin, number)
  for _, run in ipairs(runs) do
    if run.origin == origin and run.first <= number and number <= run.last then return true end
  end
  return false
end

return states
