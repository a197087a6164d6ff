-- Compiles the expressions of a template into closures, with Jinja's precedence.
local native = ...

local library = native.internal("template/library")
local operators = native.internal("template/operators")
local values = native.internal("template/values")

---@alias template.Scope table<string, any>  has a value for every name: an undefined one for unknown names
---@alias template.Expression fun(scope: template.Scope): any

local expressions = {}

local CONSTANTS = { ["true"] = true, True = true, ["false"] = false, False = false, none = values.NONE,
  None = values.NONE }

---@param value any
---@return template.Expression
local function constant(value)
  return function() return value end
end

---@param items template.Expression[]
---@param kind string?
---@return template.Expression
local function list_of(items, kind)
  return function(scope) return values.list(values.map(items, function(item) return item(scope) end), kind) end
end

---@param entries template.Expression[][]  key and value
---@return template.Expression
local function dict_of(entries)
  return function(scope)
    local dict = values.dict()
    for _, entry in ipairs(entries) do values.put(dict, entry[1](scope), entry[2](scope)) end
    return dict
  end
end

--- A call, with the arguments in parentheses if there are any.
---@param tokens template.Tokens
---@param callable template.Callable
---@param positional template.Expression[]  the arguments before those in the parentheses
---@return template.Expression
local function call(tokens, callable, positional)
  local named = {}
  if tokens:accept("(") then
    tokens:each_until(")", function()
      if tokens:word(1) ~= "=" and #named == 0 then return table.insert(positional, expressions.one(tokens)) end
      local name = constant(tokens:name())
      tokens:expect("=")
      named[#named + 1] = { name, expressions.one(tokens) }
    end)
  end
  local arguments, keywords = list_of(positional), dict_of(named)
  return function(scope) return callable(arguments(scope), keywords(scope)) end
end

---@param tokens template.Tokens
---@return template.Expression
local function variable(tokens)
  local name = tokens:name()
  if CONSTANTS[name] ~= nil then return constant(CONSTANTS[name]) end
  local function value(scope) return scope[name] end
  if tokens:word() ~= "(" then return value end
  return call(tokens, function(arguments, keywords)
    local macro = table.remove(arguments, 1)
    return (values.kind(macro) == "macro" and macro.call or library.find("function", name))(arguments, keywords)
  end, { value })
end

---@param tokens template.Tokens
---@return template.Expression
local function primary(tokens)
  if tokens:peek().type == "name" then return variable(tokens) end
  if tokens:peek().type == "literal" then
    local value = tokens:next().value
    while type(value) == "string" and tokens:peek().type == "literal" and type(tokens:peek().value) == "string" do
      value = value .. tokens:next().value
    end
    return constant(value)
  end
  local items = {}
  if tokens:accept("(") then
    local inner = tokens:word() == ")" and list_of({}, "tuple") or expressions.tuple(tokens)
    tokens:expect(")")
    return inner
  elseif tokens:accept("[") then
    tokens:each_until("]", function() items[#items + 1] = expressions.one(tokens) end)
    return list_of(items)
  elseif tokens:accept("{") then
    tokens:each_until("}", function()
      local key = expressions.one(tokens)
      tokens:expect(":")
      items[#items + 1] = { key, expressions.one(tokens) }
    end)
    return dict_of(items)
  end
  return tokens:unexpected("an expression")
end

---@param operator fun(one: any, other: any): any
---@param left template.Expression
---@param right template.Expression
---@return template.Expression
local function applied(operator, left, right)
  return function(scope) return operator(left(scope), right(scope)) end
end

---@param tokens template.Tokens  after the [
---@param owner template.Expression
---@return template.Expression
local function subscript(tokens, owner)
  local none = constant(values.NONE)
  local function bound() return (tokens:word() == ":" or tokens:word() == "]") and none or expressions.one(tokens) end
  local start = bound()
  if tokens:accept("]") then return applied(operators.item, owner, start) end
  if not tokens:accept(":") then tokens:unexpected("']'") end
  local stop = bound()
  local step = tokens:accept(":") and bound() or none
  tokens:expect("]")
  return function(scope) return operators.slice(owner(scope), start(scope), stop(scope), step(scope)) end
end

---@param tokens template.Tokens
---@param owner template.Expression
---@return template.Expression
local function postfix(tokens, owner)
  if tokens:accept("[") then return postfix(tokens, subscript(tokens, owner)) end
  if not tokens:accept(".") then return owner end
  if type(tokens:peek().value) == "number" then
    return postfix(tokens, applied(operators.item, owner, constant(tokens:next().value)))
  end
  local name = tokens:name()
  if tokens:word() == "(" then return postfix(tokens, call(tokens, library.find("method", name), { owner })) end
  return postfix(tokens, applied(operators.attribute, owner, constant(name)))
end

---@param tokens template.Tokens
---@param kind "filter"|"test"
---@return template.Callable
local function named_callable(tokens, kind)
  local name = tokens:name()
  while tokens:accept(".") do name = name .. "." .. tokens:name() end
  return library.find(kind, name)
end

---@param operand template.Expression
---@return template.Expression
local function negated(operand)
  return function(scope) return not values.truth(operand(scope)) end
end

---@param tokens template.Tokens  after the `is`
---@param operand template.Expression
---@return template.Expression
local function test(tokens, operand)
  local is_negated = tokens:accept("not")
  local callable, arguments = named_callable(tokens, "test"), { operand }
  local word = tokens:word()
  if word == "[" or word == "{" or tokens:peek().type ~= "symbol" and word ~= "else" and word ~= "or"
    and word ~= "and" then
    arguments[2] = postfix(tokens, primary(tokens))
  end
  local result = call(tokens, callable, arguments)
  return is_negated and negated(result) or result
end

--- The operand with the filters and tests that follow it.
---@param tokens template.Tokens
---@param operand template.Expression
---@return template.Expression
function expressions.filtered(tokens, operand)
  if tokens:accept("is") then return expressions.filtered(tokens, test(tokens, operand)) end
  if not tokens:accept("|") then return operand end
  return expressions.filtered(tokens, call(tokens, named_callable(tokens, "filter"), { operand }))
end

---@param tokens template.Tokens
---@return template.Expression
local function signed(tokens)
  local sign = tokens:accept("-") and -1 or tokens:accept("+") and 1
  if not sign then return postfix(tokens, primary(tokens)) end
  local operand = signed(tokens)
  return function(scope)
    local value = operand(scope)
    return values.number(value) and operators.binary["*"](value, sign) or values.expected("a number", value)
  end
end

local PRECEDENCE = { ["+"] = 1, ["-"] = 1, ["~"] = 2, ["*"] = 3, ["/"] = 3, ["//"] = 3, ["%"] = 3, ["**"] = 4 }

---@param tokens template.Tokens
---@param above integer  only operators of a higher precedence are read
---@return template.Expression
local function arithmetic(tokens, above)
  local left = expressions.filtered(tokens, signed(tokens))
  while (PRECEDENCE[tokens:word()] or 0) > above do
    local symbol = tokens:next().value
    left = applied(operators.binary[symbol], left, arithmetic(tokens, PRECEDENCE[symbol]))
  end
  return left
end

---@param tokens template.Tokens
---@return template.Expression
local function comparison(tokens)
  if tokens:accept("not") then return negated(comparison(tokens)) end
  local first, chain = arithmetic(tokens, 0), {}
  while true do
    local holds = operators.comparisons[tokens:word(1) == "in" and tokens:accept("not") and "not in" or tokens:word()]
    if not holds then break end
    tokens:next()
    chain[#chain + 1] = { holds = holds, operand = arithmetic(tokens, 0) }
  end
  if #chain == 0 then return first end
  return function(scope)
    local left = first(scope)
    for _, link in ipairs(chain) do
      local right = link.operand(scope)
      if not link.holds(left, right) then return false end
      left = right
    end
    return true
  end
end

---@param word "and"|"or"
---@param read fun(tokens: template.Tokens): template.Expression
---@return fun(tokens: template.Tokens): template.Expression
local function logical(word, read)
  return function(tokens)
    local result = read(tokens)
    while tokens:accept(word) do
      local left, right = result, read(tokens)
      result = function(scope)
        local value = left(scope)
        if values.truth(value) == (word == "or") then return value end
        return right(scope)
      end
    end
    return result
  end
end

--- An expression that ends before an `if`.
expressions.unconditional = logical("or", logical("and", comparison))

---@param tokens template.Tokens
---@return template.Expression
function expressions.one(tokens)
  local result = expressions.unconditional(tokens)
  while tokens:accept("if") do
    local chosen, condition = result, expressions.unconditional(tokens)
    local otherwise = tokens:accept("else") and expressions.one(tokens) or constant(values.OMITTED)
    result = function(scope) return (values.truth(condition(scope)) and chosen or otherwise)(scope) end
  end
  return result
end

local ENDS_TUPLE = { [")"] = true, ["}}"] = true, ["%}"] = true }

--- One expression, or a tuple of several with commas.
---@param tokens template.Tokens
---@param read (fun(tokens: template.Tokens): template.Expression)?
---@return template.Expression
function expressions.tuple(tokens, read)
  read = read or expressions.one
  local items = { read(tokens) }
  if tokens:word() ~= "," then return items[1] end
  while tokens:accept(",") and not ENDS_TUPLE[tokens:word()] do items[#items + 1] = read(tokens) end
  return list_of(items, "tuple")
end

return expressions
