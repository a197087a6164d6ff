-- How the script has connected to each host, so that the engine can reach the host too (locks/other_runs/).
local native = ...

local connections = native.internal("connections")
local inventory_host = native.internal("inventory/connect_options")

local logins = {}

--- The options of ssh.connect that a journal may have.
local STORED = { "host", "name", "port", "user", "key", "known_hosts", "host_key", "options", "config", "transport",
  "as_user", "as_user_method", "follow_become", "connect_timeout" }
--- With one of these, only the script can log in.
local NOT_STORED = { "password", "passphrase" }

--- The argument of ssh.connect, by the handle and by the name of its host.
---@type table<any, any>, table<string, any>
local given_of, given_for = setmetatable({}, { __mode = "k" }), {}
---@type table<string, any>
local handles = setmetatable({}, { __mode = "v" })
---@type table<any, true?>
local is_closed = setmetatable({}, { __mode = "k" })
local all_handles = native.internal("weak_list").new()
--- The handles that `find` has made, by host. Equal arguments share a connection, so such a handle must not outlast the
--- script's next ssh.connect: a check for a new login would pass over the old connection.
---@type table<string, any>
local copies = setmetatable({}, { __mode = "v" })

--- The name by which the script knows the host.
---@param handle any
---@return string
function logins.name_of(handle) return connections[handle].name or connections[handle].host end

--- Wraps `connect` and `close`.
---@param connect function
---@param methods table<string, function>  of Host
---@return function
function logins.watch(connect, methods)
  local close = methods.close
  function methods.close(handle)
    close(handle)
    is_closed[handle] = true
  end
  return function(given, ...)
    local handle = connect(given, ...)
    if not connections[handle] then return handle end
    all_handles:add(handle)
    if type(given) == "table" and rawget(given, "is_jump_host") then return handle end
    local name = logins.name_of(handle)
    local copy = copies[name]
    if logins.is_open(copy) then
      close(copy)
      is_closed[copy] = true
    end
    given_of[handle], handles[name] = given, handle
    if (native.frame() or 0) ~= 0 then given_for[name] = given end
    return handle
  end
end

---@param handle any
---@return boolean
function logins.is_open(handle) return handle ~= nil and not is_closed[handle] end

--- The handles that are neither closed nor collected, with those of jump hosts.
---@return any[]
function logins.open_handles()
  return native.internal("front/text").map(all_handles:items(), function(handle)
    return logins.is_open(handle) and handle
  end)
end

---@param name string
---@return boolean
function logins.has_open_handle(name) return logins.is_open(handles[name]) end

--- The names of the hosts to which the script has a handle.
---@return string[]
function logins.names() return native.internal("front/text").keys(handles) end

--- The script's handle, or a new one like it; nil: the script has not connected to that host in this process.
---@param name string
---@return any
function logins.find(name)
  if logins.is_open(handles[name]) then return handles[name] end
  for _, handle in ipairs(logins.open_handles()) do
    if given_of[handle] and logins.name_of(handle) == name then return handle end
  end
  copies[name] = given_for[name] and native.globals.require("ssh").connect(given_for[name])
  return copies[name]
end

--- The options with which a later process can connect in the same way; nil: that needs a secret.
---@param handle any
---@return table?
function logins.stored_form(handle)
  local given = given_of[handle]
  if type(given) == "string" then given = inventory_host.options_of(given) end
  if not given or inventory_host.is_host(given) then return given and { host = given.name } end
  for _, field in ipairs(NOT_STORED) do
    if rawget(given, field) then return nil end
  end
  local stored = {}
  for _, field in ipairs(STORED) do stored[field] = rawget(given, field) end
  if inventory_host.is_host(stored.host) then stored.host = stored.host.name end
  local via = rawget(given, "via")
  stored.via = via and logins.stored_form(via)
  if via and not stored.via then return nil end
  return not native.blanked_place(stored) and stored or nil
end

---@param stored table  of stored_form
---@return any
function logins.connect(stored)
  local options = {}
  for field, value in pairs(stored) do options[field] = field == "via" and logins.connect(value) or value end
  return native.globals.require("ssh").connect(options)
end

return logins
