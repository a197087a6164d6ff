-- The syntax tree of a Lua file, for source/evaluation.lua. (check/parser.lua builds none, to check large files.)
local native = ...

local TAGS = native.internal("source/tokens").TAGS

---@class source.File
---@field name string
---@field text string

--- Its other fields depend on `kind`. An expression also has `file`, and its bytes from `at` to `last`.
---@alias source.Node table<string, any>

---@class source.TreeReader
---@field file source.File
---@field next_token fun(only_peek: boolean?): string, string, integer, integer
---@field tag string  of the current token, as in source.Token
---@field text string
---@field at integer
---@field last integer
---@field previous integer  the last byte of the token before it
local Reader = {}
Reader.__index = Reader

local PRECEDENCE = { ["or"] = 1, ["and"] = 2, ["<"] = 3, [">"] = 3, ["<="] = 3, [">="] = 3, ["~="] = 3, ["=="] = 3,
  [".."] = 4, ["+"] = 5, ["-"] = 5, ["*"] = 6, ["/"] = 6, ["%"] = 6, ["^"] = 8 }
local UNARY_PRECEDENCE = 7
local ENDS_BLOCK = { ["<end>"] = true, ["end"] = true, ["else"] = true, ["elseif"] = true, ["until"] = true }

---@return string text  of the token that it leaves
function Reader:advance()
  local left = self.text
  local kind, text, at, last = self.next_token()
  self.previous, self.tag, self.text, self.at, self.last = self.last, TAGS[kind] or text, text, at, last
  return left
end

---@param tag string
---@return string|false
function Reader:skip(tag) return self.tag == tag and self:advance() end

--- Completes an expression that began at `at`.
---@param at integer
---@param node source.Node
---@return source.Node
function Reader:spanning(at, node)
  node.file, node.at, node.last = self.file, at, self.previous
  return node
end

--- A name, as the key of a table.
---@return source.Node
function Reader:key() return self:spanning(self.at, { kind = "constant", value = self:advance() }) end

