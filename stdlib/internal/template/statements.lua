-- Compiles the text and the statements of a template into closures that return their output.
local native = ...

local Tokens = native.internal("template/tokens")
local expressions = native.internal("template/expressions")
local lex = native.internal("template/lexer")
local signature = native.internal("template/signature")
local values = native.internal("template/values")

local fail = values.fail

---@alias template.Statement fun(scope: template.Scope): string

-- Keys in the template's own scope: that scope, and the value of the last {{ }}. No variable can have these names.
local TOP_LEVEL, PRINTED = "top level", "last printed"

--- Each reads its statement from after the keyword up to its last %}.
---@type table<string, fun(tokens: template.Tokens): template.Statement>
local STATEMENTS = {}

---@param outer template.Scope
---@return template.Scope
local function inner_scope(outer)
  return setmetatable({}, { __index = function(_, name) return outer[name] end })
end

--- Makes the errors of what `read` compiles name the current line.
---@param tokens template.Tokens
---@param read fun(tokens: template.Tokens): template.Expression
---@return template.Expression
local function located(tokens, read)
  local position, line = tokens.position, tokens:peek().line
  local run = read(tokens)
  return function(scope)
    position.line = line
    return run(scope)
  end
end

---@param tokens template.Tokens
---@return template.Statement
local function statement(tokens)
  local token = tokens:next()
  if token.type == "text" then return function() return token.value end end
  if token.value == "{{" then
    local expression = expressions.tuple(tokens)
    tokens:expect("}}")
    return function(scope)
      local value = expression(scope)
      scope[TOP_LEVEL][PRINTED] = value
      return value == values.NONE and "" or values.text(value)
    end
  end
  local keyword = tokens:name()
  if keyword:find("^end") or keyword == "else" or keyword == "elif" then
    fail("syntax", "this %s does not belong to the innermost open block; check the tags before it", keyword)
  elseif not STATEMENTS[keyword] then
    fail("unsupported", "the statement %s is not supported; use if, for, set, macro, block, include and raw", keyword)
  end
  local compiled = STATEMENTS[keyword](tokens)
  tokens:expect("%}")
  return compiled
end

