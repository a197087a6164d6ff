-- opshost preflight: checks the needs of a procedure before it runs. Each check is {what, fine, seen}.
local native = ...

local definitions = native.internal("process/definitions")
local inventory_host = native.internal("inventory/connect_options")
local text = native.internal("front/text")

local raw_pcall, raw_error = native.pcall, error

-- Maximum difference of clocks in seconds. With more, logs of several hosts cannot be sorted by time. A smaller limit
-- is not possible, because `date` is only exact to the second on every system.
local CLOCK_LIMIT = 2
local HOST_TIMEOUT = "30s"
local PARALLEL = 50

local function problem_of(failure)
  if native.is_stop(failure) then raw_error(failure, 0) end
  return native.to_error(failure).message
end

--- Runs one check. look() returns the observed state, and false if it is not fine; an error also fails the check.
local function check(what, look)
  local returned, seen, fine = raw_pcall(look)
  if not returned then return { what = what, fine = false, seen = problem_of(seen) } end
  return { what = what, fine = fine ~= false, seen = seen }
end

local function module_checks(definition)
  local checks = {}
  for _, name in ipairs(text.keys(definition.uses)) do
    checks[#checks + 1] = check("module " .. name, function()
      native.globals.require(name)
      return "there"
    end)
  end
  return checks
end

-- Hosts -------------------------------------------------------------------------------------------------------------

-- The hosts in the parameters, each once.
local function named_hosts(definition, p)
  return text.unique(text.map(definitions.hosts(definition, p), function(host) return host.name end))
end

--- The selected hosts of the inventory, then other hosts in the parameters; and failed checks for names that are not in
--- the inventory.
local function hosts_of(definition, p)
  local path = native.chosen_inventory()
  if not path then return named_hosts(definition, p), {} end
  local hosts, checks, listed = {}, {}, {}
  for _, host in ipairs(native.internal("inventory/chosen").hosts()) do
    hosts[#hosts + 1], listed[host.name] = host, true
  end
  checks[1] = { what = "inventory " .. path, fine = true, seen = #hosts == 1 and "1 host" or #hosts .. " hosts" }
  local whole = native.internal("inventory/chosen").whole()
  for _, name in ipairs(named_hosts(definition, p)) do
    local found, host = true, false
    if not listed[name] then found, host = raw_pcall(whole.find_host, whole, name) end
    if not found then
      checks[#checks + 1] = { what = "host " .. name, fine = false, seen = problem_of(host) }
    elseif host then
      hosts[#hosts + 1] = host
    end
    if host == nil then
      checks[#checks + 1] = { what = "host " .. name, fine = false, seen = "it is not in the inventory " .. path }
    end
    listed[name] = true
  end
  return hosts, checks
end

-- The bindings for hosts that the procedure uses, sorted by name.
local function used_bindings(definition)
  return text.map(text.keys(inventory_host.bindings), function(name) return definition.uses[name] and name end)
end

local function goes_through_ssh(binding, host)
  local behind_ssh = inventory_host.bindings[binding].behind_ssh
  return behind_ssh ~= nil and behind_ssh(host)
end

local function is_reached_by_ssh(definition, host)
  if definition.uses.ssh then return true end
  for _, binding in ipairs(used_bindings(definition)) do
    if goes_through_ssh(binding, host) then return true end
  end
  return false
end

local function clock_seen(connection)
  local asked = native.now()
  local there = tonumber(connection:read({ "date", "+%s" }).stdout)
  local ahead, took = there - native.globals.os.time(), native.now() - asked
  if math.abs(ahead) <= CLOCK_LIMIT + took then return "within " .. CLOCK_LIMIT .. " s of this machine's" end
  return ("%d s %s this machine's; check the time service of both"):format(math.abs(ahead),
    ahead > 0 and "ahead of" or "behind"), false
end

local function connect(host)
  return native.globals.require("ssh").connect(type(host) == "table" and host or { host = host })
end

local function ssh_checks(host, name, checks)
  local connection
  local reached = check(name .. ", ssh", function()
    connection = connect(host)
    connection:read({ "true" })
    local user = native.globals.require("ssh").default_user(connection)
    return "host key and credentials accepted" .. (user and "; commands run as " .. user or "")
  end)
  checks[#checks + 1] = reached
  if reached.fine then checks[#checks + 1] = check(name .. ", clock", function() return clock_seen(connection) end) end
  if connection then connection:close() end
  return reached.fine
end

-- If the procedure also uses ssh, not every host needs such a server.
local function look_through_ssh(definition, binding, host)
  local connection = connect(host)
  local looked, seen, answers = raw_pcall(inventory_host.bindings[binding].look, host, connection)
  connection:close()
  if not looked then raw_error(seen, 0) end
  return seen, answers or definition.uses.ssh ~= nil
end

local function title(host) return "host " .. (type(host) == "table" and host.name or host) end

-- Adds each check at once, so that the results before a deadline are kept.
local function host_checks(definition, host, checks)
  local name = title(host)
  local reached = is_reached_by_ssh(definition, host) and ssh_checks(host, name, checks)
  for _, binding in ipairs(used_bindings(definition)) do
    local look, what = inventory_host.bindings[binding].look, name .. ", " .. binding
    if goes_through_ssh(binding, host) then
      if reached then
        checks[#checks + 1] = check(what, function() return look_through_ssh(definition, binding, host) end)
      end
    elseif look and type(host) == "table" and inventory_host.tells_of(host, binding) then
      checks[#checks + 1] = check(what, function() return look(host, nil, definition.uses[binding]) end)
    end
  end
  if #checks > 0 then return end
  checks[1] = { what = name, fine = true, seen = "in the parameters, but the procedure uses no binding that connects"
    .. " to it" }
end

local function all_hosts(definition, hosts)
  local ops = native.globals.require("ops")
  local function look(host)
    local checks = {}
    local in_time = check(title(host), function() ops.deadline(HOST_TIMEOUT, host_checks, definition, host, checks) end)
    if not in_time.fine then checks[#checks + 1] = in_time end
    return checks
  end
  local checks = {}
  for _, result in ipairs(ops.each(hosts, { parallel = PARALLEL }, look)) do text.append(checks, result.value) end
  return checks
end

return function(definition, p)
  local checks = module_checks(definition)
  local hosts, inventory_checks = hosts_of(definition, p)
  text.append(checks, inventory_checks)
  text.append(checks, all_hosts(definition, hosts))
  return checks
end
