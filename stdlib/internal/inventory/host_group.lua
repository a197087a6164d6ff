-- The ways to write a group of hosts, for every binding: "@web", "web1,web2", the result of ssh.hosts, or a list of
-- names, inventory hosts and ssh connections. At the prompt these are also `web` and `{ web1, web2 }`.
local native = ...

local connections = native.internal("connections")
local inventory_host = native.internal("inventory/connect_options")

---@class inventory.GroupMember
---@field name string
---@field host table|string|nil  as `connect` takes it; nil: a connection to a host outside the inventory
---@field ssh any  the connection that the script has given

local host_group = {}

--- The results of ssh.hosts, as keys.
---@type table<any, true?>
host_group.is_group = setmetatable({}, { __mode = "k" })

--- The name for each value that the prompt has made of a host.
---@type table<any, string?>
host_group.name_of = setmetatable({}, { __mode = "k" })

--- Set by the prompt and `eval`: returns other handles, by name, for the hosts whose login is denied.
---@type function
host_group.borrow = nil

--- The connections of a result of ssh.hosts. Any other value stays as it is.
---@param group any
---@return any
function host_group.as_list(group)
  if not host_group.is_group[group] then return group end
  local list = {}
  for i, name in ipairs(group.names) do list[i] = group.by_name[name] or name end
  return list
end

---@param entry any
---@return inventory.GroupMember?
local function member_of(entry)
  entry = host_group.name_of[entry] or entry
  if inventory_host.is_host(entry) then return { name = entry.name, host = entry } end
  if type(entry) == "string" then
    return not entry:find("/") and { name = entry, host = inventory_host.chosen_host(entry) } or nil
  end
  local options = connections[entry]
  if not options then return nil end
  local host = inventory_host.chosen_host(options.name)
  local is_listed = type(host) == "table" and host.address == options.host
  return { name = options.name or options.host, host = is_listed and host or nil, ssh = entry }
end

---@param group any
---@return inventory.GroupMember[]?  nil: it is no group
local function members_of(group)
  local list, members = host_group.as_list(group), {}
  if type(list) == "string" then list = native.internal("inventory/selection").names(list) end
  if type(list) ~= "table" or rawget(list, 1) == nil then return nil end
  for key in next, list do
    if type(key) ~= "number" or key > #list then return nil end
  end
  for i, entry in ipairs(native.internal("inventory/selection").expand(list)) do
    members[i] = member_of(entry)
    if not members[i] then return nil end
  end
  return members
end

--- The host of a member, for a binding that does not connect through ssh.
---@param member inventory.GroupMember
---@return table|string
function host_group.listed(member)
  return member.host or error(native.new_error("usage.argument", ("the ssh connection to %s is no host of the "
    .. "inventory; give the name or address of the server instead"):format(member.name)), 0)
end

---@param group any
---@return (table|string)[]?  nil: it is no group
function host_group.hosts(group)
  local members, hosts = members_of(group), {}
  for i, member in ipairs(members or {}) do hosts[i] = host_group.listed(member) end
  return members and hosts
end

--- host_group.hosts for a group that has connections. Any other value stays as it is.
---@param group any
---@return any
function host_group.without_handles(group)
  for _, entry in ipairs(type(group) == "table" and host_group.as_list(group) or {}) do
    if host_group.is_group[group] or connections[entry] or host_group.name_of[entry] then
      return host_group.hosts(group) or group
    end
  end
  return group
end

---@param group any
---@param connect fun(member: inventory.GroupMember): any
---@param service string|false  the field of a host's variable that replaces `connect` at the prompt
---@return table<string, any>?  by name; nil: it is no group
function host_group.connect(group, connect, service)
  local members, by_name, typed = members_of(group), {}, {}
  if not members then return nil end
  local is_typed = service and host_group.borrow and (native.frame() or 0) == 0
  inventory_host.ask_once(function()
    for _, member in ipairs(members) do
      if member.ssh and by_name[member.name] then
        error(native.new_error("usage.argument", ("two hosts of the list have the name %s; write a table with a "
          .. "name for each"):format(member.name)), 0)
      end
      by_name[member.name] = connect(member)
      local is_listed = is_typed and not member.ssh and type(member.host) == "table"
      typed[#typed + 1] = is_listed and member.host or nil
    end
    if not typed[1] then return end
    for name, handle in pairs(host_group.borrow(typed, service)) do by_name[name] = handle end
  end)
  return by_name
end

return host_group
