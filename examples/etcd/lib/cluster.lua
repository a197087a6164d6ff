-- Reads the state of etcd members over HTTP.
local http, inventory, ops = require "http", require "ops.inventory", require "ops"
local settings = require("etcd.library").settings

local cluster = {}

---@param name string  of a host in the inventory
---@param path string
---@return string
function cluster.url(name, path) return ("http://%s:%d%s"):format(inventory.host(name).address, settings.port, path) end

--- nil: the member does not answer.
---@param name string
---@return string?
function cluster.version(name)
  local answer = ops.try(function() return http.get_json(cluster.url(name, "/version")) end, { "http.*" })
  return answer and answer.etcdserver
end

---@param name string
---@return boolean
function cluster.is_leader(name)
  return http.get(cluster.url(name, "/metrics")).body:find("\netcd_server_is_leader 1\n", 1, true) ~= nil
end

--- A member is healthy if it has a leader and can read through the quorum.
---@param names string[]
---@return boolean
---@return string seen
function cluster.are_healthy(names)
  for _, name in ipairs(names) do
    local is_healthy, reason = http.answers(cluster.url(name, "/health"))
    if not is_healthy then return false, name .. ": " .. reason end
  end
  return true, #names .. " members are healthy"
end

return cluster
