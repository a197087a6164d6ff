-- A server that began as a clone or a dump has the transactions of that copy, but its binary log does not name them,
-- not even in its list of earlier GTIDs. These pure functions of the facts infer them from the other servers.
local list, mysql = require "ops.list", require "mysql"
local sets, topology = require "mysql_ha.lib.salvage.sets", require "mysql_ha.lib.decision.topology"
local transactions = require "mysql_ha.lib.transactions"

local seeded = {}

---@param set string  of MySQL
---@param other string
---@return string
local function common(set, other) return mysql.gtid_subtract(set, mysql.gtid_subtract(set, other)) end

--- The survivors that must have all of the copy: MySQL sends its log only to a replica that has everything before it.
---@param view mysql_ha.View
---@param old mysql_ha.Member
---@return mysql_ha.Member[]
local function witnesses_of(view, old)
  local survivors = list.filter(view:others(old), function(member) return not member.is_empty end)
  local readers = list.filter(survivors, function(member) return common(old.log.gtids, member.received) ~= "" end)
  return readers[1] and readers or list.filter(survivors, function(member)
    return not (member.replica and topology.has_lost_its_position(member))
  end)
end

--- The part of a set that precedes the last logged transaction of the same origin. A server applies the transactions of
--- an origin in their order, so it had these before.
---@param set string
---@param logged string
---@return string earlier
---@return string unrelated  of origins that the log does not have
function seeded.divide(set, logged)
  local earlier, unrelated, known = {}, {}, sets.parse(logged)
  for origin, ranges in pairs(sets.parse(set)) do
    local last = known[origin] and known[origin][#known[origin]].last
    for _, range in ipairs(ranges) do
      if not last or range.last < last then sets.add(last and earlier or unrelated, origin, range.first, range.last) end
    end
  end
  return sets.text(earlier), sets.text(unrelated)
end

--- What a MariaDB replica wrote as an earlier primary, and its source does not know: a dump has only the last GTID of
--- each domain. Unlike an errant write, it has also reached a server that is not below that replica.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param known string  the GTIDs of its source
---@param newest string  a position that is not before the dump
---@return string
function seeded.of_earlier_primary(view, member, known, newest)
  local found = {}
  for gtid, domain, number in topology.own(member.executed, member):gmatch("((%d+)%-%d+%-(%d+))") do
    local is_old = tonumber(number) < transactions.last_in(newest, domain)
      and not ("," .. known):find((",%s-%s-"):format(domain, member.id), 1, true)
    found[#found + 1] = is_old and list.filter(view:others(member), function(other)
      return not view:is_below(other, member) and mysql.gtid_subtract(gtid, other.executed) == ""
    end)[1] and gtid or nil
  end
  return table.concat(found, ",")
end

---@class mysql_ha.Seed
---@field gtids string  what the server had before its binary log
---@field doubtful mysql_ha.Member[]  their own transactions may be errant or part of the copy; see `older`
---@field assumed table<mysql_ha.Member, string>  those of these that count as part of it

---@param view mysql_ha.View
---@param old mysql_ha.Member
---@return mysql_ha.Seed
function seeded.of(view, old)
  local seed = { gtids = "", doubtful = {}, assumed = {} }
  if old.state == "up" or not (old.log and old.log.gtids) or not view.up[1] then return seed end
  if view.up[1].version:find("MariaDB", 1, true) then
    for _, member in ipairs(view:below(old)) do
      seed.gtids = mysql.gtid_union(seed.gtids, seeded.of_earlier_primary(view, member, old.log.gtids, old.log.gtids))
    end
    return seed
  end
  local witnesses = witnesses_of(view, old)
  local unlogged = witnesses[1] and mysql.gtid_subtract(witnesses[1].received, old.log.gtids) or ""
  for _, member in ipairs(witnesses) do unlogged = common(unlogged, member.received) end
  if unlogged == "" then return seed end
  local earlier, unrelated = seeded.divide(unlogged, old.log.gtids)
  local replicas = list.filter(witnesses, function(member) return view:is_below(member, old) end)
  seed.gtids = earlier
  for part in unrelated:gmatch("[^,]+") do
    local origin = part:sub(1, 36)
    local writer = list.filter(replicas, function(member) return member.origin == origin end)[1]
    -- A replica that is neither their writer nor below it can only have got them through the old primary.
    if list.filter(replicas, function(member) return not view:local_origins(member, old)[origin] end)[1] then
      seed.gtids = mysql.gtid_union(seed.gtids, part)
    elseif writer then
      local older = common(part, writer.older or "")
      seed.gtids, seed.assumed[writer] = mysql.gtid_union(seed.gtids, older), older ~= "" and older or nil
      table.insert(seed.doubtful, writer)
    end
  end
  return seed
end

return seeded
