-- Warns of a handler around a ctx:during block, which runs after the block has been left, and of an unrepeatable change
-- in a clean-up. It extends the parser, and follows calls of local functions.
local native = ...

local Parser = native.internal("check/expressions")
local Declarations = native.internal("source/declarations")

---@class check.Change
---@field name string as it is called: "host:run"
---@field at integer
---@field via check.Origin?

--- What a function, or the part of it that has been read, may do.
---@class check.Course
---@field unrepeatable check.Change? its first such change
---@field block integer? the position of a call of ctx:during

--- A call or a table constructor that is being read.
---@class check.Holder
---@field functions table<string|integer, check.Course> by the name of the entry, or the position of the argument
---@field repeatable table<string|integer, boolean> of a call: the arguments that may have `repeatable = true`
---@field is_repeatable boolean? the value of a table's entry `repeatable`; true if it is computed
---@field has_no_impact boolean? a table, or the second argument of a call, has `impact = "none"`
---@field key string|integer|nil of the value that is being read

---@class check.OrderParser: check.Parser
---@field course check.Course
---@field courses table<check.Variable, check.Course?> of local functions
---@field holder check.Holder
---@field last_function check.Course?
---@field last_table check.Holder?
---@field callee { at: integer, variable: check.Variable? }
---@field name string the last one that was read
---@field name_at integer
---@field assigns_function boolean? the last list of expressions was one function
local Order = setmetatable({}, Parser)
Order.__index = Order

--- The position of the options in the methods that are recognised on a handle of unknown type.
local GUESSED = { run = 2, execute = 3 }
--- The position of the function that these call at once.
local CALLS_AT_ONCE = { pcall = 1, xpcall = 1, ["ops.try"] = 1, ["ops.deadline"] = 2 }

--- Continues the current function with a call.
---@param called check.Course
function Order:append(called)
  local course = self.course
  course.block, course.unrepeatable = course.block or called.block, course.unrepeatable or called.unrepeatable
end

---@param tag string
---@return string
---@return integer
function Order:expect(tag)
  if tag == "<name>" then self.name, self.name_at = self.text, self.at end
  return Parser.expect(self, tag)
end

---@param target check.Target?
---@return source.Meaning?
---@return check.Shape
function Order:suffixed(target)
  local outer = self.callee
  self.callee = { at = self.at, variable = self.tag == "<name>" and self.scope.visible[self.text] or nil }
  local meaning, shape = Parser.suffixed(self, target)
  self.callee = outer
  return meaning, shape
end

---@return string|false|nil
---@return integer
function Order:entry_key()
  local name, at = Parser.entry_key(self)
  self.holder.key = name or nil
  return name, at
end

--- Notes the functions and the `repeatable` among the arguments of a call, and among the entries of a table.
---@param expected check.Expected?
---@param is_operand boolean?
---@return source.Meaning?
---@return check.Shape
---@return any
function Order:expression(expected, is_operand)
  local holder, key, at = self.holder, self.holder.key, self.at
  local variable = self.tag == "<name>" and self.scope.visible[self.text] or nil
  holder.key = nil
  local meaning, shape, value = Parser.expression(self, expected, is_operand)
  if not key then return meaning, shape, value end
  local is_name = variable and self.name_at == at and not shape and not variable.is_reassigned
  holder.functions[key] = shape == "function" and self.last_function or is_name and self.courses[variable] or nil
  holder.repeatable[key] = shape == "{" and self.last_table.is_repeatable or not shape or shape == "..."
  if key == "repeatable" then holder.is_repeatable = shape ~= "false" end
  if key == "impact" and value == "none" or key == 2 and shape == "{" and self.last_table.has_no_impact then
    holder.has_no_impact = true
  end
  return meaning, shape, value
end

---@param callee source.Meaning?
---@param position integer
---@param is_operand boolean
---@return source.Meaning?
---@return check.Shape
---@return any
function Order:argument(callee, position, is_operand)
  self.holder.key = position
  return Parser.argument(self, callee, position, is_operand)
