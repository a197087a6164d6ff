-- Warns of calls in a wrong order: with api = 1, a change after an unrepeatable one in one function, which the gate
-- refuses; and a handler around a ctx:during block, which runs after the block has been left. It also warns of an
-- unrepeatable change in a clean-up.
--
-- It extends the parser, and follows calls of local functions. Two changes that are both conditional are not reported,
-- because their conditions may exclude each other.
local native = ...

local Parser = native.internal("check/expressions")
local Declarations = native.internal("source/declarations")
local rules = native.internal("check/rules")

---@class check.Change
---@field name string as it is called: "host:run"
---@field at integer
---@field via check.Origin?
---@field is_conditional boolean? it is in a branch that has ended

--- What a function, or the part of it that has been read, may do.
---@class check.Course
---@field first check.Change? its first change
---@field closing check.Change? an unrepeatable change that may have been sent at the current position
---@field returned check.Change? the same at an earlier `return`
---@field clash { [integer]: check.Change, is_reported: boolean? }? an unrepeatable change and the next one
---@field branches integer the number of branches around the current position
---@field has_left boolean? the current position cannot be reached
---@field block integer? the position of a call of ctx:during

--- A call or a table constructor that is being read.
---@class check.Holder
---@field functions table<string|integer, check.Course> by the name of the entry, or the position of the argument
---@field repeatable table<string|integer, boolean> of a call: the arguments that may have `repeatable = true`
---@field is_repeatable boolean? the value of a table's entry `repeatable`; true if it is computed
---@field has_no_impact boolean? a table, or the second argument of a call, has `impact = "none"`
---@field key string|integer|nil of the value that is being read

---@class check.OrderParser: check.Parser
---@field has_api_1 boolean
---@field course check.Course
---@field courses table<check.Variable, check.Course?> of local functions
---@field holder check.Holder
---@field last_function check.Course?
---@field last_table check.Holder?
---@field callee { at: integer, variable: check.Variable? }
---@field name string the last one that was read
---@field name_at integer
---@field follows_logic boolean the token before the current one is `and` or `or`
---@field assigns_function boolean? the last list of expressions was one function
---@field outcomes { closing: check.Change?, depth: integer }? of the branches of the current `if`
local Order = setmetatable({}, Parser)
Order.__index = Order

--- The functions that the gate restricts, by the type of their table.
local RESTRICTED = { StepOptions = { "run", "undo" }, HandlerOptions = { "run", "undo" },
  DuringOptions = { "enter", "leave" } }
--- The position of the options in the methods that are recognised on a handle of unknown type.
local GUESSED = { run = 2, execute = 3 }
--- The position of the function that these call at once.
local CALLS_AT_ONCE = { pcall = 1, xpcall = 1, ["ops.try"] = 1, ["ops.deadline"] = 2 }
local RAISES = { error = true, ["Context:fail"] = true, ["Context:refuse"] = true }
local LEAVES = { ["return"] = true, ["break"] = true, ["goto"] = true }
local LOOPS = { ["for"] = true, ["while"] = true, ["repeat"] = true }

---@param change check.Change?
---@return check.Change?
local function conditional(change)
  return change and { name = change.name, at = change.at, via = change.via, is_conditional = true }
end

--- Continues the current function with a call.
---@param called check.Course|{ first: check.Change?, closing: check.Change? }
function Order:append(called)
  local course = self.course
  course.block = course.block or called.block
  if course.has_left then return end
  local closing, first = course.closing, called.first
  if closing and first and not (closing.is_conditional and (first.is_conditional or course.branches > 0)) then
    course.clash = course.clash or { closing, first }
  end
  course.clash = course.clash or called.clash
  course.first = course.first or (course.branches > 0 and conditional(first) or first)
  if called.closing and (not closing or closing.is_conditional) then course.closing = called.closing end
end

--- The course of a local function, with its changes named after the call.
---@param course check.Course
---@param call check.Change
---@return table
local function as_call(course, call)
  local function named(change) return change and (change.is_conditional and conditional(call) or call) end
  return { first = named(course.first), closing = named(course.closing), clash = course.clash,
    block = course.block and call.at }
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

---@param course check.Course?
---@param role string "run"
function Order:report(course, role)
  local clash = self.has_api_1 and course and course.clash
  if not clash or clash.is_reported then return end
  clash.is_reported = true
  self.scope:suspect("after_unrepeatable", clash[2].at, { via = { via = clash[1].via, also = clash[2].via } }, role,
    clash[1].name, clash[1].at ~= clash[2].at and clash[2].name or nil)
