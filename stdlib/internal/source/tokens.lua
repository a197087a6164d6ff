-- The tokens of Lua source as a list. Code that may get a large file reads native.source_lexer directly.
local native = ...

---@class source.Token
---@field kind "name"|"keyword"|"string"|"number"|"symbol"
---@field text string of a string: without its quotes
---@field tag string a keyword or symbol itself, else "<name>", "<string>" or "<number>"
---@field at integer its first byte
---@field last integer its last byte

local tokens = {}

tokens.TAGS = { name = "<name>", string = "<string>", number = "<number>", broken = "<broken>", ["end"] = "<end>" }
--- How a tag changes the depth of brackets.
tokens.NESTING = { ["("] = 1, ["{"] = 1, ["["] = 1, [")"] = -1, ["}"] = -1, ["]"] = -1 }

---@param source string
---@return source.Token[]
---@return integer? broken the position from which the text is not Lua, such as an unfinished string
function tokens.list(source)
  local list, next_token = {}, native.source_lexer(source)
  while true do
    local kind, text, at, last = next_token()
    if kind == "end" or kind == "broken" then return list, kind == "broken" and at or nil end
    list[#list + 1] = { kind = kind, text = text, tag = tokens.TAGS[kind] or text, at = at, last = last }
  end
end

---@param list source.Token[]
---@param index integer
---@return string? tag nil outside the list
function tokens.tag(list, index) return list[index] and list[index].tag end

--- The modules in `require` calls with a literal name.
---@param source string
---@return string[]
function tokens.required(source)
  local names, next_token, is_argument = {}, native.source_lexer(source), false
  local mention = source:find("require", 1, true)
  while mention or is_argument do
    local kind, text, _, last = next_token()
    if kind == "end" or kind == "broken" then break end
    local is_literal = is_argument and kind == "string" and not source:find("^%s*%.%.", last + 1)
    if is_literal then names[#names + 1] = text end
    is_argument = kind == "name" and text == "require" or is_argument and kind == "symbol" and text == "("
    if mention and mention <= last then mention = source:find("require", last + 1, true) end
  end
  return names
end

--- Returns a function that converts ascending byte positions to lines and columns. Columns count characters.
---@param source string
---@return fun(at: integer): integer, integer
function tokens.locator(source)
  local line, column, counted = 1, 1, source:sub(1, 3) == "\239\187\191" and 4 or 1
  local line_end = source:find("\n", 1, true)
  return function(at)
    while line_end and line_end < at do
      line, column, counted = line + 1, 1, line_end + 1
      line_end = source:find("\n", counted, true)
    end
    column, counted = column + #source:sub(counted, at - 1):gsub("[\128-\191]", ""), at
    return line, column
  end
end

return tokens
