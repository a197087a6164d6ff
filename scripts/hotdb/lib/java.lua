-- The Java that a program's start script names.
local site = require "hotdb.site"

local M = {}

--- The version of a Java program, such as "1.8.0_252"; nil: it does not run, or prints something else.
---@param machine any
---@param path string
---@return string?
---@return string seen
function M.version(machine, path)
  local result = machine:read({ path, "-version" }, { accept = "any" })
  -- With JAVA_TOOL_OPTIONS, another line comes first.
  local line, version = result.stderr:match('(%a+ version "(%d[^"\n]*)")')
  return result.exit_code == 0 and version or nil,
    ("%s -version says: %s"):format(path, line or result.stderr:match("[^\n]+") or "nothing")
end

--- Whether `site.java_8` is installed.
---@param machine any
---@return boolean
---@return string seen
function M.has_8(machine)
  local version, seen = M.version(machine, site.java_8.JAVA_BIN)
  return version ~= nil and version:find("^1%.8%.") ~= nil, seen
end

---@param ctx any
---@param machine any
function M.require_8(ctx, machine)
  ctx:require(("%s has Java 8"):format(machine.name), function()
    local has_8, seen = M.has_8(machine)
    return has_8, has_8 and seen or seen .. "; install it with hotdb.install_java, or set java_8 in hotdb.site"
  end)
end

return M
