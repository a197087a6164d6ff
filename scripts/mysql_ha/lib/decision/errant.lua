-- Errant transactions: which ones a server has, and whether they can be declared harmless.
local list = require "ops.list"
local rejoin, transactions = require "mysql_ha.lib.decision.rejoin", require "mysql_ha.lib.transactions"

local errant = {}

local MOST_QUOTED = 3

--- What a server has and the primary lacks. A connected replica was compared with its source in the right order.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return string
---@return mysql_ha.Member  the server with which it is compared
function errant.of(view, member)
  local primary = view.roles.primary --[[@as mysql_ha.Member]]
  if view:is_below(member, primary) then return member.errant or "", view.source[member] --[[@as mysql_ha.Member]] end
  return transactions.lacking(member.received, member.id, primary.executed), primary
end

--- Why the errant transactions of a server cannot be declared harmless now; nil: they can.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return string?
local function obstacle(view, member)
  local gtids, source = errant.of(view, member)
  local examined = member.examined

  -- A DELETE that was declared harmless would become a silent difference, and after a switchover a loss.
  if not examined or examined.gtids ~= gtids then return "they have not been read" end
  if examined.change or examined.unread then return examined.change or examined.unread end
  local difference = rejoin.difference(member, source)
  if difference then return difference end
  if member.writable then return member.name .. " is writable, and may write more" end
  if member.disk or member.lock then return ("%s is blocked by %s"):format(member.name, member.disk or member.lock) end

  -- A MySQL that misses the declaration would fetch the real statements after a switchover, and repeat them.
  if not member.logged then
    local absent = examined.is_compared and (view.silent[1] or list.filter(view.up, function(other)
      return (other.disk or other.lock) ~= nil
    end)[1])
    return absent and absent.name .. " has to take part, and cannot" or nil
  end

  -- The replicas of a MariaDB have got them too, and lose their binary logs with it. That would delete the evidence of
  -- their own errant transactions, and the source of what they have not applied.
  for _, other in ipairs(view:below(member)) do
    local channel = other.replica --[[@as mysql_ha.Channel]]
    if (other.errant or "") ~= "" or other.writable or other.disk or other.lock or channel.delay > 0
      or channel.io ~= "running" or channel.applier ~= "running" then
      return ("its replica %s is delayed, or has a problem of its own"):format(other.name)
    end
  end
  return nil
end

--- Whether the errant transactions of a server are cured by `declare_harmless`.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return boolean
function errant.is_harmless(view, member) return member.examined ~= nil and not obstacle(view, member) end

