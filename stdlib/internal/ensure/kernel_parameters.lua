-- What Ensure:sysctl knows about the kernel: the forms of names and values, and the parameters that reset others.
local parameters = {}

local ROOT = "/proc/sys/"

---@param text string
---@return string
local function swapped(text) return (text:gsub("[./]", { ["."] = "/", ["/"] = "." })) end

--- The name with points. As in sysctl.d(5), its first separator shows which of the two forms it has.
---@param name string
---@return string
function parameters.dotted(name) return name:match("[./]") == "/" and swapped(name) or name end

---@param name string
---@return string
function parameters.path(name) return ROOT .. swapped(parameters.dotted(name)) end

---@param path string
---@return string
function parameters.name(path) return swapped(path:sub(#ROOT + 1)) end

--- "9000,9001,8080" as "8080,9000-9001"; nil: it is no such list.
---@param text string
---@return string?
local function port_ranges(text)
  local is_set, ranges = {}, {}
  for part in text:gmatch("[^,]+") do
    local first, last = part:match("^(%d+)%-(%d+)$")
    first, last = tonumber(first or part:match("^%d+$")), tonumber(last or part:match("^%d+$"))
    if not first or last < first or last > 65535 or part:find("%f[%d]0%d") then return nil end
    for port = first, last do is_set[port] = true end
  end
  local first
  for port = 0, 65536 do
    if first and not is_set[port] then
      ranges[#ranges + 1], first = first == port - 1 and tostring(first) or first .. "-" .. port - 1, nil
    end
    first = first or is_set[port] and port
  end
  return table.concat(ranges, ",")
end

--- The value as the kernel reports it.
---@param name string  with points
---@param text string
---@return string
function parameters.normalized(name, text)
  text = text:gsub("%s+", " "):gsub("^ ", ""):gsub(" $", "")
  return name == "net.ipv4.ip_local_reserved_ports" and port_ranges(text) or text
end

local FORWARDING = { "net/ipv4/conf/*/forwarding", "net/ipv4/conf/all/accept_redirects", "net/ipv4/ip_forward" }
--- A parameter -> patterns of the others that the kernel sets with it (ip-sysctl.rst and vm.rst of its documentation).
local COUPLED = { ["net.ipv4.ip_forward"] = FORWARDING, ["net.ipv4.conf.all.forwarding"] = FORWARDING }
for _, name in ipairs { "forwarding", "disable_ipv6", "ignore_routes_with_linkdown", "addr_gen_mode" } do
  COUPLED["net.ipv6.conf.all." .. name] = { "net/ipv6/conf/*/" .. name }
end
for one, other in pairs { dirty_bytes = "dirty_ratio", dirty_background_bytes = "dirty_background_ratio",
  overcommit_kbytes = "overcommit_ratio" } do
  COUPLED["vm." .. one], COUPLED["vm." .. other] = { "vm/" .. other }, { "vm/" .. one }
end

---@param name string  with points
---@return string[]?  shell patterns below /proc/sys
function parameters.coupled(name) return COUPLED[name] end

--- The value that a coupled parameter gets.
---@param other string  its name
---@param value string  of the parameter that is set
---@return string
function parameters.coupled_value(other, value)
  if other:find("accept_redirects$") then return value == "0" and "1" or "0" end
  return other:find("^vm%.") and "0" or value
end

--- What no undo restores; nil: nothing.
---@param name string  with points
---@param value string
---@return string?
function parameters.loss(name, value)
  return name:find("^net%.ipv6%.conf%..*%.disable_ipv6$") and not name:find(".default.", 1, true) and value ~= "0"
    and ("setting %s deletes IPv6 addresses and routes, and a rollback does not add them again"):format(name) or nil
end

return parameters
