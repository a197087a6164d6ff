-- Compiles the text of a template with Ansible's settings: its `#jinja2:` line, and its rule for final line breaks.
local native = ...

local Tokens = native.internal("template/tokens")
local expressions = native.internal("template/expressions")
local lex = native.internal("template/lexer")
local literal = native.internal("template/literal")
local statements = native.internal("template/statements")
local unicode = native.internal("template/unicode")
local values = native.internal("template/values")

local compile = {}

---@param text string
---@return integer
local function final_breaks(text) return text:byte(-1) ~= 10 and 0 or #text - #unicode.rstrip(text, "\n") end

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
  position.syntax = syntax
  local run = whole_text(rest or text, syntax, position)
  return function(scope) return (run(scope)) end
end

--- Ansible does not convert the text of these filters, if a variable prints nothing else.
local KEEPS_TEXT = { string = true, to_json = true, to_nice_json = true, to_yaml = true, to_nice_yaml = true }

--- Whether some {{ }} of the template, and whether each of them, ends with such a filter.
---@param text string
---@return boolean, boolean
local function text_filters(text)
  local has_some, has_all = false, true
  for tag in text:gmatch("{{.-}}+") do
    local keeps = KEEPS_TEXT[tag:gsub("%b()", ""):match("|%s*[%w_.]-([%w_]+)%s*%-?}}+$")] == true
    has_some, has_all = has_some or keeps, has_all and keeps
  end
  return has_some, has_some and has_all
end

---@param text string
---@return template.Expression
local function variable(text)
  local syntax, position = { trim_blocks = true, literal_backslashes = true }, { line = 1 }
  local tokens = Tokens.new(lex(text, syntax, position), position)
  local alone = tokens:accept("{{") and expressions.tuple(tokens)
  local is_alone = alone and tokens:accept("}}") and tokens:peek().type == "end"
  local run = not is_alone and whole_text(text, syntax, position)
  return function(scope)
    local output, printed
    if run then
      output, printed = run(scope)
    else
      local value = alone(scope)
      if values.kind(value) ~= "markup" then return value == values.OMITTED and "" or value end
      -- Ansible converts the text of tojson as it does any other.
      output = value.text
    end
    local is_collection = values.kind(printed) == "list" or values.kind(printed) == "dict"
    if is_collection and values.text(printed) == unicode.rstrip(output) then return printed end
    if output == "True" or output == "False" then return output == "True" end
    -- "{{" begins a template for another program, which a raw block has kept.
    if not output:find("^[%[{]") or output:find("^{{") then return output end
    local may_keep, keeps = false, false
    if type(printed) == "string" and unicode.rstrip(printed, "\n") == unicode.rstrip(output, "\n") then
      may_keep, keeps = text_filters(text)
    end
    if keeps then return output end
    local collection = not may_keep and literal(output)
    if collection then return collection end
    if output:find("^[%[{]%s*['\"%[%]{}]") or output:find("^%[[%d%s,]*%]%s*$") then
      values.fail("unsupported", "a list or dict that is built as this text is not supported; write one {{ }} alone")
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
