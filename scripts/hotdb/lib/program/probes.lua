-- Whether a program serves or is stopped. Changes nothing.
local http = require "http"
local ops = require "ops"
local program = require "hotdb.lib.program"
local site = require "hotdb.site"

local M = {}

--- The ports of a compute node that serves clients, and of the backup of a pair: fields of a `goal`.
M.SERVING = { open = { "service", "manager" }, closed = {} }
M.WAITING = { open = { "manager" }, closed = { "service" } }
--- The ports of a compute node whose service port opens only after further steps.
M.STARTED = { open = { "manager" } }

--- Whether a program serves as `goal` says. Returns a boolean and what was seen. Fields of `goal`:
---   ports      from `program:ports()`, or the snapshot: the file may be moved away meanwhile
---   open       names of the ports that have to answer; default is none
---   closed     names of the ports that must not answer; default is none
---   version    of a compute node: the version that has to answer at the manager port; default is any
---   check      of other programs: called last; returns a boolean and what was seen
---@param one any
---@param goal table
---@return any, any
function M.serves(one, goal)
  local function is_open(name) return (one.machine:port_answers(goal.ports[name])) end
  local processes = one:processes()
  if #processes == 0 then return false, "no process of it runs" end
  for _, name in ipairs(goal.open or {}) do
    if not is_open(name) then return false, ("port %d does not answer"):format(goal.ports[name]) end
  end
  for _, name in ipairs(goal.closed or {}) do
    if is_open(name) then return false, ("port %d answers"):format(goal.ports[name]) end
  end
  if goal.check then return goal.check() end
  if not goal.version then return true, ("process %d"):format(processes[1].pid) end
  local version, problem = one:running_version(goal.ports.manager)
  if not version then return false, problem end
  return program.is_same_version(version, goal.version), "version " .. version
end

--- Whether a program is stopped: no process is left, and none of `ports` answers. Returns a boolean and what was seen.
---@param one any
---@param ports table
---@return any, any
function M.is_stopped(one, ports)
  local processes = one:processes()
  if #processes > 0 then return false, ("process %d runs"):format(processes[1].pid) end
  for name, port in pairs(ports) do
    if one.machine:port_answers(port) then
      return false, ("no process of it is left, but its %s port %d answers: another program has it"):format(name, port)
    end
  end
  return true, "it is stopped"
end

--- Whether a program is known to have no process. A resume repeats the question before an interrupted stop, which is
--- pointless once the program has ended.
---@param one any
---@return any
function M.is_gone(one) return ops.try(function() return #one:processes() == 0 end, { "ssh.*" }) == true end

--- Whether the platform's web page answers on its own host. A redirect or a request to log in counts.
---@param platform any a `hotdb.lib.program`
---@param port integer
---@return boolean
---@return string seen
function M.page_answers(platform, port)
  local answer, failure = ops.try(function()
    return http.get(("http://127.0.0.1:%d/"):format(port), { via = platform.machine.ssh, proxy = "none",
      follow = false, accept = "any", timeout = site.times.page })
  end, { "http.*" })
  if failure then return false, "its page does not answer: " .. failure.message end
  return answer.status < 500, ("its page answers with status %d"):format(answer.status)
end

return M
