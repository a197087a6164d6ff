-- cluster:switch: gives the virtual address to another host.
local native = ...

local addresses = native.internal("keepalived/addresses")
local change = native.internal("keepalived/change")
local cluster_change = native.internal("keepalived/cluster_change")
local clusters = native.internal("keepalived/cluster")
local holders = native.internal("keepalived/holders")
local look = native.internal("keepalived/look")
local module = native.internal("keepalived/records")

local cluster = clusters.handle

module.error("keepalived.would_return", "the address would return as soon as keepalived runs again on its old holder",
  "give that host `state BACKUP` and `nopreempt`, or a lower priority")
module.error("keepalived.never_takes_over", "another host would take the address",
  "lower the priority of that host, or stop keepalived there")
module.error("keepalived.not_ready", "keepalived does not run on the host, or cannot take the address there",
  "fix the cause in the message, then try again")

module.record("SwitchOptions", "Options for a switchover", {
  { "address", "string", "the virtual address; default: all of them" },
  { "timeout", "duration", "how long each wait may take", default = "60s" },
})

-- The instances of a host that have one of these addresses, a set.
local function instances_with(member, wanted)
  local list = {}
  for _, instance in ipairs(member.status.instances) do
    local has = false
    for _, entry in ipairs(instance.addresses) do has = has or wanted[entry.address] == true end
    if has then list[#list + 1] = instance end
  end
  return list
end

local function priority_of(instance) return instance.effective_priority or instance.priority or 0 end

-- Why this instance of a host cannot take its addresses; nil: it can.
local function why_not_ready(instance)
  for _, script in ipairs(instance.scripts) do
    if script.passing == false then return ("the script %s of %s fails there"):format(script.name, instance.name) end
  end
  -- A daemon that cannot be asked gets its chance: the old holder is started again if it does not take the address.
  if instance.state == "backup" or instance.state == "unknown" then return nil end
  return ("%s is %s there"):format(instance.name, instance.state)
end

local function check_ready(state, member, wanted)
  local why = not member.status.running and "keepalived does not run there" or nil
  for _, problem in ipairs(member.status.problems) do
    if problem.code == "vrrp_ended" then why = "its VRRP process has ended" end
  end
  for _, instance in ipairs(instances_with(member, wanted)) do why = why or why_not_ready(instance) end
  if why then look.fail(state.target, "not_ready", member.name .. " cannot take the address: " .. why) end
end

-- The stop of the holder moves its further addresses too, and somebody has to take them.
local function check_further(state, result, holder, further)
  for address in pairs(further) do
    local ready, reasons = false, {}
    for _, member in ipairs(result.members) do
      for _, instance in ipairs(member.name ~= holder and instances_with(member, { [address] = true }) or {}) do
        local why = not member.status.running and "keepalived does not run there" or why_not_ready(instance)
        ready = ready or not why
        reasons[#reasons + 1] = why and member.name .. ": " .. why
      end
    end
    if not ready then
      look.fail(state.target, "not_ready", ("%s has %s as well, and no other host can take it: %s"):format(holder,
        address, #reasons > 0 and table.concat(reasons, "; ") or "none has it in its configuration"))
    end
  end
end

-- Below 2.0 `state MASTER` takes the address at every start, also with `nopreempt`.
local FIRST_TO_LISTEN = 20000

local function takes_at_start(answer, name)
  local seen, conf = answer.value.seen, answer.value.conf
  if not conf or not seen.version or look.version_number(seen.version) >= FIRST_TO_LISTEN then return false end
  for _, instance in ipairs(conf.instances) do
    if instance.name == name then return instance.initial == "primary" end
  end
  return false
end

-- Why the address would go from `name` to this host when keepalived starts there; nil: it stays.
local function why_returns(answer, its, name, own)
  if its.vrid ~= own.vrid then return nil end
  if takes_at_start(answer, its.name) then
    return ("%s has `state MASTER` in %s, and keepalived %s takes the address with it at every start"):format(
      answer.name, its.name, answer.value.seen.version)
  elseif priority_of(its) > priority_of(own) and its.preempt ~= false then
    return ("%s has priority %d in %s and no `nopreempt`, and %s has %d"):format(answer.name, priority_of(its),
      its.name, name, priority_of(own))
  end
end

-- The same for all instances that have one of the addresses.
local function why_all_return(result, answer, name, wanted)
  for _, own in ipairs(instances_with(cluster_change.member_named(result, name), wanted)) do
    for _, its in ipairs(instances_with(cluster_change.member_named(result, answer.name), wanted)) do
      local why = why_returns(answer, its, name, own)
      if why then return why end
    end
  end
end

-- A third host that would win against `name` while the holder is away.
local function check_third(state, result, holder, name, wanted)
  for _, own in ipairs(instances_with(cluster_change.member_named(result, name), wanted)) do
    for _, other in ipairs(result.members) do
      local takes_part = other.name ~= name and other.name ~= holder and other.status.running
      for _, its in ipairs(takes_part and instances_with(other, wanted) or {}) do
        if its.vrid == own.vrid and priority_of(its) > priority_of(own) then
          look.fail(state.target, "never_takes_over", ("%s would take the address, not %s: its priority in %s is %d, "
            .. "and that of %s is %d"):format(other.name, name, its.name, priority_of(its), name, priority_of(own)))
        end
      end
    end
  end
end

-- What has to move: the wanted addresses that `name` does not have, their holder, and its further addresses.
local function moves_of(result, name, address)
  local wanted, further, entries, known = {}, {}, {}, {}
  for i, entry in ipairs(result.addresses) do
    known[i] = entry.address
    if not address or entry.address == address then
      entries[#entries + 1] = entry
      if entry.holders[1] ~= name then wanted[entry.address] = true end
    end
  end
  if address and #entries == 0 then
    error(native.new_error("usage.argument", ("the cluster has no virtual address %s; it has %s"):format(address,
      #known > 0 and table.concat(known, ", ") or "none")), 0)
  end
  local holder = clusters.first_holder(entries, known)
  if holder == name then holder = nil end  -- nobody has the rest
  for _, entry in ipairs(result.addresses) do
    if holder and entry.holders[1] == holder and not wanted[entry.address] then further[entry.address] = true end
  end
  return wanted, holder, further
end

-- `name` has all addresses. Starts the others, as an earlier switch may have ended before it did so; but none that
-- would take the address back.
local function start_rest(state, result, looks, name, options)
  local all, started = {}, false
  for _, entry in ipairs(result.addresses) do all[entry.address] = entry.holders[1] == name or nil end
  for _, answer in ipairs(looks) do
    local runs = cluster_change.member_named(result, answer.name).status.running
    if not runs and not why_all_return(result, answer, name, all) then
      change.start(state.members[answer.name], options)
      started = true
    end
  end
  return started
end

local function answer_of(looks, name)
  for _, answer in ipairs(looks) do
    if answer.name == name then return answer end
  end
end

local function check_switch(state, result, looks, name, holder, wanted, further)
  check_ready(state, cluster_change.member_named(result, name), wanted)
  check_third(state, result, holder, name, wanted)
  if not holder then return end
  local why = why_all_return(result, answer_of(looks, holder), name, wanted)
  if why then look.fail(state.target, "would_return", why .. ": the address would return to " .. holder) end
  check_further(state, result, holder, further)
  change.require_startable(state.members[holder])
end

-- Nobody has the address during this wait, so a host whose state is unknown gets only what VRRP needs.
local function takeover_timeout(result, name, options)
  for _, instance in ipairs(cluster_change.member_named(result, name).status.instances) do
    if instance.state == "unknown" then return math.min(options.timeout, 3 * holders.takeover_time(result)) end
  end
  return options.timeout
end

local function switch(state, name, options)
  clusters.check_name(state, name)
  local address = options.address and addresses.normal(options.address)
  local result, looks = cluster_change.healthy_status(state)
  local wanted, holder, further = moves_of(result, name, address)
  local start = { timeout = options.timeout, accept_changes = true }
  local held = { address = address, steady = 0, timeout = options.timeout, every = 0.2 }
  if not next(wanted) and #result.addresses > 0 then
    if not start_rest(state, result, looks, name, start) then return result end
  else
    check_switch(state, result, looks, name, holder, wanted, further)
    local ok, failure = native.pcall(function()
      if holder then change.stop(state.members[holder], start) end
      clusters.wait_held_by(state, name, { address = address, steady = 0, every = held.every,
        timeout = takeover_timeout(result, name, options) })
      if holder then change.start(state.members[holder], start) end
    end)
    if not ok then
      if not holder or native.is_plan() then error(failure, 0) end
      cluster_change.fail_with(failure, cluster_change.start_again(state, { holder }, start))
    end
  end
  -- The stop has moved the further addresses too, and a host that has started may not hear the holder.
  holders.require_one(state, result, options.timeout)
  return clusters.wait_held_by(state, name, held)
end

cluster.method { "switch",
  params = {
    { "name", "string", "the target host, by its name in the cluster" },
    { "options", "SwitchOptions?", "address and timeout" },
  },
  returns = "ClusterStatus",
  effect = "change",
  repeatable = true,
  touches = "hosts",
  waits = true,
  raises = { "keepalived.conf", "keepalived.would_return", "keepalived.never_takes_over", "keepalived.not_ready",
    "keepalived.unknown", "keepalived.split_brain", "keepalived.address_lost", "wait.timeout" },
  doc = "Move the virtual address to another host: keepalived is stopped on the holder, and started again. It returns "
    .. "when each address has one holder",
  run = switch,
}
