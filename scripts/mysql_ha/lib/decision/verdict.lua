-- What a failover can promise about acknowledged writes. A setting alone is no evidence for that.
local list, mysql, semi_sync = require "ops.list", require "mysql", require "mysql_ha.lib.semi_sync"
local effort = require "mysql_ha.lib.decision.effort"
local topology, transactions = require "mysql_ha.lib.decision.topology", require "mysql_ha.lib.transactions"

local verdict = {}

-- A session waits with one commit at most. More transactions that no replica has suggest that semi-sync was off.
local MOST_WAITING = 100

---@class mysql_ha.Verdict
---@field kind "compared"|"semi-sync"|"may be lost"
---@field risks string[]  why writes may be lost
---@field text string

--- Silent servers that may have been promoted after the old primary, and have acknowledged writes of their own.
---@param view mysql_ha.View
---@param old mysql_ha.Member
---@param reached string
---@return mysql_ha.Member[] unread
---@return string[] risks  of those whose log has further transactions
local function other_primaries(view, old, reached)
  local unread, risks = {}, {}
  for _, member in ipairs(view.silent) do
    local log = member ~= old and member.log
    local extra = log and log.gtids and transactions.lacking(log.gtids, member.id or "", reached) or ""
    if extra ~= "" then
      risks[#risks + 1] = ("%s does not answer, and its binary log has %s"):format(member.name, extra)
    elseif member ~= old and not (log and log.is_complete) then
      unread[#unread + 1] = member
    end
  end
  return unread, risks
end

--- Why semi-sync does not show that a survivor has received each acknowledged write; empty: it does. A dead primary
--- does not show its semi-sync, so that takes the site's declaration, and replicas whose settings agree with it.
---@param view mysql_ha.View
---@param old mysql_ha.Member
---@return string[]
local function gaps_of_semi_sync(view, old)
  if not view.settings.lossless then return { "the site does not declare lossless semi-sync in its settings" } end
  local gaps, missing, required, witnesses = {}, {}, math.huge, 0
  for _, member in ipairs(view.members) do
    local state, is_direct = member.semi_sync or {}, view.source[member] == old
    local weakness = member.state == "up" and semi_sync.weakness(member.semi_sync)
    if weakness then gaps[#gaps + 1] = ("on %s, %s"):format(member.name, weakness) end
    required = math.min(required, state.required or required)
    if member == old then
      if old.writable and not state.primary_active then gaps[#gaps + 1] = old.name .. " does not wait for replicas" end
    elseif member.state ~= "up" then
      missing[#missing + 1] = member.name .. " does not answer"
    elseif member.is_empty then
      missing[#missing + 1] = member.name .. " has no data"
    elseif is_direct and not member.replica.origin then
      missing[#missing + 1] = member.name .. " has restarted, which can discard its relay log"
    elseif is_direct and member.replica.file == "" then
      missing[#missing + 1] = member.name .. " has deleted its relay log"
    elseif is_direct and state.replica_enabled then
      witnesses = witnesses + 1
    end
  end
  -- The missing replicas alone could have acknowledged a write, so no survivor has to have it.
  if #missing >= required then
    gaps[#gaps + 1] = ("a write needs %d acknowledgement%s, and %s"):format(required, required == 1 and "" or "s",
      table.concat(missing, ", and "))
  elseif witnesses == 0 then
    gaps[#gaps + 1] = "no replica has acknowledged the writes of " .. old.name
  end
  return gaps
end

--- Whether semi-sync shows that the survivors have received every acknowledged write.
---@param view mysql_ha.View
---@param found mysql_ha.History
---@return boolean
function verdict.is_covered(view, found)
  if not found.may_be_covered or gaps_of_semi_sync(view, found.old)[1] then return false end
  local received = ""
  for _, member in ipairs(found.survivors) do received = mysql.gtid_union(received, member.received) end
  return effort.count(transactions.lacking(found.wanted, "", received), received) <= MOST_WAITING
end

--- Whether the old primary's transactions beyond `reached` are commits that still waited for a replica.
---@param view mysql_ha.View
---@param found mysql_ha.History
---@param reached string
---@return boolean
function verdict.is_unacknowledged(view, found, reached)
  for _, member in ipairs(found.survivors) do
    local more = transactions.lacking(member.received, "", reached)
    if mysql.gtid_subtract(more, found.extra[member]) ~= "" then return false end
  end
  return verdict.is_covered(view, found)
end

--- The events that defeat semi-sync, and leave no trace on the survivors. docs/libraries/mysql-failover.md lists the
--- ways to bypass it.
---@param view mysql_ha.View
---@param old mysql_ha.Member
---@param unread mysql_ha.Member[]
---@return string
local function conditions(view, old, unread)
  local all = { "it was off or bypassed on " .. old.name }
  for _, member in ipairs(unread) do all[#all + 1] = ("%s was promoted after %s"):format(member.name, old.name) end
  local guessed = list.filter(view:below(old), function(member) return not member.replica.source end)[1]
  all[#all + 1] = guessed and ("%s is not %s"):format(topology.address(guessed), old.name) or nil
  return table.concat(all, "; or ")
end

--- A promise covers the writes of the primary. What somebody has written on a replica stays there.
---@param found mysql_ha.History
---@return string
local function exceptions(found)
  return table.concat(list.map(found.survivors, function(member)
    local assumed = found.seed and found.seed.assumed[member]
    return (assumed and (" The transactions %s of %s count as data of %s, which may have begun as a copy with them.")
      :format(assumed, member.name, found.old.name) or "") .. (found.is_errant[member]
      and (" The errant transactions %s stay on %s."):format(found.extra[member], member.name) or "")
  end))
end

--- The verdict for a new primary that has `reached`.
---@param view mysql_ha.View
---@param found mysql_ha.History
---@param reached string
---@param known_risks string[]  of transactions that a survey has seen, and that it lacks
---@return mysql_ha.Verdict
function verdict.of(view, found, reached, known_risks)
  local old = found.old
  local unread, risks = other_primaries(view, old, reached)
  for i, risk in ipairs(known_risks) do table.insert(risks, i, risk) end
  local is_complete = old.log ~= nil and old.log.is_complete
  local unsent = not known_risks[1] and transactions.lacking(found.wanted, "", reached) or ""
  local uncompared = unsent ~= "" and ("the new primary lacks %s, which no replica has received; a rejoin of %s saves "
      .. "that to a file"):format(unsent, old.name)
    or not is_complete and ("the binary log of %s cannot prove more (%s)"):format(old.name,
      old.log and old.log.why or "opshost has no ssh to it")
    or not found.was_primary and ("nothing shows that %s was the primary"):format(old.name)
    or unread[1] and ("%s does not answer, and may have been promoted after %s"):format(unread[1].name, old.name)
  if not risks[1] and not uncompared then
    local head = found.other_head
    local doubt = head and (" %s has no source. If it was the primary, and %s only its replica, this does not cover "
      .. "writes that %s may have lost in a crash."):format(head, old.name, head) or ""
    return { kind = "compared", risks = risks, text = ("No acknowledged write is lost: the new primary has every "
      .. "transaction in the binary log of %s, which is complete.%s%s"):format(old.name, doubt, exceptions(found)) }
  end
  local gaps = gaps_of_semi_sync(view, old)
  if not risks[1] and not gaps[1] then
    return { kind = "semi-sync", risks = risks, text = ("Semi-sync covers the acknowledged writes, unless %s. %s.%s")
      :format(conditions(view, old, unread), tostring(uncompared):gsub("^the ", "The "):gsub("^nothing ", "Nothing "),
        exceptions(found)) }
  end
  if uncompared and gaps[1] then
    for _, gap in ipairs(gaps) do risks[#risks + 1] = gap end
    risks[#risks + 1] = uncompared
  end
  return verdict.of_risks(reached, risks)
end

---@param reached string
---@param risks string[]
---@return mysql_ha.Verdict
function verdict.of_risks(reached, risks)
  return { kind = "may be lost", risks = risks, text = ("Acknowledged writes after %s may be lost: %s."):format(
    reached == "" and "the start" or reached, table.concat(risks, "; ")) }
end

return verdict
