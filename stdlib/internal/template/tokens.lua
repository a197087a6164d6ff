-- The cursor over a template's tokens, for expressions.lua and statements.lua.
local native = ...

local values = native.internal("template/values")

---@class template.Tokens
---@field list template.Token[]
---@field at integer
---@field position template.Position
local Tokens = {}
Tokens.__index = Tokens

---@param list template.Token[]
---@param position template.Position
---@return template.Tokens
function Tokens.new(list, position) return setmetatable({ list = list, at = 1, position = position }, Tokens) end

---@param ahead integer?
---@return template.Token
function Tokens:peek(ahead) return self.list[math.min(self.at + (ahead or 0), #self.list)] end

---@return template.Token
function Tokens:next()
  values.poll()
  local token = self:peek()
  self.at, self.position.line = self.at + 1, token.line
  return token
end

--- The name or symbol at the cursor; nil for other tokens.
---@param ahead integer?
---@return string?
function Tokens:word(ahead)
  local token = self:peek(ahead)
  return (token.type == "name" or token.type == "symbol") and token.value or nil
end

--- Skips this name or symbol, if it is next.
---@param word string
---@return boolean
function Tokens:accept(word) return self:word() == word and self:next() ~= nil end

---@param expected string
---@return any  never returns
function Tokens:unexpected(expected)
  return values.fail("syntax", "expected %s, found %s", expected, values.repr(self:next().value))
end

---@param word string
function Tokens:expect(word)
  if not self:accept(word) then self:unexpected("'" .. word .. "'") end
end

---@return string
function Tokens:name() return self:peek().type == "name" and self:next().value or self:unexpected("a name") end

--- Calls `read` for each element of a list with commas, and skips the closing bracket.
---@param closer string
---@param read fun()
function Tokens:each_until(closer, read)
  while not self:accept(closer) do
    read()
    if not self:accept(",") and self:word() ~= closer then self:unexpected("'" .. closer .. "'") end
  end
end

return Tokens
