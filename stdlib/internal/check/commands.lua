-- Warns of shell syntax in a command that no shell reads, and of a reboot in an own step.
local native = ...

local tokens = native.internal("source/tokens")

---@class check.Command
---@field value source.Meaning a string or a table, with `written`
---@field at integer
---@field guessed string? the name of the method, if its handle has no known type
---@field is_shell_line boolean? it is the argument of ops.shell

--- Stands for a computed part of an argument.
local UNKNOWN = "\0"
local NESTING = { ["{"] = 1, ["("] = 1, ["["] = 1, ["}"] = -1, [")"] = -1, ["]"] = -1 }
local OPERATORS = { ["|"] = true, ["||"] = true, ["&&"] = true, [">"] = true, [">>"] = true, ["<"] = true,
  ["2>&1"] = true, ["2>/dev/null"] = true, [">/dev/null"] = true }
local TAKES_OPERATORS = { ssh = true, tr = true, grep = true, expr = true, test = true, printf = true, sh = true }
--- Other programs, such as find, expand patterns themselves.
local TAKES_PATHS = { rm = true, cp = true, mv = true, chown = true, chmod = true, ls = true, cat = true, du = true }
local SHELLS = { sh = true, bash = true }
local REBOOTS = { "^reboot ", "^systemctl reboot ", "^systemctl %-%S+ reboot ", "^shutdown.* %-r ",
  "^shutdown.* %-%-reboot " }

---@param constructor string the source of a table
---@return string[]
local function argv_of(constructor)
  local argv, position, depth = {}, 1, 0
  for _, token in ipairs(tokens.list(constructor)) do
    local symbol = token.kind ~= "string" and token.text
    if depth == 1 and symbol == "," then
      position = position + 1
    elseif depth == 1 and symbol ~= ".." and symbol ~= "}" then
      argv[position] = (argv[position] or "") .. (symbol and UNKNOWN or token.text)
    end
    depth = depth + (NESTING[symbol] or 0)
  end
  return argv
end

---@param expression string its source
---@return string
local function first_string(expression)
  for _, token in ipairs(tokens.list(expression)) do
    if token.kind == "string" then return token.text end
  end
  return ""
end

---@param command string
---@return boolean
local function is_reboot(command)
  local bare = command:gsub("^%s+", ""):gsub("^sudo ", ""):gsub("^nohup ", ""):gsub("^/[%l/]*bin/", "")
  for _, pattern in ipairs(REBOOTS) do
    if (bare .. " "):find(pattern) then return true end
  end
  return false
end

---@param line string for a shell
---@return boolean
local function has_reboot(line)
  for command in line:gsub("%b''", ""):gsub('%b""', ""):gmatch("[^;&|()\n]+") do
    if is_reboot(command) then return true end
  end
  return false
end

---@param argv string[]
---@return string? operator or "*"
local function shell_syntax(argv)
  for i = 2, #argv do
    -- The value of an option may be a separator, as in `cut -d "|"`.
    local is_separator = #argv[i] == 1 and argv[i - 1]:find("^%-[dtsF]$")
    if OPERATORS[argv[i]] and not is_separator and not TAKES_OPERATORS[argv[1]] then return argv[i] end
    local is_option = argv[i]:find("^%-") or argv[i - 1] == "--exclude"
    if TAKES_PATHS[argv[1]] and not is_option and argv[i]:find("*", 1, true) then return "*" end
  end
end

---@param scope check.Scope
---@param source string
---@param command check.Command
return function(scope, source, command)
  local value, at, method = command.value, command.at, command.guessed
  local written = source:sub(value.written.at, value.written.last)
  local reboots
  if command.is_shell_line then
    reboots = has_reboot(first_string(written))
  elseif not value.is_string then
    local argv = argv_of(written)
    local syntax = shell_syntax(argv)
    if syntax then scope:suspect("shell_syntax", at, value, syntax) end
    if argv[1] and argv[1]:find("^[%w_-]+ ") then scope:suspect("line_as_program", at, value) end
    reboots = is_reboot(table.concat(argv, " ")) or SHELLS[argv[1]] and has_reboot(argv[3] or "")
  elseif method and first_string(written):find("^[%l/][%w_/-]* ") then
    local is_own_method = scope.assigned_fields[method] or source:find("function [%w_.]+[:.]" .. method .. "%f[%W]")
    if not is_own_method then scope:suspect("line_as_command", at, value, method) end
  end
  -- A step that compares the boot id does wait for the shutdown.
  if reboots and source:find(":step%s*%(") and not source:find("boot_id", 1, true) then
    scope:suspect("own_reboot", at, value)
  end
end
