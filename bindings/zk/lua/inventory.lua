-- Converts inventory hosts to options of zk.connect, zk.ask and zk.ensemble, and checks servers for preflight.
local native = ...

local host_group = native.internal("inventory/host_group")
local inventory_host = native.internal("inventory/connect_options")
local jump_host = native.internal("ssh/jump_host")
local limit = native.internal("inventory/limit")

local raw_error = error

inventory_host.bindings.zk = {
  variables = { "port", "chroot", "tls", "tls_verify", "ca_file", "cert_file", "key_file", "server_name", "sasl_user",
    "sasl_mechanism" },
  secrets = { "sasl_password" },
  mistaken = { zk_ssl = "tls", zk_secure = "tls", zk_ca = "ca_file", zk_tls_ca = "ca_file", zk_cert = "cert_file",
    zk_tls_cert = "cert_file", zk_key = "key_file", zk_tls_key = "key_file", zk_sasl_username = "sasl_user",
    zookeeper_ca_file = "ca_file", zookeeper_cert_file = "cert_file", zookeeper_key_file = "key_file" },
  look = function(host)
    native.globals.require("zk").connect({ hosts = host }):exists("/")
    return "answers"
  end,
}

local function zk_server(host)
  local address = host.address:find(":", 1, true) and "[" .. host.address .. "]" or host.address
  return address .. ":" .. (inventory_host.value_of(host, "zk_port") or 2181)
end

local function way_name(host) return host.via and "through " .. host.via.name or "directly" end

-- Refuses servers with different jump hosts, because a session may switch between the servers.
local function check_one_way(hosts)
  local first
  for _, host in ipairs(hosts) do
    first = first or inventory_host.is_host(host) and host
    if inventory_host.is_host(host) and way_name(host) ~= way_name(first) then
      raw_error(native.new_error("usage.argument", "zk.connect: the inventory reaches " .. first.name .. " "
        .. way_name(first) .. " and " .. host.name .. " " .. way_name(host)
        .. "; a session needs the same route to all its servers: set it with `via`"), 0)
    end
  end
  return first
end

--- The option that each variable is a part of.
local OPTION_OF = { chroot = "chroot", tls = "tls", tls_verify = "tls", ca_file = "tls", cert_file = "tls",
  key_file = "tls", server_name = "tls", sasl_user = "sasl", sasl_mechanism = "sasl" }

--- The variables for the options that the script does not give. All hosts have to say the same.
---@param hosts any[]
---@param options table
---@return table variables
---@return table? first  the first inventory host
local function common_variables(hosts, options)
  local apart, first, found = { port = true }, nil, nil
  for name, option in pairs(OPTION_OF) do
    -- `tls = true` takes the files of the inventory.
    apart[name] = options[option] ~= nil and not (option == "tls" and options.tls == true)
  end
  for _, host in ipairs(hosts) do
    if inventory_host.is_host(host) then
      local own = inventory_host.variables(host, "zk", apart, {})
      first, found = first or host, found or own
      for _, name in ipairs(inventory_host.bindings.zk.variables) do
        if own[name] ~= found[name] then
          raw_error(native.new_error("usage.argument", ("zk.connect: zk_%s is %s for %s and %s for %s; give `%s`, or "
            .. "correct the inventory"):format(name, native.describe(found[name]), first.name,
            native.describe(own[name]), host.name, OPTION_OF[name])), 0)
        end
      end
    end
  end
  return found or {}, first
end

-- INI files have these as texts.
local SWITCHES = { ["true"] = true, yes = true, ["false"] = false, no = false }

---@param value any
---@return any
local function switch(value)
  if SWITCHES[value] == nil then return value end
  return SWITCHES[value]
end

--- Adds what the inventory says of the whole ensemble. A file or a name for TLS implies `zk_tls`.
---@param hosts any[]
---@param options table
local function add_common_variables(hosts, options)
  local found, first = common_variables(hosts, options)
  options.chroot = options.chroot or found.chroot
  local tls = { ca = found.ca_file, cert = found.cert_file, key = found.key_file, server_name = found.server_name,
    verify = switch(found.tls_verify) }
  if options.tls == nil then options.tls = switch(found.tls) end
  if next(tls) and (options.tls == nil or options.tls == true) then options.tls = tls end
  if found.sasl_user or found.sasl_mechanism then
    options.sasl = { user = found.sasl_user, mechanism = found.sasl_mechanism,
      password = inventory_host.secret(first, "zk_sasl_password", inventory_host.value_of(first, "zk_sasl_password")) }
  end
end

