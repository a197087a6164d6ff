-- Checks that programs exist on a host or in a container.
local M = {}

local PRINT_MISSING = 'for tool in $0; do command -v "$tool" >/dev/null || printf " %s" "$tool"; done'

--- The command that prints the missing programs.
---@param names string separated by spaces
---@return string[]
function M.command(names) return { "sh", "-c", PRINT_MISSING, names } end

---@param output string of `M.command`
---@return string? problem nil: all exist
function M.problem(output) return output ~= "" and "missing:" .. output or nil end

---@param target any has the method `read`, like an ssh connection
---@param names string separated by spaces
---@return string? problem nil: all exist
function M.missing(target, names) return M.problem(target:read(M.command(names)).stdout) end

return M
