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
    if type(engines) ~= "string" or engines:find("://") then return cluster(engines, options, ...) end
    local by_name = {}
    for _, name in ipairs(native.internal("inventory/selection").names(engines)) do
      by_name[name] = connect(name, options)
    end
    return cluster(by_name)
  end
end
