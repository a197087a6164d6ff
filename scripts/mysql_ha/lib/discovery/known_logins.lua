-- The logins that the chosen inventory already has, for mysql_ha.discover. Options of the command line override them.
local inventory, keys, list = require "ops.inventory", require("ops.table").keys, require "ops.list"
local absolute, ops, secret = require "mysql_ha.lib.discovery.absolute_path", require "ops", require "ops.secret"

--- Each of these selects how to authenticate, so one on the command line replaces all of the inventory's.
local METHODS = { "mysql_password", "mysql_login_path", "mysql_defaults_file", "mysql_socket", "mysql_socket_user" }
local OF_MYSQL = { "mysql_user", "mysql_tls", "mysql_get_server_public_key", "mysql_charset", "mysql_via",
  unpack(METHODS) }
--- An InventoryHost has these as fields, and not in `vars`.
local FIELDS = { "user", "key", "known_hosts", "password", "port", "via" }

---@class mysql_ha.KnownLogins
---@field hosts table[]  of the inventory
---@field given table<string, string|boolean>  the variables of the command line
---@field first table?  the first host that the command line names. Servers outside of the inventory get its login
---@field typed table<string, any>  passwords that a person has typed
---@field problem string?  why the inventory cannot be read
local Logins = {}
Logins.__index = Logins

---@param host table
---@return integer
local function port_of(host) return tonumber(rawget(host.vars, "mysql_port")) or 3306 end

--- Reading a variable may raise an error, for example for a password in plain text.
---@param host table
---@param name string
---@return boolean
local function has(host, name) return rawget(host.vars, name) ~= nil or (host.refused or {})[name] ~= nil end

---@param from table
---@return table
local function copy(from)
  local result = {}
  for key, value in pairs(from) do result[key] = value end
  return result
end

--- A host of an Ansible project with its logins under the names of a plain inventory, which discover writes.
---@param host table
---@return table
local function with_plain_names(host)
  if not host.project then return host end
  local original = host
  host = copy(host)
  for _, field in ipairs { "vars", "refused" } do
    local written, renamed = host[field] or {}, {}
    for name, value in pairs(written) do
      local is_of_site = name == "password" or name:find("^ssh_") and not name:find("^ssh_as_user")
        and name ~= "ssh_transport"
      local is_overridden = has(original, "opshost_" .. name) or list.contains(host.nulls or {}, "opshost_" .. name)
      if not is_of_site and not is_overridden then renamed[name] = value end
    end
    for name, value in pairs(written) do
      local own = name == "ansible_password" and "password" or name:match("^opshost_(.+)")
      if own then renamed[own] = value end
    end
    host[field] = renamed
  end
  return host
end

---@param address mysql_ha.Address
---@return table?  the host of the inventory at this address; else the one on that machine
---@return boolean  true: it is the same server
function Logins:find(address)
  local there = list.filter(self.hosts, function(host)
    return host.address == address.host or host.name == address.host
  end)
  local same = list.filter(there, function(host) return port_of(host) == address.port end)[1]
  return same or there[1], same ~= nil
end

--- The host whose MySQL login is used for an address.
---@param address mysql_ha.Address
---@return table?
function Logins:account_of(address)
  local own = self:find(address)
  return own and list.filter(OF_MYSQL, function(name) return has(own, name) end)[1] and own or self.first or own
end

--- Whether the command line replaces a variable of the inventory.
---@param name string
---@return boolean
function Logins:is_replaced(name)
  local given = self.given
  if given[name] ~= nil then return true end
  if name == "mysql_user" then return (given.mysql_login_path or given.mysql_defaults_file) ~= nil end
  return list.contains(METHODS, name)
    and list.filter(METHODS, function(method) return given[method] ~= nil end)[1] ~= nil
end

--- The variables of the inventory that make up the login at an address.
---@param address mysql_ha.Address
---@return table<string, table>  the host that has each
function Logins:sources(address)
  local own, is_same = self:find(address)
  local of_ssh, account, found = own or self.first, self:account_of(address), {}
  if not (of_ssh and account) then return found end
  for _, name in ipairs(OF_MYSQL) do found[name] = has(account, name) and account or nil end
  -- mysql_host is the address of one server, as its route sees it.
  found.mysql_host = is_same and has(of_ssh, "mysql_host") and of_ssh or nil
  for _, names in ipairs { of_ssh.vars, of_ssh.refused or {} } do
    for name in pairs(names) do
      if name:find("^ssh_") or name:find("^ansible_become") or name:find("^ansible_ssh_.*args$") then
        found[name] = of_ssh
      end
    end
  end
  for _, name in ipairs(FIELDS) do
    found[name] = (rawget(of_ssh, name) ~= nil or (of_ssh.refused or {})[name]) and of_ssh or nil
  end
  for name in pairs(found) do
    if self:is_replaced(name) then found[name] = nil end
  end
  return found
