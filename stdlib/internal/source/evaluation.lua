-- Follows Lua source without running it: it takes both branches where only a run knows the condition, and passes once
-- through a loop whose items are unknown. This file has the expressions and calls; statements.lua adds the rest.
local native = ...

local values = native.internal("source/values")

local NIL, unknown = values.NIL, values.unknown

--- What is around a piece of code: a condition, a loop, or what a subclass adds.
---@class source.Context
---@field parent source.Context?
---@field holds boolean?  the condition's result in here
---@field tested source.Value?  the condition's value
---@field is_uncertain boolean?  the code may not run
---@field is_loop boolean?
---@field region integer?  numbers the innermost uncertain context. Older variables may keep their old values
---@field loop integer?  the region of the innermost loop
---@field [string] any

--- The newest variable, which links to all others in scope.
---@alias source.Scope { name: string, value: source.Value, region: integer, parent: source.Scope?, [string]: any }

--- The values of arguments or results. With `is_open`, those after the last one are unknown.
---@alias source.Values { [integer]: source.Value, is_open: boolean? }

--- With `has_arguments`, the call gets the arguments that its expression lists.
---@alias source.Call { node: source.Node, has_arguments: boolean? }

---@class source.Evaluation
---@field context source.Context
---@field regions integer
---@field exit string?  why the rest of the block is not reached: "return", "break", "goto LABEL" or "error"
---@field exits { kind: string, context: source.Context, results: source.Values? }[]  of the current function
---@field active table<source.Node, integer?>
---@field skim_depth integer?  while skimming: how many calls may still be nested
---@field effort integer  how many blocks it has followed
---@field limit integer?  the effort at which it leaves out the further calls of a function that does not matter
---@field matters fun(self: any, fn: source.Value, arguments: source.Values): boolean
---@field stray_fields table<string, true?>  were assigned in an unknown table, which may be one of the known ones
---@field globals source.Value
---@field natives table<string, fun(self: any, arguments: source.Values, call: source.Call): source.Values?>
---@field call_unknown fun(self: any, callee: source.Value, arguments: source.Values, call: source.Call): source.Values?
---@field not_followed fun(self: any, why: string, given: source.Values, call: source.Call, matters: any)
---@field is_secret fun(name: string, value: string): boolean
---@field is_lazy fun(name: string): boolean  a module that is read at its first use
local Evaluation = { UNKNOWN = { is_open = true } }

local UNKNOWN = Evaluation.UNKNOWN
local SKIM_EFFORT, MOST_EXTRAS = 60, 24

---@param list source.Values
---@param index integer
---@return source.Value
function Evaluation.at(list, index)
  if list[index] ~= nil then return list[index] end
  return list.is_open and unknown() or NIL
end
local at = Evaluation.at

---@param context source.Context
function Evaluation:enter(context)
  if context.is_uncertain or context.is_loop then self.regions = self.regions + 1 end
  context.parent = self.context
  context.region = (context.is_uncertain or context.is_loop) and self.regions or self.context.region
  context.loop = context.is_loop and context.region or self.context.loop
  self.context = context
end

--- Calls `fn` in a context. An exit from uncertain code does not end the code around it.
---@param context source.Context
---@param fn function
---@param ... any
---@return any result
---@return string? exit
function Evaluation:within(context, fn, ...)
  local outer = self.context
  self:enter(context)
  local result = fn(...)
  local exit = self.exit
  self.context, self.exit = outer, context.region == outer.region and exit or nil
  return result, exit
end

--- Notes only which variables and tables `fn` may change, without following its deeper calls.
---@param depth integer
---@param fn function
---@return any
function Evaluation:skim(depth, fn)
  local outer, exits, limit = self.skim_depth, self.exits, self.limit
  self.skim_depth, self.exits, self.limit = outer or depth, {}, limit or self.effort + SKIM_EFFORT
  local result = self:within({ is_uncertain = true }, fn)
  self.skim_depth, self.exits, self.limit = outer, exits, limit
  return result
end

---@param fields table?
---@return source.Value
function Evaluation:new_table(fields) return { kind = "table", fields = fields or {}, region = self.context.region } end

--- The value after an assignment to a variable or table of this region.
---@param region integer
---@param old source.Value
---@param new source.Value
---@return source.Value
function Evaluation:updated(region, old, new)
  if region >= self.context.region then return new end
  -- The next pass may add to a text.
  if region < self.context.loop and type(new) == "string" and new ~= old then new = unknown() end
  return values.any_of { old, new }
end

