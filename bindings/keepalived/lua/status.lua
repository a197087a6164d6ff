-- NodeStatus: what one look says of keepalived on a host, from the kernel, the daemon and its configuration.
local native = ...

local addresses = native.internal("keepalived/addresses")
local dump = native.internal("keepalived/dump")
local look = native.internal("keepalived/look")
local reading = native.internal("keepalived/reading")
local waiting = native.internal("waiting")

local status = {}

--- Adds a Problem; the text is made like that of string.format.
function status.add(problems, severity, code, text, ...)
  problems[#problems + 1] = { code = code, severity = severity, text = text:format(...), members = {} }
end

local function as_instance(conf)
  local instance = { name = conf.name, vrid = conf.vrid, interface = conf.interface,
    version = conf.version, priority = conf.priority,
    preempt = conf.preempt, advert_every = conf.advert_every, state = "unknown", addresses = {}, scripts = {} }
  for i, entry in ipairs(conf.addresses or {}) do
    instance.addresses[i] = { address = addresses.normal(entry.address), interface = entry.interface,
      excluded = entry.excluded == true }
  end
  for i, script in ipairs(conf.scripts or {}) do
    instance.scripts[i] = { name = script.name, weight = script.weight }
  end
  return instance
end

-- Why the file, or one that it includes, was not read: an error. nil: all of it was.
local function unread(node, seen)
  local path = seen.unreadable[1]
  if not seen.missing and not path then return nil end
  return native.new_error("keepalived.conf_missing", ("%s: %s %s"):format(node.target, path or seen.file,
    path and "cannot be read by this login; use the option as_user = \"root\"" or "does not exist"),
    { target = node.target })
end

--- The text of the file that the look read. Raises keepalived.conf_missing.
function status.text_of(node, seen)
  local failure = unread(node, seen)
  if failure then error(failure, 0) end
  return seen.files[seen.file]
end

--- The Configuration of the file that the look read; nil and the error where there is none.
function status.configuration(node, seen)
  local failure = unread(node, seen)
  if failure then return nil, failure end
  local ok, conf = native.pcall(reading.of, seen)
  if ok then return conf end
  if not native.is_error(conf) then error(conf, 0) end
  return nil, conf
end

-- The running instances, else those of the file.
local function instances_of(seen, conf)
  if seen.data then return dump.instances(seen.data) end
  local list = {}
  for i, instance in ipairs(conf and conf.instances or {}) do list[i] = as_instance(instance) end
  return list
end

-- Marks each address that the kernel has and that serves. Returns the number of those in `instance`.
local function mark_present(instance, kernel)
  local count = 0
  for _, entry in ipairs(instance.addresses) do
    local known = kernel[entry.address]
    entry.present = known ~= nil and not known.flaw
    entry.interface = known and known.interface or entry.interface
    if entry.present then count = count + 1 end
  end
  return count
end

--- The InstanceStatus list of a look; empty without the daemon's data.
function status.running_instances(seen)
  local instances = instances_of(seen)
  for _, instance in ipairs(instances) do mark_present(instance, seen.addresses) end
  return instances
end

--- The addresses that keepalived could have on this host: of the running instances and of the file, in order.
function status.virtual_addresses(instances, conf)
  local list, known = {}, {}
  local function add(address)
    address = addresses.normal(address)
    if not known[address] then list[#list + 1] = address end
    known[address] = true
  end
  for _, instance in ipairs(instances) do
    for _, entry in ipairs(instance.addresses) do add(entry.address) end
  end
  for _, instance in ipairs(conf and conf.instances or {}) do
    for _, entry in ipairs(instance.addresses or {}) do add(entry.address) end
  end
  return list
end

-- True where the kernel and the daemon differ, as they do for a moment in each change.
local function is_changing(instances)
  for _, instance in ipairs(instances) do
    local present = instance.present_count
    if instance.state == "starting" then return true end
    if instance.state == "primary" and present < #instance.addresses then return true end
    if (instance.state == "backup" or instance.state == "fault") and present > 0 then return true end
  end
  return false
end

--- True where the signal for the daemon's state would end the daemon.
function status.is_too_old(seen)
  return seen.version ~= nil and look.version_number(seen.version) < 10220
end

-- The first version that skips files with an execute bit.
local FIRST_TO_SKIP = 10301

--- The files that keepalived would skip, as they have an execute bit.
function status.skipped(seen)
  return seen.version and look.version_number(seen.version) < FIRST_TO_SKIP and {} or seen.executable
end

--- Why the daemon did not say more.
function status.why_no_details(seen)
  if not seen.is_root then return "only root may query the daemon; use the option as_user = \"root\"" end
  if not seen.version then return "its version is unknown, and up to 1.2.19 the query would kill the daemon" end
  if status.is_too_old(seen) then
    return "version " .. seen.version .. " cannot be queried: the query would kill the daemon"
  end
  return "it did not write keepalived.data into its folder for temporary files within 3s"
end

--- True where the first process of keepalived runs, and the one for the instances has ended.
function status.has_vrrp_ended(seen, conf)
  return seen.has_no_vrrp and not seen.data and conf ~= nil and #conf.instances > 0
end

local function find_stale(result, node, has_ended)
  for _, address in ipairs(result.addresses) do
    local owner
    for _, instance in ipairs(result.instances) do
      for _, entry in ipairs(instance.addresses) do
        if entry.address == address then owner = instance end
      end
    end
    if not result.running then
      result.stale[#result.stale + 1] = address
      status.add(result.problems, "error", "stale_address", "%s: the kernel still has %s, and keepalived does not run: "
        .. "another host takes the address as well. Start keepalived there, or delete the address", node.target,
        address)
    elseif has_ended then
      result.stale[#result.stale + 1] = address
      status.add(result.problems, "error", "stale_address", "%s: the kernel still has %s, and no VRRP process runs: "
        .. "another host takes the address as well. Restart keepalived there", node.target, address)
    elseif owner and (owner.state == "backup" or owner.state == "fault") then
      result.stale[#result.stale + 1] = address
      status.add(result.problems, "error", "stale_address", "%s: the kernel still has %s, and keepalived is %s in %s. "
        .. "Restart keepalived there", node.target, address, owner.state, owner.name)
    end
  end
end

local function find_missing(result, node)
  for _, instance in ipairs(result.instances) do
    for _, entry in ipairs(instance.state == "primary" and instance.addresses or {}) do
      if not entry.present then
        status.add(result.problems, "error", "address_missing", "%s: keepalived is primary in %s, and the kernel does "
          .. "not serve %s: something else removed the address, such as a network manager. Restart keepalived there",
          node.target, instance.name, entry.address)
      end
    end
  end
end

--- Why an instance is in FAULT, as far as its status shows.
function status.why_fault(instance)
  for _, script in ipairs(instance.scripts) do
    if script.passing == false and (script.weight or 0) == 0 then return ("the script %s fails"):format(script.name) end
  end
  return "check its interfaces, `unicast_src_ip` and the log of keepalived"
end

--- The first instance of the NodeStatus `now` that is in FAULT, and was not in `before`.
function status.new_fault(before, now)
  local was_faulty = {}
  for _, instance in ipairs(before.instances) do was_faulty[instance.name] = instance.state == "fault" end
  for _, instance in ipairs(now.instances) do
    if instance.state == "fault" and not was_faulty[instance.name] then return instance end
  end
end

local function find_faults(result, node)
  for _, instance in ipairs(result.instances) do
    if instance.state == "fault" then
      status.add(result.problems, "warning", "fault", "%s: %s is in FAULT, so this host cannot take its addresses: %s",
        node.target, instance.name, status.why_fault(instance))
    end
  end
end

-- What keeps the daemon from what its file says.
local function find_not_done(result, seen, conf, node)
  if not result.running and not seen.missing then
    status.add(result.problems, "error", "not_running", "%s: keepalived does not run, though there is %s. Start it",
      node.target, seen.file)
  end
  for _, path in ipairs(status.skipped(seen)) do
    status.add(result.problems, "error", "conf_skipped", "%s: %s has an execute bit, so keepalived skips it when it "
      .. "reads its configuration, and releases its addresses. Remove the bit: chmod a-x %s", node.target, path,
      path)
  end
  local running = {}
  for _, instance in ipairs(result.instances) do running[instance.name] = true end
  for _, instance in ipairs(seen.data and conf and conf.instances or {}) do
    if not running[instance.name] then
      status.add(result.problems, "error", "instance_missing", "%s: %s has the instance %s, and the running keepalived "
        .. "does not. Reload it; if that changes nothing, its log says why", node.target, instance.file or seen.file,
        instance.name)
    end
  end
end

local function has_problem(problems, code)
  for _, problem in ipairs(problems) do
    if problem.code == code then return true end
  end
  return false
end

-- Scripts that the file tracks and the running instance does not.
local function find_untracked(result, conf, node)
  local running = {}
  for _, instance in ipairs(result.instances) do
    running[instance.name] = {}
    for _, script in ipairs(instance.scripts) do running[instance.name][script.name] = true end
  end
  for _, instance in ipairs(conf.instances) do
    for _, script in ipairs(running[instance.name] and instance.scripts or {}) do
      if not running[instance.name][script.name] then
        status.add(result.problems, "error", "not_tracked", "%s: %s does not track the script %s, though the file says "
          .. "so. Reload keepalived; if that changes nothing, check that the script and its user exist", node.target,
          instance.name, script.name)
      end
    end
  end
end

local function find_problems(result, seen, conf, failure, node, details)
  if failure then status.add(result.problems, "error", "conf", "%s", failure.message) end
  local has_ended = status.has_vrrp_ended(seen, conf)
  if has_ended then
    status.add(result.problems, "error", "vrrp_ended", "%s: keepalived runs without its VRRP process, so it moves no "
      .. "address. Its log says why that process ended; then restart keepalived", node.target)
  elseif details and result.running and not seen.data then
    status.add(result.problems, "warning", "no_details", "%s: the daemon's own state is unknown: %s", node.target,
      status.why_no_details(seen))
  end
  find_not_done(result, seen, conf, node)
  find_stale(result, node, has_ended)
  find_faults(result, node)
  if seen.data then find_missing(result, node) end
  for _, problem in ipairs(conf and conf.problems or {}) do
    if problem.severity ~= "note" then result.problems[#result.problems + 1] = problem end
  end
  -- The reader names the line, where the text alone is the reason.
  if seen.data and conf and not has_problem(result.problems, "not_tracked") then
    find_untracked(result, conf, node)
  end
end

-- One look. Returns the look, the Configuration, why there is none, and the instances.
local function look_once(node, details)
  local seen = look.at(node, details and "conf data" or "conf")
  if not seen.installed then
    look.fail(node.target, "not_installed", node.target .. ": there is no program keepalived, and no such process")
  end
  local conf, failure = status.configuration(node, seen)
  local instances = instances_of(seen, conf)
  for _, instance in ipairs(instances) do instance.present_count = mark_present(instance, seen.addresses) end
  return seen, conf, failure, instances
end

-- At most this long, and at least one advert interval, a change may take until the kernel and the daemon agree.
local LONGEST_CHANGE = 5

local function settled(node, details)
  local seen, conf, failure, instances = look_once(node, details)
  if not seen.data or not is_changing(instances) then return seen, conf, failure, instances end
  local interval = 1
  for _, instance in ipairs(instances) do interval = math.max(interval, instance.advert_every or 0) end
  local agree = waiting.until_true(math.min(interval, LONGEST_CHANGE), 0.1, function()
    seen, conf, failure, instances = look_once(node, details)
    return not seen.data or not is_changing(instances)
  end)
  if agree then return seen, conf, failure, instances end
  -- The wait may have ended in the middle of a look, and only one that begins now says that they still differ.
  return look_once(node, details)
end

--- Returns the NodeStatus; and for the comparison of hosts the look, the Configuration and the counters.
function status.of(node, details)
  local seen, conf, failure, instances = settled(node, details)
  local result = { running = seen.pid ~= nil, pid = seen.pid, version = seen.version, instances = instances,
    addresses = {}, stale = {}, problems = {} }
  for _, address in ipairs(status.virtual_addresses(instances, conf)) do
    local known = seen.addresses[address]
    if known and not known.flaw then table.insert(result.addresses, address) end
  end
  find_problems(result, seen, conf, failure, node, details)
  for _, instance in ipairs(instances) do instance.present_count = nil end
  return result, { seen = seen, conf = conf, counters = seen.stats and dump.counters(seen.stats) }
end

return status
