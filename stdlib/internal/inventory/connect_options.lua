-- Lets `connect` of a binding accept hosts of an inventory, alone or in the option that names the server. Options of
-- the script have priority over the inventory. Variables for one binding begin with its name: `mysql_port`,
-- `docker_endpoint`.
local native = ...

local host_name = native.internal("host_name")
local limit = native.internal("inventory/limit")
local lookalikes = native.internal("inventory/lookalikes")
local refused_variables = native.internal("inventory/refused_variables")

local raw_pcall, raw_error = native.pcall, error

local inventory_host = {}

--- The entries of bindings, by name:
---   variables    variables of a host, without the binding's name; secrets are separate
---   secrets      those that are secrets
---   mistaken     names that people guess, each with the variable that it should be
---   only_with_via  variables that have no effect without the binding's `via` variable
---   look         look(host, connection, effect): checks the server for `opshost preflight`, with the host's
---                credentials; `effect` is the most that the procedure may do
---   behind_ssh   behind_ssh(host): true if it connects through ssh; only then there is a `connection`
---   setting_files  setting_files(hosts): the files that the binding reads by itself for these hosts or names, which
---                the pods of a fleet need; no keys
inventory_host.bindings = {}

--- Roles use these names for the ssh of the managed hosts, so in a project they belong to the site.
local OF_ROLES = { ssh_config = true, ssh_options = true, ssh_agent = true, ssh_host_key = true, ssh_keepalive = true,
  ssh_connect_timeout = true, ssh_passphrase = true }

--- The variable that opshost follows for a setting such as `mysql_user`. In a project, `opshost_mysql_user` overrides
--- the site's variable, also if it is null.
---@param host table
---@param name string
---@return string
local function variable_for(host, name)
  if not rawget(host, "project") then return name end
  local own = "opshost_" .. name
  if OF_ROLES[name] or rawget(host.vars, own) ~= nil or (rawget(host, "refused") or {})[own] then return own end
  for _, null in ipairs(rawget(host, "nulls") or {}) do
    if null == own then return own end
  end
  return name
end
inventory_host.variable_for = variable_for

--- The value of such a setting; nil also for one that is refused.
---@param host table
---@param name string
---@return any
function inventory_host.raw_value(host, name) return rawget(host.vars, variable_for(host, name)) end

--- True if the host has a variable of the binding, which means that it runs such a server.
function inventory_host.tells_of(host, binding)
  local entry = inventory_host.bindings[binding]
  for _, field in ipairs(entry.variables) do
    local name = variable_for(host, binding .. "_" .. field)
    local has_it = rawget(host.vars, name) ~= nil or host.refused and host.refused[name]
    if has_it and not (entry.only_with_via or {})[field] then return true end
  end
  return false
end

--- True for a host of an inventory.
local function is_host(value)
  return type(value) == "table" and type(rawget(value, "name")) == "string"
    and type(rawget(value, "address")) == "string" and type(rawget(value, "groups")) == "table"
    and type(rawget(value, "vars")) == "table"
end
inventory_host.is_host = is_host

local function chosen_inventory() return native.internal("inventory/chosen").whole() end

--- refused_variables.check for any host, also one from a journal.
function inventory_host.check(host, name, mode) return refused_variables.check(host, name, chosen_inventory, mode) end

--- Raises the reason if a field of the host's login has no value, unless `given` has that field.
function inventory_host.check_login(host, given) refused_variables.check_login(host, nil, given, chosen_inventory) end

local function place_of(host, variable)
  for place, name in pairs(host.places or {}) do
    if name == variable then return place .. ": " end
  end
  return ""
end

-- The value of a variable; raises if it is an unresolved template, also for hosts from a journal.
local function value_of(host, name)
  name = variable_for(host, name)
  local value = rawget(host.vars, name)
  -- Also with a value: that of ssh_options may be only the part that Ansible's variables add.
  local computed = inventory_host.check(host, name, native.is_secret_name(name) and "secret" or "reveal")
  if computed ~= nil then return computed end
  if type(value) ~= "string" or not value:find("{{", 1, true) then return value end
  raw_error(native.internal("inventory/unrendered").error(host.name, name) or native.new_error("inventory.template",
    name .. " of the host " .. native.describe(host.name) .. " is " .. native.describe(value)
    .. ", a template that only Ansible can render; write the value", { target = host.name }), 0)
end

-- Typed answers, by their place in the inventory; nil outside of ask_once.
local typed

--- Inside fn(), a password that many hosts share is asked for only once.
function inventory_host.ask_once(fn)
  typed = {}
  local ok, failure = raw_pcall(fn)
  typed = nil
  if not ok then raw_error(failure, 0) end
end

local function type_secret(host, variable)
  local place = place_of(host, variable)
  local question = place .. variable .. (place == "" and " of " .. host.name or "")
  local answer = typed and typed[question] or native.globals.require("ops.secret").input(question)
  if typed then typed[question] = answer end
  return answer
end

