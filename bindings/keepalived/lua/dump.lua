-- The daemon's own state: keepalived.data (SIGUSR1) and keepalived.stats (SIGUSR2), as 1.2.20 to 2.4 write them.
local addresses = (...).internal("keepalived/addresses")

local dump = {}

local STATES = { MASTER = "primary", BACKUP = "backup", FAULT = "fault", INIT = "starting" }

-- Lines of a script. Up to 1.3 they stand inside of its instance.
local SCRIPT = {
  ["Init state"] = function(script, value) script.is_new = value == "INIT" end,
  Command = function(script, value) script.command = value end,
  Weight = function(script, value) script.weight = tonumber(value:match("^%-?%d+")) end,
  Status = function(script, value)
    if script.is_new then return end
    if value:find("GOOD", 1, true) then script.passing = true end
    if value:find("BAD", 1, true) or value:find("FAILED", 1, true) then script.passing = false end
  end,
}

local function new_instance(name)
  return { name = name, state = "unknown", addresses = {}, tracked = {} }
end

-- Lines "   Priority = 100" of an instance.
local INSTANCE = {
  State = function(instance, value) instance.state = STATES[value] or "unknown" end,
  ["VRRP Version"] = function(instance, value) instance.version = tonumber(value) end,
  -- With use_vmac "vrrp.51, vmac on eth0, xmit base i/f": the file names the second one.
  Interface = function(instance, value)
    instance.interface = value:match("^%S+, %l+ on ([^,%s]+)") or value:match("^[^,%s]+")
  end,
  ["Listening device"] = function(instance, value) instance.interface = value end,
  ["Virtual Router ID"] = function(instance, value) instance.vrid = tonumber(value) end,
  Priority = function(instance, value) instance.priority = tonumber(value) end,
  ["Effective priority"] = function(instance, value) instance.effective_priority = tonumber(value) end,
  Preempt = function(instance, value) instance.preempt = value == "enabled" end,
  ["Last transition"] = function(instance, value) instance.since = tonumber(value:match("^[%d.]+")) end,
  ["Master router"] = function(instance, value) instance.heard_from = value:match("^%S+") end,
  ["Master priority"] = function(instance, value) instance.heard_priority = tonumber(value) end,
  ["Advert interval"] = function(instance, value)
    local number, unit = value:match("^(%d+) (%S+)")
    instance.advert_every = number and tonumber(number) / (unit == "milli-sec" and 1000 or 1)
  end,
}

local function read_address(instance, line, excluded)
  local address, rest = line:match("^(%S+)(.*)$")
  table.insert(instance.addresses, { address = addresses.normal(address), interface = rest:match(" dev ([^%s@]+)"),
    excluded = excluded or false })
end

-- Lines "     ..." below a heading of an instance.
local ITEMS = {
  ["Virtual IP"] = read_address,
  ["Virtual IP Excluded"] = function(instance, line) read_address(instance, line, true) end,
  ["Tracked scripts"] = function(instance, line)
    local name, weight = line:match("^([^%s,]+),? weight (%-?%d+)")
    if name then table.insert(instance.tracked, { name = name, weight = tonumber(weight) }) end
  end,
}

local function read_line(state, line)
  local indent, text = line:match("^( *)(.-)%s*$")
  if text:find("^%-%-%-%-%-%-<") then
    state.instance, state.script, state.heading = nil, nil, nil
    return
  end
  local instance_name, script_name = text:match("^VRRP Instance = (.*)$"), text:match("^VRRP Script = (.*)$")
  if instance_name then
    state.instance, state.script, state.heading = new_instance(instance_name), nil, nil
    table.insert(state.instances, state.instance)
    return
  elseif script_name then
    state.script = script_name
    state.scripts[script_name] = state.scripts[script_name] or {}
    if state.instance then table.insert(state.instance.tracked, { name = script_name }) end
    return
  end
  if #indent >= 5 then
    local item = state.instance and ITEMS[state.heading]
    if item then item(state.instance, text) end
    return
  end
  local own_weight = text:match("^Interface weight (%-?%d+)$")  -- up to 1.3
  if own_weight and state.instance then
    state.instance.tracked[#state.instance.tracked].weight = tonumber(own_weight)
  end
  -- Up to 1.3 nothing says which interface is below that of use_vmac.
  if state.instance and text:find("^Using VRRP VMAC") then state.instance.interface = nil end
  local key, value = text:match("^(.-) = (.*)$")
  state.heading = (key or text):match("^(.-)%s*%(?%d*%)?%s*:?$")
  if not key then return end
  if state.script and SCRIPT[key] then
    SCRIPT[key](state.scripts[state.script], value)
  elseif state.instance and INSTANCE[key] then
    INSTANCE[key](state.instance, value)
  end
end

--- The instances in keepalived.data, by name and in order. Their scripts have `passing`: nil where it is unknown.
function dump.instances(text)
  local state = { instances = {}, scripts = {} }
  for line in text:gmatch("[^\n]+") do read_line(state, line) end
  for _, instance in ipairs(state.instances) do
    instance.scripts = {}
    for i, tracked in ipairs(instance.tracked) do
      local script = state.scripts[tracked.name] or {}
      instance.scripts[i] = { name = tracked.name, weight = tracked.weight or script.weight, passing = script.passing }
    end
    instance.tracked = nil
  end
  return state.instances
end

--- The commands of the scripts in keepalived.data by name, as the daemon prints them.
function dump.commands(text)
  local state, commands = { instances = {}, scripts = {} }, {}
  for line in text:gmatch("[^\n]+") do read_line(state, line) end
  for name, script in pairs(state.scripts) do commands[name] = script.command end
  return commands
end

--- The global settings in keepalived.data: "Network namespace" -> "(default)".
function dump.globals(text)
  local settings = {}
  local head = text:match("^(.-)%-%-%-%-%-%-< VRRP") or ""
  for key, value in head:gmatch("\n (%S[^=\n]-) = ([^\n]*)") do settings[key] = value end
  return settings
end

-- Section and line of keepalived.stats -> the field of InstanceCounters.
local COUNTERS = {
  ["Advertisements/Received"] = "adverts_received", ["Advertisements/Sent"] = "adverts_sent",
  ["/Became master"] = "became_primary", ["/Released master"] = "released",
  ["Packet Errors/Length"] = "length_errors", ["Packet Errors/TTL"] = "ttl_errors",
  ["Packet Errors/Invalid Type"] = "type_errors", ["Packet Errors/Advertisement Interval"] = "interval_errors",
  ["Packet Errors/Address List"] = "address_errors",
  ["Authentication Errors/Invalid Type"] = "auth_errors", ["Authentication Errors/Type Mismatch"] = "auth_errors",
  ["Authentication Errors/Failure"] = "auth_errors",
}

--- The counters in keepalived.stats, one record for each instance.
function dump.counters(text)
  local list, current, section = {}, nil, ""
  for line in text:gmatch("[^\n]+") do
    local name = line:match("^VRRP Instance: (.*)$")
    local indent, key, value = line:match("^( +)(.-): *(%d*)%s*$")
    if name then
      current, section = { name = name }, ""
      for _, field in pairs(COUNTERS) do current[field] = 0 end
      list[#list + 1] = current
    elseif current and key and value == "" then
      section = key
    elseif current and key then
      local field = COUNTERS[(#indent > 2 and section or "") .. "/" .. key]
      if field then current[field] = current[field] + tonumber(value) end
    end
  end
  return list
end

return dump
