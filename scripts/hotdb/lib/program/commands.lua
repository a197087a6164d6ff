-- What the site's `commands` mean, and which of them cannot work.
local ops = require "ops"
local site = require "hotdb.site"

local M = {}

local AS_ROOT = { sudo = true, systemctl = true, service = true }

---@param command string[]
---@return string
local function program_of(command) return (command[1] or ""):match("[^/]*$") end

--- The login's own sudo takes the place of a plain "sudo", because it may need a password.
---@param command string[]
---@return string[]
function M.without_sudo(command)
  local is_plain = program_of(command) == "sudo" and (command[2] or ""):find("^[^-=][^=]*$")
  return is_plain and { unpack(command, 2) } or command
end

--- Whether the command runs as root. A service manager then gives the program its user, environment and arguments.
---@param kind string a key of `site.programs`
---@param action string "start" or "stop"
---@return boolean
function M.is_managed(kind, action)
  local command = site.commands[kind .. "_" .. action] or {}
  ---@cast command string[]
  return AS_ROOT[program_of(command)] == true and not ops.list.contains(command, "--user")
end

--- The units that a plain `systemctl VERB UNIT...` names.
---@param command string[]
---@return string[]
function M.units(command)
  command = M.without_sudo(command)
  local operands = {}
  for _, word in ipairs(program_of(command) == "systemctl" and command or {}) do
    if not word:find("^%-") then operands[#operands + 1] = word:gsub("%.service$", "") end
  end
  local units = { unpack(operands, 3) }
  table.sort(units)
  return units
end

-- With these options of mysqldump, a restore would lose rows, fail, or change more than the config database.
local UNRESTORABLE = [[no-data no-create-info where ignore-table ignore-table-data ignore-error force tables
  all-databases add-drop-database system compatible compact default-character-set master-data source-data dump-slave
  dump-replica apply-slave-statements apply-replica-statements delete-master-logs delete-source-logs set-gtid-purged
  as-of no-set-names]]
-- The same if they are switched off.
local NEEDED = "opt add-drop-table create-options set-charset quote-names comments triggers routines events tz-utc"
local HARMLESS = { ["master-data=2"] = true, ["source-data=2"] = true, ["set-gtid-purged=off"] = true,
  ["default-character-set=utf8mb4"] = true }

---@param option string
---@return boolean
local function spoils_restore(option)
  local plain = option:sub(3):lower():gsub("_", "-"):gsub("^loose%-", ""):gsub("^enable%-", "")
  local name = plain:match("^[^=]*")
  local negated = name:match("^skip%-(.+)") or name:match("^disable%-(.+)") or plain:match("^(.-)=")
  -- mysqldump accepts the beginning of a name.
  local function is_in(list, start) return start ~= nil and (" " .. list):find(" " .. start, 1, true) ~= nil end
  return not HARMLESS[plain] and (is_in(UNRESTORABLE, name) or is_in(NEEDED, negated))
end

---@return string?
function M.dump_problem()
  if site.commands.dump[1] and site.commands.dump_options[1] then
    return 'the setting "commands.dump_options" does not apply to "commands.dump"; put the options into that command'
  end
  for _, option in ipairs(site.commands.dump_options) do
    local problem = not option:find("^%-%-%a") and "; write each option as --NAME or --NAME=VALUE"
      or spoils_restore(option) and ", with which a rollback could not restore the database exactly; remove it"
    if problem then
      local shown = option:match("^%-%-.*") or "a short option or a separate value"
      return ('the setting "commands.dump_options" has %s%s'):format(shown, problem)
    end
  end
  return nil
end

--- For `settings_errors` of the library.
---@return string[]
function M.errors()
  local errors = { M.dump_problem() }
  for _, name in ipairs(ops.table.keys(site.commands)) do
    local command, kind = site.commands[name], name:match("^(.*)_start$")
    local stop = kind and site.commands[kind .. "_stop"]
    if command == "" or not name:find("^dump") and type(command) == "table" and not next(command) then
      errors[#errors + 1] = ('the setting "commands.%s" is empty; give a command, or remove it'):format(name)
    elseif stop and table.concat(M.units(command --[[@as table]]), " ") ~= table.concat(M.units(stop), " ") then
      -- A wrong start would show only when the program is down, and the rollback needs that start too.
      errors[#errors + 1] = ('the settings "commands.%s" and "commands.%s_stop" do not name the same systemd unit; use'
        .. " systemctl with that unit in both"):format(name, kind)
    end
  end
  return errors
end

return M
