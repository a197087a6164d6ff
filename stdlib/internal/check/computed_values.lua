-- Compares the arguments that are not literals with their declared types: joined and formatted strings, results of
-- calls, and local variables that hold them. It also passes each command to commands.lua.
--
-- It extends the parser. None of its findings stops a run, because the code may be an undo that never executes.
local native = ...

local Declarations = native.internal("source/declarations")
local Parser = native.internal("check/expressions")
local rules = native.internal("check/rules")

---@class source.Meaning
---@field is_string boolean?
---@field returns_string boolean?
---@field written { at: integer, last: integer }? the expression that has made the value

---@class check.ValueParser: check.Parser
---@field findings check.Scope
---@field operators table<string, true?> the tokens after the operands of the current expression
---@field name string the last one that was read
---@field name_at integer
---@field guessed string? the name of the method that is being called, if its handle has no known type
---@field owner source.Meaning? of the field or method that may follow
local Values = setmetatable({}, Parser)
Values.__index = Values

local COMMAND = "string[]|ShellLine"
local STRING_METHODS = { format = true, gsub = true, sub = true, rep = true, lower = true, upper = true }
local STRING_FUNCTIONS = { string = STRING_METHODS, table = { concat = true } }
local WEAKER_THAN_JOIN = { "and", "or", "==", "~=", "<", ">", "<=", ">=" }
--- Other types, such as a duration, accept some strings.
local IGNORES_CONTENT = { list = true, map = true, record = true, boolean = true, ["function"] = true }

---@param operators table<string, true?>
---@return boolean
local function is_join(operators)
  if not operators[".."] then return false end
  for _, operator in ipairs(WEAKER_THAN_JOIN) do
    if operators[operator] then return false end
  end
  return true
end

---@param tag string
---@return string
---@return integer
function Values:expect(tag)
  if tag == "<name>" then self.name, self.name_at = self.text, self.at end
  return Parser.expect(self, tag)
end

---@param expected check.Expected?
---@return source.Meaning?
---@return check.Shape
---@return any
---@return string?
function Values:operand(expected)
  local meaning, shape, value, literal = Parser.operand(self, expected)
  self.operators[self.tag] = true
  return meaning, shape, value, literal
end

---@param target check.Target?
---@return source.Meaning?
---@return check.Shape
function Values:suffixed(target)
  local variable = self.tag == "<name>" and self.scope.visible[self.text]
  self.owner = variable and variable.meaning or nil
  return Parser.suffixed(self, target)
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Values:index(owner, target)
  self.owner = Parser.index(self, owner, target)
  return self.owner
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Values:field(owner, target)
  self.owner = Parser.field(self, owner, target)
  if not owner then return nil end
  local functions = owner.global and STRING_FUNCTIONS[owner.global.name]
  if functions and functions[self.name] then return { returns_string = true, via = owner.via } end
  local type = owner.type and Declarations.field_type(owner.type, self.name)
  if type and type.kind == "string" and not self.findings.assigned_fields[self.name] then
    self.owner = { is_string = true, via = owner.via }
  end
  return self.owner
end

---@param callee source.Meaning?
---@param at integer
---@param may_catch boolean
---@return source.Meaning?
function Values:call(callee, at, may_catch)
  local outer, owner = self.guessed, self.owner
  self.guessed = not callee and at == self.name_at and self.name or nil
  local meaning = Parser.call(self, callee, at, may_catch)
  if owner and owner.is_string and STRING_METHODS[self.guessed] then
    meaning = { is_string = true, via = owner.via }
  elseif callee and (callee.returns_string or callee.global and callee.global.name == "tostring") then
    meaning = { is_string = true, via = callee.via }
  end
  self.guessed, self.owner = outer, meaning
  return meaning
end

---@param expected check.Expected
---@param value source.Meaning
---@param at integer
function Values:compare(expected, value, at)
  local type = Declarations.required(expected.type) --[[@as table]]
  local basis = { via = { via = value.via, also = expected.via }, is_guess = expected.is_guess or value.is_guess }
  if value.type and type.kind == "function" then
    self.findings:suspect("result_for_function", at, basis, expected, value.type)
  elseif value.type and value.type.name == "CommandResult" and type.kind == "string" then
    self.findings:suspect("result_for_string", at, basis, expected)
  elseif value.is_string and not expected.takes_name and (IGNORES_CONTENT[type.kind] or type.name == COMMAND) then
    local wanted = native.literal_problem(expected.type, '"x"', expected.name):match("^(.*), got ")
    if wanted then self.findings:suspect("computed_string", at, basis, expected, wanted) end
  end
end

---@param expected check.Expected?
---@param is_operand boolean?
---@return source.Meaning?
---@return check.Shape
---@return any
function Values:expression(expected, is_operand)
  local outer, at = self.operators, self.at
  self.operators = {}
  local meaning, shape, value = Parser.expression(self, expected, is_operand)
  if shape == "<string>" or not is_operand and is_join(self.operators) then meaning = { is_string = true } end
  if shape == "{" then meaning = {} end
  if meaning and not meaning.written and (meaning.is_string or shape == "{") then
    meaning.written = { at = at, last = self.at - 1 }
  end
  -- The first reading has checked the literals.
  if expected and meaning and shape ~= "<string>" then self:compare(expected, meaning, at) end
  self.operators, self.owner = outer, meaning
  return meaning, shape, value
end

---@param tag string
function Values:statement(tag)
  local at = self.at
  self.owner = nil
  Parser.statement(self, tag)
  local value, callback = self.owner, self.callback
  if tag ~= "return" or not (value and value.is_string and callback and rules.is_condition(callback)) then return end
  self.findings:suspect("string_for_boolean", at,
    { via = { via = value.via, also = callback.via }, is_guess = callback.is_guess }, callback)
end

--- Leaves the first value in `owner`, because only the first result of a condition must be a boolean.
---@return table<integer, source.Meaning?>
---@return integer
function Values:expressions()
  local meanings, count = Parser.expressions(self)
  self.owner = meanings[1]
  return meanings, count
end

---@param callee source.Meaning?
---@param position integer
---@param is_operand boolean
---@return source.Meaning?
---@return check.Shape
---@return any
function Values:argument(callee, position, is_operand)
  local at = self.at
  local meaning, shape, value = Parser.argument(self, callee, position, is_operand)
  if not meaning or not meaning.written then return meaning, shape, value end
  local fn = callee and callee.fn
  local param = fn and Declarations.parameter(fn, position)
  local is_guess = position == 1 and (self.guessed == "run" or self.guessed == "read")
  -- A string with further arguments is more likely a script for a library's own `run`.
  if meaning.is_string and not is_operand and self.tag == "," then is_guess = false end
  local is_shell_line = fn and fn.qualified == "ops.shell"
  if is_guess or is_shell_line or param and param.type.name == COMMAND then
    native.internal("check/commands")(self.findings, self.source,
      { value = meaning, at = at, guessed = self.guessed, is_shell_line = is_shell_line })
  end
  return meaning, shape, value
end

--- Extends a parser that has not begun.
---@param parser check.ValueParser
---@param findings check.Scope of the first reading
return function(parser, findings)
  parser.findings, parser.operators = findings, {}
  setmetatable(parser, Values)
end