--- Reads up to the end of the template, or up to a tag with one of the keywords.
---@param tokens template.Tokens
---@param closers table<string, true>
---@return template.Statement
local function sequence(tokens, closers)
  local parts = {}
  while tokens:peek().type ~= "end" and not (tokens:word() == "{%" and closers[tokens:word(1)]) do
    parts[#parts + 1] = located(tokens, statement)
  end
  return function(scope) return values.join(values.map(parts, function(part) return part(scope) end), "") end
end

--- Reads the end of the current tag, a body, and the keyword of the tag that ends the body.
---@param tokens template.Tokens
---@param name string  of the statement
---@param ... string  the keywords that may end the body, besides endNAME
---@return template.Statement, string keyword
local function body(tokens, name, ...)
  tokens:accept(":")
  tokens:expect("%}")
  local line, closers = tokens.position.line, {}
  for _, keyword in ipairs { "end" .. name, ... } do closers[keyword] = true end
  local compiled = sequence(tokens, closers)
  tokens.position.line = line
  if not tokens:accept("{%") then fail("syntax", "this %s is not closed; add {%% end%s %%}", name, name) end
  return compiled, tokens:name()
end

local function nothing() return "" end

STATEMENTS["if"] = function(tokens)
  local condition = located(tokens, expressions.unconditional)
  local chosen, keyword = body(tokens, "if", "elif", "else")
  local otherwise = keyword == "elif" and STATEMENTS["if"](tokens) or keyword == "else" and body(tokens, "if")
    or nothing
  return function(scope) return (values.truth(condition(scope)) and chosen or otherwise)(scope) end
end

--- Reads `name`, `a, b` or `(a, b)`.
---@param tokens template.Tokens
---@return fun(scope: template.Scope, value: any) assign
local function target(tokens)
  local parts = {}
  repeat
    if tokens:accept("(") then
      parts[#parts + 1] = target(tokens)
      tokens:expect(")")
    else
      local name = tokens:name()
      parts[#parts + 1] = function(scope, value) scope[name] = value end
    end
  until not tokens:accept(",")
  if #parts == 1 then return parts[1] end
  return function(scope, value)
    local items = values.items(value)
    if #items ~= #parts then
      fail("value", "cannot unpack %d values into %d names; for a dict use .items()", #items, #parts)
    end
    for i, assign in ipairs(parts) do assign(scope, items[i]) end
  end
end

---@param items any[]
---@param i integer
---@return template.Dict
local function loop_variable(items, i)
  return { kind = "loop", keys = {}, entries = { index = i, index0 = i - 1, revindex = #items - i + 1,
    revindex0 = #items - i, first = i == 1, last = i == #items, length = #items, previtem = items[i - 1],
    nextitem = items[i + 1], depth = 1, depth0 = 0 } }
end

STATEMENTS["for"] = function(tokens)
  local line, assign = tokens.position.line, target(tokens)
  tokens:expect("in")
  local source = expressions.tuple(tokens, expressions.unconditional)
  local condition = tokens:accept("if") and expressions.one(tokens)
  if tokens:accept("recursive") then fail("unsupported", "a recursive loop is not supported; use a macro") end
  local first = tokens.at
  local each, keyword = body(tokens, "for", "else")
  local looks_ahead = false
  for i = first, condition and tokens.at or 0 do
    local field = tokens.list[i - 2].value == "loop" and tokens.list[i].value
    looks_ahead = looks_ahead or field and field ~= "index" and field ~= "index0" and field ~= "first"
  end
  local otherwise = keyword == "else" and body(tokens, "for") or nothing

  --- The scope of one iteration; nil if the condition skips the item.
  local function enter(scope, item)
    local inner = inner_scope(scope)
    tokens.position.line = line
    assign(inner, item)
    return (not condition or values.truth(condition(inner))) and inner or nil
  end

  return function(scope)
    local items = values.items(source(scope))
    local chosen = not looks_ahead and items or values.map(items, function(item) return enter(scope, item) and item end)
    local count, bytes = 0, 0
    -- Jinja evaluates the condition between the iterations, so the condition sees what the body has changed.
    local parts = values.map(items, function(item)
      local inner = enter(scope, item)
      if not inner then return nil end
      count = count + 1
      inner.loop = loop_variable(chosen, count)
      local text = each(inner)
      bytes = bytes + #text
      values.check_size(bytes)
      return text
    end)
    if looks_ahead and count ~= #chosen then
      values.unsupported("loop.last or loop.length in a loop that changes its own condition")
    end
    return count > 0 and table.concat(parts) or otherwise(inner_scope(scope))
  end
end

--- Reads `namespace.name`.
---@param tokens template.Tokens
---@return fun(scope: template.Scope, value: any) assign
local function attribute_target(tokens)
  local owner = tokens:name()
  tokens:expect(".")
  local name = tokens:name()
  return function(scope, value)
    if values.kind(scope[owner]) ~= "namespace" then values.expected("a namespace", scope[owner]) end
    values.put(scope[owner], name, value)
  end
end

STATEMENTS.set = function(tokens)
  local assign = tokens:word(1) == "." and attribute_target(tokens) or target(tokens)
  local value, block
  if tokens:accept("=") then
    value = expressions.tuple(tokens)
  else
    value = expressions.filtered(tokens, function(scope) return block(inner_scope(scope)) end)
    block = body(tokens, "set")
  end
  return function(scope)
    assign(scope, value(scope))
    return ""
  end
end

STATEMENTS.macro = function(tokens)
  local name, parameters, defaults = tokens:name(), {}, {}
  tokens:expect("(")
  tokens:each_until(")", function()
    local parameter = tokens:name()
    parameters[#parameters + 1] = parameter
    defaults[#parameters] = tokens:accept("=") and expressions.one(tokens)
      or function() return values.undefined(("the argument %s of %s is missing"):format(parameter, name)) end
  end)
  local block = body(tokens, "macro")
  return function(scope)
    local function run(...)
      local inner, arguments, line = inner_scope(scope), { ... }, tokens.position.line
      for i, parameter in ipairs(parameters) do
        if arguments[i] == nil then arguments[i] = defaults[i](inner) end
        inner[parameter] = arguments[i]
      end
      local text = block(inner)
      tokens.position.line = line
      return text
    end
    scope[name] = { kind = "macro", call = signature(name, table.concat(parameters, " "):gsub("%S+", "%0:raw?"), run) }
    return ""
  end
end

---@param tokens template.Tokens
---@return fun(scope: template.Scope): string, any  also returns the last value that it has printed
local function whole_template(tokens)
  local run = sequence(tokens, {})
  return function(scope)
    scope[TOP_LEVEL] = scope
    local output = run(scope)
    return output, rawget(scope, PRINTED)
  end
end

--- An included file has the settings of its template, and loses its last line break.
---@param text string
---@param position template.Position
---@return template.Statement
local function included(text, position)
  text = text:gsub("\r\n?", "\n"):gsub("\n$", "")
  return whole_template(Tokens.new(lex(text, position.syntax, position), position))
end

local DEEPEST_INCLUDE = 50

STATEMENTS.include = function(tokens)
  local names, position = expressions.one(tokens), tokens.position --[[@as template.Rendering]]
  local may_be_missing = tokens:accept("ignore") and tokens:expect("missing") == nil
  if tokens:accept("without") then values.unsupported("include without context") end
  if tokens:accept("with") then tokens:expect("context") end
  return function(scope)
    if not position.files then values.unsupported("include outside of a template file") end
    local wanted = names(scope)
    local text, name = position.files:template(values.is_list(wanted) and wanted or { wanted }, may_be_missing)
    if not text or not name then return "" end
    local line, outer = position.line, position.included
    position.line, position.included = 1, { name = name, depth = (outer and outer.depth or 0) + 1 }
    if position.included.depth > DEEPEST_INCLUDE then fail("limit", "includes are nested too deeply; end the cycle") end
    local output = included(text, position)(inner_scope(scope))
    position.line, position.included = line, outer
    return output
  end
end

-- Without `extends` a block is rendered where it is.
STATEMENTS.block = function(tokens)
  local name, is_scoped = tokens:name(), tokens:accept("scoped")
  local block = body(tokens, "block")
  tokens:accept(name)
  return function(scope)
    local inner = inner_scope(is_scoped and scope or scope[TOP_LEVEL])
    if is_scoped then inner[TOP_LEVEL] = scope end
    return block(inner)
  end
end

return whole_template
