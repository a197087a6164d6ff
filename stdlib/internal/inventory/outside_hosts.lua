-- Finds the inventory hosts that a server is, by name, by address or by an alias of ssh_config, and decides whether
-- --limit allows a change there. It asks no name server.
local native = ...

local chosen = native.internal("inventory/chosen")
local text = native.internal("front/text")
local with_local_reads = native.internal("with_local_reads")

local outside_hosts = {}

local ADDRESS_VARIABLES = { "address", "ansible_host", "ansible_ssh_host" }

--- The result of fn(...); nil if it fails. A run may have lost its inventory, and a host may need a locked vault.
---@param fn function
---@param ... any
---@return any
local function if_readable(fn, ...)
  local ok, result = native.pcall(fn, ...)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
  return nil
end

--- For the shards of a fleet, which have no inventory file: the selected hosts, then the others that can be read.
---@return table[]
function outside_hosts.with_selected()
  return text.append(text.append({}, chosen.hosts()),
    text.map((chosen.outside() or {}).names or {}, function(name) return if_readable(chosen.find, name) end))
end

---@type table<string, string[]?>
local written_addresses = {}

--- False if the written variables show that the host has another address. Rendering thousands of hosts takes seconds.
---@param inventory any
---@param name string
---@param address string
---@return boolean
local function may_have_address(inventory, name, address)
  written_addresses[name] = written_addresses[name] or text.map(ADDRESS_VARIABLES, function(variable)
    local value = native.hidden("ops.inventory")["Inventory:written_value"](inventory, name, variable)
    return value ~= nil and value ~= native.null and (type(value) == "string" and value:lower() or "{")
  end)
  for _, written in ipairs(written_addresses[name]) do
    if written == address or written:find("{", 1, true) then return true end
  end
  return false
end

--- Another ssh port at the same address usually leads to another machine.
---@param address string
---@param port integer?  of ssh
---@return string[]  the hosts with that name or address; empty if all of them are within --limit
local function hosts_at(address, port)
  address = address:lower()
  ---@param host table?
  ---@return boolean
  local function is_there(host)
    return host ~= nil and host.address:lower() == address and (not port or (rawget(host, "port") or 22) == port)
  end
  local inventory = if_readable(chosen.whole)
  local found = text.map(assert(chosen.outside()).names, function(name)
    if name:lower() == address then return name end
    local is_candidate = not inventory or may_have_address(inventory, name, address)
    return is_candidate and is_there(if_readable(chosen.find, name)) and name
  end)
  for _, host in ipairs(found[1] and chosen.packed() or {}) do
    found[#found + 1] = is_there(host) and host.name or nil
  end
  return found
end

--- Applies ssh_config. Its errors are left to the connection.
---@param options table  of ssh.connect
---@return { host: string, port: integer }?
local function configured_route(options)
  -- A test has no answer for this call.
  if native.seam then return nil end
  return with_local_reads(function()
    native.push_scope { uses = { ssh = "observe" } }
    local route = if_readable(native.hidden("ssh").configured_route, { host = options.host, port = options.port,
      user = options.user, options = options.options, config = options.config })
    native.pop_scope()
    return route
  end)
end

---@param server inventory.Server
---@return string[]
local function hosts_of(server)
  local listed = server.name and if_readable(chosen.find, server.name)
  if listed and listed.address == server.address then return { server.name } end
  local route = server.ssh and configured_route(server.ssh)
  local found = hosts_at(server.address, server.ssh and (server.ssh.port or route and route.port))
  if found[1] or not route or route.host == server.address then return found end
  return hosts_at(route.host, route.port)
end

---@param name string
---@param server inventory.Server
---@param outside inventory.Outside
---@param is_of_hook boolean
---@return string?
local function refusal_of(name, server, outside, is_of_hook)
  local is_named = is_of_hook or chosen.is_named[name] or chosen.is_named[server.address]
  if not outside.has[name] or chosen.is_added[name] or is_named and not outside.is_barred[name] then return nil end
  local host = (server.name or server.address) == name and name or ("%s (%s)"):format(name, server.address)
  local given = native.shell_word(native.chosen_limit())
  if outside.is_barred[name] then
    return ("--limit %s excludes %s, so the change was not sent; to change that host, remove its `!` term")
      :format(given, host)
  end
  return ("%s is outside of --limit %s, so the change was not sent; add it to --limit, or give its name in a host"
    .. " parameter of the procedure"):format(host, given)
end

--- DNS or ssh_config may know a machine that is named like a group, but the operator has most likely meant the group.
---@param server inventory.Server
---@return string?
local function refusal_of_group(server)
  if server.name or server.address:find("[.:]") then return nil end
  local hint = if_readable(native.internal("inventory/selection").group_hint, server.address)
  return hint and ("the inventory has no host %s, so the change was not sent%s. For a machine of that name, write its"
    .. " address, or add it to the inventory"):format(native.describe(server.address), hint) or nil
end

--- Why these servers must not be changed; nil: one of them may be, or none is a host of the inventory.
---@param servers inventory.Server[]
---@param is_of_hook boolean  the site's hooks may change every host that no `!` term excludes
---@return string?
function outside_hosts.refusal(servers, is_of_hook)
  local outside, first = chosen.outside(), nil
  if not outside then return nil end
  for _, server in ipairs(servers) do
    server.hosts = server.hosts or outside.names[1] and hosts_of(server) or nil
    for _, name in ipairs(server.hosts or {}) do
      local refusal = refusal_of(name, server, outside, is_of_hook)
      if not refusal then return nil end
      first = first or refusal
    end
    first = first or refusal_of_group(server)
  end
  return first
end

return outside_hosts
