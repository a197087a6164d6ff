-- Selects the lines of a session that `:save --changes` keeps: its changes, and the lines that these need.
local native = ...

local text = native.internal("front/text")
local tokens = native.internal("source/tokens")

--- The gate does not see the changes of a procedure, which has a process of its own.
---@param line prompt.Line
---@return boolean
local function starts_procedure(line)
  if line.is_shell or line.shell_line then return false end
  for path in line.text:gmatch("[%a_][%w_]*%.[%w_.]*[%w_]") do
    if native.internal("prompt/names/library").kind(path) == "procedure" then return true end
  end
  return false
end

--- The variables of the session that a line of Lua names, and `_`.
---@param line prompt.Line
---@param variables table<string, true?>
---@return string[]
local function variables_in(line, variables)
  local list = (line.is_shell or line.shell_line) and {} or tokens.list(line.text)
  return text.map(list, function(token, i)
    local before = tokens.tag(list, i - 1)
    local is_variable = token.tag == "<name>" and before ~= "." and before ~= ":"
    local is_last_value = token.text == "_" and before ~= "for" and tokens.tag(list, i + 1) ~= "in"
    return is_variable and (variables[token.text] or is_last_value) and token.text
  end)
end

--- A line that shows a value usually only reads. A function of the session, or table.remove, may also alter a variable.
---@param line prompt.Line
---@param variables table<string, true?>
---@return boolean
local function may_alter(line, variables)
  local callee = line.text:match("^([%a_][%w_.]*)%s*[({\"']")
  return (line.values or 0) == 0 or callee == "table.remove" or variables[callee or ""] ~= nil
end

--- Sets `is_omitted` in the other lines. A statement that names a needed variable may alter it, so it is kept. Its
--- other names, such as an alias or a function, are then needed too, also in the lines that follow it.
---@param lines prompt.Line[]
---@param variables table<string, true?>  the names that the lines have set
---@return boolean  false: no line has made a change
return function(lines, variables)
  local needed = {}
  local has_change, has_grown
  repeat
    has_change, has_grown, needed._ = false, false, nil
    for number = #lines, 1, -1 do
      local line = lines[number]
      local names, shows_value = variables_in(line, variables), (line.values or 0) > 0
      local is_change = line.is_change or starts_procedure(line)
      local sets_needed = has_change and may_alter(line, variables)
        and text.map(names, function(name) return name ~= "_" and needed[name] end)[1]
      local is_needed = not line.failed and (sets_needed or shows_value and needed._)
      if shows_value then needed._ = nil end
      line.is_omitted = not is_change and not is_needed
      has_change = has_change or is_change
      for _, name in ipairs((line.is_omitted or line.failed) and {} or names) do
        has_grown = has_grown or name ~= "_" and not needed[name]
        needed[name] = true
      end
    end
  until not has_grown
  return has_change
end
