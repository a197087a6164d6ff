-- TCP connections of a program on its host: whether others have found it again after a restart.
local ops = require "ops"
local output = require "hotdb.lib.output"

local M = {}

-- Lines of `ss`: the last address is the other side's; behind it are the processes.
local function read(machine, side, port)
  local list = {}
  -- ss of CentOS 6 has no -H, no brackets around IPv6 addresses, and no "pid=".
  local text = machine:read({ "ss", "-tnp", "state", "established", side, "=", (":%d"):format(port) }).stdout
  local lines = output.lines(machine.name, "ss", text)
  if not lines[1]:find("^%s*Recv%-Q%s+Send%-Q") then output.unknown(machine.name, "ss", lines[1]) end
  for i = 2, #lines do
    local peer, rest = lines[i]:match("^%s*%d+%s+%d+%s+%S+%s+(%S+):%d+(.*)$")
    if not peer then output.unknown(machine.name, "ss", lines[i]) end
    list[#list + 1] = { address = peer:match("^%[?::ffff:([%d.]+)") or peer,
      pid = tonumber(rest:match("pid=(%d+)") or rest:match('",(%d+),')) }
  end
  return list
end

--- Whether a process of the program is connected with this port of another host.
function M.has_server(program, port)
  local pids = {}
  for _, process in ipairs(program:processes()) do pids[process.pid] = true end
  for _, connection in ipairs(read(program.machine, "dport", port)) do
    if pids[connection.pid] then return true end
  end
  return false
end

--- The addresses that are connected with a port of this host, each once, in their order.
function M.clients(machine, port)
  local addresses = {}
  for _, connection in ipairs(read(machine, "sport", port)) do addresses[connection.address] = true end
  return ops.table.keys(addresses)
end

return M
