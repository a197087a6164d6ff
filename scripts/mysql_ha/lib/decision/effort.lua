-- Estimates how long a candidate of a failover needs until it can take writes. A pure function of the facts.
local mysql, transactions = require "mysql", require "mysql_ha.lib.transactions"

local effort = {}

-- Transactions a second, as a transfer from a log reaches them. An applier is faster, unless its lag shows otherwise.
local RATE = 1000
-- Seconds for finding, saving and applying a few transactions from a log.
local TRANSFER = 2
-- A running applier that is still behind, although its source is dead, is slow or in the middle of a long transaction.
local BUSY_APPLIER = 3

--- The number of transactions that `set` has beyond `other`.
---@param set string
---@param other string
---@return integer
function effort.count(set, other)
  if set == other then return 0 end
  local count, lacking, is_counted = 0, mysql.gtid_subtract(set, other), {}
  for first, last in lacking:gmatch(":(%d+)%-?(%d*)") do count = count + (tonumber(last) or first) - first + 1 end
  -- MariaDB numbers all transactions of a domain.
  for domain in ("," .. lacking .. ","):gmatch(",(%d+)%-%d+%-%d+%f[,]") do
    if not is_counted[domain] then
      count = count + math.max(transactions.last_in(lacking, domain) - transactions.last_in(other, domain), 1)
    end
    is_counted[domain] = true
  end
  return count
end

---@param member mysql_ha.Member
---@param received string
---@return number  seconds until its applier has reached that
local function to_apply(member, received)
  local backlog = effort.count(received, member.executed)
  if backlog == 0 or not member.replica or member.replica.applier ~= "running" then return backlog / RATE end
  return math.max(backlog / RATE + BUSY_APPLIER, member.replica.lag or 0)
end

---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param start string  what it has without the logs of others
---@param reached string  what it has with them
---@param sources mysql_ha.Source[]  these logs
---@return number  seconds
function effort.seconds(view, member, start, reached, sources)
  local seconds, missing, first = to_apply(member, start), effort.count(reached, start), sources[1]
  if first and first.applies_first then
    local donor = view.by_name[first.server]
    seconds = math.max(seconds, to_apply(donor, donor.received))
  end
  return seconds + (missing > 0 and TRANSFER + missing / RATE or 0)
end

return effort
