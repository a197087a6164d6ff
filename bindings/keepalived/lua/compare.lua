-- Problems that only several hosts together show: adverts that are lost or refused, and switches that will not happen.
local native = ...

local dump = native.internal("keepalived/dump")
local fan_out = native.internal("fan_out")
local look = native.internal("keepalived/look")
local status = native.internal("keepalived/status")
local waiting = native.internal("waiting")

local compare = {}

--- Adds a Problem of these hosts.
local function add(result, severity, code, members, text, ...)
  status.add(result.problems, severity, code, text, ...)
  result.problems[#result.problems].members = members
end

local function share_address(one, other)
  for _, entry in ipairs(one.addresses) do
    for _, its in ipairs(other.addresses) do
      if entry.address == its.address then return true end
    end
  end
  return false
end

local function same_vrid(one, other) return (one.vrid or one.name) == (other.vrid or other.name) end

local function belong_together(group, other, is_related)
  local related = false
  for _, member in ipairs(group) do
    for _, its in ipairs(other) do
      if member.name == its.name then return false end
      related = related or is_related(member.instance, its.instance)
    end
  end
  return related
end

local function joined(groups, is_related)
  local result = {}
  for _, group in ipairs(groups) do
    local home
    for _, earlier in ipairs(result) do home = home or belong_together(earlier, group, is_related) and earlier end
    if not home then result[#result + 1] = group end
    for _, member in ipairs(home and group or {}) do table.insert(home, member) end
  end
  return result
end

-- The instances that belong together, at most one of each host: lists of {name, node, instance, counters, conf}. A VRID
-- may be used on several interfaces, so it only decides for instances without a common address.
local function groups_of(state, looks)
  local groups = {}
  for _, answer in ipairs(looks) do
    for _, instance in ipairs(answer.ok and answer.value.status.instances or {}) do
      local counters
      for _, counted in ipairs(answer.value.counters or {}) do
        if counted.name == instance.name then counters = counted end
      end
      groups[#groups + 1] = { { name = answer.name, node = state.members[answer.name], instance = instance,
        counters = counters, conf = answer.value.conf } }
    end
  end
  groups = joined(groups, share_address)
  groups = joined(groups, function(one, other) return same_vrid(one, other) and one.interface == other.interface end)
  return joined(groups, same_vrid)
end

local function names_of(group)
  local names = {}
  for i, member in ipairs(group) do names[i] = member.name end
  return names
end

-- Adverts that are lost or refused ------------------------------------------------------------------------------------

local ERRORS = { "auth_errors", "address_errors" }

local function have_errors(group)
  for _, member in ipairs(group) do
    for _, field in ipairs(ERRORS) do
      if member.counters and member.counters[field] > 0 then return true end
    end
  end
  return false
end

local function holders_in(group)
  local count = 0
  for _, member in ipairs(group) do
    local entry = member.instance.addresses[1]
    if entry and entry.present then count = count + 1 end
  end
  return count
end

local function read_again(group)
  local results = fan_out.each(group, { parallel = #group, on_error = "collect" }, function(member)
    return member.counters and look.at(member.node, "data").stats
  end)
  for i, member in ipairs(group) do
    local stats = results[i].ok and results[i].value
    for _, counted in ipairs(stats and dump.counters(stats) or {}) do
      if counted.name == member.instance.name then member.later = counted end
    end
  end
end

local function grown(member, field)
  return member.later and member.counters and member.later[field] - member.counters[field] or 0
end

-- Counters are sums since the start, so only their growth says what is wrong now. Three adverts are enough: after them
-- a host would be taken for dead.
local function measure(group)
  local interval = 0
  for _, member in ipairs(group) do interval = math.max(interval, member.instance.advert_every or 1) end
  local is_clear = waiting.until_true(math.max(1, 3 * interval), 0.1, function()
    read_again(group)
    local all_hear = true
    for _, member in ipairs(group) do
      for _, field in ipairs(ERRORS) do
        if grown(member, field) > 0 then return true end
      end
      all_hear = all_hear and grown(member, "adverts_received") > 0
    end
    return all_hear
  end)
  -- The wait may have ended in the middle of a look.
  if not is_clear then read_again(group) end
end

local function same_addresses(group)
  local first
  for _, member in ipairs(group) do
    local list = {}
    for _, entry in ipairs(member.instance.addresses) do
      if not entry.excluded then list[#list + 1] = entry.address end
    end
    table.sort(list)
    local text = table.concat(list, " ")
    first = first or text
    if text ~= first then return false end
  end
  return true
end

-- True if running instances have different values of this field.
local function differ(group, field)
  local first
  for _, member in ipairs(group) do
    local value = member.later and member.instance[field]
    if value then
      first = first or value
      if value ~= first then return true end
    end
  end
  return false
end

local function add_refused(result, group, code, why, setting)
  add(result, "error", code, names_of(group), "the hosts drop each other's adverts of VRID %s, because their %s "
    .. "differs. Give all hosts the same `%s`; cluster:edit changes it on all of them",
    tostring(group[1].instance.vrid), why, setting)
end

local function has_grown(group, field)
  for _, member in ipairs(group) do
    if grown(member, field) > 0 then return member end
  end
end

-- Adverts that hosts refuse, as their counters say. Returns false without any.
local function add_counted(result, group)
  local foreign = has_grown(group, "address_errors")
  if has_grown(group, "auth_errors") then
    add_refused(result, group, "auth_differs", "password or kind of authentication", "authentication")
  elseif foreign and same_addresses(group) then
    add(result, "error", "foreign_adverts", { foreign.name }, "%s gets adverts of VRID %s with other addresses, though "
      .. "the hosts agree: another device uses that VRID. Choose a free `virtual_router_id`", foreign.name,
      tostring(foreign.instance.vrid))
  elseif foreign then
    add_refused(result, group, "addresses_differ", "list of addresses", "virtual_ipaddress")
  else
    return false
  end
  return true
end

-- What keepalived refuses, but does not count. VRRP 3 does not compare intervals.
local function add_uncounted(result, group)
  if differ(group, "vrid") then
    add_refused(result, group, "vrid_differs", "VRID", "virtual_router_id")
  elseif differ(group, "version") then
    add_refused(result, group, "version_differs", "version of VRRP", "vrrp_version")
  elseif group[1].instance.version ~= 3 and differ(group, "advert_every") then
    add_refused(result, group, "timing_differs", "interval", "advert_int")
  else
    return false
  end
  return true
end

local function add_lost_adverts(result, group)
  local is_split = holders_in(group) > 1
  if not is_split and not have_errors(group) then return end
  measure(group)
  if add_counted(result, group) or not is_split or add_uncounted(result, group) then return end
  for _, member in ipairs(group) do
    if member.later and grown(member, "adverts_received") == 0 then
      add(result, "error", "adverts_missing", names_of(group), "%s gets no adverts of VRID %s, so several hosts have "
        .. "its addresses: let protocol 112 through the firewall, and check multicast or `unicast_peer`", member.name,
        tostring(member.instance.vrid))
      return
    end
  end
end

-- Switches that will not happen ---------------------------------------------------------------------------------------

-- The priority with all weighted scripts passing, and with all of them failing. 255 never changes.
local function priorities(instance)
  local best, worst, weighted = instance.priority, instance.priority, false
  if not best then return nil end
  for _, script in ipairs(instance.scripts) do
    local weight = script.weight or 0
    weighted = weighted or weight ~= 0
    if weight > 0 then best = best + weight else worst = worst + weight end
  end
  if instance.priority == 255 then return 255, 255, weighted end
  return math.min(best, 254), math.max(worst, 1), weighted
end

local function add_no_switch(result, holder, other)
  local best, worst, weighted = priorities(holder.instance)
  local others = priorities(other.instance)
  if not (best and others and weighted) then return end
  if other.instance.preempt == false then
    add(result, "warning", "never_takes_over", { holder.name, other.name }, "%s has `nopreempt` in %s, so it never "
      .. "takes the address from %s, whose scripts only lower the priority: if the service of %s dies, the address "
      .. "stays. Remove `nopreempt`, or the weights of the scripts", other.name, other.instance.name, holder.name,
      holder.name)
  elseif best >= others and worst >= others then
    add(result, "warning", "weight_too_small", { holder.name, other.name }, "%s has priority %d in %s with all scripts "
      .. "failing, and %s has %d: the address stays. Set larger weights, or closer priorities", holder.name, worst,
      holder.instance.name, other.name, others)
  end
end

--- Adds the problems that the hosts have together to a ClusterStatus.
function compare.add_problems(state, looks, result)
  for _, group in ipairs(groups_of(state, looks)) do
    add_lost_adverts(result, group)
    for _, holder in ipairs(group) do
      for _, other in ipairs(group) do
        if holder ~= other then add_no_switch(result, holder, other) end
      end
    end
  end
end

return compare
