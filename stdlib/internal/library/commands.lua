-- The commands in a library's settings, with their placeholders replaced.
local native = ...

local registry = native.internal("library/registry")
local text = native.internal("front/text")

local commands = {}

local PLACEHOLDER = "%f[%w_]%u[%u_]*%f[^%w_]"

--- A key that a site has chosen may contain dots.
---@param values any
---@param path string
---@return any
local function value_at(values, path)
  if type(values) ~= "table" then return nil end
  for dot in path:gmatch("()%.") do
    local found = value_at(rawget(values, path:sub(1, dot - 1)), path:sub(dot + 1))
    if found then return found end
  end
  return rawget(values, path)
end

--- Reads the setting, and names it in the plan of the current step.
---@param library library.Library
---@param name string
---@return string|string[]
local function use(library, name)
  local first, rest = name:match("^([^.]*)%.?(.*)$")
  local part = library.sections[library.name .. "." .. first]
  local section = part or library.sections[library.name]
  local command = section and value_at(native.internal("site/settings").values(section), part and rest or name)
  if type(command) ~= "string" and (type(command) ~= "table" or next(command) and not command[1]) then
    registry.fail(library, "the setting %q must be a text or a list of texts, got %s", name, native.describe(command))
  end
  local step = native.is_plan() and native.step_path()
  if step then native.plan_remark(step, ("uses settings.%s.%s"):format(library.name, name), nil, "setting") end
  return command
end

---@param library library.Library
---@param name string
---@param values table<string, string|string[]>
---@return string|string[]
function commands.filled(library, name, values)
  local command, argv = use(library, name), {}
  local function fill(word)
    return (tostring(word):gsub(PLACEHOLDER, function(key)
      local value = values[key]
      return type(value) == "table" and table.concat(text.map(value, function(one)
        return native.shell_word(one)
      end), " ") or value
    end))
  end
  if type(command) == "string" then return fill(command) end
  for _, word in ipairs(command) do
    local value = values[word]
    text.append(argv, type(value) == "table" and value or { fill(word) })
  end
  return argv
end

---@param word string
---@param variables table<string, string>
---@return string
local function shell_word(word, variables)
  for from, key, after in word:gmatch("()(" .. PLACEHOLDER .. ")()") do
    if variables[key] then
      local head, tail = word:sub(1, from - 1), word:sub(after)
      return ('%s"%s"%s'):format(head == "" and "" or native.shell_word(head), variables[key],
        tail == "" and "" or shell_word(tail, variables))
    end
  end
  return native.shell_word(word)
end

---@param library library.Library
---@param name string
---@param variables table<string, string>
---@return string
function commands.shell_line(library, name, variables)
  local command = use(library, name)
  if type(command) == "string" then registry.fail(library, "the setting %q must be a list of texts", name) end
  return table.concat(text.map(command --[[@as string[] ]], function(word) return shell_word(word, variables) end), " ")
end

return commands
