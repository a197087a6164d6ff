-- Converts inventory hosts to options of mysql.connect, and checks servers for `opshost preflight`.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local jump_host = native.internal("ssh/jump_host")
local limit = native.internal("inventory/limit")
local redirects = native.internal("mysql/redirects")
local value_of = inventory_host.value_of

inventory_host.bindings.mysql = {
  variables = { "port", "user", "database", "tls", "charset", "defaults_file", "get_server_public_key", "login_path",
    "via", "host", "socket", "socket_user" },
  secrets = { "password" },
  mistaken = { mysql_ssl = "tls", mysql_ssl_mode = "tls", mysql_tls_ca = "tls", mysql_username = "user",
    mysql_login_user = "user", mysql_pass = "password", mysql_passwd = "password", mysql_login_password = "password",
    mysql_login_port = "port", mysql_sock = "socket", mysql_unix_socket = "socket", mysql_login_unix_socket = "socket",
    mysql_option_file = "defaults_file", mysql_defaults_extra_file = "defaults_file", mysql_ssh = "via",
    mysql_jump_host = "via", mysql_as_user = "socket_user", mysql_become_user = "socket_user" },
  -- Roles of Ansible use these names too, for the server's own settings.
  only_with_via = { host = true, socket = true, socket_user = true },
  look = function(host)
    return "server " .. native.globals.require("mysql").connect({ host = host }):one("SELECT VERSION() AS v").v
  end,
}

local OF_ROUTE = { via = true, host = true, socket = true, socket_user = true }

local has_warned = false

--- True if something gives a password, so that the login does not depend on the user of the socket.
---@param options table
---@param given table
---@return boolean
local function has_credentials(options, given)
  for _, name in ipairs { "password", "defaults_file", "login_path" } do
    if options[name] or given[name] then return true end
  end
  return false
end

--- Where the connection of an inventory host really leads; nil: to its own server.
---@param host table
---@param given table?  the options of the script
---@return mysql.Redirect?
local function redirect_of(host, given)
  given = given or {}
  local via = given.via == nil and value_of(host, "mysql_via")
  if type(via) ~= "string" or given.socket or given.port == nil and value_of(host, "mysql_socket") then return nil end
  return redirects.find(host, value_of(host, "mysql_host"), via == "ssh" and host.name or via)
end
inventory_host.bindings.mysql.redirect_of = redirect_of

--- Follows `mysql_via`: "ssh" for the host itself, or the name of another host.
---@param options table
---@param host table
---@param given table
---@param via any
local function add_route(options, host, given, via)
  if type(via) ~= "string" or via == "" then
    error(native.new_error("inventory.value", ('mysql_via of the host %s is %s; write "ssh", or the name of a host')
      :format(native.describe(host.name), native.describe(via)), { target = host.name }), 0)
  end
  local is_own = via == "ssh" or via == host.name
  options.via = inventory_host.connect_route(native.globals.require("ssh").connect,
    { host = is_own and host or via, as_user = false })
  if not is_own then limit.use_as_route(options.via) end
  options.host = value_of(host, "mysql_host") or is_own and "127.0.0.1" or host.address
  options.socket = given.socket or given.port == nil and value_of(host, "mysql_socket") or nil
  if not options.socket then return end
  options.host, options.port = nil, nil
  options.socket_user = value_of(host, "mysql_socket_user")
    or not has_credentials(options, given) and (given.user or options.user) or nil
end

local function mysql_options(host, given)
  local options = inventory_host.variables(host, "mysql", OF_ROUTE, {})
  if given.password == nil then
    options.password = inventory_host.secret(host, "mysql_password", value_of(host, "mysql_password"))
  end
  local via = value_of(host, "mysql_via")
  -- At the end of the script's own route, 127.0.0.1 and the socket would be those of another server.
  if via and given.via == nil then
    add_route(options, host, given, via)
    return options
  end
  local has_socket = inventory_host.raw_value(host, "mysql_socket")
  if not via and has_socket and not has_credentials(options, given) and not has_warned then
    has_warned = true
    native.warn(("mysql_socket of %s has no effect without a route; add mysql_via=ssh to use it"):format(host.name))
  end
  options.host, options.via = host.address, jump_host(host, given)
  return options
end

---@param options table  of a server that is not in the inventory
---@return inventory.Server[]
local function servers_of(options) return limit.servers_at(not options.socket and options.host, options.via) end

return function(connect)
  return function(...)
    local host, redirect
    local db = inventory_host.accepts(connect, "host", function(found, given)
      local options = mysql_options(found, given)
      host, redirect = found, redirect_of(found, given)
      return options
    end, servers_of)(...)
    if redirect then redirects.guard(db, host, redirect) end
    return db
  end
end
