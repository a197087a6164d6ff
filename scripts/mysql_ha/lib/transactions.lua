-- Compares sets of GTIDs. Only `extra` queries servers.
local mysql = require "mysql"

local transactions = {}

---@param set string
---@param domain string
---@return number  the highest sequence number of MariaDB in that domain
function transactions.last_in(set, domain)
  local last = 0
  for number in ("," .. set):gmatch("," .. domain .. "%-%d+%-(%d+)") do last = math.max(last, tonumber(number) or 0) end
  return last
end
local last_in = transactions.last_in

--- What a server has and another one lacks; empty: nothing. A MariaDB that was seeded from a dump does not know the
--- servers that wrote before that. Their GTIDs do not count if both histories continue after them.
---@param set string  the GTIDs of the server
---@param id string  its server_id; what it wrote itself always counts
---@param other string
---@return string
function transactions.lacking(set, id, other)
  if set == other then return "" end
  local lacking = {}
  for part in mysql.gtid_subtract(set, other):gmatch("[^,]+") do
    local domain, origin, number = part:match("^(%d+)%-(%d+)%-(%d+)$")
    local is_before_seed = domain and origin ~= id and not ("," .. other):find(("," .. domain .. "-%s-"):format(origin),
      1, true) and tonumber(number) < math.min(last_in(set, domain), last_in(other, domain))
    if not is_before_seed then lacking[#lacking + 1] = part end
  end
  return table.concat(lacking, ",")
end

--- Divides a set by the servers that wrote its transactions.
---@param set string  without spaces, as the functions of `mysql` return it
---@param origins table<string, boolean>  server_uuids of MySQL, or server_ids of MariaDB
---@return string written  by these servers
---@return string rest
function transactions.divide(set, origins)
  local written, rest = {}, {}
  for part in set:gmatch("[^,]+") do
    table.insert(origins[part:match("^%d+%-(%d+)%-%d+$") or part:sub(1, 36)] and written or rest, part)
  end
  return table.concat(written, ","), table.concat(rest, ",")
end

--- Whether a log that begins after `purged` has all transactions that follow `set`.
---@param set string
---@param purged string
---@return boolean
function transactions.reaches(set, purged)
  if purged:find(":", 1, true) then return mysql.gtid_subtract(purged, set) == "" end
  for domain, number in purged:gmatch("(%d+)%-%d+%-(%d+)") do
    if last_in(set, domain) < tonumber(number) then return false end
  end
  return true
end

--- `lacking` for two servers, with the relay log of the first. `server` is read first: in the other order, a
--- transaction that `other` commits between the two reads would look errant.
---@param server mysql_ha.Server
---@param other mysql_ha.Server
---@return string
function transactions.extra(server, other)
  local received = server.db:gtids().received
  return transactions.lacking(received, tostring(server:value "@@server_id"), other:executed())
end

return transactions
