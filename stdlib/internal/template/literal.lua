-- Reads a rendered text as a list or dict, as Ansible does before 2.19: Python's literals, and JSON's constants.
local native = ...

local Tokens = native.internal("template/tokens")
local lex = native.internal("template/lexer")
local values = native.internal("template/values")

local CONSTANTS = { ["true"] = true, True = true, ["false"] = false, False = false, null = values.NONE,
  None = values.NONE }

---@param tokens template.Tokens
---@return any
local function read(tokens)
  if tokens:accept("[") then
    local items = {}
    tokens:each_until("]", function() items[#items + 1] = read(tokens) end)
    return values.list(items)
  elseif tokens:accept("{") then
    local dict = values.dict()
    tokens:each_until("}", function()
      local key = read(tokens)
      tokens:expect(":")
      values.put(dict, key, read(tokens))
    end)
    return dict
  end
  if CONSTANTS[tokens:word()] ~= nil then return CONSTANTS[tokens:name()] end
  local is_negative = tokens:accept("-")
  if tokens:peek().type ~= "literal" then tokens:unexpected("a literal") end
  local value = tokens:next().value
  if not is_negative then return value end
  local number = values.number(value) or values.expected("a number", value)
  return type(value) == "number" and values.integer(-number) or values.float(-number)
end

--- Unlike Jinja, Python rejects a line break in a string, and an indented last line.
---@param text string
---@return boolean
local function has_bad_break(text)
  for _, content in text:gsub("\\.", ""):gmatch("(['\"])(.-)%1") do
    if content:find("[\r\n]") then return true end
  end
  return text:find("\n[ \t]+$") ~= nil
end

---@param text string
---@return any  nil for any other text, and for the rarer literals: tuples, sets, hexadecimal numbers
return function(text)
  if not text:find("^[%[{]") or has_bad_break(text) then return nil end
  local ok, result = pcall(function()
    local position = { line = 1 }
    local tokens = Tokens.new(lex("{{ " .. text .. " }}", { trim_blocks = true }, position), position)
    tokens:expect("{{")
    local value = read(tokens)
    return tokens:accept("}}") and tokens:peek().type == "end" and value or nil
  end)
  if ok then return result end
  if type(result) ~= "table" or not rawget(result, "template_code") then error(result, 0) end
end
