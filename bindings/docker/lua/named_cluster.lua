-- Lets docker.cluster take the names of hosts: "@web", "db1,db2" or { "@web", "!web3" }.
local native = ...

---@param cluster function
---@param connect function  docker.connect, which takes a name
---@return function
return function(cluster, connect)
  return function(engines, options, ...)
    local first = type(engines) == "table" and rawget(engines, 1)
    if type(first) == "string" and first:find("^@") then engines = table.concat(engines, ",") end
    if type(engines) ~= "string" or engines:find("://") then return cluster(engines, options, ...) end
    local by_name = {}
    for _, name in ipairs(native.internal("inventory/selection").names(engines)) do
      by_name[name] = connect(name, options)
    end
    return cluster(by_name)
  end
end
