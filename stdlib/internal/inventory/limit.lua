-- Refuses changes to hosts outside of --limit. A binding notes which servers each handle leads to. The verdict comes
-- with the change: reads are allowed, and a --limit after the name of a procedure is unknown while its file loads.
local native = ...

local step_kind = native.internal("step_kind")

local limit = {}

---@class inventory.Server
---@field address string
---@field name string?  of the inventory host that was given to `connect`
---@field ssh table?  the options of ssh.connect for a host that is not in the inventory
---@field hosts string[]?  the inventory hosts that it may be, once they were needed

---@type table<any, inventory.Server[]?>
local by_handle = setmetatable({}, { __mode = "k" })
--- For the handles that others create: containers, jobs, sessions and transactions.
---@type table<string, inventory.Server[]?>
local by_subject = {}

---@param handle any
---@return string  "host 10.0.0.7 (web1) > engine E > container C"
local function subject_of(handle) return (tostring(handle):gsub("^<(.*)>$", "%1")) end

---@param handle any  a result of `connect`
---@param servers inventory.Server[]  a change is allowed if one of them may be changed
---@return any handle
function limit.note(handle, servers)
  if type(handle) == "userdata" then by_handle[handle], by_subject[subject_of(handle)] = servers, servers end
  return handle
end

--- Allows the commands that a binding runs on the way to another server. The binding has to check that server.
---@param handle any  an ssh connection
---@return any handle
function limit.use_as_route(handle)
  if type(handle) == "userdata" then by_handle[handle] = {} end
  return handle
end

---@param host table  of an inventory
---@return inventory.Server[]
function limit.servers_of(host) return { { name = host.name, address = host.address } } end

--- The server at an address that the script has given. A socket or a loopback address belongs to the host of `via`.
---@param address any  nil: a socket
---@param via any
---@return inventory.Server[]
function limit.servers_at(address, via)
  if type(address) == "string" and address ~= "localhost" and address ~= "127.0.0.1" and address ~= "::1" then
    return { { address = address } }
  end
  return via and by_handle[via] or {}
end

---@param handle any
---@return inventory.Server[]
local function servers_behind(handle)
  if by_handle[handle] then return by_handle[handle] end
  local subject = subject_of(handle):gsub("^job .- on host ", "host ")
  while not by_subject[subject] and subject:find(" > ", 1, true) do subject = subject:match("^(.*) > ") end
  by_subject[subject] = by_subject[subject] or limit.servers_at(subject:match("^host (%S+)"))
  return by_subject[subject]
end

--- Undos and clean-ups have to reach whatever their run has changed, and a block that was entered has to be left.
---@return boolean
local function is_exempt()
  local step = native.step_path()
  return step ~= nil and (step_kind.reverts(step) or step_kind.block_of(step, "leave") ~= nil)
end
limit.is_exempt = is_exempt

--- A hook knows the site's other machines, such as the proxy that has to follow a failover. A procedure replaces this.
---@return boolean
function limit.is_in_hook() return false end

--- Why the server of this handle must not be changed now; nil: it may be.
---@param handle any
---@return string?
function limit.refusal(handle)
  if type(handle) ~= "userdata" or not native.chosen_inventory() or is_exempt() then return nil end
  local servers = servers_behind(handle)
  return servers[1] and native.internal("inventory/outside_hosts").refusal(servers, limit.is_in_hook())
end

--- Raises inventory.refused.
---@param handle any
function limit.check(handle)
  local refusal = limit.refusal(handle)
  if refusal then error(native.new_error("inventory.refused", refusal), 0) end
end

-- It comes first, because other hooks connect to the host.
local other_hooks = native.before_change
---@param change string
---@param ... any
function native.before_change(change, ...)
  limit.check((...))
  if other_hooks then other_hooks(change, ...) end
end

return limit
