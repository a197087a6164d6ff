-- The parser's tokens and expressions; parser.lua adds the statements. It reads in one pass and builds no tree, so a
-- large script needs little memory.
local native = ...

local Declarations = native.internal("source/declarations")
local rules = native.internal("check/rules")

local TAGS = native.internal("source/tokens").TAGS

---@class check.Parser
---@field source string
---@field next_token fun(only_peek: boolean?): string, string, integer, integer
---@field tag string of the current token, as in source.Token
---@field text string
---@field at integer
---@field last integer
---@field scope check.Scope
---@field depth integer
---@field is_for_catcher boolean? functions written here are passed to a function that may catch their errors
---@field callback check.Expected? what is expected where the enclosing function is written
---@field procedure check.Procedure? the enclosing one
local Parser = { SYNTAX_ERROR = {} }
Parser.__index = Parser

--- What may be the left side of an assignment: `name`, or `owner.field`.
---@alias check.Target { name: string?, at: integer?, owner: source.Meaning?, field: string? }

--- The tag of a literal's first token; "..." also for a call, which may give several values too; nil for all else.
---@alias check.Shape string?

--- LuaJIT's limit.
local MAX_NESTING = 200

local BINARY = { ["+"] = true, ["-"] = true, ["*"] = true, ["/"] = true, ["%"] = true, ["^"] = true, [".."] = true,
  ["=="] = true, ["~="] = true, ["<="] = true, [">="] = true, ["<"] = true, [">"] = true,
  ["and"] = true, ["or"] = true }
local UNARY = { ["not"] = true, ["-"] = true, ["#"] = true }
local SCALAR = { ["<string>"] = true, ["<number>"] = true, ["true"] = true, ["false"] = true }
local ARGUMENTS = { ["("] = true, ["{"] = true, ["<string>"] = true }
local SUFFIX = { ["("] = true, ["{"] = true, ["<string>"] = true, ["."] = true, ["["] = true, [":"] = true }

function Parser:advance()
  local kind, text, at, last = self.next_token()
  self.tag, self.text, self.at, self.last = TAGS[kind] or text, text, at, last
end

---@param tag string
---@return boolean
function Parser:skip(tag)
  if self.tag ~= tag then return false end
  self:advance()
  return true
end

---@param tag string
---@return string text
---@return integer at
function Parser:expect(tag)
  if self.tag ~= tag then error(Parser.SYNTAX_ERROR) end
  local text, at = self.text, self.at
  self:advance()
  return text, at
end

--- The tag of the token after the current one.
---@return string
function Parser:peek()
  local kind, text = self.next_token(true)
  return TAGS[kind] or text
end

--- The caller decrements `depth` when it is done.
function Parser:nest()
  if self.depth >= MAX_NESTING then error(Parser.SYNTAX_ERROR) end
  self.depth = self.depth + 1
end

---@param expected check.Expected?
---@return source.Meaning?
---@return check.Shape
---@return any value the text of a number or of a string without escapes; the entries of a table
---@return string? literal its source for the type check, if a type is expected
function Parser:operand(expected)
  local tag = self.tag
  if tag == "<name>" or tag == "(" then return self:suffixed() end
  if tag == "{" then return nil, tag, self:table(expected), "{}" end
  local text, at, last = self.text, self.at, self.last
  self:advance()
  if SCALAR[tag] then
    local has_escapes = last - at == #text + 1 and text:find("\\", 1, true)
    return nil, tag, not has_escapes and text or nil, expected and self.source:sub(at, last)
  elseif tag == "function" then
    self:function_body(expected)
    return nil, tag, nil, "function() end"
  elseif UNARY[tag] then
    while UNARY[self.tag] do self:advance() end
    self:operand()
    return nil, nil, nil
  end
  if tag ~= "nil" and tag ~= "..." then error(Parser.SYNTAX_ERROR) end
  return nil, tag, nil
end

