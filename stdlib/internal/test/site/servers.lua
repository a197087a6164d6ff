-- Finds the server that a call goes to, so that a failure test can make a host unreachable for all bindings.
local native = ...

local stubs = native.internal("test/site/stubs")

---@class test.Server
---@field address string of a host; for a cluster or an ensemble, the name of its handle
---@field name string? in the inventory
---@field is_host boolean?
---@field via test.Server? its jump host

---@class test.Servers
---@field of_handle table<string, test.Server?> a stub's handle, such as "container web", has no host in its name
---@field of_change table<string, test.Server?> by key
---@field names table<string, string?> by address
local Servers = {}
Servers.__index = Servers

local LOOPBACK = { localhost = true, ["127.0.0.1"] = true, ["::1"] = true }

---@return test.Servers
function Servers.new() return setmetatable({ of_handle = {}, of_change = {}, names = {} }, Servers) end

---@param authority string? "admin@web1:22", "[::1]:80"
---@param via test.Server?
---@param name string?
---@return test.Server?
local function host_at(authority, via, name)
  if not authority then return nil end
  authority = authority:gsub("^.*@", "")
  local address = authority:match("^%[(.*)%]") or authority:gsub(":%d+$", "")
  if via and (LOOPBACK[address] or address:find("^/")) then return via end
  return { address = address, name = name ~= address and name or nil, via = via, is_host = true }
end

---@param handle string its printed name
---@param alias string? "mysql db1"
---@return test.Server
function Servers:behind(handle, alias)
  local via, name = host_at(handle:match(" via (%S+)")), alias and alias:match(" (.*)")
  local address, rest = handle:gsub("^.- o[fn] host ", "host "):match("^host (%S+)(.*)")
  if address then return host_at("[" .. address .. "]", via, rest:match("^ %((.-)%)") or name) --[[@as test.Server]] end
  return host_at(handle:match("^mysql (%S+)"), via, name) or self.of_handle[handle]
    or { address = handle:match("^(.-) > ") or handle, via = via }
end

---@param call test.Call
---@return test.Server? nil: the call stays on this machine, or has no single server
function Servers:of(call)
  if call.on ~= call.module then return self:behind(call.on, call.alias) end
  local first, options = call.args[1], call.args[#call.args]
  if stubs.method(call) == "ask_tracked" then return self.of_change[first.key] end
  if type(first) == "table" and first["$handle"] and call.module ~= "local" then
    return self:behind(first.name, first.alias)
  end
  local via = type(options) == "table" and options.via and self:behind(options.via.name, options.via.alias) or nil
  local text = tostring(stubs.arguments(call)[1])
  if call.call == "local.port_answers" then return { address = text } end
  return call.module == "http" and host_at(text:match("^%a+://([^/?#]+)"), via) or nil
end

---@param call test.Call
---@param reply test.Reply
function Servers:note(call, reply)
  local server, result = self:of(call), type(reply.result) == "table" and reply.result or {}
  if call.key then self.of_change[call.key] = server end
  for _, form in ipairs(result["$handle"] and { result } or result) do
    if type(form) == "table" and form["$handle"] then
      server = server or self:behind(form.name)
      self.of_handle[form.name] = server
    end
  end
  if server and server.name then self.names[server.address] = server.name end
end

--- The name that --skip-host takes.
---@param server test.Server
---@return string
function Servers:name_of(server) return server.name or self.names[server.address] or server.address end

--- True if the call goes to this server or through it. Hosts of an inventory may share an address.
---@param call test.Call
---@param server test.Server
---@return boolean
function Servers:needs(call, server)
  local hop = self:of(call)
  while hop do
    if self:name_of(hop) == self:name_of(server) then return true end
    if hop.address == server.address and not (hop.name and server.name) then return true end
    hop = hop.via
  end
  return false
end

return Servers
