-- The statements and functions of source/evaluation.lua.
local native = ...

local text = native.internal("front/text")
local values = native.internal("source/values")

---@class source.Evaluation
local Evaluation = native.internal("source/evaluation")

local NIL, UNKNOWN, at = values.NIL, Evaluation.UNKNOWN, Evaluation.at

--- A function that takes a function may be called again inside that one, without being recursive.
local MOST_NESTED = 4
--- A loop over a longer list is followed once, like that over an unknown one.
local MOST_UNROLLED = 40
local LOOP_SKIM_DEPTH = 2
--- In blocks: for all of the source, and for one call of a function that does not matter, such as a parser.
local MOST_EFFORT, HELPER_EFFORT = 200000, 150

---@param scope source.Scope?
---@param name string
---@param value source.Value
---@return source.Scope
function Evaluation:declare(scope, name, value)
  return { parent = scope, name = name, value = self:bound(value, name), region = self.context.region }
end

---@param kind string
---@param results source.Values?
function Evaluation:leave(kind, results)
  if self.exit then return end
  self.exit = kind
  table.insert(self.exits, { kind = kind, context = self.context, results = results })
end

--- Continues in `base` after a statement. The code there runs only if none of the statement's exits was taken.
---@param base source.Context
---@param first integer  its first exit
function Evaluation:continue_after(base, first)
  self.context = base
  for index = first, self.exit and 0 or #self.exits do
    local conditions, context = {}, self.exits[index].context
    while context and context ~= base do
      if context.tested and not context.follows_exit then table.insert(conditions, 1, context) end
      context = context.parent
    end
    local only = not conditions[2] and conditions[1] and conditions[1].parent == base and conditions[1]
    self:enter(only and { holds = not only.holds, tested = only.tested, is_uncertain = true, follows_exit = true }
      or { is_uncertain = true })
  end
end

--- Forgets the exits from `first` on that lead to this place.
---@param first integer
---@param kind string
---@return boolean has_any
function Evaluation:arrive(first, kind)
  local count = #self.exits
  for index = count, first, -1 do
    if self.exits[index].kind == kind then table.remove(self.exits, index) end
  end
  if #self.exits < count then self.exit = nil end
  return #self.exits < count
end

--- Each returns the scope after it, if it declares variables.
---@type table<string, fun(self: source.Evaluation, node: source.Node, scope: source.Scope?): source.Scope?>
local statements = {}

---@param block source.Node[]
---@param scope source.Scope?
---@return source.Scope?
function Evaluation:block(block, scope)
  local base, first = self.context, #self.exits + 1
  self.effort = self.effort + 1
  for _, node in ipairs(block) do
    -- Nobody writes code after a statement that always raises, so that result is not trusted.
    if self.exit == "error" then self.exit = nil end
    if node.kind == "label" then
      if self:arrive(first, "goto " .. node.label) then self:continue_after(base, first) end
    elseif not self.exit then
      scope = statements[node.kind](self, node, scope) or scope
    end
  end
  return scope
end

--- Follows a body that may run any number of times. It is skimmed first, for what the earlier passes have changed.
---@param body function
---@return any
function Evaluation:loop(body)
  if not self.skim_depth and self.effort <= (self.limit or MOST_EFFORT) then
    self:skim(LOOP_SKIM_DEPTH, function() self:within({ is_loop = true }, body) end)
  end
  return (self:within({ is_loop = true }, body))
end

--- Calls `each` with the keys and values of a table: with the known ones in their order, then once for all others.
---@param object source.Value
---@param is_list boolean
---@param each fun(key: source.Value, value: source.Value)
function Evaluation:iterate(object, is_list, each)
  object = values.operand(object)
  local is_known = values.kind(object) == "table" and self.effort <= (self.limit or MOST_EFFORT)
  local keys = is_known and values.keys(object) or {}
  if is_list then keys = text.map(keys, function(key) return type(key) == "number" and key end) end
  for _, key in ipairs(keys) do
    -- A field that may be nil may not be there.
    local value = object.fields[key]
    is_known = is_known and #keys <= MOST_UNROLLED and not text.find(values.alternatives(value), NIL)
  end
  local rest = object
  if is_known then
    for _, key in ipairs(keys) do
      if not self.exit then each(key, object.fields[key]) end
    end
    -- A later pass of a loop around this one may find more in it.
    local may_grow = not keys[1] and object.region < self.context.loop and not object.setting
    if self.exit or not object.extra and not may_grow then return end
    rest = { kind = "table", fields = {}, extra = object.extra }
  end
  self:loop(function() each({ kind = "unknown", is_number = is_list }, values.element(rest)) end)
end

--- Wraps the statement of a loop, which `break` leaves.
---@param run fun(self: source.Evaluation, node: source.Node, scope: source.Scope?)
---@return function
local function breakable(run)
  return function(self, node, scope)
    local base, first = self.context, #self.exits + 1
    run(self, node, scope)
    self:arrive(first, "break")
    self:continue_after(base, first)
  end
end

statements["for"] = breakable(function(self, node, scope)
  local iterator = at(self:list(node.values, scope), 1)
  local is_known = values.kind(iterator) == "iterator"
  self:iterate(is_known and iterator.object or values.unknown(), is_known and iterator.is_list, function(...)
    local inner, given = scope, is_known and { ... } or UNKNOWN
    for index, name in ipairs(node.names) do inner = self:declare(inner, name, at(given, index)) end
    self:block(node.body, inner)
  end)
end)

