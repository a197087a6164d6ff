-- Runs a short command (":sql db1 SELECT 1"), or a line of the SQL or shell mode.
local native = ...

local COMMANDS = native.internal("prompt/command_list")
local text = native.internal("front/text")

---@class prompt.Setting
---@field site string
---@field is_in_run boolean  the prompt at a failed step
---@field is_production boolean  the gate asks before each line that changes something

---@class prompt.Request
---@field name string ":sh!"
---@field options table<string, string|true|nil> by flag
---@field hosts string? the selection
---@field rest string the text after it, as it was typed
---@field prompt prompt.Setting
---@field usage fun(problem: string) raises
---@field run fun(line: string, prompt: prompt.Setting): prompt.Done  runs another line

---@class prompt.Done
---@field failed boolean?
---@field script string? Lua that does the same, for `:save`
---@field typed string? a shell line, for the comment that `:save --changes` makes of it

local run_line

---@param unknown string
---@return prompt.Done
local function list_commands(unknown)
  local lines = text.map(COMMANDS, function(command)
    return ("  %-24s%s\n"):format(command.name .. " " .. command.usage, command.doc)
  end)
  native.say(("Unknown command %s. The commands are:\n%sStart a shell command with !.\n"):format(unknown,
    table.concat(lines)))
  return { failed = true }
end

--- Options may come before or after the hosts.
---@param command prompt.Command
---@param rest string
---@param prompt table
---@return prompt.Request
local function request_of(command, rest, prompt)
  local flags = text.map(text.keys(command.options or {}), function(flag)
    return "[" .. text.join(" ", flag, command.options[flag] ~= true and command.options[flag] --[[@as string]]) .. "]"
  end)
  local request = { name = command.name, options = {}, prompt = prompt, run = run_line }
  function request.usage(problem)
    text.fail("usage.command", "%s. Usage: %s", problem,
      text.join(" ", command.name, table.concat(flags, " "), command.usage))
  end
  local function next_word()
    local _, word, after = rest:match("^(['\"])(.-)%1%f[%s%z]%s*()")
    if not word then word, after = rest:match("^(%S+)%s*()") end
    rest = rest:sub(after or 1)
    return word
  end
  while command.takes_hosts and rest ~= "" and (rest:find("^%-%-?%a") or not request.hosts) do
    local word = next_word()
    if word:find("^%-") then
      local value = (command.options or {})[word] or request.usage("Unknown option " .. word)
      request.options[word] = value == true or next_word() or request.usage(word .. " needs a value")
    else
      request.hosts = word
    end
  end
  request.rest = rest
  return request
end

---@param line string without blanks at its ends
---@param prompt prompt.Setting
---@return prompt.Done
local function run(line, prompt)
  if not line:find("^:") then return assert(native.internal("prompt/session").mode).run(line) end
  local name, rest = line:match("^(%S+)%s*(.*)$")
  local command = text.find(COMMANDS, name, "name")
  if not (command and command.file) then return list_commands(name) end
  local done = native.internal("prompt/" .. command.file)(request_of(command, rest, prompt)) or {}
  done.script = done.script or ("-- " .. native.redact(line):gsub("\n", "\n-- "))
  return done
end

---@param line string
---@param prompt prompt.Setting
---@return prompt.Done
function run_line(line, prompt)
  local ok, done = native.pcall(run, line, prompt)
  if ok then return done end
  if not native.is_error(done) or done.code ~= "usage.command" or native.internal("prompt/session").is_watching then
    error(done, 0)
  end
  native.say(done.message .. "\n")
  return { failed = true }
end

return run_line
