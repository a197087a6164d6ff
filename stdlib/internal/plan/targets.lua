-- Names the target of a planned change as the inventory does.
local native = ...

local text = native.internal("front/text")

--- True if a variable of the host, such as mysql_port, has this port.
---@param host table
---@param port string
---@return boolean
local function has_port(host, port)
  for name, value in next, (host.like and native.internal("inventory/chosen").complete(host) or host).vars or {} do
    if name:find("port$") and tostring(value) == port then return true end
  end
  return false
end

---@param address string
---@return boolean
local function is_loopback(address) return address == "localhost" or text.starts(address, "127.") end

---@param hosts table<string, table>  of the inventory, by name
---@return fun(change: table): string, string?  the heading, and the machine if the target is on one
return function(hosts)
  local by_address = {}
  for _, host in pairs(hosts) do
    local address = host.address or host.name
    by_address[address] = text.append(by_address[address] or {}, { host })
  end
  ---@param change table
  ---@return string, string?
  local function target_of(change)
    local place, address = change.place or "", change.address
    if change.host then return change.host, change.host end
    if not address or place == "" then return place, place == "this machine" and place or nil end
    local port = place:gsub(" via .*", ""):match(":(%d+)$")
    -- Through ssh, the loopback address is that of the ssh host.
    if is_loopback(address) then address = place:match(" via [^ ]*@([^ :]+)") or address end
    local candidates = by_address[address] or {}
    if #candidates > 1 or is_loopback(address) then
      candidates = text.map(candidates, function(host) return port and has_port(host, port) and host end)
    end
    if #candidates ~= 1 then return place, address end
    local name = candidates[1].name
    if text.starts(place, "mysql ") then return ("%s (database, port %s)"):format(name, port), name end
    return place == address and name or ("%s (%s)"):format(name, place), name
  end
  local origins = {}
  return function(change)
    -- What an earlier change creates, such as a container, is on the target of that change.
    origins[change.number] = origins[tonumber((change.subject or ""):match("^<.* of change (%d+)>$"))] or change
    return target_of(origins[change.number])
  end
end