end

---@param expected check.Expected?
---@return check.Entry[]?
function Order:table(expected)
  local outer, holder = self.holder, { functions = {}, repeatable = {} }
  self.holder = holder
  local entries = Parser.table(self, expected)
  self.holder, self.last_table = outer, holder
  local type = expected and rules.table_type(expected)
  local is_repeatable = holder.is_repeatable
  if is_repeatable == nil then is_repeatable = type and type.name == "HandlerOptions" end
  for _, role in ipairs(type and not is_repeatable and RESTRICTED[type.name] or {}) do
    self:report(holder.functions[role], role)
  end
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
  if name == "step" then self:report(holder.functions[2], "run") end
  local unrepeatable = name == "cleanup" and holder.functions[2] and holder.functions[2].closing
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
  if RAISES[qualified] then
    self.course.has_left = true
  elseif fn and fn.owner == "Context" then
    self:context_call(holder, fn.name, call)
  elseif fn and fn.effect ~= "observe" then
    local is_repeatable = fn.repeatable or holder.repeatable[options_position(fn) or 0]
    self:append { first = call, closing = not is_repeatable and call or nil }
  elseif is_method and not callee and GUESSED[name] then
    self:append { first = call, closing = not holder.repeatable[GUESSED[name]] and call or nil }
  elseif is_local and self.courses[chain.variable] then
    call.via = chain.variable
    self:append(as_call(self.courses[chain.variable], call))
  end
  return meaning
end

---@param expected check.Expected?
---@param has_self boolean?
function Order:function_body(expected, has_self)
  local outer, outcomes, course = self.course, self.outcomes, { branches = 0 }
  self.course, self.outcomes = course, nil
  Parser.function_body(self, expected, has_self)
  course.closing = not course.has_left and course.closing or course.returned
  self.course, self.outcomes, self.last_function = outer, outcomes, course
end

function Order:advance()
  self.follows_logic = self.tag == "and" or self.tag == "or"
  Parser.advance(self)
end

--- The operand after `and` or `or` is a branch.
---@param expected check.Expected?
---@return source.Meaning?
---@return check.Shape
---@return any
---@return string?
function Order:operand(expected)
  if not self.follows_logic then return Parser.operand(self, expected) end
  local course = self.course
  local closing, has_left = course.closing, course.has_left
  course.branches = course.branches + 1
  local meaning, shape, value, literal = Parser.operand(self, expected)
  course.branches = course.branches - 1
  course.closing, course.has_left = closing or conditional(course.closing), has_left
  return meaning, shape, value, literal
end

--- In an `if`, each branch begins in the state that its conditions have left.
function Order:scoped_block()
  local course, outcomes = self.course, self.outcomes
  if not outcomes or outcomes.depth ~= self.depth then return Parser.scoped_block(self) end
  local closing, has_left = course.closing, course.has_left
  course.branches = course.branches + 1
  Parser.scoped_block(self)
  course.branches = course.branches - 1
  if not course.has_left then outcomes.closing = outcomes.closing or course.closing end
  course.closing, course.has_left = closing, has_left
end

--- A loop repeats the unrepeatable change of its body, unless that change is conditional.
---@param tag string
function Order:loop(tag)
  local course = self.course
  local before, has_left = course.closing, course.has_left
  Parser.statement(self, tag)
  local closing = course.closing
  if closing and closing ~= before and not closing.is_conditional and not course.has_left then
    course.clash = course.clash or { closing, closing }
  end
  course.has_left = has_left
end

---@param tag string
function Order:statement(tag)
  local course, outer, newest = self.course, self.outcomes, self.scope.newest
  local outcomes = tag == "if" and { depth = self.depth } or nil
  local defines = tag == "local" and self:peek() == "function"
  self.outcomes, self.last_function = outcomes, nil
  if LOOPS[tag] then self:loop(tag) else Parser.statement(self, tag) end
  self.outcomes = outer
  if outcomes then course.closing = course.closing or conditional(outcomes.closing) end
  if tag == "return" and not course.has_left then
    course.returned = course.returned or (course.branches > 0 and conditional(course.closing) or course.closing)
  end
  course.has_left = LEAVES[tag] or course.has_left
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
---@param has_api_1 boolean
return function(parser, has_api_1)
  parser.has_api_1, parser.course, parser.courses = has_api_1, { branches = 0 }, {}
  parser.holder = { functions = {}, repeatable = {} }
  setmetatable(parser, Order)
end
