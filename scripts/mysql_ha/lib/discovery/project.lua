-- The files of a project for the servers that mysql_ha.discover has found.
local keys, list, machine = require("ops.table").keys, require "ops.list", require "local"
local ops, semi_sync = require "ops", require "mysql_ha.lib.semi_sync"

local project = {}

---@alias mysql_ha.Variables table<string, string|integer|boolean>

---@param name string
---@param value string|integer|boolean
---@return string
local function assignment(name, value)
  if type(value) == "boolean" then return name .. (value and "=True" or "=False") end
  local is_plain = type(value) == "number" or tostring(value):find("^[%w_@/.:+~-]+$")
    and not (name == "mysql_user" and tonumber(value))
  return name .. "=" .. (is_plain and tostring(value) or ('"' .. tostring(value):gsub('[\\"]', "\\%0") .. '"'))
end

---@param hosts { name: string, variables: mysql_ha.Variables }[]
---@param shared mysql_ha.Variables
---@return string
function project.inventory(hosts, shared)
  local lines = { "[mysql]" }
  for _, host in ipairs(hosts) do
    lines[#lines + 1] = host.name .. " " .. table.concat(list.map(keys(host.variables), function(name)
      return assignment(name, host.variables[name])
    end), " ")
  end
  if next(shared) then lines[#lines + 1] = "\n[mysql:vars]" end
  for _, name in ipairs(keys(shared)) do lines[#lines + 1] = assignment(name, shared[name]) end
  return table.concat(lines, "\n") .. "\n"
end

---@param text string
---@return string  Lua source of printable ASCII
local function literal(text)
  return '"' .. text:gsub('[%c"\\\128-\255]', function(byte) return ("\\%03d"):format(byte:byte()) end) .. '"'
end

--- A failover relies on this declaration, so it needs every server: each may become the primary.
---@param servers mysql_ha.Found[]
---@return boolean
local function is_lossless(servers)
  local waits = false
  for _, server in ipairs(servers) do
    local state = server.semi_sync
    if not state or semi_sync.weakness(state) or server.status and not state.replica_enabled then return false end
    waits = waits or server.writable and state.primary_active
  end
  return waits
end

---@param servers mysql_ha.Found[]
---@return string[]  the accounts with which they replicate
function project.replication_users(servers)
  local is_used = {}
  for _, server in ipairs(servers) do
    if server.status then is_used[server.status.primary_user] = true end
  end
  return keys(is_used)
end

---@param servers mysql_ha.Found[]
---@param options mysql_ha.DiscoverOptions
---@return string
local function site(servers, options)
  local lines = { "return {", "  settings = { mysql_ha = {", ("    replication = { user = %s, password = %s },")
    :format(literal(project.replication_users(servers)[1] or "repl"), literal(options.replication_password)) }
  if is_lossless(servers) then lines[#lines + 1] = "    lossless = true," end
  local side = list.filter(servers, function(one) return one.source ~= nil and one.source.source == one end)[1]
  if side and side.source ~= side then
    lines[#lines + 1] = ("    two_way = { %s, %s },"):format(literal(side.name), literal(side.source.name))
  end
  if #list.filter(servers, function(server) return server.has_keepalived == true end) > 1 then
    lines[#lines + 1] = "    keepalived = true,"
  end
  return table.concat(lines, "\n") .. "\n  } },\n}\n"
end

--- The source of a server that is below another replica.
---@param server mysql_ha.Found
---@return string?
local function relay_of(server)
  local source = server.source
  local above = source and source.source
  if not source or not above or above == server then return nil end
  local is_primary_of_pair = source.writable and above.source == source
  return not is_primary_of_pair and source.name or nil
end

--- opshost.toml comes last, so that a directory is a project only when it is complete.
---@param servers mysql_ha.Found[]
---@param options mysql_ha.DiscoverOptions
---@return { name: string, text: string }[]
function project.files(servers, options)
  local hosts = list.map(servers, function(server)
    local address, known_as = server.address, server.known_as or server.address
    local login = server.login or {}
    -- A login path or an option file may have another default port.
    local needs_port = options.variables.mysql_login_path or options.variables.mysql_defaults_file
      or login.mysql_login_path or login.mysql_defaults_file
    local variables = { address = address.host, mysql_service = server.service,
      mysql_source = relay_of(server), mysql_port = (needs_port or address.port ~= 3306) and address.port or nil,
      mysql_replication_address = known_as.host ~= address.host and known_as.host or nil,
      mysql_replication_port = known_as.port ~= address.port and known_as.port or nil }
    for name, value in pairs(login) do variables[name] = value end
    return { name = server.name, variables = variables }
  end)
  return { { name = "hosts.ini", text = project.inventory(hosts, options.variables) },
    { name = "site.lua", text = site(servers, options) },
    { name = "opshost.toml", text = 'inventory = ["hosts.ini"]\n' } }
end

--- Writes all files, or none if one exists.
---@param files { name: string, text: string }[]
---@param directory string
---@return string?  the path that exists
function project.write(files, directory)
  for _, file in ipairs(files) do
    local path = directory .. "/" .. file.name
    if ops.try(function() return machine.stat(path, { follow = false }) end, { "local.not_found" }) then return path end
  end
  for _, file in ipairs(files) do machine.write_file(directory .. "/" .. file.name, file.text, { parents = true }) end
  return nil
end

return project
