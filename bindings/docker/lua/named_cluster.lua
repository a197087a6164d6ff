-- Lets docker.cluster take ssh:// endpoints, and the names of hosts: "@web", "db1,db2" or { "@web", "!web3" }.
local native = ...

local ssh_endpoint = native.internal("docker/ssh_endpoint")

--- The engines of a list by endpoint; nil: it has no ssh:// endpoint, or is invalid, so the cluster takes it as it is.
---@param list table
---@param connect function
---@param options table?
---@return table?
local function with_ssh_endpoints(list, connect, options)
  local by_endpoint, has_one = {}, false
  for _, endpoint in ipairs(list) do
    if type(endpoint) ~= "string" then return nil end
    has_one = has_one or ssh_endpoint.is_one(endpoint)
  end
  if not has_one then return nil end
  for _, endpoint in ipairs(list) do
    if by_endpoint[endpoint] then
      local text = "the list has the endpoint " .. native.describe(endpoint) .. " twice"
      error(native.new_error("usage.argument", text), 0)
    end
    by_endpoint[endpoint] = connect(endpoint, options)
  end
  return by_endpoint
end

---@param cluster function
---@param connect function  docker.connect, which takes a name
---@return function
return function(cluster, connect)
  return function(engines, options, ...)
    local first = type(engines) == "table" and rawget(engines, 1)
    if type(first) == "string" and first:find("^@") then engines = table.concat(engines, ",") end
    local by_endpoint = first and type(engines) == "table" and with_ssh_endpoints(engines, connect, options)
    if by_endpoint then return cluster(by_endpoint) end
    local by_name = native.internal("inventory/host_group").connect(engines, function(member)
      if member.host and not member.ssh then return connect(member.host, options) end
      local with_route = { via = member.ssh }
      for name, value in pairs(options or {}) do with_route[name] = value end
      return connect(member.host or "unix:///var/run/docker.sock", with_route)
    end, options == nil and "docker")
    if by_name then return cluster(by_name) end
    return cluster(engines, options, ...)
  end
end
