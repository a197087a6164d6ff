-- Compiles the text of a template with Ansible's settings: its `#jinja2:` line, and its rule for final line breaks.
local native = ...

local Tokens = native.internal("template/tokens")
local expressions = native.internal("template/expressions")
local lex = native.internal("template/lexer")
local statements = native.internal("template/statements")
local unicode = native.internal("template/unicode")
local values = native.internal("template/values")

local compile = {}

---@param text string
---@return integer
local function final_breaks(text) return #text - #unicode.rstrip(text, "\n") end

---@param text string
---@param syntax template.Syntax
---@param position template.Position
---@return fun(scope: template.Scope): string, any  also returns the last value that it has printed
local function whole_text(text, syntax, position)
  local run = statements(Tokens.new(lex(text:sub(-1) == "\n" and text:sub(1, -2) or text, syntax, position), position))
  return function(scope)
    local output, printed = run(scope)
    return output .. ("\n"):rep(final_breaks(text) - final_breaks(output)), printed
  end
end

---@param text string
---@param position template.Position
---@return template.Statement
function compile.file(text, position)
  text = text:gsub("\r\n?", "\n")
  local syntax = { trim_blocks = true }
  local settings, rest = text:match("^#jinja2:([^\n]*)\n?(.*)")
  for setting in (settings or ""):gsub("%s", ""):gmatch("[^,]+") do
    local name, value = setting:match("^([%w_]+):(.*)")
    local is_true = value and value:find("^(['\"]?)True%1$") ~= nil
    if name ~= "trim_blocks" and name ~= "lstrip_blocks" or not is_true and value ~= "False" then
      values.fail("unsupported", "#jinja2: %s is not supported; set trim_blocks or lstrip_blocks to True or False",
        setting)
    end
    syntax[name] = is_true
  end
  position.line = settings and 2 or 1
  local run = whole_text(rest or text, syntax, position)
  return function(scope) return (run(scope)) end
end

--- True if Python may read the text as a list or dict. It cannot read JSON's true, false and null.
---@param text string
---@return boolean
local function looks_like_collection(text)
  if not (text:find("^[%[{]%s*['\"%[%]{}]") or text:find("^%[[%d%s,]*%]%s*$")) then return false end
  for word in text:gsub("\\.", ""):gsub("(['\"]).-%1", ""):gmatch("%a+") do
    if word == "true" or word == "false" or word == "null" then return false end
  end
  return true
end

---@param text string
---@return template.Expression
local function variable(text)
  local syntax, position = { trim_blocks = true, literal_backslashes = true }, { line = 1 }
  local tokens = Tokens.new(lex(text, syntax, position), position)
  local alone = tokens:accept("{{") and expressions.tuple(tokens)
  if alone and tokens:accept("}}") and tokens:peek().type == "end" then
    return function(scope)
      local value = alone(scope)
      return value == values.OMITTED and "" or value
    end
  end
  local run = whole_text(text, syntax, position)
  return function(scope)
    local output, printed = run(scope)
    local is_collection = values.kind(printed) == "list" or values.kind(printed) == "dict"
    if is_collection and values.text(printed) == unicode.rstrip(output) then return printed end
    if output == "True" or output == "False" then return output == "True" end
    -- Whether such a text becomes a list or a dict depends on Ansible's version and settings.
    if looks_like_collection(output) then
      values.fail("unsupported", "a list or dict that is built as text is not supported; write one {{ }} alone")
    end
    return output
  end
end

--- The hosts of an inventory share most of their templates.
local MOST_COMPILED = 20000
local compiled, count = {}, 0

--- Compiles the template in a variable. One {{ }} alone keeps the type of its value.
---@param text string
---@return template.Expression
function compile.variable(text)
  if not compiled[text] then
    if count == MOST_COMPILED then compiled, count = {}, 0 end
    compiled[text], count = variable(text), count + 1
  end
  return compiled[text]
end

return compile