-- Reads a secret of the host. Call it only if the script gives none, because a person may have to type it.
local function secret(host, name, reference)
  name = name == "password" and rawget(host, "project") and "ansible_password" or variable_for(host, name)
  if not reference then return inventory_host.check(host, name) end
  if native.reveal(reference) then return reference end
  if reference == "input" then return type_secret(host, name) end
  local ok, value = raw_pcall(native.globals.require("ops.secret").from, reference)
  if ok then return value end
  if native.is_stop(value) or not native.is_error(value) then raw_error(value, 0) end
  local where = place_of(host, name) .. name .. " of the host " .. native.describe(host.name)
  raw_error(native.new_error(value.code, where .. ": " .. value.message,
    { target = host.name, retryable = value.retryable }), 0)
end

local function variables(host, binding, apart, into)
  lookalikes.warn(host, binding, inventory_host.bindings[binding])
  for _, field in ipairs(inventory_host.bindings[binding].variables) do
    if not apart[field] and into[field] == nil then
      local value = value_of(host, binding .. "_" .. field)
      if field == "cert_path" and type(value) == "string" then
        value = value:gsub("^~%f[/]", { ["~"] = native.globals.os.getenv("HOME") })
      end
      -- A quoted port is a string.
      into[field] = field == "port" and tonumber(value) or value
    end
  end
  return into
end

--- The host of that name in the inventory, also outside of --limit; else the given value.
local function chosen_host(given)
  if type(given) ~= "string" or not (native.chosen_inventory() or given:find("^@")) then return given end
  return native.internal("inventory/selection").find(given) or given
end
inventory_host.chosen_host = chosen_host

--- The options for `connect "NAME"`. A `host` may be "USER@HOST:PORT". Other texts, such as a URL with a password, stay
--- as they are, and `connect` refuses them.
local function options_of_name(name, field)
  if field ~= "host" or name:find("^@") then return { [field] = name } end
  local host, user, port = host_name.split(name)
  return host and { host = host, user = user, port = port } or name
end

--- The same for the option `host`. A name that the inventory has stays whole.
local function with_split_host(options)
  local name = rawget(options, "host")
  if type(name) ~= "string" or native.is_unknown(name) or is_host(options) then return options end
  local host, user, port = host_name.split(name)
  if not host or host == name or chosen_host(name) ~= name then return options end
  local split = {}
  for option, value in pairs(options) do split[option] = value end
  split.host = host
  for option, value in pairs { user = user, port = port } do
    if split[option] ~= nil and split[option] ~= value then
      raw_error(native.new_error("usage.argument", ("the host %s contradicts the option %s = %s; omit one of them")
        :format(native.describe(name), option, native.describe(split[option]))), 0)
    end
    split[option] = value
  end
  return split
end

--- The options that mean the same as `connect(HOST)`, so that a caller can add others.
function inventory_host.options_of(host)
  local options = type(host) == "string" and options_of_name(host, "host")
  return type(options) == "table" and options or { host = host }
end

--- The name of the host in `connect "NAME"`; nil: the text is an endpoint or a URL.
function inventory_host.name_in(text)
  local options = options_of_name(text, "host")
  if type(options) ~= "table" then return nil end
  return text:find("^@") and chosen_host(text).name or options.host
end

--- The options for the binding, with the details of the inventory host if one is given, and that host.
local function merged(options, field, make)
  local host = is_host(options) and options or chosen_host(rawget(options, field))
  local given = is_host(options) and {} or options
  if not is_host(host) then return options end
  -- See team/fetched.lua. A jump host comes with the host behind it.
  if inventory_host.with_own_login and not given.is_jump_host then host = inventory_host.with_own_login(host) end
  local result = make(host, given)
  for name, value in pairs(given) do
    if name ~= field then result[name] = value end
  end
  return result, host
end

--- Wraps `connect` so that it accepts an inventory host or a name, alone or in the option `field`. make(host, given)
--- returns the options for a host. servers_of(options) says where other options lead, for inventory/limit.lua.
function inventory_host.accepts(connect, field, make, servers_of)
  return function(options, ...)
    if type(options) == "string" then options = options_of_name(options, field) end
    if type(options) ~= "table" then return connect(options, ...) end
    local all, host = merged(field == "host" and with_split_host(options) or options, field, make)
    local handle = connect(all, ...)
    return limit.note(handle, host and limit.servers_of(host) or servers_of and servers_of(all) or {})
  end
end

--- Connects to a host that the inventory has made the route to a server. The script does not know that, so its `uses`
--- need no ssh.
---@param connect function  ssh.connect
---@param options table
---@return any
function inventory_host.connect_route(connect, options)
  native.push_scope { uses = false }
  local ok, result = native.pcall(connect, options)
  native.pop_scope()
  if not ok then error(result, 0) end
  return result
end

--- True if the host is this machine according to the inventory, so that ssh is not used.
function inventory_host.is_this_machine(host)
  local connection = rawget(host.vars, "ansible_connection")
  return connection == "local" or connection == "ansible.builtin.local"
end

inventory_host.value_of, inventory_host.secret, inventory_host.variables = value_of, secret, variables

return inventory_host