---@param object source.Value
---@param key source.Value
---@param value source.Value
function Evaluation:store(object, key, value)
  local tables, constant = values.only(object, "table"), values.constant(key)
  if type(constant) == "string" and values.only(object, "unknown")[1] then self.stray_fields[constant] = true end
  for _, one in ipairs(tables) do
    local region = tables[2] and -1 or one.region
    local old, is_certain = one.fields[constant], region >= self.context.region
    local is_appended = type(constant) == "number" and old == nil and not is_certain
    if constant ~= nil and not is_appended then
      one.fields[constant] = self:updated(region, old == nil and NIL or old, value)
    else
      local is_position = is_appended or type(key) == "table" and key.is_number
      one.extra, one.has_any_key = one.extra or {}, one.has_any_key or not is_position
      if #one.extra == MOST_EXTRAS then value = unknown() end
      if not self.skim_depth and value ~= NIL and #one.extra <= MOST_EXTRAS then
        table.insert(one.extra, value)
      end
    end
  end
end

---@param object source.Value
---@return source.Value
function Evaluation.length(object)
  if values.kind(object) == "table" and not object.extra then return values.length(object) end
  return { kind = "unknown", is_number = true }
end

---@param list source.Value
---@param value source.Value
function Evaluation:append(list, value)
  local length = self.length(list)
  self:store(list, type(length) == "number" and length + 1 or length, value)
end

---@param scope source.Scope?
---@param name string
---@return source.Scope?
function Evaluation.variable(scope, name)
  while scope and scope.name ~= name do scope = scope.parent end
  return scope
end

--- The value for a variable or field of this name. A password in the source stays unknown.
---@param value source.Value
---@param name any
---@return source.Value
function Evaluation:bound(value, name)
  if type(name) ~= "string" then return value end
  local constant = type(value) == "string" and values.constant(value)
  if constant and self.is_secret(name, constant) then return values.text(unknown()) end
  return value
end

--- Whether a condition holds here; nil: only a run knows. Parameters of the procedure never change.
---@param value source.Value
---@return boolean?
function Evaluation:truth(value)
  local context = type(value) == "table" and value.parameter and self.context or nil
  while context do
    local tested = context.tested
    if type(tested) == "table" and tested.parameter == value.parameter then
      return context.holds == (tested.is_negated == value.is_negated)
    end
    context = context.parent
  end
  return values.truth(value)
end

---@param value source.Value
---@return source.Value
local function negated(value)
  if type(value) == "table" and value.parameter then
    return { kind = "unknown", parameter = value.parameter, is_negated = not value.is_negated or nil }
  end
  if values.truth(value) == nil then return unknown() end
  return not values.truth(value)
end

---@type table<string, fun(self: source.Evaluation, node: source.Node, scope: source.Scope?): source.Value>
local expressions = {}

expressions["constant"] = function(_, node) return values.of(node.value) end
expressions["brackets"] = function(self, node, scope) return self:value(node.inner, scope) end
expressions["call"] = function(self, node, scope) return at(self:results(node, scope), 1) end
expressions["function"] = function(_, node, scope) return { kind = "function", node = node, scope = scope } end

expressions["name"] = function(self, node, scope)
  local variable = self.variable(scope, node.name)
  if not variable then return values.index(self.globals, node.name) end
  if node.name == "..." then return at(variable.value, 1) end
  if variable.load then variable.value, variable.load = variable.load(), nil end
  return variable.value
end

expressions["index"] = function(self, node, scope)
  local value = values.index(self:value(node.object, scope), self:value(node.key, scope))
  if value == NIL and self.stray_fields[node.key.value] then return unknown() end
  return value
end

