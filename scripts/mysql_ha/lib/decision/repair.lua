-- Whether to reopen a read-only primary, and which replicas to start.
local list = require "ops.list"
local pair = require "mysql_ha.lib.decision.pair"
local rejoin, roles = require "mysql_ha.lib.decision.rejoin", require "mysql_ha.lib.decision.roles"
local topology, transactions = require "mysql_ha.lib.decision.topology", require "mysql_ha.lib.transactions"

local repair = {}

---@class mysql_ha.Repair
---@field primary string
---@field is_closed boolean  true: it is read-only, and gets writes again
---@field former string?  a server that may still have the clients
---@field fence string[]  silent servers that may be writable
---@field close string[]  writable servers that are not the primary
---@field attach string[]  servers with another source or none, which have to acknowledge its writes
---@field detaches boolean  true: the primary still has the source from before its promotion
---@field semi_sync ("on"|"off")?  nil: it stays as it is
---@field errant string[]  replicas that have written transactions of their own
---@field replicas table[]  the replicas whose threads are stopped

--- The servers that can acknowledge the writes of a primary: its replicas, and those that could become one.
---@param view mysql_ha.View
---@param primary mysql_ha.Member
---@return mysql_ha.Member[] connectable
---@return mysql_ha.Member[] attachable
function repair.acknowledgers(view, primary)
  local connectable, attachable = {}, {}
  for _, member in ipairs(view:others(primary)) do
    if member.semi_sync and not member.disk and not member.is_empty then
      if view.source[member] == primary then
        local can_start = (member.errant or "") == "" and not topology.has_lost_its_position(member)
        if member.replica.io == "running" or can_start then connectable[#connectable + 1] = member end
      elseif not rejoin.obstacle(member, primary)
        and transactions.lacking(member.received, member.id, primary.executed) == "" then
        attachable[#attachable + 1] = member
      end
    end
  end
  return connectable, attachable
end

---@param view mysql_ha.View
---@param primary mysql_ha.Member
---@param target string?
---@return table[]
local function stopped_replicas(view, primary, target)
  -- A replica with errant transactions or incomplete data is not started: it would apply changes to the wrong rows.
  return list.map(list.filter(view:below(primary), function(member)
    return (target or member.name) == member.name and (member.errant or "") == "" and not member.is_empty
      and not member.disk and (member.replica.io ~= "running" or member.replica.applier ~= "running")
  end), function(member)
    local channel = member.replica --[[@as mysql_ha.Channel]]
    local failure = channel.applier_error or channel.io_error
    return { name = member.name, source = view.source[member].name, io = channel.io, applier = channel.applier,
      errno = failure and failure.errno, error = failure and failure.message,
      io_errno = channel.io_error and channel.io_error.errno,
      rebuild = view:command(rejoin.rebuild_words(view, member, primary, true)) }
  end)
end

--- Whether the primary still has a source in the group from which it gets nothing.
---@param view mysql_ha.View
---@param primary mysql_ha.Member
---@return boolean
function repair.has_stale_source(view, primary)
  return view.source[primary] ~= nil and (view:top(primary) ~= nil or primary.replica.io == "stopped")
end

---@param request mysql_ha.Request
---@return string  its command, without the flags that accept something
function repair.words_of(request)
  return "repair" .. (request.primary and " --primary " .. request.primary or "")
    .. (request.target and " --target " .. request.target or "")
end

---@param view mysql_ha.View
---@param request mysql_ha.Request
---@return mysql_ha.Repair?
---@return mysql_ha.Finding? refusal  its command has all flags that the repair needs
function repair.decide(view, request)
  local primary, is_closed = view.roles.primary or view.roles.head, not view.roles.primary
  -- A second writable server, or an unidentified source that a replica is connected to, may be the real primary. A
  -- repair could then attach replicas to the wrong server, or open a second primary.
  if not primary or not is_closed and view.roles.strays[1] or is_closed and (primary.disk or view:listener(nil)) then
    return nil, view:redirect "nothing is repaired"
  end
  if (request.primary or primary.name) ~= primary.name then
    return nil, view:redirect(("the primary is %s, not %s"):format(primary.name, request.primary))
  end
  local behind = is_closed and pair.obstacle_to_reopening(view, primary)
  if behind then
    return nil, view:finding(primary, ("%s stays read-only: %s"):format(primary.name, behind), "status",
      "See the next command with")
  end
  local reasons, words = {}, repair.words_of(request)

  -- A server that does not answer may have been promoted meanwhile, and have later writes.
  local suspects = list.filter(is_closed and view.silent or {}, function(member)
    return not roles.is_harmless(member, primary)
  end)
  if suspects[1] and not request.accept_loss then
    reasons[1] = ("%s may have writes that %s lacks. Start %s%s; a server that does not answer is fenced"):format(
      table.concat(topology.names(suspects), " and "), primary.name, suspects[2] and "them" or "it",
      topology.fence_advice(suspects, view.selection))
  end
  if suspects[1] or request.accept_loss then words = words .. " --accept-loss" end

  -- With semi-sync and no replica, a writable primary would still commit nothing.
  local state, connectable, attachable = primary.semi_sync or {}, repair.acknowledgers(view, primary)
  local missing = (state.required or 1) - #connectable
  local wants_semi_sync = view.settings.lossless or state.primary_enabled or false
  local can_acknowledge = state.required ~= nil and missing <= (is_closed and #attachable or 0)
  if is_closed and wants_semi_sync and not can_acknowledge and not request.allow_async then
    reasons[#reasons + 1] = "too few replicas can acknowledge writes, so semi-sync would be off until a rejoin"
    words = words .. " --allow-async"
  elseif request.allow_async then
    words = words .. " --allow-async"
  end
  if reasons[1] then
    return nil, view:finding(primary, ("no server is writable, and %s stays read-only: %s"):format(primary.name,
      table.concat(reasons, "; and ")), words, "To accept that, use")
  end

  local is_starved = state.primary_enabled and state.replicas < state.required
  local former = is_closed and view.pair and view.pair.head and view:partner(primary)
    or is_closed and list.filter(view.members, function(member)
      return member ~= primary and not view:is_below(member, primary) and (member.is_fenced or not member.is_stopped
        or list.contains(suspects, member) or not view:below(primary)[1])
    end)[1]
  return { primary = primary.name, is_closed = is_closed, former = former and former.name or nil,
    fence = topology.names(suspects), close = is_closed and topology.names(view.roles.strays) or {},
    attach = is_closed and wants_semi_sync and can_acknowledge and missing > 0 and topology.names(attachable) or {},
    detaches = repair.has_stale_source(view, primary),
    semi_sync = request.allow_async and (is_closed and not can_acknowledge or not is_closed and is_starved) and "off"
      or wants_semi_sync and can_acknowledge and (is_closed or not state.primary_enabled) and "on" or nil,
    errant = topology.names(list.filter(view:below(primary), function(member) return (member.errant or "") ~= "" end)),
    replicas = stopped_replicas(view, primary, request.target) }
end

return repair