---@generic T
---@param read fun(self: source.TreeReader): T
---@return T[]
function Reader:list(read)
  local list = {}
  repeat list[#list + 1] = read(self) until not self:skip(",")
  return list
end

---@param has_self boolean?
---@return source.Node
function Reader:function_body(has_self)
  local at = self.at
  self:advance()
  local parameters = self.tag ~= ")" and self:list(self.advance) or {}
  if has_self then table.insert(parameters, 1, "self") end
  self:advance()
  return self:spanning(at, { kind = "function", parameters = parameters, body = self:closed_block() })
end

---@return source.Node
function Reader:table()
  local at, entries = self.at, {}
  self:advance()
  while not self:skip("}") do
    local key
    if self:skip("[") then
      key = self:expression()
      self:advance()
    elseif self.tag == "<name>" then
      local kind, text = self.next_token(true)
      key = kind == "symbol" and text == "=" and self:key() or nil
    end
    if key then self:advance() end
    entries[#entries + 1] = { key = key, value = self:expression() }
    if not self:skip(",") then self:skip(";") end
  end
  return self:spanning(at, { kind = "table", entries = entries })
end

---@return source.Node[]
function Reader:arguments()
  if not self:skip("(") then return { self:operand() } end
  local arguments = self.tag ~= ")" and self:list(self.expression) or {}
  self:advance()
  return arguments
end

---@return source.Node
function Reader:suffixed()
  local at, node = self.at, self:skip("(") and { kind = "brackets", inner = self:expression() } or { kind = "name" }
  node.name = self:advance()
  while true do
    self:spanning(at, node)
    if self:skip(".") then
      node = { kind = "index", object = node, key = self:key() }
    elseif self:skip("[") then
      node = { kind = "index", object = node, key = self:expression() }
      self:advance()
    elseif self:skip(":") then
      node = { kind = "call", callee = node, method = self:advance(), arguments = self:arguments() }
    elseif self.tag == "(" or self.tag == "{" or self.tag == "<string>" then
      node = { kind = "call", callee = node, arguments = self:arguments() }
    else
      return node
    end
  end
end

---@return source.Node
function Reader:operand()
  local tag, at, last = self.tag, self.at, self.last
  if tag == "<name>" or tag == "(" then return self:suffixed() end
  if tag == "{" then return self:table() end
  local text = self:advance()
  if tag == "function" then return self:function_body() end
  if tag == "..." then return self:spanning(at, { kind = "name", name = "..." }) end
  if tag == "not" or tag == "-" or tag == "#" then
    return self:spanning(at, { kind = "unary", operator = tag, operand = self:expression(UNARY_PRECEDENCE) })
  end
  local is_plain = tag == "<string>" and last - at == #text + 1 and not text:find("\\", 1, true)
  if is_plain then return self:spanning(at, { kind = "constant", value = text }) end
  local value = native.load("return " .. self.file.text:sub(at, last), "=literal")()
  return self:spanning(at, { kind = "constant", value = value })
end

---@param above integer?  only operators that bind more tightly belong to it
---@return source.Node
function Reader:expression(above)
  local at, node = self.at, self:operand()
  while (PRECEDENCE[self.tag] or 0) > (above or 0) do
    local operator = self:advance()
    node = self:spanning(at, { kind = "binary", operator = operator, left = node,
      right = self:expression(PRECEDENCE[operator]) })
  end
  return node
end

--- By their first token, which is already read.
---@type table<string, fun(self: source.TreeReader): source.Node?>
local statements = {}

---@return source.Node
function Reader:call_or_assignment()
  local targets = self:list(self.suffixed)
  if not self:skip("=") then return { kind = "call", call = targets[1] } end
  return { kind = "assign", targets = targets, values = self:list(self.expression) }
end

---@return source.Node[]
function Reader:block()
  local block = {}
  while not ENDS_BLOCK[self.tag] do
    local is_goto = self.tag == "<name>" and self.text == "goto" and self.next_token(true) == "name"
    local read = statements[is_goto and "goto" or self.tag]
    if read then self:advance() end
    block[#block + 1] = (read or self.call_or_assignment)(self)
  end
  return block
end

--- A block and the token that ends it. It skips the `do` before the block of a loop.
---@param has_do boolean?
---@return source.Node[]
function Reader:closed_block(has_do)
  if has_do then self:advance() end
  local block = self:block()
  self:advance()
  return block
end

statements[";"] = function() return nil end
statements["break"] = function() return { kind = "break" } end
statements["goto"] = function(self) return { kind = "goto", label = self:advance() } end
statements["do"] = function(self) return { kind = "do", body = self:closed_block() } end

statements["::"] = function(self)
  local label = self:advance()
  self:advance()
  return { kind = "label", label = label }
end

statements["return"] = function(self)
  return { kind = "return", values = not ENDS_BLOCK[self.tag] and self.tag ~= ";" and self:list(self.expression) or {} }
end

statements["while"] = function(self)
  return { kind = "while", condition = self:expression(), body = self:closed_block(true) }
end

statements["repeat"] = function(self)
  return { kind = "repeat", body = self:closed_block(), condition = self:expression() }
end

statements["if"] = function(self)
  local node = { kind = "if", condition = self:expression() }
  self:advance()
  node.body = self:block()
  local following = self:advance()
  node.otherwise = following == "elseif" and { statements["if"](self) } or following == "else" and self:closed_block()
    or {}
  return node
end

statements["for"] = function(self)
  local names = self:list(self.advance)
  local kind = self:advance() == "=" and "count" or "for"
  return { kind = kind, names = names, values = self:list(self.expression), body = self:closed_block(true) }
end

statements["function"] = function(self)
  local at, has_self = self.at, false
  local target = self:spanning(at, { kind = "name", name = self:advance() })
  while self.tag == "." or self.tag == ":" do
    has_self = self:advance() == ":"
    target = self:spanning(at, { kind = "index", object = target, key = self:key() })
  end
  return { kind = "assign", targets = { target }, values = { self:function_body(has_self) } }
end

statements["local"] = function(self)
  if self:skip("function") then return { kind = "function", name = self:advance(), value = self:function_body() } end
  return { kind = "local", names = self:list(self.advance), values = self:skip("=") and self:list(self.expression)
    or {} }
end

local tree = {}

--- The file as a function without parameters.
---@param text string
---@param name string
---@return source.Node?
---@return string? problem  its syntax error
function tree.of(text, name)
  text = (native.decode_text(text, true).text or text):gsub("^#[^\n]*", "")
  -- The reader relies on valid syntax.
  local is_valid, problem = native.load(text, "@" .. name)
  if not is_valid then return nil, problem end
  local reader = setmetatable({ file = { name = name, text = text },
    next_token = native.source_lexer(text) }, Reader)
  reader:advance()
  return reader:spanning(1, { kind = "function", parameters = { "..." }, body = reader:block() })
end

--- The source of an expression, in one line.
---@param node source.Node
---@return string
function tree.source(node) return (node.file.text:sub(node.at, node.last):gsub("%s*\n%s*", " ")) end

---@param node source.Node
---@return string  "FILE:LINE"
function tree.position(node)
  node.position = node.position or node.file.name .. ":" .. select(2, node.file.text:sub(1, node.at):gsub("\n", "")) + 1
  return node.position
end

return tree