---@param expected check.Expected?
---@param is_operand boolean? no operator belongs to it: the argument in `f "x" .. y`
---@return source.Meaning?
---@return check.Shape
---@return any value
function Parser:expression(expected, is_operand)
  if not is_operand then self:nest() end
  local scope, at = self.scope, self.at
  local count = #scope.suspicions
  local meaning, shape, value, literal = self:operand(expected)
  if is_operand or not BINARY[self.tag] then
    if expected and literal then rules.literal(scope, expected, literal, at) end
  else
    repeat
      -- `and` and `or` return an operand, as in `given or { timeout = 5 }`; other operators create new values.
      local returns_operand = self.tag == "and" or self.tag == "or"
      if shape == "{" and not returns_operand then scope:withdraw(count) end
      self:advance()
      count, shape = #scope.suspicions, self.tag
      self:operand(returns_operand and expected or nil)
    until not BINARY[self.tag]
    meaning, shape, value = nil, nil, nil
  end
  if not is_operand then self.depth = self.depth - 1 end
  return meaning, shape, value
end

--- Reads `[key]`.
---@return string field its text; "0" for a computed key, which may be 0
---@return check.Shape shape nil: it is computed
---@return integer at
function Parser:key()
  self:advance()
  local at = self.at
  local _, shape, value = self:expression()
  self:expect("]")
  if value and (shape == "<string>" or shape == "<number>") then return value, shape, at end
  return "0", nil, at
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Parser:index(owner, target)
  local key, shape, at = self:key()
  if target and not SUFFIX[self.tag] then
    self.scope.assigned_fields[key] = true
  elseif shape == "<number>" and key == "0" then
    self.scope:suspect("index_zero", at, {})
  end
  return owner and owner.type and owner.type.kind == "list" and Declarations.value(owner.type.element, owner.via) or nil
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Parser:field(owner, target)
  self:advance()
  local name, at = self:expect("<name>")
  if target and not SUFFIX[self.tag] then
    target.owner, target.field = owner, name
  elseif owner and owner.parameters then
    table.insert(owner.parameters.accesses,
      { name = name, at = at, via = owner.via, may_be_caught = self.scope.may_be_caught })
  elseif owner then
    self.scope:use_library(owner, name, ARGUMENTS[self.tag] and at)
    return rules.field(self.scope, owner, name, at)
  end
end

---@param callee source.Meaning?
---@param position integer
---@param is_operand boolean
---@return source.Meaning?
---@return check.Shape
---@return any value
function Parser:argument(callee, position, is_operand)
  local expected, at = callee and callee.fn and rules.argument(callee, position), self.at
  local meaning, shape, value = self:expression(expected, is_operand)
  if expected and shape == "<string>" and value then rules.string_argument(self.scope, expected, value, at) end
  return meaning, shape, value
end

--- Reads the arguments of a call. Returns the meaning of its result.
---@param callee source.Meaning?
---@param at integer
---@param may_catch boolean the callee may catch the errors of functions that are passed to it
---@return source.Meaning?
function Parser:call(callee, at, may_catch)
  if not ARGUMENTS[self.tag] then error(Parser.SYNTAX_ERROR) end
  local scope, outer, has_brackets = self.scope, self.is_for_catcher, self:skip("(")
  local count, first_at, meaning, shape, value = 0, self.at, nil, nil, nil
  local options_at, omits_options = callee and callee.fn and Declarations.options_before_function(callee.fn), false
  self.is_for_catcher = may_catch
  -- `host.run(host, ...)` is valid, so only a first argument that cannot be the handle counts.
  if callee and callee.method and self.tag ~= "<name>" and self.tag ~= "(" and self.tag ~= "..." then
    scope:suspect("dot_call", at, callee, callee.method)
  end
  if self.tag ~= ")" then
    repeat
      count = count + 1
      if self.tag == "function" and count == options_at then count, omits_options = count + 1, true end
      meaning, shape, value = self:argument(callee, count, not has_brackets)
    until not (has_brackets and self:skip(","))
  end
  if has_brackets then self:expect(")") end
  self.is_for_catcher = outer
  if not callee then return nil end
  if callee.fn then
    if self.procedure then
      table.insert(self.procedure.accesses,
        { fn = callee.fn, at = at, via = callee.via, may_be_caught = scope.may_be_caught })
    end
    -- The last argument may be the function, in a variable.
    local may_be_function = count == options_at and shape ~= "{"
    if omits_options and count > #callee.fn.params then
      scope:suspect("options_after_function", at, callee, callee.fn)
    else
      rules.argument_count(scope, callee, count, shape == "..." or may_be_function, at)
    end
    return Declarations.value(callee.fn.result, callee.via)
  end
  local global = count == 1 and callee.global and callee.global.name
  if global == "require" and shape == "<string>" and value then return rules.require(scope, callee, value, first_at) end
  if global == "ipairs" and meaning and meaning.type and meaning.type.kind == "list" then
    return { type = meaning.type, is_ipairs = true, via = { via = meaning.via, also = callee.via } }
  end
