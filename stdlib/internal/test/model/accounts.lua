-- The users and groups of a modelled host. Ids that the test has not given are chosen on first use.
local accounts = {}

local FIELDS = { users = "uid", groups = "gid" }

---@param host test.Host
---@param kind "users"|"groups"
---@param name string a name or a number
---@return string? id nil: there is no such account
function accounts.id(host, kind, name)
  local entry = host.state[kind][name]
  if not entry then return name:match("^%d+$") end
  if not host.ids[name] then host.ids[name], host.last_id = host.last_id + 1, host.last_id + 1 end
  return tostring(entry[FIELDS[kind]] or host.ids[name])
end

---@param host test.Host
---@param kind "users"|"groups"
---@param id string
---@return string name the id, if it has none
function accounts.name(host, kind, id)
  for name in pairs(host.state[kind]) do
    if accounts.id(host, kind, name) == id then return name end
  end
  return id
end

--- The ids of the owner and the group of a file.
---@param host test.Host
---@param node table
---@return string uid
---@return string gid
function accounts.of(host, node)
  local id = function(kind, name)
    return accounts.id(host, kind, name) or host.ids[name] and tostring(host.ids[name])
      or error(("%s has no entry %q in `%s`; add it there"):format(host.state.name, name, kind), 0)
  end
  return id("users", node.owner), id("groups", node.group)
end

--- The owner and the group of the files that a call creates.
---@param host test.Host
---@param options table
---@return table
function accounts.of_call(host, options)
  local name = options.as_user or "root"
  local user = host.state.users[name] or {}
  return { owner = name, group = user.group or host.state.groups[name] and name or "root" }
end

return accounts
