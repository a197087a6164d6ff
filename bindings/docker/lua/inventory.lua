-- Converts inventory hosts to options of docker.connect, and checks engines for `opshost preflight`.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local jump_host = native.internal("ssh/jump_host")
local limit = native.internal("inventory/limit")
local ssh_endpoint = native.internal("docker/ssh_endpoint")

local raw_pcall, raw_error = native.pcall, error

-- The state of a stopped Docker service under systemd; nil if it runs or is not managed by systemd.
local function why_asleep(connection)
  local answered, status = raw_pcall(native.globals.require("ops.service").status, connection, "docker")
  if answered then return status.manager == "systemd" and status.state ~= "running" and status.seen or nil end
  if status.code ~= "service.not_found" and status.code ~= "service.no_manager" then raw_error(status, 0) end
  return nil
end

local function look_through(connection)
  local asleep = why_asleep(connection)
  if asleep then return "its service is " .. asleep .. "; no request was sent, because that may start it", false end
  local answered, engine = raw_pcall(function()
    return native.globals.require("docker").connect("unix:///var/run/docker.sock", { via = connection }):version()
  end)
  if answered then return "Docker " .. engine.version, true end
  if engine.code ~= "docker.unreachable" then raw_error(engine, 0) end
  return "no engine answers: " .. engine.message, false
end

inventory_host.bindings.docker = {
  variables = { "endpoint", "tls", "cert_path", "ca_file", "cert_file", "key_file" },
  -- Without an endpoint, use the host's local socket, through ssh.
  behind_ssh = function(host)
    return type(host) ~= "table" or host.vars[inventory_host.variable_for(host, "docker_endpoint")] == nil
      and not inventory_host.is_this_machine(host)
  end,
  look = function(host, connection)
    if connection then return look_through(connection) end
    return "Docker " .. native.globals.require("docker").connect(host):version().version
  end,
}

--- The host for "db2", "admin@db2:2222" or "@group". Endpoints and all other values stay as they are.
local function named_host(name)
  if type(name) ~= "string" then return name end
  -- Without a user, the port might be that of the engine.
  if not (name:find("^[%w._@-]+$") or select(2, native.internal("host_name").split(name))) then return name end
  local host = inventory_host.chosen_host(name)
  return host ~= name and host or { name = name, address = name, groups = {}, vars = {}, is_unlisted = true }
end

--- For a host without `docker_endpoint`, connects to its local socket through ssh.
---@param connect function
---@param host table
---@param options table?
---@param ... any
---@return any
local function connect_to_host(connect, host, options, ...)
  local with_way = {}
  for name, value in pairs(options or {}) do with_way[name] = value end
  local ssh = native.globals.require("ssh")
  local own = inventory_host.value_of(host, "docker_endpoint")
  if ssh_endpoint.is_one(own) then return connect(ssh_endpoint.resolve(own, options, host)) end
  if with_way.via == nil and own and host.via then with_way.via = jump_host(host, with_way) end
  local is_behind_ssh = not own and not inventory_host.is_this_machine(host)
  if with_way.via == nil and is_behind_ssh then
    with_way.via = ssh.connect(rawget(host, "is_unlisted") and host.name or host)
  end
  if own then inventory_host.variables(host, "docker", { endpoint = true }, with_way) end
  return connect(own or "unix:///var/run/docker.sock", with_way, ...)
end

-- inventory/limit.lua finds the host of any other engine in its subject.
return function(connect)
  return function(endpoint, options, ...)
    local host = named_host(endpoint)
    if inventory_host.is_host(host) then
      local engine = connect_to_host(connect, host, options, ...)
      return rawget(host, "is_unlisted") and engine or limit.note(engine, limit.servers_of(host))
    end
    local engine = connect(endpoint, options, ...)
    local address = type(endpoint) == "string" and not ssh_endpoint.is_one(endpoint)
      and endpoint:match("^%a+://%[?([^/]-)%]?:%d+")
    return address and limit.note(engine, limit.servers_at(address, options and options.via)) or engine
  end
end
