-- For a failover: which transactions are the old primary's, and where a candidate can get those that it lacks.
local list, mysql = require "ops.list", require "mysql"
local topology, transactions = require "mysql_ha.lib.decision.topology", require "mysql_ha.lib.transactions"
local failed_logs, seeded = require "mysql_ha.lib.salvage.failed_logs", require "mysql_ha.lib.decision.seeded"

local history = {}

---@class mysql_ha.History
---@field old mysql_ha.Member
---@field survivors mysql_ha.Member[]  the other servers that are up and have data
---@field wanted string  the old primary's transactions, as far as any copy shows them
---@field is_known boolean  true: the old primary itself, or its complete log, shows what it had
---@field was_primary boolean?  true: there is evidence that it was the last primary
---@field other_head string?  a survivor that may have been the primary, with the old one as its replica
---@field extra table<mysql_ha.Member, string>  what a survivor has beyond these
---@field is_errant table<mysql_ha.Member, boolean>  true: its extra transactions are provably local statements
---@field seed mysql_ha.Seed  what the old primary had before its binary log
---@field failed_logs mysql_ha.FailedLogs
---@field may_be_covered boolean  false: semi-sync cannot vouch for what no survivor has received

---@param one mysql_ha.Channel
---@param other mysql_ha.Channel
---@return boolean
local function has_read_as_far(one, other)
  local number, other_number = tonumber(one.file:match("%d+$")), tonumber(other.file:match("%d+$"))
  if not number or not other_number then return false end
  return number > other_number or number == other_number and one.position >= other.position
end

--- MariaDB numbers all transactions of a domain, so it shows that a replica has written after it last applied one.
---@param member mysql_ha.Member
---@return boolean
local function has_written_last(member)
  local applied = member.replica.applied
  return applied ~= nil and not transactions.reaches(applied, (topology.own(member.executed, member)))
end

--- A replica's own transactions may be from its time as the primary, and so be acknowledged writes. They are not if
--- the old primary lacks them, or a replica that has read as far in the old primary's log.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param old mysql_ha.Member
---@param survivors mysql_ha.Member[]
---@return boolean
local function is_errant(view, member, old, survivors)
  -- The other side of a pair points to the old one also while it is itself the primary.
  if not view:is_below(member, old) or view:partner(old) == member then return false end
  if old.state == "up" or old.log and old.log.is_complete then return true end
  -- A replica with filters, or one that may skip transactions, proves nothing: it can lack real writes of a primary.
  return has_written_last(member) or view.source[member] == old and #list.filter(survivors, function(other)
    return other ~= member and view.source[other] == old and not other.may_skip and not other.has_filters
      and has_read_as_far(other.replica, member.replica)
  end) > 0
end

--- The part of a survivor's transactions that came from the old primary. A wrong DELETE on one replica must not make
--- that replica the most advanced one.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param old mysql_ha.Member
---@param old_origin string
---@param is_known boolean  true: the old primary itself shows what it had from earlier primaries
---@return string
local function inherited(view, member, old, old_origin, is_known)
  if is_known or not view:is_below(member, old) then
    return (transactions.divide(member.received, { [old_origin] = true }))
  end
  return (select(2, transactions.divide(member.received, view:local_origins(member, old))))
end

--- A silent server with replicas can be the middle of a chain, whose primary has restarted read-only. Only a write of
--- the silent server that such a survivor lacks rules that out.
---@param old mysql_ha.Member
---@param survivors mysql_ha.Member[]
---@return string?
local function other_head(old, survivors)
  if old.state == "up" or not (old.log and old.log.gtids) then return nil end
  local written = topology.own(old.log.gtids, old)
  return topology.names(list.filter(survivors, function(member)
    return not member.replica and topology.own(member.executed, member) ~= ""
      and mysql.gtid_subtract(written, member.received) == ""
  end))[1]
end

---@param view mysql_ha.View
---@param old mysql_ha.Member
---@param request mysql_ha.Request
---@return mysql_ha.History
function history.of(view, old, request)
  local survivors = list.filter(view:others(old), function(member) return not member.is_empty end)
  local logged, origin = old.log and old.log.gtids, old.origin
  for _, member in ipairs(view:replicas_of(old)) do origin = origin or member.replica.origin end
  local is_known = origin ~= nil and (old.state == "up" and not old.is_empty or logged ~= nil and old.log.is_complete)
  local seed = seeded.of(view, old)
  local wanted = mysql.gtid_union(mysql.gtid_union(request.wanted or "", logged or ""), old.executed or seed.gtids)
  for _, member in ipairs(survivors) do
    wanted = mysql.gtid_union(wanted, inherited(view, member, old, origin or "", is_known))
  end
  local earlier = view.earlier_failure
  earlier = earlier and earlier.old == old.name and earlier.wanted == wanted and earlier or nil
  local found = { old = old, survivors = survivors, wanted = wanted, is_known = is_known, extra = {}, is_errant = {},
    seed = seed, failed_logs = request.failed_logs or not request.retry_logs and earlier and earlier.logs or {} }
  -- The fence hides what a running primary has shown about its semi-sync, so an earlier "no" stays.
  local before = request.wanted and request or earlier
  -- On a full disk, MariaDB reports the GTID of a commit that it cannot log. That commit has not reached semi-sync yet.
  local is_stuck = old.writable == true and old.disk ~= nil and logged ~= nil
    and mysql.gtid_subtract(topology.own(old.executed or "", old), logged) ~= ""
  found.may_be_covered = (old.state ~= "up" or is_stuck) and (not before or before.is_covered == true)
  -- Without replicas, and without writes that only it has, a silent server may have been a replica. Its log then proves
  -- nothing about the primary. Once the new primary has got those writes, they are no longer its alone.
  local only_its_own = topology.own(logged or "", old)
  for _, member in ipairs(request.is_final and {} or survivors) do
    only_its_own = mysql.gtid_subtract(only_its_own, member.received)
  end
  found.was_primary = old.state == "up" or view:below(old)[1] ~= nil or only_its_own ~= ""
  -- The transfer of the old primary's log removes the evidence, so the final decision keeps the earlier answer.
  found.other_head = request.other_head or not request.is_final and other_head(old, survivors) or nil
  for _, member in ipairs(survivors) do
    local of_replicas = transactions.divide(member.received, view:local_origins(member, old))
    found.extra[member] = mysql.gtid_union(transactions.lacking(member.received, member.id, wanted),
      mysql.gtid_subtract(of_replicas, wanted))
    -- Clients may have written on a server that is writable, or was so before the fence.
    found.is_errant[member] = found.extra[member] ~= "" and not member.writable
      and not list.contains(request.writable or {}, member.name) and is_errant(view, member, old, survivors)
  end
  return found
