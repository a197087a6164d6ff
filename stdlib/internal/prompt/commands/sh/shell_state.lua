-- What the shell mode keeps for one host. Each line has a shell of its own, so Ctrl-C or a lost connection ends only
-- that line. The shell first restores this state, and reports the new one if its line may have changed it.
local native = ...

local shell_words = native.internal("shell_words")
local text = native.internal("front/text")

local quoted = native.shell_word

---@class prompt.ShellState
---@field home string?  the directory in which a command starts; nil before the first report
---@field directory string?
---@field exit_code integer  of the last line
---@field previous string?  for `cd -`
---@field umask string?  nil: that of the login
---@field variables table<string, string|false>  those that differ from the login's; false: it is unset
local ShellState = {}
ShellState.__index = ShellState

--- What a shell has reported. Its environments are from before and after the line.
---@class prompt.ShellReport
---@field start string  the directory before the line
---@field directory string
---@field has_failed_cd boolean
---@field umask string
---@field before table<string, string>
---@field after table<string, string>

--- The shell sets these by itself.
local OF_SHELL = { _ = true, PWD = true, OLDPWD = true, SHLVL = true }
local CHANGES_STATE = text.words("cd pushd export declare typeset readonly unset umask source . eval read for")
local ASSIGNMENT = "^([%a_][%w_]*)="
local KEYWORDS = text.words("if then else elif do while until { ! command builtin")

--- Each part of the report is one line of hexadecimal digits, whatever its bytes are. `set -a` also keeps a variable
--- without `export`: in the next line, `rm -r $dir/*` must not get an empty one.
local REPORTING = [[
opshost_say() { printf %%s "%s $1 "; command -p od -An -v -tx1 "$2" | command -p tr -d ' \n'; echo; }
cd() { command cd "$@" && return; echo "%s failed-cd "; return 1; }
source() { . "$@"; }
opshost_say before /proc/self/environ; pwd | opshost_say start -; set -a
eval %s
set -- $?; set +aeu
opshost_say after /proc/self/environ; umask | opshost_say umask -; pwd | opshost_say directory -; exit "$1"]]

---@return prompt.ShellState
function ShellState.new() return setmetatable({ variables = {}, exit_code = 0 }, ShellState) end

--- Lets `$?` in the line be the exit code of the line before.
---@param line string
---@return string
function ShellState:with_exit_code(line)
  return self.exit_code ~= 0 and line:find("%${?%?") and ("(exit %d); %s"):format(self.exit_code, line) or line
end

--- True if the line may set the directory, a variable or the umask of its shell.
---@param line string
---@return boolean
function ShellState.may_change(line)
  for _, words in ipairs(shell_words.commands_of(line)) do
    while text.find(KEYWORDS, words[1]) do table.remove(words, 1) end
    if (words[1] or ""):find(ASSIGNMENT) or text.find(CHANGES_STATE, words[1]) then return true end
  end
  return line:find("%${[%w_]+:?=") ~= nil
end

--- What a line does that only gives values to variables, without these values, which may be secret.
---@param line string
---@return string?  nil: it may do more
function ShellState.assignments_of(line)
  if line:find("[`(<>]") then return nil end
  local names = {}
  for _, words in ipairs(shell_words.commands_of(line)) do
    if words[1] == "export" then table.remove(words, 1) end
    for _, word in ipairs(words) do
      if not word:find(ASSIGNMENT) then return nil end
      table.insert(names, word:match(ASSIGNMENT))
    end
  end
  return names[1] and "set " .. table.concat(names, ", ")
end

--- True for a `cd` to an absolute path, which also works if the directory so far is gone.
---@param line string
---@return boolean
function ShellState.only_leaves(line) return line == "cd" or line:find("^cd +[/~][%w%./_-]*$") ~= nil end

--- Commands that restore the variables; empty: there are none.
---@return string
function ShellState:variables_script()
  return table.concat(text.map(text.keys(self.variables), function(name)
    local value = self.variables[name]
    return value and ("export %s=%s; "):format(name, quoted(value)) or ("unset %s; "):format(name)
  end))
end

--- The line for a saved script. Its variables stay apart, so that the script can ask for a secret one.
---@param line string
---@return string command
---@return string? env  Lua source of the option
function ShellState:saved(line)
  local unset, fields = "", {}
  for _, name in ipairs(text.keys(self.variables)) do
    local value = self.variables[name]
    if value then
      local key = native.load("return { " .. name .. " = 1 }", "=key") and name or "[" .. native.lua_string(name) .. "]"
      table.insert(fields, key .. " = " .. native.lua_string(value))
    else
      unset = unset .. ("unset %s; "):format(name)
    end
  end
  return unset .. self:place_script(line) .. line, fields[1] and "env = { " .. table.concat(fields, ", ") .. " }"
end

--- Commands that restore the rest. They end the shell if its directory is gone, unless the line only leaves that.
---@param line string
---@return string
function ShellState:place_script(line)
  local enters = self.directory ~= self.home and not ShellState.only_leaves(line)
  return table.concat {
    enters and ("cd %s || exit; "):format(quoted(self.directory)) or "",
    self.previous and line:find("cd +%-") and ("OLDPWD=%s; "):format(quoted(self.previous)) or "",
    self.umask and ("umask %s; "):format(self.umask) or "",
  }
end

--- The line, followed by a report of the state.
---@param line string
---@param mark string  begins each line of the report
---@return string
function ShellState.with_report(line, mark) return REPORTING:format(mark, mark, quoted(line)) end

---@param digits string
---@return string
local function decoded(digits)
  return (digits:gsub("%x%x", function(pair) return string.char(tonumber(pair, 16)) end))
end

--- Moves a line of the report into `parts`.
---@param parts table<string, string>
---@param printed string
---@param mark string
---@return string?  the output of the user's line in it
function ShellState.take_report(parts, printed, mark)
  local at = printed:find(mark, 1, true)
  if not at then return printed end
  local name, digits = printed:match("^ (%S+) (%x*)$", at + #mark)
  if not name then return printed end
  parts[name] = decoded(digits)
  return at > 1 and printed:sub(1, at - 1) or nil
end

---@param block string  as in /proc/PID/environ
---@return table<string, string>
local function environment_of(block)
  local variables = {}
  for entry in block:gmatch("[^%z]+") do
    local name, value = entry:match("^([%a_][%w_]*)=(.*)$")
    if name and not OF_SHELL[name] then variables[name] = value end
  end
  return variables
end

---@param parts table<string, string>
---@return prompt.ShellReport?  nil: the shell has ended before its report, or lacks the tools for it
function ShellState.report_of(parts)
  local directory, umask = (parts.directory or ""):match("^(/.*)\n$"), (parts.umask or ""):match("^(%d+)\n$")
  if not directory or not umask or not parts.before or (parts.after or "") == "" then return nil end
  return { start = (parts.start or ""):sub(1, -2), directory = directory, umask = umask,
    has_failed_cd = parts["failed-cd"] ~= nil,
    before = environment_of(parts.before), after = environment_of(parts.after) }
end

---@param report prompt.ShellReport
---@param line string
function ShellState:keep_variables(report, line)
  for name, value in pairs(report.after) do
    if report.before[name] ~= value then self.variables[name] = value end
  end
  for name in pairs(report.before) do
    if not report.after[name] then self.variables[name] = false end
  end
  if line:find("%f[%w]umask +%S") then self.umask = report.umask end
end

---@param directory string
function ShellState:move_to(directory)
  if directory ~= self.directory then self.previous, self.directory = self.directory, directory end
end

return ShellState