end

--- A name or an expression in brackets, with its fields and calls.
---@param target check.Target? gets the variable or field at the end, which then does not count as read
---@return source.Meaning?
---@return check.Shape
function Parser:suffixed(target)
  local meaning, shape
  if self.tag == "(" then
    self:advance()
    meaning = self:expression()
    self:expect(")")
  else
    local name, at = self:expect("<name>")
    if target and not SUFFIX[self.tag] then
      target.name, target.at = name, at
    else
      meaning = self.scope:read(name, at)
    end
  end
  while SUFFIX[self.tag] do
    if self.tag == "." then
      meaning, shape = self:field(meaning, target), nil
    elseif self.tag == "[" then
      meaning, shape = self:index(meaning, target), nil
    elseif self:skip(":") then
      local name, at = self:expect("<name>")
      local owner = meaning and meaning.type and meaning
      if meaning and meaning.module then rules.colon_call(self.scope, meaning, name, at) end
      meaning, shape = self:call(owner and rules.method(self.scope, owner, name, at), at, not owner), "..."
    else
      local global = meaning and meaning.global and meaning.global.name
      local may_catch = global == "pcall" or global == "xpcall" or not (global or meaning and meaning.fn)
      meaning, shape = self:call(meaning, self.at, may_catch), "..."
    end
  end
  return meaning, shape
end

--- Reads the key of a table entry with its `=`.
---@return string|false|nil name nil: a list element; false: another key than a plain string
---@return integer at
function Parser:entry_key()
  ---@type string, check.Shape, integer
  local name, shape, at = self.text, "<string>", self.at
  if self.tag == "[" then
    name, shape, at = self:key()
    self.scope.assigned_fields[name] = true
  elseif self.tag == "<name>" and self:peek() == "=" then
    self:advance()
  else
    return nil, at
  end
  self:expect("=")
  return shape == "<string>" and name, at
end

---@param expected check.Expected?
---@param type table? of the table
---@param procedure check.Procedure? the one that the table defines
---@return check.Entry[]? entries nil: they are not needed, or a key is computed
function Parser:entries(expected, type, procedure)
  local entries, position = (type and type.kind == "record" or expected and expected.wants_entries) and {} or nil, 0
  while self.tag ~= "}" do
    local name, at = self:entry_key()
    if name == nil then position = position + 1 elseif name == false then entries = nil end
    local inner
    if expected and type and name then
      inner = rules.option(self.scope, expected, type, name, at)
    elseif expected and type and type.kind == (name == nil and "list" or "map") then
      inner = rules.inside(expected, type.element, "[" .. (name == nil and position or 0) .. "]")
      inner.takes_number = position > 1 and expected.type.name == "string[]|ShellLine"
    end
    local declares = procedure and (name == "params" or name == "uses")
    if inner and declares then inner.wants_entries = true end
    local value_at = self.at
    local _, shape, value = self:expression(inner)
    if procedure and name and declares then procedure[name] = shape == "{" and value or nil end
    if procedure and name == "api" then procedure.api_at = value_at end
    if entries then
      entries[#entries + 1] = { name = name or "", literal = shape == "<string>" and value or nil, at = value_at,
        last = self.at - 1 }
    end
    if not self:skip(",") and not self:skip(";") then break end
  end
  return entries
end

---@param expected check.Expected?
---@return check.Entry[]?
function Parser:table(expected)
  self:nest()
  local at, outer, type = self.at, self.procedure, expected and rules.table_type(expected)
  local defines = type and type.name == "Procedure" and type.module == "ops.procedure"
  local procedure = defines and { params = {}, accesses = {} } or nil
  self.procedure = procedure or outer
  self:advance()
  local entries = self:entries(expected, type, procedure)
  self:expect("}")
  if expected and type and entries then rules.required_options(self.scope, expected, type, entries, at) end
  if expected and type and entries and type.name == "ParamOptions" then
    native.internal("check/defaults")(self.scope, self.source, expected, entries)
  end
  if procedure then
    self.scope.defines_procedure = true
    native.internal("check/procedure")(self.scope, procedure, self.source)
  end
  self.procedure, self.depth = outer, self.depth - 1
  return entries
end

return Parser