end

--- Lock wait timeout, deadlock, and MySQL's applier after it was killed in a partial transaction.
local PASSING_ERRORS = { [1205] = true, [1213] = true, [1756] = true }

--- Why a survivor will not apply its relay log; nil: it will, or has done so.
---@param member mysql_ha.Member
---@return string?
function history.obstacle_to_applying(member)
  local channel = member.replica
  if not channel then return nil end
  if channel.delay > 0 then return member.name .. " is a delayed replica" end
  local failure = member.received ~= member.executed and channel.applier ~= "running" and channel.applier_error
  return failure and not PASSING_ERRORS[failure.errno] and member.name .. " cannot apply: " .. failure.message or nil
end

---@class mysql_ha.Source  A log that has transactions for the candidate.
---@field server string
---@field log "binary"|"relay"
---@field applies_first boolean?  without ssh, a relay log can only be read after its server has applied it

--- Every log that can be read and has not failed, with the transactions before its start and up to its end.
---@param found mysql_ha.History
---@param candidate mysql_ha.Member
---@return { source: mysql_ha.Source, after: string, up_to: string }[]
local function logs_of(found, candidate)
  local logs, old = {}, found.old
  ---@param source mysql_ha.Source
  ---@param after string?
  ---@param up_to string
  local function add(source, after, up_to)
    local failed = found.failed_logs
    if failed[failed_logs.name(source)] or failed[failed_logs.name(source, candidate.name)] then return end
    logs[#logs + 1] = { source = source, after = after or "", up_to = up_to }
  end
  if old.log and old.log.gtids then
    add({ server = old.name, log = "binary" }, mysql.gtid_union(old.log.purged or "", found.seed.gtids), old.log.gtids)
  end
  for _, member in ipairs(found.survivors) do
    local has_backlog = member.received ~= member.executed
    -- The binary log of a filtered replica lacks the changes that the filter has dropped.
    if member ~= candidate and not member.filter and not member.unchecked then
      local applies_first = has_backlog and not member.has_ssh and not member.lock and not member.disk
        and not history.obstacle_to_applying(member)
      add({ server = member.name, log = "binary", applies_first = applies_first or nil }, member.purged,
        applies_first and member.received or member.executed)
    end
    if has_backlog and member.has_ssh then
      add({ server = member.name, log = "relay" }, member.executed, member.received)
    end
  end
  return logs
end

--- What a candidate would have after it has applied its relay log and read the logs of the others.
---@param found mysql_ha.History
---@param candidate mysql_ha.Member
---@param is_final boolean?  true: it reads no further logs
---@return string reached
---@return mysql_ha.Source[] sources  in the order in which to try them
function history.reach(found, candidate, is_final)
  local start = history.obstacle_to_applying(candidate) and candidate.executed or candidate.received
  local reached, sources, logs = start, {}, logs_of(found, candidate)
  -- The writes of a later primary are newer than all that it lacks, which must not be applied on top of them.
  if is_final or found.extra[candidate] ~= "" and not found.is_errant[candidate] then return reached, sources end
  -- A log may begin only where another one ends, so each pass can make a further one usable.
  for _ = 1, #logs do
    for _, log in ipairs(logs) do
      -- Only the old primary's transactions count, or the errant ones in this log would become data of the new primary.
      local beyond = mysql.gtid_subtract(log.up_to, found.wanted)
      local useful = beyond == "" and log.up_to or mysql.gtid_subtract(log.up_to, beyond)
      local before = mysql.gtid_subtract(log.after, mysql.gtid_subtract(log.after, found.wanted))
      -- A log that begins after `reached` would leave a gap, and its transactions would be applied to the wrong rows.
      if not list.contains(sources, log.source) and transactions.lacking(useful, "", start) ~= ""
        and transactions.reaches(reached, before) then
        reached, sources[#sources + 1] = mysql.gtid_union(reached, useful), log.source
      end
    end
  end
  return reached, sources
end

--- Whether a head has replicas that show it to be a later primary, or is all that is left, or the other side of a pair.
---@param view mysql_ha.View
---@param found mysql_ha.History
---@param member mysql_ha.Member
---@return boolean
function history.is_successor(view, found, member)
  if found.is_errant[member] then return false end
  if view:partner(found.old) == member then return true end
  if #found.survivors == 1 then return not (found.is_known and view:is_below(member, found.old)) end
  return not member.replica and #list.filter(view:below(member), function(replica)
    return topology.own(found.extra[replica] or "", member) ~= ""
  end) > 0
end

return history
