-- The scripts that the site's `commands` name, and the commands that cannot work.
local ops = require "ops"
local site = require "tianqing.site"

local M = {}

--- The file name of the installer in its folder.
---@return string
function M.installer() return ((site.commands.install[1] or ""):gsub("^%./", "")) end

--- The script that stops all services, or else the command's program.
---@return string
---@return boolean is_file
function M.stop_script()
  for _, word in ipairs(site.commands.stop_all) do
    if word:find("^%S+%.sh$") then return word, true end
  end
  return site.commands.stop_all[1], false
end

-- Without these, the command would not do what the plan says.
local REQUIRED = { install = { "PASSWORD", "BACKUP" }, etcd_get = { "KEY" }, etcd_put = { "KEY", "VALUE" },
  etcd_delete = { "KEY" }, unit_stop = { "UNIT" }, unit_start = { "UNIT" }, remove_container = { "CONTAINER" } }

---@param name string
---@param command string[]
---@return string?
local function problem_of(name, command)
  if #command == 0 then return "is empty; give a command, or remove it" end
  if name == "install" and not M.installer():find("^[%w_.-]+%.sh$") then
    return 'must begin with the file name of a shell script in the package, such as "update.sh"'
  end
  local line = table.concat(command, " ")
  for _, placeholder in ipairs(REQUIRED[name] or {}) do
    if not line:find("%f[%w_]" .. placeholder .. "%f[^%w_]") then
      return ("lacks the placeholder %s; write it in place of that value"):format(placeholder)
    end
  end
  -- It runs in plans, too.
  if name == "platform_check" and line:find("darwin%-client install") and not line:find("--actions", 1, true) then
    return 'would install the services; add "--actions=paas_check"'
  end
  return nil
end

--- For `settings_errors` of the library.
---@return string[]
function M.errors()
  local errors = {}
  for _, name in ipairs(ops.table.keys(site.commands)) do
    local problem = problem_of(name, site.commands[name])
    errors[#errors + 1] = problem and ('the setting "commands.%s" %s'):format(name, problem)
  end
  return errors
end

return M
