-- The value of a host's variable: its ssh handle, with the fields mysql, docker, zk and keepalived.
local native = ...

local hosts = native.internal("prompt/hosts")
local selection = native.internal("inventory/selection")
local text = native.internal("front/text")

local variables = {}

--- The names of the hosts, by their values.
---@type table<any, string?>
variables.name_of = native.internal("inventory/host_group").name_of

--- A table that connects to a service of the host on first use, and gets other fields from `other`.
---@param host prompt.Host
---@param other fun(name: any): any
---@return table
local function fields_of(host, other)
  return setmetatable({}, { __index = function(_, name)
    if not hosts.SERVICES[name] then return other(name) end
    local handle = native.internal("prompt/services").connect(host, name)
    native.internal("prompt/access").tell()
    return handle
  end })
end

--- It stays a handle, so that it works wherever a function takes a host. Only this handle gets the fields.
---@param host prompt.Host
---@param handle any
---@return any
local function with_services(host, handle)
  local shared, own = native.get_metatable(handle), {}
  for key, value in next, shared do own[key] = value end
  own.__index = fields_of(host, function(name) return shared.__index[name] end)
  native.set_metatable(handle, own)
  return handle
end

--- For this machine, and for a host whose ssh settings are unusable: its database may still be reachable.
---@param host prompt.Host
---@return table
local function without_ssh(host)
  local value = {}
  local fields = fields_of(host, function(name)
    local fn = hosts.place(host)[name]
    return function(first, ...)
      if rawequal(first, value) then return fn(...) end
      return fn(first, ...)
    end
  end)
  return setmetatable(value, { __index = fields, __tostring = function() return "<host " .. host.name .. ">" end })
end

---@param name string
---@return any
local function value_of(name)
  if name:find("^@") then
    local group = native.globals.require("ssh").hosts(name)
    for member, handle in pairs(group.by_name) do variables.name_of[handle] = member end
    return group
  end
  local entry = selection.find(name)
  if not entry and name ~= "local" and native.chosen_inventory() then
    local known = text.map(native.internal("inventory/chosen").outline(), function(host) return host.name end)
    text.fail("usage.argument", 'the inventory has no host "%s"%s', name, native.nearest(name, known))
  end
  local host = entry and hosts.of(entry) or hosts.select(name)[1]
  local connects, place = native.pcall(hosts.place, host)
  if not connects and native.is_stop(place) then error(place, 0) end
  local value = connects and not host.is_local and with_services(host, place) or without_ssh(host)
  variables.name_of[value] = name
  return value
end

local known = {}

--- The variable `host`: host["web-1.example"], host["@mysql"].
variables.all = setmetatable({}, {
  __index = function(_, name)
    known[name] = known[name] or value_of(tostring(name))
    return known[name]
  end,
  __tostring = function() return 'the hosts of the inventory: host["NAME"] is one of them, host["@NAME"] a group' end,
})

return variables
