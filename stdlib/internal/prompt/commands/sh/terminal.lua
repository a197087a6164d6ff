-- The lines of the shell mode that need a terminal, such as an editor or an interactive client.
local native = ...

local hosts = native.internal("prompt/hosts")
local place = native.internal("place")
local shell_words = native.internal("shell_words")
local text = native.internal("front/text")

local require = native.globals.require

local terminal = {}

local ALWAYS = text.words("vi vim nvim view vimdiff nano emacs mcedit mc less more most man htop btop atop iftop ncdu "
  .. "watch tmux screen visudo vipw sudoedit passwd nmtui pg_top mytop")
--- Programs that are interactive unless one of these options gives them their work.
local UNLESS_OPTION = {
  top = "^%-%a*b", iotop = "^%-%a*b", su = "^%-%a*c$", psql = "^%-%a*[cflV]", mysql = "^%-%a*[eV]",
  mariadb = "^%-%a*[eV]", mongosh = "^%-%-eval",
}
local LONG_OPTIONS = text.words("--command --execute --file --list --version --help --batch")
--- Programs that are interactive without an argument.
local WITHOUT_ARGUMENT = text.words("sh bash zsh dash python python3 node irb")
local REDIS_OPTIONS_WITH_VALUE = text.words("-h -p -s -a -u -n --user --pass")

--- Removes variables and `sudo` with its options.
---@param words string[]
---@return boolean is_login  sudo starts a shell, if no program follows
local function drop_prefixes(words)
  local is_login = false
  while words[1] and (words[1]:find("^[%w_]+=") or words[1] == "sudo" or words[1] == "env" or words[1]:find("^%-")) do
    local word = table.remove(words, 1)
    is_login = is_login or word:find("^%-%a*[is]") ~= nil
    if word:find("^%-%a*[ug]$") then table.remove(words, 1) end
  end
  return is_login
end

---@param words string[]  after the program
---@return boolean
local function has_redis_command(words)
  local position = 1
  while text.find(REDIS_OPTIONS_WITH_VALUE, words[position]) do position = position + 2 end
  return words[position] ~= nil
end

---@param words string[]
---@param has_input boolean  the line has a pipe or a redirection, which may give a client its work
---@return string? program
local function interactive_program(words, has_input)
  local is_login = drop_prefixes(words)
  if not words[1] then return is_login and "sudo" or nil end
  local program = table.remove(words, 1):match("[^/]*$")
  local function has(pattern) return text.map(words, function(word) return word:find(pattern) end)[1] ~= nil end
  if text.find(ALWAYS, program) then return program end
  if program == "crontab" and has "^%-e$" then return program end
  if (program == "systemctl" or program == "kubectl") and has "^edit$" then return program end
  local is_container_tool = program == "docker" or program == "podman" or program == "kubectl"
  if is_container_tool and (has "^%-it$" or has "^%-ti$") then return program end
  if has_input then return nil end
  if text.find(WITHOUT_ARGUMENT, program) then return not words[1] and program or nil end
  if program == "redis-cli" then return not has_redis_command(words) and program or nil end
  local has_long_option = text.map(words, function(word) return text.find(LONG_OPTIONS, word:match("^[^=]*")) end)[1]
  return UNLESS_OPTION[program] and not has(UNLESS_OPTION[program]) and not has_long_option and program or nil
end

--- The program of the line that needs a terminal; nil: none is known to.
---@param line string
---@return string?
function terminal.needed_by(line)
  -- The lines of a here-document are no commands.
  local first = line:match("^(.-<<[^\n]*)\n") or line
  local has_input = first:gsub("([\"']).-%1", ""):gsub("||", ""):find("[|<]") ~= nil
  return text.map(shell_words.commands_of(first), function(words) return interactive_program(words, has_input) end)[1]
end

--- Stores its stdin in a private file, and prints the path. The line is an argument only for the question and the
--- record of this change.
local STORE = 'file=$(mktemp) && cat >"$file" && echo "$file"'

--- A terminal would echo variables that came over its input, and a command line shows them to all users. So they travel
--- in a file, which the program's shell deletes at once.
---@param shell prompt.TerminalLine
---@return string  commands that load them
local function store_variables(shell)
  local input = require("ops").secret.hide(shell.variables .. "\n")
  local stored = place.call(shell.at, "run", { "sh", "-c", STORE, shell.line }, { as_user = shell.user, stdin = input })
  local path = native.shell_word((stored.stdout:gsub("\n$", "")))
  return ("set -- \"$(cat %s)\"; rm -f %s; eval \"$1\"; set --; "):format(path, path)
end

---@class prompt.TerminalLine
---@field host prompt.Host
---@field at any  its place
---@field user string?  nil: the login
---@field variables string  commands that set them
---@field line string  with its directory

--- Counts as a change, as `:ssh` does. Returns the exit code.
---@param shell prompt.TerminalLine
---@return integer
function terminal.run(shell)
  -- On this machine, storing the file is also the change that the gate sees.
  local needs_file = shell.variables ~= "" or shell.host.is_local
  local argv = { "/bin/sh", "-c", (needs_file and store_variables(shell) or "") .. shell.line }
  native.flush_output()
  if not shell.host.is_local then
    return native.hidden("ssh")["Host:run_at_terminal"](shell.at, argv, { as_user = shell.user })
  end
  local user = shell.user or hosts.local_user(shell.host)
  if user and user ~= native.surroundings(true).user then
    argv = text.append({ "/usr/bin/env", "sudo", "-u", user, "--" }, argv)
  end
  return native.run_at_terminal(argv)
end

return terminal
