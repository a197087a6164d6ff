-- The checks after a reload: the daemon runs with its file, and has lost no address by it.
local native = ...

local addresses = native.internal("keepalived/addresses")
local dump = native.internal("keepalived/dump")
local look = native.internal("keepalived/look")
local status = native.internal("keepalived/status")
local waiting = native.internal("waiting")

local applied = {}

---@param names string[]
---@return string
local function listed(names)
  table.sort(names)
  return #names > 0 and table.concat(names, ", ") or "none"
end

---@param instance table
---@return string
local function addresses_of(instance)
  local list = {}
  for i, entry in ipairs(instance.addresses) do list[i] = addresses.normal(entry.address) end
  return listed(list)
end

--- The scripts of the file's instance, and those of the running one. Entries that the reader reports as ignored are
--- left out of both: the test before the reload has named them.
---@param wanted table
---@param running table
---@param conf table
---@return string in_file
---@return string running
local function scripts_of(wanted, running, conf)
  local is_ignored, in_file, now = {}, {}, {}
  for _, script in ipairs(wanted.scripts) do
    for _, problem in ipairs(conf.problems) do
      local ignores = problem.code == "not_tracked" or problem.code == "ignored_entry"
      if ignores and problem.line == script.line and problem.file == wanted.file then is_ignored[script.name] = true end
    end
    if not is_ignored[script.name] then in_file[#in_file + 1] = script.name end
  end
  for _, script in ipairs(running.scripts) do
    if not is_ignored[script.name] then now[#now + 1] = script.name end
  end
  return listed(in_file), listed(now)
end

--- Settings that a reload may drop without a word: {name in the file, the file's value, the running value}.
---@param wanted table
---@param running table
---@param conf table
---@return table[]
local function settings_of(wanted, running, conf)
  -- With `state MASTER` it has no effect, and versions below 2.0 show it all the same.
  local is_nopreempt = nil
  if wanted.initial ~= "primary" then is_nopreempt = wanted.preempt == false end
  return {
    { "priority", wanted.priority, running.priority },
    { "virtual_router_id", wanted.vrid, running.vrid },
    { "interface", wanted.interface, running.interface },
    { "nopreempt", is_nopreempt, running.preempt == false },
    { "advert_int", wanted.advert_every, running.advert_every },
    { "virtual_ipaddress", addresses_of(wanted), addresses_of(running) },
    { "track_script", scripts_of(wanted, running, conf) },
  }
end

--- The first difference between the running instances and the file, a NotApplied; nil: there is none.
---@param instances table[]
---@param conf table
---@return table?
function applied.difference(instances, conf)
  local by_name = {}
  for _, instance in ipairs(instances) do by_name[instance.name] = instance end
  for _, wanted in ipairs(conf.instances) do
    local running = by_name[wanted.name]
    if not running then
      return { instance = wanted.name, setting = "vrrp_instance", wanted = "configured", running = "not there" }
    end
    for _, setting in ipairs(settings_of(wanted, running, conf)) do
      local name, in_file, now = setting[1], setting[2], setting[3]
      if in_file ~= nil and now ~= nil and in_file ~= now then
        return { instance = wanted.name, setting = name, wanted = tostring(in_file), running = tostring(now) }
      end
    end
    by_name[wanted.name] = nil
  end
  local left = next(by_name)
  if left then return { instance = left, setting = "vrrp_instance", wanted = "not there", running = "configured" } end
end

--- One look with details. Raises if the reload has ended the daemon.
---@param state table the node
---@return table status
---@return table more
local function look_alive(state)
  local result, more = status.of(state, true)
  if result.running and not status.has_vrrp_ended(more.seen, more.conf) then return result, more end
  return look.fail(state.target, "not_running", state.target .. ": the reload terminated keepalived"
    .. (result.running and "'s VRRP process" or "")
    .. (#result.addresses > 0 and ", and the kernel still has " .. table.concat(result.addresses, ", ") or ""),
    { maybe_applied = true })
end

--- Waits until the daemon runs with the file; returns the NodeStatus.
---@param state table
---@param timeout number
---@return table status
---@return table more
local function wait_applied(state, timeout)
  local result, more, left
  local function is_applied()
    result, more = look_alive(state)
    left = more.conf and more.seen.data and applied.difference(result.instances, more.conf)
    return more.conf ~= nil and more.seen.data ~= nil and not left
  end
  -- The wait may have ended in the middle of a look; the last one tells what is wrong.
  if waiting.until_true(timeout, 0.2, is_applied) or is_applied() then return result, more end
  if not left then
    look.fail(state.target, "no_answer",
      ("%s: keepalived got the reload signal, but its active configuration is unknown: %s")
      :format(state.target, status.why_no_details(more.seen)), { maybe_applied = true })
  end
  return look.fail(state.target, "not_applied",
    ("%s: keepalived has not applied the file within %s after the reload: %s of %s is still %s, not %s"):format(
      state.target, native.duration_text(timeout), left.setting, left.instance, left.running, left.wanted),
    { detail = left })
end

--- A command without the folder of its program and without quotes: the daemon resolves the one and adds the others.
---@param command string
---@return string
local function essence(command) return (command:gsub("^%S*/", ""):gsub("[%s'\"\\]", "")) end

--- Seconds until a script that the daemon did not track before can have put an instance into FAULT; 0: there is none.
---@param seen table the look before the reload
---@param conf table? the new Configuration
---@return number
local function script_time_of(seen, conf)
  local commands, is_known, longest = seen.data and dump.commands(seen.data) or {}, {}, 0
  for _, instance in ipairs(seen.data and dump.instances(seen.data) or {}) do
    for _, script in ipairs(instance.scripts) do is_known[script.name] = script.weight == 0 end
  end
  local is_decisive = {}
  for _, instance in ipairs(conf and conf.instances or {}) do
    for _, script in ipairs(instance.scripts) do
      if script.weight == 0 then is_decisive[script.name] = true end
    end
  end
  for _, script in ipairs(conf and conf.scripts or {}) do
    local is_same = is_known[script.name]
      and essence(commands[script.name] or "") == essence(table.concat(script.command, " "))
    if is_decisive[script.name] and not is_same then
      longest = math.max(longest, script.fall * math.max(script.interval, script.timeout or 0) + 1)
    end
  end
  return longest
end

--- What the reload cost: an instance that is newly in FAULT, or an address that a primary lacks.
---@param before table
---@param now table
---@return string?
local function loss_of(before, now)
  local faulty = status.new_fault(before, now)
  if faulty then return ("%s is in FAULT: %s"):format(faulty.name, status.why_fault(faulty)) end
  local was_missing = {}
  for _, instance in ipairs(before.instances) do
    for _, entry in ipairs(instance.state == "primary" and instance.addresses or {}) do
      was_missing[entry.address] = not entry.present
    end
  end
  for _, instance in ipairs(now.instances) do
    for _, entry in ipairs(instance.state == "primary" and instance.addresses or {}) do
      if not entry.present and not was_missing[entry.address] then
        return ("%s is primary, and the kernel does not serve %s: restart keepalived"):format(instance.name,
          entry.address)
      end
    end
  end
end

--- Raises if the kernel keeps an address that the file no longer has: nothing would ever move or delete it.
---@param state table
---@param before table
---@param now table
---@param more table
local function require_removed(state, before, now, more)
  local is_virtual = {}
  for _, address in ipairs(status.virtual_addresses(now.instances, more.conf)) do is_virtual[address] = true end
  for _, instance in ipairs(before.instances) do
    for _, entry in ipairs(instance.addresses) do
      local is_left = entry.present and not is_virtual[entry.address] and instance.priority ~= 255
        and more.seen.addresses[entry.address] and look.at(state).addresses[entry.address]
      if is_left then
        look.fail(state.target, "not_applied", ("%s: after the reload the kernel still has %s, which is no longer in "
          .. "the file; delete it with `ip address delete`"):format(state.target, entry.address), { detail = {
          instance = instance.name, setting = "virtual_ipaddress", wanted = "not there", running = entry.address } })
      end
    end
  end
end

--- Seconds for which a daemon is watched that cannot be asked, and for which a loss may be part of the change.
local WATCHED = 1

--- Waits until the daemon runs with its file, and until new scripts have had their effect. Returns the NodeStatus.
---@param state table the node
---@param seen table the look before the reload, with the daemon's data
---@param timeout number
---@return table
function applied.wait(state, seen, timeout)
  if status.is_too_old(seen) then
    -- A file that it does not take ends it at once. The NodeStatus has a problem that says what is unknown.
    waiting.until_true(WATCHED, 0.2, function() return not look_alive(state) end)
    return (look_alive(state))
  end
  local before = { instances = status.running_instances(seen) }
  local result, more = wait_applied(state, timeout)
  local script_time = math.min(script_time_of(seen, more.conf), timeout)
  if script_time > 0 or loss_of(before, result) then
    -- A script without a result yet also means FAULT, so only the state at the end counts.
    native.sleep(math.max(script_time, WATCHED))
    result, more = look_alive(state)
  end
  local loss = loss_of(before, result)
  if loss then
    look.fail(state.target, "address_lost", state.target .. ": after the reload " .. loss, { maybe_applied = true })
  end
  require_removed(state, before, result, more)
  return result
end

return applied
