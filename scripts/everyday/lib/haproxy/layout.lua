-- Finds the entries of one server in HAProxy's backends, also under other names.
local inventory, list, ops = require "ops.inventory", require "ops.list", require "ops"
local hosts, socket = require "everyday.lib.hosts", require "everyday.lib.haproxy.socket"

local layout = {}

---@param balancer any
---@param server everyday.HaproxyServer
---@return string
function layout.label(balancer, server)
  return ("%s/%s on %s"):format(server.backend, server.name, hosts.name(balancer))
end

--- The servers whose field has this value. Raises if there is none.
---@param servers everyday.HaproxyServer[]
---@param field "backend"|"name"
---@param value string
---@param missing string  the start of the error
---@return everyday.HaproxyServer[]
local function having(servers, field, value, missing)
  local found, known, is_known = {}, {}, {}
  for _, server in ipairs(servers) do
    if server[field] == value then found[#found + 1] = server end
    if not is_known[server[field]] then known[#known + 1], is_known[server[field]] = server[field], true end
  end
  if found[1] then return found end
  error(("%s %q; it has: %s"):format(missing, value, known[1] and table.concat(known, ", ") or "none"), 0)
end

---@param server everyday.HaproxyServer
---@param name string  in HAProxy or in the inventory
---@return boolean
function layout.is_named(server, name) return server.name == name or server.host == name end

--- The entries with the address of a host of the inventory, for a name that HAProxy does not have.
---@param pool everyday.HaproxyServer[]
---@param name string
---@param where string
---@return everyday.HaproxyServer[]
local function by_address(pool, name, where)
  local host = ops.try(function() return inventory.host(name) end, { "inventory.*", "usage.*" })
  -- With a forwarded port or a loopback address, the address is not the machine's own.
  if not host or (host.port or 22) ~= 22 or host.address:find("^127%.") or host.address == "::1" then return {} end
  local entries = list.filter(pool, function(server) return server.address == host.address end)
  local in_backend = {}
  for _, server in ipairs(entries) do
    if in_backend[server.backend] then
      error(("%s has no server %q, and both %s and %s have its address; give one of these names")
        :format(where, name, in_backend[server.backend], server.name), 0)
    end
    in_backend[server.backend] = server.name
  end
  -- Entries with further names are aliases.
  local found = list.filter(entries, function(server) return server.name == entries[1].name end)
  for _, server in ipairs(found) do server.host = name end
  return found
end

--- A server's entries in one backend or in all, and all servers that were searched.
---@param balancer any
---@param path string
---@param backend string?
---@param name string
---@return everyday.HaproxyServer[] found
---@return everyday.HaproxyServer[] pool
function layout.find(balancer, path, backend, name)
  local pool, where = socket.servers(balancer, path), "HAProxy on " .. hosts.name(balancer)
  if backend then
    pool = having(pool, "backend", backend, where .. " has no backend")
    where = ("the backend %s of %s"):format(backend, where)
  end
  local found = list.filter(pool, function(server) return server.name == name end)
  if not found[1] then found = by_address(pool, name, where) end
  if not found[1] then found = having(pool, "name", name, where .. " has no server") end
  for _, server in ipairs(found) do
    if server.address ~= found[1].address then
      error(("%s has the server %s at %s in %s, and at %s in %s; give the option `backend`"):format(where, name,
        found[1].address, found[1].backend, server.address, server.backend), 0)
    end
  end
  return found, pool
end

--- True if only backup servers share the backend with this machine, however healthy the pool is.
---@param server everyday.HaproxyServer
---@param pool everyday.HaproxyServer[]
---@param whole_host boolean?
---@return boolean
function layout.is_alone(server, pool, whole_host)
  for _, other in ipairs(pool) do
    local leaves_too = other == server or whole_host and layout.is_same_host(server, other)
    if other.backend == server.backend and not other.is_backup and not leaves_too then return false end
  end
  return true
end

--- A socket or an unresolved name has no address, and a loopback address may be a tunnel to any machine.
---@param one everyday.HaproxyServer
---@param other everyday.HaproxyServer
---@return boolean
function layout.is_same_host(one, other)
  if one.address ~= other.address or list.contains({ "-", "0.0.0.0", "::" }, one.address) then return false end
  return one.port == other.port or one.address ~= "127.0.0.1" and one.address ~= "::1"
end

--- The further entries with the server's address. Another port may be an independent process. So without `whole_host`,
--- such an entry stays if its backend needs it, or if the machine has several instances in one backend.
---@param found everyday.HaproxyServer[]
---@param pool everyday.HaproxyServer[]
---@param options table
---@return everyday.HaproxyServer[] to_drain
---@return everyday.HaproxyServer[] staying
function layout.aliases(found, pool, options)
  local ports, backends, has_instances = {}, {}, false
  for _, server in ipairs(found) do ports[server.port or ""], backends[server.backend] = true, true end
  local others = list.filter(pool, function(other)
    return not list.contains(found, other)
      and list.filter(found, function(server) return layout.is_same_host(server, other) end)[1]
  end)
  for _, other in ipairs(others) do has_instances = has_instances or backends[other.backend] end
  local to_drain, staying = {}, {}
  for _, other in ipairs(others) do
    local belongs = options.whole_host or ports[other.port or ""]
      or not has_instances and not layout.is_alone(other, pool, true)
    table.insert(belongs and not options.backend and to_drain or staying, other)
  end
  return to_drain, staying
end

--- The entries with this name and their aliases, and all servers that were searched.
---@param balancer any
---@param options table
---@param name string
---@return everyday.HaproxyServer[]
---@return everyday.HaproxyServer[]
function layout.to_drain(balancer, options, name)
  local found, pool = layout.find(balancer, options.socket, options.backend, name)
  for _, alias in ipairs((layout.aliases(found, pool, options))) do table.insert(found, alias) end
  return found, pool
end

--- The labels of the entries with the server's address that still get requests.
---@param balancer any
---@param options table
---@param name string  of the server in HAProxy
---@return string[]
function layout.staying(balancer, options, name)
  local pool = socket.servers(balancer, options.socket)
  local found = list.filter(pool, function(it)
    return it.name == name and it.backend == (options.backend or it.backend)
  end)
  local _, staying = layout.aliases(found, pool, options)
  local serving = list.filter(staying, function(it) return it.has_traffic and not it.tracks end)
  return list.map(serving, function(it) return layout.label(balancer, it) end)
end

return layout
