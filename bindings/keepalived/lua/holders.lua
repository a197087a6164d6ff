-- The check after a change of several hosts: each virtual address has one holder, and keeps it.
local native = ...

local clusters = native.internal("keepalived/cluster")
local look = native.internal("keepalived/look")
local status = native.internal("keepalived/status")

local holders = {}

--- Seconds after which a host that hears no adverts has taken the address: three intervals, the skew time of less than
--- one more, and a second for the kernel.
---@param result table a ClusterStatus
---@return number
function holders.takeover_time(result)
  local interval = 0
  for _, member in ipairs(result.members) do
    for _, instance in ipairs(member.status and member.status.instances or {}) do
      interval = math.max(interval, instance.advert_every or 1)
    end
  end
  return 4 * interval + 1
end

--- The instances of running daemons that have the address, and their states in words.
---@param result table a ClusterStatus
---@param address string
---@return table[] instances
---@return string states
local function candidates(result, address)
  local instances, words = {}, {}
  for _, member in ipairs(result.members) do
    for _, instance in ipairs(member.status and member.status.running and member.status.instances or {}) do
      for _, entry in ipairs(instance.addresses) do
        if entry.address == address then
          instances[#instances + 1] = instance
          words[#words + 1] = ("%s is %s%s"):format(member.name, instance.state,
            instance.state == "fault" and " (" .. status.why_fault(instance) .. ")" or "")
        end
      end
    end
  end
  return instances, #words > 0 and table.concat(words, ", ") or "no running keepalived has it"
end

---@class KeepalivedFlaw
---@field code string
---@field text string
---@field detail table?
---@field may_pass boolean? it may end by itself, however long it has lasted

--- An address with several holders, or without one though it had one or is new.
---@param before table the ClusterStatus before the change
---@param now table
---@return KeepalivedFlaw?
local function flaw_of_addresses(before, now)
  local was_unserved = {}
  for _, entry in ipairs(before.addresses) do was_unserved[entry.address] = #entry.holders == 0 end
  for _, entry in ipairs(now.addresses) do
    if #entry.holders > 1 then
      return { code = "split_brain", detail = entry,
        text = ("%s is on %s at the same time"):format(entry.address, table.concat(entry.holders, " and ")) }
    end
    local instances, states = candidates(now, entry.address)
    local is_needed = was_unserved[entry.address] == false or was_unserved[entry.address] == nil and #instances > 0
    if #entry.holders == 0 and is_needed then
      local may_pass = false
      for _, instance in ipairs(instances) do
        may_pass = may_pass or instance.state ~= "fault" and instance.state ~= "primary"
      end
      return { code = "address_lost", may_pass = may_pass, text = ("no host has %s: %s"):format(entry.address, states) }
    end
  end
end

--- A host that does not answer, or that could take over before and cannot now.
---@param before table
---@param now table
---@return KeepalivedFlaw?
local function flaw_of_members(before, now)
  for i, member in ipairs(now.members) do
    if not member.status then
      return { code = "unknown", may_pass = true,
        text = ("%s cannot be queried, and may have the address: %s"):format(member.name, member.error.message) }
    end
    local earlier = before.members[i].status
    local instance = earlier.running and status.new_fault(earlier, member.status)
    if instance then
      return { code = "address_lost",
        text = ("%s: %s is in FAULT now: %s"):format(member.name, instance.name, status.why_fault(instance)) }
    end
  end
end

--- Waits until the addresses have had one holder each for the takeover time. Raises keepalived.split_brain or
--- keepalived.address_lost when a flaw has lasted as long, and for any flaw at the timeout. Does nothing in a plan.
---@param state table the cluster
---@param before table the ClusterStatus before the change, in which all hosts answered
---@param timeout number seconds
function holders.require_one(state, before, timeout)
  if native.is_plan() then return end
  local give_up = native.now() + timeout
  local flaw, text, since
  -- No deadline around the looks: each has its own timeout, and one that is cut off would decide nothing.
  while true do
    local began = native.now()
    local now = clusters.status(state, {})
    flaw = flaw_of_addresses(before, now) or flaw_of_members(before, now)
    if not since or text ~= (flaw and flaw.text) then since, text = native.now(), flaw and flaw.text end
    local steady = holders.takeover_time(now)
    local has_lasted = began - since >= steady
    if not flaw and has_lasted then return end
    if flaw and (has_lasted and not flaw.may_pass or began >= give_up + steady) then
      look.fail(state.target, flaw.code, flaw.text, { detail = flaw.detail, maybe_applied = true })
    end
    native.sleep(0.2)
  end
end

return holders
