-- Why keepalived would not move the virtual address. Cluster:switch refuses for the same reasons, but it is called
-- only after the promotion.
local list, version = require "ops.list", require "ops.version"

local address = {}

---@param instance table
---@return integer
local function priority_of(instance) return instance.effective_priority or instance.priority or 0 end

--- Calls fn(its, own) for each instance of `other` that competes with one of `new`, up to the first result.
---@param other table  a ClusterMember
---@param new table
---@param fn fun(its: table, own: table): string?
---@return string?
local function of_rivals(other, new, fn)
  for _, own in ipairs(new.status.instances) do
    for _, its in ipairs(other.status.instances) do
      local why = its.vrid == own.vrid and own.state ~= "primary" and fn(its, own)
      if why then return why end
    end
  end
  return nil
end

---@param new table
---@param addresses table[]  AddressHolders
---@return string?
local function why_not_ready(new, addresses)
  if not new.status.running then return ("keepalived does not run on %s; start it"):format(new.name) end
  for _, problem in ipairs(new.status.problems) do
    if problem.code == "vrrp_ended" then return problem.text end
  end
  local configured = {}
  for _, instance in ipairs(new.status.instances) do
    for _, entry in ipairs(instance.addresses) do configured[entry.address] = true end
    for _, script in ipairs(instance.scripts) do
      if script.passing == false then
        return ("the keepalived script %s fails on %s; make it pass"):format(script.name, new.name)
      end
    end
    if instance.state == "fault" or instance.state == "starting" then
      return ("%s is in the state %s on %s; see keepalived's log there"):format(instance.name, instance.state, new.name)
    end
  end
  for _, entry in ipairs(addresses) do
    if not configured[entry.address] then
      return ("%s is not in the keepalived.conf of %s; add it"):format(entry.address, new.name)
    end
  end
  return #addresses == 0 and ("the keepalived.conf of %s has no virtual address; add one"):format(new.name) or nil
end

--- keepalived is stopped on the holder, and started again.
---@param node any  the holder's Node
---@param holder table
---@param new table
---@return string?
local function why_not_released(node, holder, new)
  local test = node:test_conf()
  if not test.usable then
    return ("keepalived would not start again on %s: %s"):format(holder.name, table.concat(test.fatal, "; "))
  end
  local is_old = version.compare((holder.status.version or "2"):match("[%d.]*%d"), "2") < 0
  return of_rivals(holder, new, function(its, own)
    -- Below 2.0, `state MASTER` takes the address at every start, also with `nopreempt`.
    local starts_as_primary = is_old and #list.filter(node:conf().instances, function(instance)
      return instance.name == its.name and instance.initial == "primary"
    end) > 0
    if not starts_as_primary and (priority_of(its) <= priority_of(own) or its.preempt == false) then return nil end
    return ("the address would return from %s (priority %d) to %s (priority %d); give %s on %s `state BACKUP` and "
      .. "`nopreempt`, and reload keepalived"):format(new.name, priority_of(own), holder.name, priority_of(its),
      its.name, holder.name)
  end)
end

--- Why the addresses of a cluster could not move to one of its hosts; nil: they could.
---@param cluster any
---@param name string
---@param absent string?  a host outside of `cluster` that may have the addresses, and will have released them
---@return string?
function address.obstacle(cluster, name, absent)
  local status, members, holder = cluster:status(), {}, nil
  for _, member in ipairs(status.members) do
    if not member.status then
      return ("keepalived on %s cannot be queried: %s"):format(member.name, member.error.message)
    end
    members[member.name] = member
  end
  local new, is_there = members[name], #status.addresses > 0
  for _, entry in ipairs(status.addresses) do
    local first = entry.holders[1]
    if #entry.holders > 1 or first and holder and first ~= holder then
      return ("the virtual addresses are on both %s and %s; stop keepalived on the replica"):format(first,
        entry.holders[2] or holder)
    elseif not first and not absent then
      return ("no host that answers by ssh has %s; check ssh and keepalived on the primary"):format(entry.address)
    end
    holder, is_there = holder or first, is_there and first == name
  end
  if is_there then return nil end
  local why = why_not_ready(new, status.addresses)
  for _, other in ipairs(status.members) do
    why = why or other ~= new and other.name ~= holder and other.status.running and of_rivals(other, new,
      function(its, own)
        return priority_of(its) > priority_of(own) and ("%s (priority %d) would take the address, not %s (priority "
          .. "%d); lower its priority, or stop keepalived there"):format(other.name, priority_of(its), name,
          priority_of(own)) or nil
      end) or nil
  end
  return why or holder and holder ~= name and why_not_released(cluster[holder], members[holder], new) or nil
end

return address
