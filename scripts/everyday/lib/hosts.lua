-- Treats the module `local` like a host, so that a step has one way to run its commands and to name their target.
local machine = require "local"

local hosts = {}

local here = setmetatable({}, { __index = function(_, name)
  return function(_, ...) return machine[name](...) end
end })

---@param target any  a host, a container, a pod or the module `local`
---@return any
function hosts.of(target) return rawequal(target, machine) and here or target end

---@param target any
---@return string
function hosts.name(target)
  if rawequal(target, machine) then return "this machine" end
  -- "<host 10.0.0.1 (web1)>" for a host of the inventory.
  local name = tostring(target):gsub("^<(.*)>$", "%1")
  return name:match("^host %S+ %((.*)%)$") or (name:gsub("^host ", ""))
end

---@param host any  an SSH connection
---@return string  without a port; an IPv6 address has brackets
function hosts.address(host)
  local address = tostring(host):match("^<host ([^%s>]+)") or error(tostring(host) .. " is not an SSH connection", 0)
  address = address:gsub("^.*@", "")
  return address:match("^%b[]") or address:find(":.*:") and "[" .. address .. "]" or address:match("^[^:]*")
end

return hosts
