-- Two servers that replicate from each other. The other rules know only trees, so these rules find the side that is the
-- primary, and take its channel out of the facts.
local list = require "ops.list"
local rejoin, topology = require "mysql_ha.lib.decision.rejoin", require "mysql_ha.lib.decision.topology"
local transactions = require "mysql_ha.lib.transactions"

local pair = {}

---@class mysql_ha.Pair
---@field names string[]  of both sides
---@field is_declared boolean  true: the setting `two_way` names it
---@field is_ring boolean  true: both sides answer, and point to each other
---@field head string?  the side that counts as having no source; nil: the facts do not show one
---@field channel mysql_ha.Channel?  by which the head replicates from the other side
---@field doubtful string?  without a head: a writable side, of which only the operator knows whether it has the clients

---@param member mysql_ha.Member
---@param other mysql_ha.Member
---@return boolean
local function points_to(member, other)
  local channel = member.replica
  if not channel then return false end
  return channel.source == other.name or not channel.source and other.state ~= "up" and channel.io ~= "running"
end

--- The declared sides, or two that point to each other. Without the declaration, a writable server whose channel is
--- stopped was promoted by hand, and has only kept its former source.
---@param members mysql_ha.Member[]
---@param declared string[]
---@return mysql_ha.Member?
---@return mysql_ha.Member?
---@return boolean is_declared
local function sides_of(members, declared)
  local by_name = {}
  for _, member in ipairs(members) do by_name[member.name] = member end
  local first, second = by_name[declared[1] or ""], by_name[declared[2] or ""]
  if first and second and first ~= second and not declared[3] then return first, second, true end
  ---@param member mysql_ha.Member?
  ---@return mysql_ha.Member?
  local function source_of(member)
    local channel = member and member.replica
    return member and channel and not (member.writable and channel.io == "stopped") and by_name[channel.source or ""]
      or nil
  end
  for _, member in ipairs(members) do
    local other = source_of(member)
    if other ~= member and source_of(other) == member then return member, other, false end
  end
  return nil, nil, false
end

---@param members mysql_ha.Member[]
---@param source mysql_ha.Member
---@param partner mysql_ha.Member
---@return mysql_ha.Member[]  the servers outside of the pair that point to this side
local function followers(members, source, partner)
  return list.filter(members, function(member)
    return member ~= partner and member.replica ~= nil and member.replica.source == source.name
  end)
end

--- A writable server whose partner is silent may be a passive side that was never read-only, next to a dead primary.
--- That needs a failover, or the last writes of the partner would be left out.
---@param members mysql_ha.Member[]
---@param writer mysql_ha.Member
---@param silent mysql_ha.Member
---@param request mysql_ha.Request
---@return boolean
local function may_have_been_primary(members, writer, silent, request)
  if request.old == silent.name or silent.writable then return true end
  -- Unapplied transactions in its relay log may be the last acknowledged writes of the silent side.
  if transactions.lacking(writer.received, "", writer.executed) ~= "" then return true end
  local logged = silent.log and silent.log.gtids
  if logged and transactions.lacking(logged, silent.id or "", writer.received) ~= "" then return true end
  return #list.filter(followers(members, silent, writer), function(member)
    local _, replicated = topology.own(member.received, member)
    return transactions.lacking(replicated, member.id, writer.received) ~= ""
  end) > 0
end

--- Replicas usually follow the primary, but a site may also keep them below the passive side. So replicas of the silent
--- side alone prove nothing: a failover could interrupt a working primary, and a rejoin could overlook a dead one.
---@param members mysql_ha.Member[]
---@param one mysql_ha.Member
---@param other mysql_ha.Member
---@param request mysql_ha.Request
---@return boolean
local function is_doubtful(members, one, other, request)
  return one.writable == true and other.state ~= "up" and points_to(one, other)
    and #followers(members, other, one) > 0 and #followers(members, one, other) == 0
    and not may_have_been_primary(members, one, other, request)
end

---@param members mysql_ha.Member[]
---@param one mysql_ha.Member
---@param other mysql_ha.Member
---@param request mysql_ha.Request
---@return boolean
local function is_head(members, one, other, request)
  if not points_to(one, other) then return false end
  if is_doubtful(members, one, other, request) then
    return request.procedure == "rejoin" and request.target ~= one.name
  elseif other.state ~= "up" then
    return one.writable == true and not may_have_been_primary(members, one, other, request)
  end
  -- The passive side has lost its channel. Taking it for the primary would advise a failover beside a working one.
  if not other.replica and one.writable and not other.writable and not followers(members, other, one)[1] then
    return transactions.lacking(other.received, other.id, one.executed) == ""
  end
  if not points_to(other, one) then return false end
  if one.writable ~= other.writable then return one.writable == true end

  -- Each side soon has all writes of the other, so GTIDs do not show where the clients are. keepalived's address
  -- does; otherwise the operator has to say it.
  if not one.writable then return (request.primary or request.old) == one.name end
  if one.has_address ~= other.has_address and one.has_address ~= nil and other.has_address ~= nil then
    return one.has_address
  end
  return request.procedure == "rejoin" and request.target == other.name
end

---@param facts mysql_ha.Facts
---@param settings { two_way: string[]? }
---@param request mysql_ha.Request?
---@return mysql_ha.Facts  in which the head has no source
---@return mysql_ha.Pair?
function pair.open(facts, settings, request)
  local first, second, is_declared = sides_of(facts.members, settings.two_way or {})
  if not first or not second then return facts, nil end
  local found = { names = { first.name, second.name }, is_declared = is_declared,
    is_ring = points_to(first, second) and points_to(second, first) }
  return { selection = facts.selection, members = list.map(facts.members, function(member)
    local other = member == first and second or member == second and first
    if not other then return member end
    if not is_head(facts.members, member, other, request or {}) then
      if is_doubtful(facts.members, member, other, request or {}) then found.doubtful = member.name end
      return member
    end
    found.head, found.channel = member.name, member.replica
    local head = {}
    for field, value in pairs(member) do head[field] = value end
    head.replica, head.errant = nil, nil
    return head
  end) }, found