-- Replaces the names in "zk1,zk2" or "@zk" by the hosts of the inventory. Without such names it returns the text.
local function named_hosts(text)
  if text:find("/") or not (native.chosen_inventory() or text:find("^@")) then return text end
  local hosts, has_any = {}, false
  for i, name in ipairs(native.internal("inventory/selection").names(text)) do
    hosts[i] = inventory_host.chosen_host(name)
    has_any = has_any or hosts[i] ~= name
  end
  return has_any and hosts or text
end

--- Options with the servers, route and login of the inventory hosts in `hosts`; an ensemble has several.
---@param options table
---@return table options
---@return any[]? hosts  with the inventory hosts instead of their names
local function resolved(options)
  local hosts = host_group.without_handles(rawget(options, "hosts"))
  local first_name = type(hosts) == "table" and rawget(hosts, 1) or hosts
  if type(first_name) == "string" and first_name:find("^@") then
    hosts = named_hosts(hosts == first_name and hosts or table.concat(hosts, ","))
  end
  hosts = inventory_host.chosen_host(hosts)
  if type(hosts) ~= "table" then return options end
  local is_one = inventory_host.is_host(hosts)
  if is_one then hosts = { hosts } end
  local servers, copy = {}, {}
  for i, host in ipairs(hosts) do servers[i] = inventory_host.is_host(host) and zk_server(host) or host end
  for name, value in pairs(options) do copy[name] = value end
  copy.hosts = is_one and servers[1] or servers
  add_common_variables(hosts, copy)
  if copy.via == nil then
    local first = check_one_way(hosts)
    if first then copy.via = jump_host(first, copy) end
  end
  return copy, hosts
end

--- A change goes to the whole ensemble, so --limit allows it if it selects one of these servers.
---@param hosts any[]  inventory hosts, and texts such as "zk1:2181,zk2"
---@param via any
---@return inventory.Server[]
local function servers_of(hosts, via)
  local text, servers = native.internal("front/text"), {}
  for _, host in ipairs(hosts) do
    if inventory_host.is_host(host) then text.append(servers, limit.servers_of(host)) end
    for server in (type(host) == "string" and host or ""):gmatch("[^, ]+") do
      text.append(servers, limit.servers_at(server:match("^%[(.*)%]") or server:match("^[^:/]*"), via))
    end
  end
  return servers
end

--- Splits ZooKeeper's usual "zk1:2181,zk2:2181/app". With the option `chroot` too, the binding refuses the path.
---@param options any
---@return any
local function with_chroot(options)
  local given = type(options) == "table" and options or { hosts = options }
  local text = rawget(given, "hosts")
  if type(text) ~= "string" or rawget(given, "chroot") then return options end
  local hosts, chroot = text:match("^([^/]*[^/:])(/[^,]*)$")
  if not hosts then return options end
  local copy = {}
  for name, value in pairs(given) do copy[name] = value end
  copy.hosts, copy.chroot = text == options and named_hosts(hosts) or hosts, chroot
  return copy
end

local exports = {}

---@param connect function
---@return function
function exports.connect(connect)
  return function(options, ...)
    if type(options) == "table" and (rawget(options, 1) or host_group.is_group[options]) then
      options = { hosts = host_group.hosts(options) or options }
    end
    options = with_chroot(options)
    if type(options) == "string" then options = { hosts = named_hosts(options) } end
    if inventory_host.is_host(options) then options = { hosts = options } end
    if type(options) ~= "table" then return connect(options, ...) end
    local all, hosts = resolved(options)
    local session = connect(all, ...)
    return limit.note(session, servers_of(hosts or { all.hosts }, all.via))
  end
end

--- The same for functions that take the servers as an argument, and have no chroot. Names stay as they are.
---@param hosts any
---@param options table?
---@param without_login boolean?
---@return any servers
---@return table? options
function exports.for_servers(hosts, options, without_login)
  local is_selection = type(hosts) == "string" and hosts:find("^@")
  if not is_selection and type(hosts) ~= "table" or options ~= nil and type(options) ~= "table" then
    return hosts, options
  end
  local given = { hosts = hosts, chroot = "", sasl = without_login }
  for name, value in pairs(options or {}) do given[name] = value end
  local all = resolved(given)
  local servers = all.hosts
  all.hosts, all.chroot = nil, nil
  if without_login then all.sasl = nil end
  return servers, all
end

---@param ask function
---@return function
function exports.ask(ask)
  return function(server, word, options)
    if inventory_host.is_host(server) then server, options = exports.for_servers(server, options, true) end
    return ask(server, word, options)
  end
end

return exports