--- The finding of a server that has errant transactions.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return mysql_ha.Finding
function errant.finding(view, member)
  local examined, why = member.examined or { statements = {} }, obstacle(view, member)
  local texts = list.map({ unpack(examined.statements, 1, math.min(#examined.statements, MOST_QUOTED)) },
    function(one) return one.text end)
  texts[#texts + 1] = examined.statements[MOST_QUOTED + 1] and "and more" or nil
  local text = ("%s has errant transactions: %s%s"):format(member.name, errant.of(view, member),
    texts[1] and (" (%s)"):format(table.concat(texts, "; ")) or "")
  if not why then
    return view:finding(member, text .. ". They leave no difference in the data",
      "declare_harmless --target " .. member.name)
  end
  return rejoin.of_damage(view, member, member.examined and ("%s. They cannot be declared harmless: %s"):format(text,
    why) or text, "rejoin --target " .. member.name)
end

---@class mysql_ha.Harmless
---@field examined mysql_ha.Examined
---@field is_mariadb boolean
---@field known string  the GTIDs of the target's source
---@field reader string?  the primary, if it replicates from the target
---@field servers mysql_ha.HarmlessServer[]  those to change, each after its source

---@class mysql_ha.HarmlessServer
---@field name string
---@field source string?
---@field starts { io: boolean, applier: boolean }  the threads that run afterwards

--- The errant GTID may have stopped a thread. One that a person has stopped, without an error, stays stopped.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return mysql_ha.HarmlessServer
local function server_of(view, member)
  local channel = view:is_below(member, view.roles.primary) and member.replica or nil
  return { name = member.name, source = view.source[member] and view.source[member].name, starts = {
    io = channel ~= nil and (channel.io ~= "stopped" or channel.io_error ~= nil),
    applier = member.replica ~= nil and (member.replica.applier ~= "stopped" or member.replica.applier_error ~= nil) } }
end

---@param view mysql_ha.View
---@param request mysql_ha.Request
---@return mysql_ha.Harmless?
---@return mysql_ha.Finding? refusal
function errant.decide(view, request)
  local target, primary = view.by_name[request.target], view.roles.primary
  if not primary then return nil, view:redirect "there is no primary to compare with" end
  if target == primary then return nil, view:redirect(target.name .. " is the primary") end
  if target.state ~= "up" or target.is_empty then return nil, view:redirect(target.name .. " cannot be compared") end
  local gtids, source = errant.of(view, target)
  if gtids == "" then return nil, view:redirect(target.name .. " has no errant transactions") end
  if obstacle(view, target) then return nil, errant.finding(view, target) end

  -- MySQL's replicas get the empty transactions from the primary. For CREATE DATABASE and time zone loads, each server
  -- also commits them itself: one that lags could later fetch the real statements from the target, and repeat them.
  local members = { target.logged and target or primary }
  for _, member in ipairs(members) do
    for _, replica in ipairs(target.logged and view:replicas_of(member) or {}) do table.insert(members, replica) end
  end
  for _, member in ipairs(not target.logged and target.examined.is_compared and view:others(primary) or {}) do
    if member ~= target then table.insert(members, member) end
  end
  return { examined = target.examined, is_mariadb = target.logged ~= nil, known = source.executed,
    reader = view:partner(primary) == target and view.pair.head == primary.name and primary.name or nil,
    servers = list.map(members, function(member) return server_of(view, member) end) }
end

--- MariaDB's gtid_binlog_state and gtid_slave_pos without errant GTIDs. Each is replaced by the last GTID of its server
--- that the source has. The state includes the position, or a later replica would be served in spite of a gap.
---@param state string
---@param position string
---@param gtids string  the errant ones
---@param known string
---@return string state  the last GTID of each domain comes last, as the server needs it
---@return string position
function errant.without(state, position, gtids, known)
  local is_errant, highest, entries, last = {}, {}, {}, {}
  for origin in gtids:gmatch("(%d+%-%d+)%-%d+") do is_errant[origin] = true end
  ---@param origin string
  ---@param digits string
  ---@return number?  nil: the source has nothing of that server
  local function corrected(origin, digits)
    local limit = is_errant[origin] and tonumber(("," .. known):match("," .. origin:gsub("%-", "%%-") .. "%-(%d+)"))
    if is_errant[origin] and not limit then return nil end
    return math.min(tonumber(digits) or 0, limit or math.huge)
  end
  for origin, digits in (state .. "," .. position):gmatch("(%d+%-%d+)%-(%d+)") do
    local number = corrected(origin, digits)
    if number then highest[origin] = math.max(highest[origin] or 0, number) end
  end
  for origin, number in pairs(highest) do entries[#entries + 1] = { origin = origin, number = number } end
  table.sort(entries, function(a, b) return a.number < b.number or a.number == b.number and a.origin < b.origin end)
  local texts = list.map(entries, function(entry) return ("%s-%d"):format(entry.origin, entry.number) end)
  for _, text in ipairs(texts) do last[text:match("^%d+")] = text end
  local positions = {}
  for gtid, origin, digits in position:gmatch("((%d+%-%d+)%-(%d+))") do
    local is_kept = corrected(origin, digits) == tonumber(digits)
    positions[#positions + 1] = is_kept and gtid or last[origin:match("^%d+")]
  end
  return table.concat(texts, ","), table.concat(positions, ",")
end

return errant
