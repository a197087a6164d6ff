-- Converts inventory hosts to options of ssh.connect and ssh.host_keys.
local native = ...

local ansible_arguments = native.internal("ssh/ansible_arguments")
local become = native.internal("ssh/become")
local inventory_host = native.internal("inventory/connect_options")
local jump_host = native.internal("ssh/jump_host")
local sudo_passwords = native.internal("inventory/sudo_passwords")
local value_of = inventory_host.value_of

inventory_host.bindings.ssh = {
  variables = { "host_key", "agent", "connect_timeout", "keepalive", "options", "config", "socket_user",
    "as_user", "as_user_method", "transport" },
  mistaken = { ssh_sudo = "as_user", ssh_become = "as_user", ssh_become_user = "as_user" },
}

local function check_ssh(host, given)
  inventory_host.check_login(host, given)
  for _, name in ipairs { "ansible_connection", "ansible_ssh_args", "ansible_ssh_common_args",
    "ansible_ssh_extra_args" } do inventory_host.check(host, name) end
  if rawget(host, "project") then native.internal("inventory/relative_paths").check(host, value_of) end
end

-- A template or vault value that cannot be read is skipped, because the login may need no sudo. The second result
-- says why.
local function sudo_password(host, given)
  -- Nobody types a password for a jump host. Another one is kept, so that the host's handles share one connection.
  local function secret(name, reference)
    if given.is_jump_host and reference == "input" then return nil end
    return inventory_host.secret(host, name, reference)
  end
  local own = secret("ssh_as_user_password", value_of(host, "ssh_as_user_password"))
  if own then return own end
  local skipped
  for _, name in ipairs(become.password_variables(host, given)) do
    if sudo_passwords.is_plain(host, name) then return sudo_passwords.read(host, name) end
    local refused = host.refused and host.refused[name]
    if refused and refused.variable then
      local ok, result = native.pcall(inventory_host.secret, host, name)
      if ok then return result end
      if not (refused.is_optional and native.is_error(result) and result.code == "inventory.vault") then
        error(result, 0)
      end
      skipped = skipped or result.message
    end
    local reference = not refused and rawget(host.vars, name)
    if type(reference) == "string" and reference ~= "" and not reference:find("{{", 1, true) then
      return secret(name, reference)
    end
    local why = native.internal("inventory/unrendered").explain(host.name, name)
    skipped = skipped or why and ("%s cannot be evaluated: %s"):format(name, why)
  end
  return nil, skipped
end

local has_warned_of_password = false

local function ssh_options(host, given)
  check_ssh(host, given)
  local options = { host = host.address, name = host.name }
  for _, field in ipairs { "port", "user", "key", "known_hosts" } do options[field] = rawget(host, field) end
  if given.password == nil then options.password = inventory_host.secret(host, "password", rawget(host, "password")) end
  if given.passphrase == nil then
    options.passphrase = inventory_host.secret(host, "ssh_passphrase", value_of(host, "ssh_passphrase"))
  end
  local skipped
  if given.as_user_password == nil then options.as_user_password, skipped = sudo_password(host, given) end
  options.via = jump_host(host, given)
  inventory_host.variables(host, "ssh", { as_user = true, as_user_method = true }, options)
  options.options = ansible_arguments.applied(host, options.options, given.transport or options.transport)
  local user = given.as_user
  if user == nil then user = native.chosen_sudo() or become.user(host, given) end
  if user == nil then options.ignored_become = become.ignored(host, given) end
  if skipped and user and not has_warned_of_password then
    has_warned_of_password = true
    native.warn(("sudo on %s gets no password: %s"):format(host.name, skipped))
  end
  options.user_of_inventory = user
  options.as_user_method = given.as_user_method or become.method(host, given, user and true or false)
  return options
end

--- The options without secrets and jump hosts, for `opshost inventory`.
function inventory_host.bindings.ssh.shown_options(host)
  return ssh_options(host, { password = false, passphrase = false, as_user_password = false, via = false })
end

-- Applies a given known_hosts file to all jump hosts, too.
local function way_known_in(known_hosts, host)
  if not host.via then return nil end
  return native.globals.require("ssh").connect({ host = host.via, known_hosts = known_hosts, as_user = false,
    is_jump_host = true, via = way_known_in(known_hosts, host.via) })
end

-- Reads no secrets, because host_keys does not log in.
local function host_keys_options(host, given)
  check_ssh(host)
  return { host = host.address, port = host.port, user = host.user, known_hosts = host.known_hosts,
    via = given.via == nil and way_known_in(given.known_hosts, host) or nil,
    connect_timeout = value_of(host, "ssh_connect_timeout"), options = value_of(host, "ssh_options"),
    config = value_of(host, "ssh_config") }
end

function inventory_host.bindings.ssh.setting_files(hosts)
  local targets = {}
  for _, host in ipairs(hosts) do
    if type(host) == "string" then targets[#targets + 1] = { host = host } end
    while type(host) == "table" and not inventory_host.is_this_machine(host) do
      targets[#targets + 1] = host_keys_options(host, { via = false })
      host = host.via
    end
  end
  return native.hidden("ssh").setting_files(targets)
end

---@param options table  of a host that is not in the inventory
---@return inventory.Server[]
local function servers_of(options)
  return type(options.host) == "string" and { { address = options.host, ssh = options } } or {}
end

return {
  connect = function(connect) return inventory_host.accepts(connect, "host", ssh_options, servers_of) end,
  hosts = function(hosts)
    return function(list, ...)
      list = native.internal("inventory/host_group").as_list(list)
      return hosts(type(list) == "string" and native.internal("inventory/selection").names(list) or list, ...)
    end
  end,
  host_keys = function(host_keys) return inventory_host.accepts(host_keys, "host", host_keys_options) end,
}