end

---@param host table
---@param name string
---@return any
local function value_of(host, name)
  local value = rawget(list.contains(FIELDS, name) and host or host.vars, name)
  -- The host's own name means the server's own host, also for another server.
  return name == "mysql_via" and value == host.name and "ssh" or value
end

--- Adds the inventory's login to a host that has only its address and the variables of the command line.
---@param host table  an InventoryHost
---@param address mysql_ha.Address
---@return table
function Logins:complete(host, address)
  host = copy(host)
  host.vars, host.refused, host.places = copy(host.vars), copy(host.refused or {}), copy(host.places or {})
  for name, source in pairs(self:sources(address)) do
    local into = list.contains(FIELDS, name) and host or host.vars
    into[name], host.refused[name] = value_of(source, name), (source.refused or {})[name]
    for place, variable in pairs(source.places or {}) do
      if variable == name then host.places[place] = name end
    end
  end
  return host
end

--- Asks for the password if it has to be typed, once for each line of the inventory. Call it outside of a fan-out.
---@param address mysql_ha.Address
---@return any  nil: the connection reads the password itself
function Logins:typed_password(address)
  local source = self:sources(address).mysql_password
  if not source or value_of(source, "mysql_password") ~= "input" then return nil end
  local places = source.places or {}
  local place = list.filter(keys(places), function(one) return places[one] == "mysql_password" end)[1] or source.name
  self.typed[place] = self.typed[place] or secret.input("mysql_password of " .. source.name)
  return self.typed[place]
end

--- The login at an address, for a new inventory.
---@param address mysql_ha.Address
---@return mysql_ha.Variables
---@return string[] omitted  the variables that an INI file cannot hold by itself, such as a vault value or a jump host
function Logins:variables(address)
  local variables, omitted, sources = {}, {}, self:sources(address)
  for _, name in ipairs(keys(sources)) do
    local value = value_of(sources[name], name)
    local is_plain = list.contains({ "string", "number", "boolean" }, type(value))
    if not is_plain or (sources[name].refused or {})[name] or name == "mysql_via" and value ~= "ssh" then
      omitted[#omitted + 1] = name
    elseif list.contains({ "key", "known_hosts", "mysql_defaults_file", "ssh_config" }, name) and value ~= false then
      variables[name] = absolute(tostring(value))
    else
      local file = type(value) == "string" and value:match("^file:(.+)")
      variables[name] = file and "file:" .. absolute(file) or value
    end
  end
  return variables, omitted
end

--- Gives each server its `login`. What all have in common joins the variables of the command line.
---@param servers mysql_ha.Found[]
---@return string[] omitted
function Logins:pass_on(servers)
  local is_omitted = {}
  for _, server in ipairs(servers) do
    local variables, omitted = self:variables(server.address)
    server.login = variables
    for _, name in ipairs(omitted) do is_omitted[name] = true end
  end
  for name, value in pairs(copy(servers[1].login)) do
    if not list.filter(servers, function(server) return server.login[name] ~= value end)[1] then
      self.given[name] = value
      for _, server in ipairs(servers) do server.login[name] = nil end
    end
  end
  return keys(is_omitted)
end

--- Replaces the names of inventory hosts in `addresses` and `skipped` by their addresses.
---@param options mysql_ha.DiscoverOptions
---@return mysql_ha.KnownLogins
return function(options)
  local hosts, failure = ops.try(inventory.hosts, { "inventory.*", "local.*", "data.*" })
  local logins = setmetatable({ hosts = list.map(hosts or {}, with_plain_names), given = options.variables, typed = {},
    problem = failure and failure.code ~= "inventory.not_chosen" and failure.message or nil }, Logins)
  for _, address in ipairs(options.addresses) do
    local named = list.filter(logins.hosts, function(host) return host.name == address.host end)[1]
    if named then address.host, address.port = named.address, address.has_port and address.port or port_of(named) end
    logins.first = logins.first or named or logins:find(address)
  end
  for _, host in ipairs(logins.hosts) do
    local is_alone = #list.filter(logins.hosts, function(other) return other.address == host.address end) == 1
    if options.skipped[host.name] and is_alone then options.skipped[host.address] = true end
  end
  return logins
end
