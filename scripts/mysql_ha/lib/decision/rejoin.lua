-- Whether a server can replicate from a primary, and what it needs otherwise.
local list, mysql = require "ops.list", require "mysql"
local topology, transactions = require "mysql_ha.lib.decision.topology", require "mysql_ha.lib.transactions"

local rejoin = {}

--- Transactions that a replica has passed without applying them. Both products skip those with the replica's own
--- server_id. Without gtid_strict_mode, MariaDB also skips up to the next GTID of the server that its position names,
--- if the source never had that position. A server whose log begins later may have them from its seed.
---@param member mysql_ha.Member
---@param history string  the GTIDs of its primary
---@return string
function rejoin.skipped(member, history)
  if not member.replica or member.has_filters then return "" end
  if not member.logged then return mysql.gtid_subtract(topology.own(history, member), member.received) end
  local skipped = {}
  for part, domain, origin, digits in mysql.gtid_subtract(history, member.logged):gmatch("((%d+)%-(%d+)%-(%d+))") do
    local number, position = tonumber(digits), transactions.last_in(member.replica.applied or "", domain)
    local is_passed = origin == member.id and number <= position or member.may_skip and number < position
    local was_logging = member.purged and number > transactions.last_in(member.purged, domain)
      or ("," .. member.logged):find((",%s-%s-"):format(domain, origin), 1, true)
    if is_passed and was_logging then skipped[#skipped + 1] = part end
  end
  return table.concat(skipped, ",")
end

--- Local statements that a MariaDB has received from another replica. transactions.lacking takes old GTIDs of an
--- unknown server for history from before a seed. They are not if the primary's binary log had begun by then.
---@param member mysql_ha.Member
---@param primary mysql_ha.Member
---@return string
local function foreign(member, primary)
  if not member.logged or not primary.purged then return "" end
  local hidden = mysql.gtid_subtract(mysql.gtid_subtract(member.executed, primary.executed),
    transactions.lacking(member.executed, member.id, primary.executed))
  return transactions.reaches(primary.purged, hidden) and "" or hidden
end

--- Why the data of a member differs from the primary's, although replication may run without an error; nil: no reason.
---@param member mysql_ha.Member
---@param primary mysql_ha.Member
---@return string?
function rejoin.difference(member, primary)
  if member.is_empty then return "it lacks its databases, as after an interrupted rebuild" end
  local skipped, more = rejoin.skipped(member, primary.executed), foreign(member, primary)
  return skipped ~= "" and ("it has skipped transactions up to %s, so its data differs"):format(skipped)
    or more ~= "" and ("it has applied %s, which %s never had"):format(more, primary.name) or nil
end

--- Why a server must not be pointed to a source; nil: it may. Changing the source deletes the relay log, so the new
--- source has to be able to send all that the server has not applied.
---@param member mysql_ha.Member
---@param source mysql_ha.Member
---@return string?
---@return boolean?  true: only a rebuild cures it
function rejoin.obstacle(member, source)
  if member.disk then return ("its disk is full (%s); free space there"):format(member.disk) end
  local difference = rejoin.difference(member, source)
  if difference then return difference, true end
  -- A change of the source stops the applier, and that would wait for the lock.
  if member.lock then return "it is blocked by " .. member.lock end
  local has_backlog = member.received ~= member.executed
  if not source.purged then
    local is_delayed = member.replica and member.replica.delay > 0 and has_backlog
    return is_delayed and ("it is unknown whether %s can send its relay log again"):format(source.name) or nil
  end
  if transactions.reaches(member.executed, source.purged) then return nil end
  if transactions.reaches(member.received, source.purged) and member.replica.applier == "running" then
    return ("it first has to apply its relay log, which %s cannot send again"):format(source.name)
  end
  return ("%s has purged binary logs that it needs"):format(source.name), true
end

--- The next command towards the rebuild of a member. Its own replicas have to leave it first, and other writable
--- servers to stop writing. Commits wait during the rebuild if it is the last replica that acknowledges.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param primary mysql_ha.Member
---@param will_connect boolean?  true: a repair first connects it, and switches semi-sync on where that is declared
---@return string
function rejoin.rebuild_words(view, member, primary, will_connect)
  local first = view:replicas_of(member)[1]
    or list.filter(view:others(member), function(other) return other.writable and other ~= primary end)[1]
  if first then return first == primary and "repair" or "rejoin --target " .. first.name end
  local state = primary.semi_sync or {}
  local remaining = list.filter(view:others(member), function(other)
    return view.source[other] == primary and other.replica.io == "running" and (other.semi_sync or {}).replica_active
  end)
  local is_connected = will_connect or member.replica and member.replica.io == "running"
  local stalls = (state.primary_enabled or will_connect and view.settings.lossless) and is_connected
    and #remaining < (state.required or 0)
  return "rebuild --target " .. member.name .. (stalls and " --allow-stall" or "")
end

--- Whether a member is in a ring without the primary, as a pair is after a failover to a third server. A rebuild
--- refuses a server that has replicas, so neither side could be rebuilt unless a rejoin opens that ring.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return boolean
local function is_in_stale_ring(view, member)
  return view:is_below(member, member) and not view:is_below(member, view.roles.primary)
end

--- A finding about a member that needs a rebuild. While it has replicas, their findings have the next command.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param text string
---@param words string
---@return mysql_ha.Finding
function rejoin.of_damage(view, member, text, words)
  local replica = view:replicas_of(member)[1]
  if not replica or is_in_stale_ring(view, member) then return view:finding(member, text, words) end
  return view:finding(member, ("%s. It can be rebuilt when %s no longer replicates from it"):format(text, replica.name))
end

--- The obstacle of a member as a finding.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return mysql_ha.Finding?
function rejoin.finding(view, member)
  local primary = view.roles.primary --[[@as mysql_ha.Member]]
  local obstacle, needs_rebuild = rejoin.obstacle(member, primary)
  if not obstacle then return nil end
  local text = ("%s cannot replicate from %s: %s"):format(member.name, primary.name, obstacle)
  return needs_rebuild and rejoin.of_damage(view, member, text, rejoin.rebuild_words(view, member, primary))
    or view:finding(member, text)
end

--- A replica that would fetch the extra transactions of a former primary as soon as that starts.
---@param view mysql_ha.View
---@param target mysql_ha.Member
---@return mysql_ha.Member?
function rejoin.exposed_replica(view, target)
  return target.state ~= "up" and list.filter(view.up, function(member)
    return view.source[member] == target and not member.writable and member.replica.io ~= "stopped"
  end)[1] or nil
end

--- The source that a member of a stale ring may leave. That deletes its relay log, which must not be the last copy of a
--- transaction that the source has lost in a crash.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return string?
local function stale_source_of(view, member)
  local source = is_in_stale_ring(view, member) and view.source[member]
  if not source then return nil end
  local kept = mysql.gtid_union(mysql.gtid_union(member.executed, source.executed), view.roles.primary.executed)
  return transactions.lacking(member.received, member.id, kept) == "" and source.name or nil
end

---@class mysql_ha.Rejoin
---@field primary string
---@field obstacle mysql_ha.Finding?  why the target is not attached, after its writes have stopped
---@field rebuild string  the command that rebuilds the target
---@field own string  what the target has written and lost, such as the end of its log in a crash
---@field stale_source string?  a replica of the target that is also its source; a target that needs a rebuild leaves it
---@field needs_rebuild boolean?  true: waiting does not remove the obstacle
---@field ring { is_closed: boolean }?  the two are a pair. is_closed: the primary has its channel from the target

---@param view mysql_ha.View
---@param request mysql_ha.Request
---@return mysql_ha.Rejoin?
---@return mysql_ha.Finding? refusal
function rejoin.decide(view, request)
  local target = view.by_name[request.target]
  if target == view.roles.primary then return nil, view:redirect(target.name .. " is the primary") end

  -- Of two rivals, the operator chooses the one that stays by rejoining the other.
  local rivals = list.filter(view.roles.rivals, function(member) return member ~= target end)
  local primary = view.roles.primary or list.contains(view.roles.rivals, target) and rivals[1]
  if not primary then return nil, view:redirect "there is no primary to replicate from" end
  view.roles.primary = primary

  local exposed = rejoin.exposed_replica(view, target)
  if exposed then
    return nil, view:finding(exposed, ("%s still points to %s"):format(exposed.name, target.name),
      "rejoin --target " .. exposed.name, "Attach it first, with")
  end

  -- A rejoin starts a server that is down. It would wait in vain for one that runs and hangs.
  if target.state == "hanging" and target.has_ssh and target.disk then
    return nil, view:finding(target, ("%s hangs, and its disk is full (%s). Free space there"):format(target.name,
      target.disk))
  end
  local is_up = target.state == "up"
  return { ring = view:partner(primary) == target and { is_closed = view.pair.head == primary.name } or nil,
    stale_source = stale_source_of(view, target),
    needs_rebuild = is_up and select(2, rejoin.obstacle(target, primary)) or nil,
    primary = primary.name, obstacle = is_up and rejoin.finding(view, target) or nil,
    rebuild = view:command(rejoin.rebuild_words(view, target, primary)),
    own = is_up and transactions.lacking(topology.own(primary.executed, target), "", target.executed) or "" }
end

return rejoin