expressions["table"] = function(self, node, scope)
  local object, listed = self:new_table(), {}
  for _, entry in ipairs(node.entries) do
    if entry.key then
      local key = self:value(entry.key, scope)
      self:store(object, key, self:bound(self:value(entry.value, scope), values.constant(key)))
    else
      listed[#listed + 1] = entry.value
    end
  end
  local elements = self:list(listed, scope)
  for index, element in ipairs(elements) do object.fields[index] = element end
  -- A call after other elements is taken for one value.
  local last = listed[#listed]
  if elements.is_open and (not listed[2] or (last.callee or last).name == "unpack" or last.name == "...") then
    object.extra = { unknown() }
  end
  return object
end

expressions["unary"] = function(self, node, scope)
  local operand = self:value(node.operand, scope)
  if node.operator == "not" then return negated(operand) end
  if node.operator == "#" then return self.length(operand) end
  return type(operand) == "number" and -operand or unknown()
end

local OPERATORS = {
  ["+"] = function(a, b) return a + b end, ["-"] = function(a, b) return a - b end,
  ["*"] = function(a, b) return a * b end, ["<"] = function(a, b) return a < b end,
  [">"] = function(a, b) return a > b end, ["<="] = function(a, b) return a <= b end,
  [">="] = function(a, b) return a >= b end,
}

---@param left source.Value
---@param right source.Value
---@return source.Value
local function equality(left, right)
  local constant = values.constant(right)
  if type(left) == "table" and left.parameter and constant ~= nil then
    return { kind = "unknown", parameter = left.parameter .. " == " .. tostring(constant) }
  end
  return values.combine({ left, right }, function(one, other)
    if values.equal(one, other) == nil then return unknown() end
    return values.equal(one, other)
  end)
end

--- `and` and `or`.
---@param node source.Node
---@param left source.Value
---@param scope source.Scope?
---@return source.Value
function Evaluation:logical(node, left, scope)
  local needs, truth = node.operator == "and", self:truth(left)
  if truth == needs then return self:value(node.right, scope) end
  if truth ~= nil then return needs and values.truth(left) == nil and values.any_of { false, NIL } or left end
  local right, exit = self:within({ holds = needs, tested = left, is_uncertain = true },
    self.value, self, node.right, scope)
  local kept = values.map(left, function(one)
    if needs and values.kind(one) == "unknown" then return values.any_of { false, NIL } end
    if values.truth(one) ~= needs then return one end
  end)
  return exit and kept or values.any_of { kept, right }
end

expressions["binary"] = function(self, node, scope)
  local operator, left = node.operator, self:value(node.left, scope)
  if operator == "and" or operator == "or" then return self:logical(node, left, scope) end
  local right = self:value(node.right, scope)
  if operator == "==" then return equality(left, right) end
  if operator == "~=" then return negated(equality(left, right)) end
  if operator == ".." then
    return values.combine({ values.operand(left), values.operand(right) }, function(one, other)
      return values.text(one) .. values.text(other)
    end)
  end
  if OPERATORS[operator] and values.kind(left) == "number" and values.kind(right) == "number" then
    return OPERATORS[operator](values.constant(left), values.constant(right))
  end
  return { kind = "unknown", is_number = true }
end

---@param node source.Node
---@param scope source.Scope?
---@return source.Value
function Evaluation:value(node, scope) return expressions[node.kind](self, node, scope) end

---@param nodes source.Node[]
---@param scope source.Scope?
---@param list source.Values?  gets the values
---@return source.Values
function Evaluation:list(nodes, scope, list)
  list = list or {}
  for index, node in ipairs(nodes) do
    local several = index == #nodes and (node.kind == "call" and self:results(node, scope)
      or node.name == "..." and assert(self.variable(scope, "...")).value)
    for _, value in ipairs(several or { self:value(node, scope) }) do list[#list + 1] = value end
    list.is_open = several and several.is_open or nil
  end
  return list
end

--- The results of a call that returns one of these lists.
---@param lists source.Values[]
---@return source.Values
function Evaluation.any_results(lists)
  if not lists[2] then return lists[1] or UNKNOWN end
  local results, count = {}, 0
  for _, list in ipairs(lists) do count, results.is_open = math.max(count, #list), results.is_open or list.is_open end
  for index = 1, count do
    local column = {}
    for row, list in ipairs(lists) do column[row] = at(list, index) end
    results[index] = values.any_of(column)
  end
  return results
end

---@param callee source.Value
---@param arguments source.Values
---@param call source.Call
---@return source.Values
function Evaluation:apply(callee, arguments, call)
  if self.exit then return UNKNOWN end
  local kind = values.kind(callee)
  if kind == "function" then return self:run_function(callee, arguments, call) end
  if kind ~= "choice" then
    local run = kind == "native" and (callee.run or self.natives[callee.name])
    return (run and run(self, arguments, call) or not run and self:call_unknown(callee, arguments, call)) or UNKNOWN
  end
  local possible, lists = values.operand(callee), {}
  if values.kind(possible) ~= "choice" then return self:apply(possible, arguments, call) end
  for index, one in ipairs(possible) do
    lists[index] = self:within({ is_uncertain = true }, self.apply, self, one, arguments, call)
  end
  return self.any_results(lists)
end

---@param node source.Node
---@param scope source.Scope?
---@return source.Values
function Evaluation:results(node, scope)
  local callee = self:value(node.callee, scope)
  local arguments = self:list(node.arguments, scope, node.method and { callee })
  local call = { node = node, has_arguments = true }
  local results = self:apply(node.method and values.index(callee, node.method) or callee, arguments, call)
  return results == UNKNOWN and { unknown(), is_open = true } or results
end

return Evaluation
