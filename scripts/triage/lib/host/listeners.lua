-- The listening sockets of a host, from the lines of its survey.
local listeners = {}

--- It has `address` and `port`, or `socket`. The other fields are missing if the login may not read the process,
--- or if the process is not among the 300 that the survey reads.
---@class triage.Listener
---@field address string?  "0.0.0.0" and "::" are all addresses
---@field port integer?
---@field socket string?  the path of a Unix socket
---@field process string?  its name; 15 characters at most
---@field pid integer?
---@field unit string?  "nginx.service"

--- An address of /proc/net/tcp or tcp6, which have words of 32 bits in little-endian order.
---@param hex string
---@return string
function listeners.address_of(hex)
  local bytes = hex:gsub("(..)(..)(..)(..)", "%4%3%2%1"):gsub("^" .. ("0"):rep(20) .. "FFFF", "")
  if #bytes == 8 then
    return (bytes:gsub("..", function(byte) return "." .. tonumber(byte, 16) end):sub(2))
  end
  local text = bytes:gsub("....", function(group) return (":%x"):format(tonumber(group, 16)) end) .. ":"
  for zeros = 8, 2, -1 do
    local first, last = text:find((":0"):rep(zeros) .. ":", 1, true)
    if first then return text:sub(2, first - 1) .. "::" .. text:sub(last + 1, -2) end
  end
  return text:sub(2, -2)
end

---@param lines table<string, string[]>  of triage.Survey
---@return triage.Listener[]  ports in ascending order, then sockets
function listeners.parse(lines)
  local all, by_inode = {}, {}
  for _, line in ipairs(lines.listener) do
    local inode, place = line:match("^(%d+) (.+)")
    local hex, port = (place or ""):match("^(%x+):(%x+)$")
    if inode then
      all[#all + 1] = hex and { address = listeners.address_of(hex), port = tonumber(port, 16) }
        or { socket = place }
      by_inode[inode] = all[#all]
    end
  end
  for _, line in ipairs(lines.owner) do
    local inode, pid, cgroup, name = line:match("^(%d+) (%d+) (%S+) (.*)")
    local listener = by_inode[inode]
    if listener then
      listener.pid, listener.process = tonumber(pid), name
      listener.unit = (cgroup .. "/"):match(".*/([^/]+%.service)/")
    end
  end
  table.sort(all, function(a, b)
    if a.port ~= b.port then return (a.port or math.huge) < (b.port or math.huge) end
    return (a.address or a.socket) < (b.address or b.socket)
  end)
  return all
end

return listeners
