-- The statements of a partial Lua parser, which finds scopes, calls and the tables that are passed to them.
local native = ...

local Declarations = native.internal("source/declarations")

---@class check.Parser
local Parser = native.internal("check/expressions")
local rules = native.internal("check/rules")

local ENDS_BLOCK = { ["<end>"] = true, ["end"] = true, ["else"] = true, ["elseif"] = true, ["until"] = true }

--- By their first token, which is already read.
---@type table<string, fun(self: check.Parser)>
local statements = {}

---@return string[]
function Parser:names()
  local names = {}
  repeat names[#names + 1] = self:expect("<name>") until not self:skip(",")
  return names
end

---@return table<integer, source.Meaning?>
---@return integer count
function Parser:expressions()
  local meanings, count = {}, 0
  repeat
    count = count + 1
    meanings[count] = self:expression()
  until not self:skip(",")
  return meanings, count
end

function Parser:call_or_assignment()
  local targets = {}
  repeat
    local target = {}
    local _, shape = self:suffixed(target)
    if shape and targets[1] then error(Parser.SYNTAX_ERROR) end
    if shape then return end
    targets[#targets + 1] = target
  until not self:skip(",")
  self:expect("=")
  self:expressions()
  for _, target in ipairs(targets) do
    if target.name then self.scope:assign(target.name, target.at) end
    if target.field then
      self.scope.assigned_fields[target.field] = true
      self.scope:use_library(target.owner, target.field)
    end
  end
end

---@param tag string of its first token
function Parser:statement(tag)
  if statements[tag] then
    self:advance()
    statements[tag](self)
  else
    self:call_or_assignment()
  end
end

function Parser:block()
  self:nest()
  while not ENDS_BLOCK[self.tag] do
    local tag = self.tag
    -- `goto` is a name unless a label follows.
    if tag == "<name>" and self.text == "goto" and self:peek() == "<name>" then tag = "goto" end
    self:statement(tag)
    if tag == "return" then break end
  end
  self.depth = self.depth - 1
end

function Parser:scoped_block()
  self.scope:open()
  self:block()
  self.scope:close()
end

--- The meaning of a parameter of a function that is written where a callback may be expected.
---@param expected check.Expected?
---@param position integer
---@param name string
---@return source.Meaning?
function Parser:parameter(expected, position, name)
  local declared = expected and Declarations.required(expected.type).parameters[position]
  local via = expected and declared and expected.via
  if declared == "any" then return self.procedure and { parameters = self.procedure, via = via } end
  -- By convention, the helper functions of a procedure get its context as `ctx`.
  local handle = (declared or name == "ctx") and self.scope.known.declarations:handle(declared or "Context")
  return handle and { type = handle.type, via = via, is_guess = not declared } or nil
end

---@param expected check.Expected?
---@param has_self boolean?
function Parser:function_body(expected, has_self)
  local scope, position = self.scope, 0
  local may_be_caught, is_for_catcher, outer = scope.may_be_caught, self.is_for_catcher, self.callback
  self.callback = expected
  scope.may_be_caught, self.is_for_catcher = may_be_caught or is_for_catcher, false
  scope:open()
  if has_self then scope:declare("self") end
  self:expect("(")
  while self.tag ~= ")" do
    position = position + 1
    if not self:skip("...") then
      local name = self:expect("<name>")
      scope:declare(name, self:parameter(expected, position, name))
    end
    if not self:skip(",") then break end
  end
  self:expect(")")
  self:block()
  scope:close()
  self:expect("end")
  scope.may_be_caught, self.is_for_catcher, self.callback = may_be_caught, is_for_catcher, outer
end

statements[";"] = function() end
statements["break"] = statements[";"]
statements["goto"] = Parser.advance

statements["::"] = function(self)
  self:expect("<name>")
  self:expect("::")
end

statements["return"] = function(self)
  if not ENDS_BLOCK[self.tag] and self.tag ~= ";" then
    local at = self.at
    local first = self:expressions()[1]
    if first and self.callback then rules.returned(self.scope, self.callback, first, at) end
  end
  self:skip(";")
end

statements["do"] = function(self)
  self:scoped_block()
  self:expect("end")
end

statements["while"] = function(self)
  self:expression()
  self:expect("do")
  statements["do"](self)
end

statements["if"] = function(self)
  repeat
    self:expression()
    self:expect("then")
    self:scoped_block()
  until not self:skip("elseif")
  if self:skip("else") then self:scoped_block() end
  self:expect("end")
end

statements["repeat"] = function(self)
  self.scope:open()
  self:block()
  self:expect("until")
  self:expression()  -- it can use the block's locals
  self.scope:close()
end

statements["for"] = function(self)
  local names, elements = self:names(), {}
  local is_numeric = self:skip("=")
  if not is_numeric then self:expect("in") end
  local meanings, count = self:expressions()
  local iterated = not is_numeric and count == 1 and meanings[1]
  if iterated and iterated.type and (iterated.is_ipairs or iterated.type.kind == "stream") then
    -- ipairs returns the position first, a stream only its elements.
    elements[iterated.is_ipairs and 2 or 1] = Declarations.value(iterated.type.element, iterated.via)
  end
  elements = iterated and iterated.elements or elements
  self:expect("do")
  self.scope:open()
  for i = 1, #names do self.scope:declare(names[i], elements[i]) end
  self:block()
  self.scope:close()
  self:expect("end")
end

statements["function"] = function(self)
  local name, at = self:expect("<name>")
  local fields, has_self = {}, false
  while not has_self and (self.tag == "." or self.tag == ":") do
    has_self = self.tag == ":"
    self:advance()
    fields[#fields + 1] = self:expect("<name>")
  end
  local owner = fields[1] and self.scope:read(name, at)
  if #fields == 0 then self.scope:assign(name, at, true) end
  if #fields == 1 then self.scope:use_library(owner, fields[1]) end
  self:function_body(nil, has_self)
end

statements["local"] = function(self)
  if self:skip("function") then
    self.scope:declare((self:expect("<name>")))
    self:function_body()
  else
    local names = self:names()
    local meanings = self:skip("=") and self:expressions() or {}
    for i = 1, #names do self.scope:declare(names[i], meanings[i]) end
  end
end

--- Reads the source into the scope. False: it has a syntax error, or is nested too deeply.
---@param source string
---@param scope check.Scope
---@param extend fun(parser: check.Parser)? adds an analysis
---@return boolean
return function(source, scope, extend)
  local parser = setmetatable({ source = source, next_token = native.source_lexer(source), scope = scope, depth = 0 },
    Parser)
  if extend then extend(parser) end
  parser:advance()
  local ok, failure = pcall(parser.block, parser)
  if not ok and failure ~= Parser.SYNTAX_ERROR then error(failure, 0) end
  return ok and parser.tag == "<end>"
end
