-- Runs a check in a container. Images from the time of RHEL 5 lack the program `timeout`, with which some checks start.
local ops = require "ops"

local M = {}

-- The exit codes of `timeout`, and of a shell for a missing program.
local TIMED_OUT, NOT_FOUND = 124, 127

--- Like handle:read. If the container lacks `timeout`, opshost limits the command itself.
---@param handle any
---@param command string[]
---@param timeout string?  of the call
---@return { exit_code: integer, stdout: string, stderr: string }
function M.read(handle, command, timeout)
  local function read() return handle:read(command, { accept = "any", timeout = timeout }) end
  local seconds = command[1] == "timeout" and tonumber(command[2])
  if not seconds then return read() end
  local result, missing = ops.try(read, { "docker.not_found" })
  if result and not (result.exit_code == NOT_FOUND and result.stderr:find("timeout.*not found")) then return result end
  if missing and not missing.message:find('no program "timeout"', 1, true) then error(missing, 0) end
  local limited, late = ops.try(function()
    return handle:read({ unpack(command, 3) }, { accept = "any", timeout = seconds })
  end, { "docker.timeout" })
  return limited or { exit_code = TIMED_OUT, stdout = (late.detail or {}).stdout or "", stderr = "" }
end

return M
