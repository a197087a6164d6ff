-- The paths that a command evidently replaces or deletes. Nothing is expanded, so a path in a shell variable is missed.
local native = ...

local file_effects = native.internal("file_effects")
local shell_words = native.internal("shell_words")
local text = native.internal("front/text")

local command_paths = {}

--- What a call leaves at a path. Without `content`, `source` and `deletes`, that is unknown.
---@class procedure.PathWrite
---@field path string
---@field content string?
---@field source string?  the file whose content it gets
---@field deletes boolean?
---@field file string?  this field and the next one are set by call_paths.lua
---@field source_file string?

local SHELLS = { sh = true, bash = true, dash = true, ash = true, zsh = true, ksh = true }
--- Words after which the program may still follow.
local PREFIXES = { sudo = true, doas = true, env = true, nice = true, timeout = true, busybox = true, command = true,
  exec = true, ["then"] = true, ["else"] = true, ["do"] = true, ["if"] = true, ["{"] = true, ["!"] = true }
--- The options of `install` that are followed by a value.
local HAS_VALUE = { ["-m"] = true, ["-o"] = true, ["-g"] = true, ["-S"] = true }

---@param path string
---@return string
local function base_name(path) return path:match("([^/]*)/*$") end

---@param program string
---@return string?  see file_effects.Program
local function content_action(program) return (file_effects.PROGRAMS[program] or {}).content end

--- The simple commands of a shell script, with the values of $0, $1 and so on.
---@param script string
---@param parameters string[]
---@return shell_words.Command[]
local function split(script, parameters)
  local function parameter(digit) return parameters[tonumber(digit) + 1] end
  local commands = shell_words.with_redirections(script)
  for _, command in ipairs(commands) do
    for _, words in ipairs { command, command.outputs, command.others } do
      for i, word in ipairs(words) do words[i] = word:gsub("%${?(%d)}?", parameter) end
    end
  end
  return commands
end

--- The name of the program, and its arguments.
---@param words string[]
---@return string
---@return string[]
local function program_of(words)
  local first = 1
  if words[1] and (PREFIXES[base_name(words[1])] or words[1]:find("^[%w_]+=")) then
    while words[first] and not content_action(base_name(words[first])) and not SHELLS[base_name(words[first])] do
      first = first + 1
    end
  end
  return base_name(words[first] or ""), table.move(words, first + 1, #words, 1, {})
end

---@param program string
---@param arguments string[]
---@return string[] operands
---@return string? directory  the value of -t
local function operands_of(program, arguments)
  local operands, directory = {}, nil
  for i, word in ipairs(arguments) do
    local option = arguments[i - 1] or ""
    if option == "-t" then
      directory = word
    elseif not word:find("^%-") and not (program == "install" and HAS_VALUE[option]) then
      operands[#operands + 1] = word
    end
  end
  return operands, directory
end

---@param writes procedure.PathWrite[]
---@param program string
---@param arguments string[]
local function add_copies(writes, program, arguments)
  local sources, directory = operands_of(program, arguments)
  local last = directory or table.remove(sources)
  for _, source in ipairs(sources) do
    -- Only the host knows whether the last argument is a directory.
    writes[#writes + 1] = not directory and { path = last, source = source } or nil
    writes[#writes + 1] = { path = last .. "/" .. base_name(source), source = source }
    writes[#writes + 1] = file_effects.PROGRAMS[program].removes and { path = source, deletes = true } or nil
  end
end

---@param found { words: string[], writes: procedure.PathWrite[] }
---@param command shell_words.Command
---@param stdin string?
local function add_command(found, command, stdin)
  local program, arguments = program_of(command)
  local action = content_action(program)
  for _, path in ipairs(command.outputs or {}) do
    table.insert(found.writes, { path = path, content = action == "prints" and not arguments[1] and stdin or nil })
  end
  text.append(text.append(found.words, command.outputs or {}), command.others or {})
  for i, word in ipairs(SHELLS[program] and arguments or {}) do
    if word:find("^%-%a*c$") and arguments[i + 1] then
      local commands = split(arguments[i + 1], table.move(arguments, i + 2, #arguments, 1, {}))
      for position, inner in ipairs(commands) do add_command(found, inner, position == 1 and stdin or nil) end
      return
    end
  end
  for i = 2, #command do table.insert(found.words, command[i]:match("^%-?%-?[%w-]+=(.+)") or command[i]) end
  if action == "copies" then add_copies(found.writes, program, arguments) end
  local replaces = action == "stores" and not text.find(arguments, "-a") and not text.find(arguments, "--append")
  local deletes = action == "deletes"
  for _, path in ipairs((replaces or deletes) and operands_of(program, arguments) or {}) do
    table.insert(found.writes, { path = path, deletes = deletes or nil, content = replaces and stdin or nil })
  end
end

--- `words` has everything that may be a path.
---@param argv string[]
---@param stdin string?
---@return { words: string[], writes: procedure.PathWrite[] }
function command_paths.of(argv, stdin)
  local found = { words = {}, writes = {} }
  add_command(found, argv, stdin)
  return found
end

return command_paths