end

---@param expected check.Expected?
---@return check.Entry[]?
function Order:table(expected)
  local outer, holder = self.holder, { functions = {}, repeatable = {} }
  self.holder = holder
  local entries = Parser.table(self, expected)
  self.holder, self.last_table = outer, holder
  return entries
end

--- The position of the argument that may have the option `repeatable`.
---@param fn table
---@return integer?
local function options_position(fn)
  for position, param in ipairs(fn.params) do
    local type = Declarations.required(param.type)
    if type and Declarations.named(type.fields, "repeatable") then return position end
  end
end

---@param holder check.Holder
---@param name string of the method of ctx
---@param call check.Change
function Order:context_call(holder, name, call)
  local unrepeatable = name == "cleanup" and holder.functions[2] and holder.functions[2].unrepeatable
  if unrepeatable then self.scope:suspect("unrepeatable_cleanup", unrepeatable.at, unrepeatable, unrepeatable.name) end
  if name == "during" then self.course.block = self.course.block or call.at end
  local block = name == "handler" and holder.functions[3] and holder.functions[3].block
  -- A handler that clients do not notice, such as a wait, may follow `leave`.
  if block and not holder.has_no_impact then self.scope:suspect("handler_around_block", call.at, call) end
end

---@param callee source.Meaning?
---@param at integer
---@param may_catch boolean
---@return source.Meaning?
function Order:call(callee, at, may_catch)
  local outer, holder, chain = self.holder, { functions = {}, repeatable = {} }, self.callee
  local name, fn = self.name, callee and callee.fn
  local is_method, is_local = at == self.name_at, chain.at == self.name_at
  local written = self.source:sub(chain.at, self.name_at + #name - 1)
  local call = { name = written:find("^[%w_.:]+$") and written or name, at = chain.at, via = callee and callee.via }
  self.holder = holder
  local meaning = Parser.call(self, callee, at, may_catch)
  self.holder = outer
  local qualified = fn and fn.qualified or callee and callee.global and callee.global.name
  for position, passed in pairs(holder.functions) do
    local is_called = CALLS_AT_ONCE[qualified] == position
    self:append(is_called and passed or { block = passed.block })
  end
  if fn and fn.owner == "Context" then
    self:context_call(holder, fn.name, call)
  elseif fn and fn.effect ~= "observe" then
    local is_repeatable = fn.repeatable or holder.repeatable[options_position(fn) or 0]
    self:append { unrepeatable = not is_repeatable and call or nil }
  elseif is_method and not callee and GUESSED[name] then
    self:append { unrepeatable = not holder.repeatable[GUESSED[name]] and call or nil }
  elseif is_local and self.courses[chain.variable] then
    local called = self.courses[chain.variable]
    call.via = chain.variable
    self:append { unrepeatable = called.unrepeatable and call, block = called.block and call.at }
  end
  return meaning
end

---@param expected check.Expected?
---@param has_self boolean?
function Order:function_body(expected, has_self)
  local outer, course = self.course, {}
  self.course = course
  Parser.function_body(self, expected, has_self)
  self.course, self.last_function = outer, course
end

---@param tag string
function Order:statement(tag)
  local newest, defines = self.scope.newest, tag == "local" and self:peek() == "function"
  self.last_function = nil
  Parser.statement(self, tag)
  local variable = self.scope.newest
  if tag == "local" and variable and variable.previous == newest and (defines or self.assigns_function) then
    self.courses[variable] = self.last_function
  end
end

---@return table<integer, source.Meaning?>
---@return integer
function Order:expressions()
  local begins_function = self.tag == "function"
  local meanings, count = Parser.expressions(self)
  self.assigns_function = begins_function and count == 1
  return meanings, count
end

--- Extends a parser that has not begun.
---@param parser check.OrderParser
return function(parser)
  parser.course, parser.courses = {}, {}
  parser.holder = { functions = {}, repeatable = {} }
  setmetatable(parser, Order)
end
