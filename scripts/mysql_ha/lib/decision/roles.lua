-- Which server is the primary, or was the last one. `read_only` alone does not decide that.
local list, mysql = require "ops.list", require "mysql"
local topology, transactions = require "mysql_ha.lib.decision.topology", require "mysql_ha.lib.transactions"

local roles = {}

---@class mysql_ha.Roles
---@field primary mysql_ha.Member?
---@field rivals mysql_ha.Member[]  without a primary: writable servers of which none is clearly the primary
---@field strays mysql_ha.Member[]  writable, and not the primary
---@field last mysql_ha.Member?  without a primary: the server that had the role
---@field head mysql_ha.Member?  without a primary: a server without a source that has all transactions

--- What another server has and the member lacks. What a read-only replica has written itself does not count.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param other mysql_ha.Member
---@return string
function roles.lacks(view, member, other)
  if other.is_empty then return "" end
  local _, rest = transactions.divide(other.received, other.writable and {} or view:local_origins(other, member))
  return transactions.lacking(rest, other.id, member.received)
end

--- A writable server that is not the primary. Taking it for one would overwrite the servers that have more.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return boolean
local function is_stray(view, member)
  local top, has_replicas = view:top(member), #view:below(member) > 0
  if member.is_empty then return true end
  if not top or top == member and has_replicas then return false end
  local elsewhere, is_behind = "", false
  for _, other in ipairs(view:others(member)) do
    if not other.is_empty and not view:is_below(other, member) then
      local history = other.replica and select(2, topology.own(other.received, other)) or other.received
      elsewhere = mysql.gtid_union(elsewhere, other.received)
      is_behind = is_behind or transactions.lacking(history, other.id, member.received) ~= ""
    end
  end
  local has_written = transactions.lacking(topology.own(member.executed, member), member.id, elsewhere) ~= ""
  if top == member then return is_behind and not has_written end
  -- Somebody may have promoted it by hand: stopped its replication, and left its source configured.
  local is_fed = top.writable or member.replica.io ~= "stopped" or topology.has_lost_its_position(member)
    or top.state ~= "up" and view:listener(top) ~= nil
  return is_fed or is_behind or not (has_replicas or has_written)
end

--- Of several writers, the one that the replicas follow; else the one that has the writes of all others.
---@param view mysql_ha.View
---@param writers mysql_ha.Member[]
---@return mysql_ha.Member?
local function winner(view, writers)
  for _, beats in ipairs {
    function(one, other) return #view:below(one) > #view:below(other) end,
    function(one, other) return roles.lacks(view, one, other) == "" end,
  } do
    for _, one in ipairs(writers) do
      local unbeaten = list.filter(writers, function(other) return other ~= one and not beats(one, other) end)
      if not unbeaten[1] then return one end
    end
  end
  return nil
end

--- Whether a silent server provably has nothing that `member` lacks, and cannot take writes.
---@param silent mysql_ha.Member
---@param member mysql_ha.Member
---@return boolean
function roles.is_harmless(silent, member)
  local log = silent.log
  return silent.is_stopped == true and log ~= nil and log.is_complete
    and transactions.lacking(log.gtids, silent.id or "", member.received) == ""
end

---@param view mysql_ha.View
---@return mysql_ha.Member[]  the servers that have data and no source
function roles.heads(view)
  return list.filter(view.up, function(member) return not member.replica and not member.is_empty end)
end

--- Of silent servers that still have replicas, the one whose replicas have got furthest.
---@param view mysql_ha.View
---@return mysql_ha.Member?
local function silent_source(view)
  return topology.best(list.filter(view.silent, function(one) return one.writable or #view:below(one) > 0 end),
    function(source)
      local surpassed = 0
      for _, replica in ipairs(view:below(source)) do
        surpassed = math.max(surpassed, #list.filter(view.up, function(other)
          return transactions.lacking(other.received, other.id, replica.received) == ""
        end))
      end
      return { source.writable == true, not source.is_fenced, surpassed, #view:below(source) }
    end)
end

---@param view mysql_ha.View
---@return mysql_ha.Roles
function roles.of(view)
  local writable = list.filter(view.up, function(member) return member.writable end)
  local writers = list.filter(writable, function(member) return not is_stray(view, member) end)
  local primary = winner(view, writers)
  -- In a ring with two writable sides, either can have all writes for a moment. A choice by that could make the side
  -- that has the clients read-only.
  if primary and view:is_undecided() and view:partner(primary) then primary = nil end
  local found = { primary = primary, rivals = primary and {} or writers }
  found.strays = list.filter(writable, function(one) return one ~= primary and not list.contains(found.rivals, one) end)
  if writers[1] then return found end

  -- A server that replicas still point to was the primary, even if a read-only server seems complete.
  found.last = silent_source(view)
  if found.last or view:is_undecided() then return found end

  -- A primary that has restarted is read-only and has no source. It may have lost the end of its log.
  local heads = roles.heads(view)
  ---@param head mysql_ha.Member
  ---@return number[]
  local function by_replicas(head) return { #view:below(head) } end
  found.head = topology.best(list.filter(heads, function(head)
    return #list.filter(view:others(head), function(other) return roles.lacks(view, head, other) ~= "" end) == 0
  end), by_replicas)
  found.last = found.head or topology.best(heads, by_replicas)

  -- Without replicas, a read-only server may as well be a former primary, and the silent one its successor.
  local suspects = list.filter(view.silent, function(one)
    return not (found.head and roles.is_harmless(one, found.head))
  end)
  if #suspects == 1 and not (found.last and #view:below(found.last) > 0) then found.last = suspects[1] end
  return found
end

return roles