statements.count = breakable(function(self, node, scope)
  self:list(node.values, scope)
  self:loop(function()
    self:block(node.body, self:declare(scope, node.names[1], { kind = "unknown", is_number = true }))
  end)
end)

statements["while"] = breakable(function(self, node, scope)
  self:loop(function()
    if values.truth(self:value(node.condition, scope)) ~= false then self:block(node.body, scope) end
  end)
end)

statements["repeat"] = breakable(function(self, node, scope)
  self:loop(function()
    self:value(node.condition, self:block(node.body, scope))
  end)
end)

statements["if"] = function(self, node, scope)
  local tested = self:value(node.condition, scope)
  local truth, base, first = self:truth(tested), self.context, #self.exits + 1
  if self.exit then return end
  if truth ~= nil then
    self:block(truth and node.body or node.otherwise, scope)
    return
  end
  local function branch(holds, block)
    return select(2, self:within({ holds = holds, tested = tested, is_uncertain = true },
      self.block, self, block, scope))
  end
  local exit, other_exit = branch(true, node.body), branch(false, node.otherwise)
  self.exit = exit and other_exit and (exit == "error" and other_exit or exit)
  self:continue_after(base, first)
end

statements["local"] = function(self, node, scope)
  local only = not node.names[2] and node.values[1]
  local module = only and only.kind == "call" and only.callee.name == "require" and (only.arguments[1] or {}).value
  if type(module) == "string" and self.is_lazy(module) then
    local variable = self:declare(scope, node.names[1], NIL)
    function variable.load() return self:value(node.values[1], scope) end
    return variable
  end
  local given, inner = self:list(node.values, scope), scope
  for index, name in ipairs(node.names) do
    inner = self:declare(inner, name, at(given, index))
  end
  return inner
end

statements["function"] = function(self, node, scope)
  local variable = self:declare(scope, node.name, NIL)
  variable.value = self:value(node.value, variable)
  return variable
end

statements["assign"] = function(self, node, scope)
  local given = self:list(node.values, scope)
  for index, target in ipairs(self.exit and {} or node.targets) do
    local variable = target.kind == "name" and self.variable(scope, target.name)
    if variable then
      variable.value = self:updated(variable.region, variable.value, self:bound(at(given, index), target.name))
      variable.load = nil
    else
      local key = target.name or self:value(target.key, scope)
      self:store(target.name and self.globals or self:value(target.object, scope), key,
        self:bound(at(given, index), values.constant(key)))
    end
  end
end

statements["call"] = function(self, node, scope) self:results(node.call, scope) end
statements["do"] = function(self, node, scope) self:block(node.body, scope) end
statements["return"] = function(self, node, scope) self:leave("return", self:list(node.values, scope)) end
statements["break"] = function(self) self:leave("break") end
statements["goto"] = function(self, node) self:leave("goto " .. node.label) end

--- Whether a call is not followed. It is then assumed to fill the empty tables that it gets.
---@param fn source.Value
---@param arguments source.Values
---@param call source.Call
---@param matters boolean
---@return boolean
function Evaluation:leaves_out(fn, arguments, call, matters)
  local takes_function = text.any(arguments, function(argument) return values.kind(argument) == "function" end)
  local is_recursive = (self.active[fn.node] or 0) >= (takes_function and MOST_NESTED or 1)
  local is_too_long = self.effort > (not matters and self.limit or MOST_EFFORT)
  if fn.is_file or not (is_recursive or is_too_long or self.skim_depth == 0) then return false end
  for _, argument in ipairs(arguments) do
    if values.kind(argument) == "table" and not next(argument.fields) then
      argument.extra, argument.has_any_key = argument.extra or {}, true
    end
  end
  self:not_followed(is_recursive and "it calls itself" or "the source is too long", arguments, call, matters)
  return true
end

---@param fn source.Value
---@param arguments source.Values
---@param call source.Call
---@return source.Values
function Evaluation:run_function(fn, arguments, call)
  local matters, limit = not self.skim_depth and self:matters(fn, arguments), self.limit
  if self:leaves_out(fn, arguments, call, matters) then return UNKNOWN end
  self.limit = not matters and (limit or self.effort + HELPER_EFFORT) or nil
  local context, outer_exits, depth, scope = self.context, self.exits, self.skim_depth, fn.scope
  self.exits, self.skim_depth, self.active[fn.node] = {}, depth and depth - 1, (self.active[fn.node] or 0) + 1
  for index, name in ipairs(fn.node.parameters) do
    scope = name == "..." and { parent = scope, name = name, value = { is_open = arguments.is_open,
      unpack(arguments, index) } } or self:declare(scope, name, at(arguments, index))
  end
  self:block(fn.node.body, scope)
  self:leave("return", {})
  local lists = text.map(self.exits, function(exit) return exit.results or UNKNOWN end)
  if text.any(self.exits, function(exit) return not exit.results end) then
    self.exit = nil
    self:not_followed("a `goto` in it jumps back", arguments, call, matters)
  end
  self.context, self.exits, self.skim_depth, self.active[fn.node] = context, outer_exits, depth,
    self.active[fn.node] - 1
  self.limit, self.exit = limit, not lists[1] and "error" or nil
  return self.any_results(lists)
end

return Evaluation