end

--- Why a read-only side of a ring must not be reopened; nil: no reason. What the other side has written is no errant
--- transaction here: it may have been the primary. A side skips the transactions that it has itself lost in a crash.
---@param view mysql_ha.View
---@param head mysql_ha.Member
---@return string?
function pair.obstacle_to_reopening(view, head)
  local other = view:partner(head)
  if not other or view.pair.head ~= head.name then return nil end
  local lacking = transactions.lacking(other.received, other.id, head.executed)
  if lacking == "" then
    lacking = rejoin.skipped(setmetatable({ replica = view.pair.channel }, { __index = head }), other.executed)
  end
  return lacking ~= "" and ("%s lacks %s of %s"):format(head.name, lacking, other.name) or nil
end

--- The command for a side that was the primary: it is reopened, or replaced if it is silent or lacks transactions.
---@param view mysql_ha.View
---@param name string
---@return string
local function if_it_was(view, name)
  local is_up, words = view.by_name[name].state == "up", "repair --primary " .. name
  local refusal = is_up and view.reconsider({ procedure = "repair", primary = name }).refusal or nil
  if not is_up or refusal and not (refusal.command or ""):find(words, 1, true) then
    words, refusal = "failover --old " .. name, view.reconsider({ procedure = "failover", old = name }).refusal
  end
  if refusal and not refusal.command then return ("if it was %s, %s"):format(name, refusal.text) end
  return ("if it was %s, run `%s`%s"):format(name, refusal and refusal.command or view:command(words),
    refusal and (" (%s)"):format((refusal.text:gsub("%. [^.`]*`[^`]*`$", ""))) or "")
end

--- The finding of a ring in which both sides are writable, or both read-only.
---@param view mysql_ha.View
---@return mysql_ha.Finding
function pair.without_head(view)
  local names = view.pair.names
  local first, text = view.by_name[names[1]], ("%s and %s replicate from each other"):format(names[1], names[2])
  if first.writable then
    return view:finding(first, ("%s, and both are writable. Make the side without clients read-only, which keeps the "
      .. "ring: if they use %s, run `%s`; if they use %s, run `%s`"):format(text, names[1],
      view:command("rejoin --target " .. names[2]), names[2], view:command("rejoin --target " .. names[1])))
  end
  local choices = list.map(names, function(name) return if_it_was(view, name) end)
  return view:finding(first, ("no server is writable, and %s. Find out which was the primary: %s"):format(text,
    table.concat(choices, "; ")))
end

--- The finding of a pair with a doubtful side.
---@param view mysql_ha.View
---@param silence string  describes the other side
---@return mysql_ha.Finding
function pair.in_doubt(view, silence)
  local writer = view.by_name[view.pair.doubtful]
  local silent = view:partner(writer) --[[@as mysql_ha.Member]]
  local follower = followers(view.up, silent, writer)[1].name
  return view:finding(silent, ("%s. %s is writable, but %s replicates from %s, so either side may be the primary. Find "
    .. "out which one the clients use: if it is %s, run `%s`; %s"):format(silence, writer.name, follower, silent.name,
    writer.name, view:command("rejoin --target " .. follower), if_it_was(view, silent.name)))
end

--- What is wrong with the channel of the primary. No write depends on that channel, so this stops no procedure.
---@param view mysql_ha.View
---@param primary mysql_ha.Member
---@return mysql_ha.Finding?
function pair.finding(view, primary)
  local other = view:partner(primary)
  if not other or primary.replica or view.source[other] ~= primary then return nil end
  local channel, finding = view.pair.channel, nil
  local thread = channel and (channel.io ~= "running" and "io" or channel.applier ~= "running" and "applier")
  if channel and thread then
    local failure = channel[thread .. "_error"]
    finding = view:finding(other, ("the ring is open: the %s by which %s replicates from %s is %s%s"):format(
      thread == "io" and "I/O thread" or thread, primary.name, other.name, channel[thread],
      failure and ": " .. failure.message or ""), "rejoin --target " .. other.name)
  elseif not channel then
    finding = view:finding(other, ("the ring is open: %s does not replicate from %s"):format(primary.name, other.name),
      "rejoin --target " .. other.name)
  elseif not view.pair.is_declared then
    finding = view:finding(nil, ("%s and %s replicate from each other, which a server that is down cannot show. Add "
      .. "two_way = { %q, %q } to settings.mysql_ha, so that a rejoin restores the ring after a failover"):format(
      view.pair.names[1], view.pair.names[2], view.pair.names[1], view.pair.names[2]))
  end
  if finding then finding.is_warning = true end
  return finding
end

--- The finding of a primary with any other source. A new primary would not get that source's transactions.
---@param view mysql_ha.View
---@param primary mysql_ha.Member
---@return mysql_ha.Finding
function pair.of_other_source(view, primary)
  local source = primary.replica.source
  return view:finding(primary, ("the primary %s replicates from %s, %s. opshost would not move that channel to a new "
    .. "primary, whose data would then fall behind. %sWhen the channel is no longer needed, remove it with STOP "
    .. "REPLICA; RESET REPLICA ALL on %s"):format(primary.name, source or topology.address(primary),
    source and "and only a ring of two servers is supported" or "which is not one of the servers",
    source and "" or "If it is the other side of a pair, add it to them. ", primary.name))
end

return pair
