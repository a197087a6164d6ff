-- Warns of a time or random value that is read outside a fact and reaches a step. A resume runs the code between the
-- steps again, so its steps get another value than the finished ones.
--
-- It extends the parser, and follows values through local variables, table fields and the results of local functions.
-- A value that is only logged, used as a timeout, or read and used inside one step is harmless.
local native = ...

local Parser = native.internal("check/expressions")
local required = native.internal("source/declarations").required

--- A value that depends on a call of the clock or the random generator.
---@class check.Unstable
---@field source { name: string, at: integer, via: check.Origin? }
---@field is_replayed boolean? the call is in code that a resume runs again
---@field field string? only this field of the value depends on the call

---@class source.Meaning
---@field unstable_function string? "os.date"

--- A name with its fields and calls: `a.b:c()`.
---@class check.Chain
---@field first integer its first position in `flowing`
---@field at integer
---@field variable check.Variable?
---@field arguments integer? of its last call
---@field gets_context boolean? one of them is ctx

---@class check.Statement
---@field depth integer
---@field targets check.Target[] of an assignment
---@field variables table<integer, check.Variable> that it declares or assigns, by position
---@field operands check.Unstable[][]? for each expression after the `=`
---@field has_function boolean?

---@class check.FlowParser: check.Parser
---@field flowing check.Unstable[] a stack: what the unfinished expressions depend on
---@field held table<check.Variable, check.Unstable[]?>
---@field senders table<check.Variable, boolean?> for a local function: does it call a server or define a step?
---@field returned check.Unstable[] by the current function
---@field is_replayed boolean
---@field is_in_fact boolean?
---@field is_in_step boolean? a resume replays the values that are read here, or does not read them at all
---@field name string the last one that was read
---@field chain check.Chain
---@field current check.Statement
---@field entry_name string? of the table entry whose value follows
---@field steps integer calls so far that define steps
---@field sends integer calls so far that define steps or go to a server
---@field reached table<table, true> the sources whose values have reached such a call
local Flow = setmetatable({}, Parser)
Flow.__index = Flow

---@param names string
---@return table<string, true?>
local function set_of(names)
  local set = {}
  for name in names:gmatch("%S+") do set[name] = true end
  return set
end

--- With this many arguments, the function only converts a given time.
local SOURCES = { ["os.date"] = 2, ["os.time"] = 1, ["os.clock"] = math.huge, ["ops.now"] = math.huge,
  ["math.random"] = math.huge }
local DEFINES_STEPS = set_of "step batches handler during group each rolling try call cleanup"
--- The argument of these methods of ctx that a resume runs again.
local BODIES = { handler = "body", during = "body", guard = "body", group = "fn", each = "fn", rolling = "fn",
  try = "fn" }
--- Methods that go to a server, for handles whose type is not known.
local SENDS = set_of "run read read_file write_file append_file execute query start_job"
--- Options that only people read.
local DESCRIPTIONS = set_of "title doc summary irreversible"

--- Removes the values from this position on.
---@param first integer
---@return check.Unstable[]
function Flow:take(first)
  local taken = {}
  for i = first, #self.flowing do taken[#taken + 1], self.flowing[i] = self.flowing[i], nil end
  return taken
end

--- Adds no duplicates, because `a = a .. a` would double the list each time.
---@param list check.Unstable[]
---@param values check.Unstable[]
---@param field string? the values are stored in this field
local function add(list, values, field)
  local seen = {}
  for _, value in ipairs(values) do
    local copy = { source = value.source, is_replayed = value.is_replayed, field = field or value.field }
    local key = ("%d %s %s"):format(copy.source.at, copy.is_replayed, copy.field)
    if not seen[key] then list[#list + 1], seen[key] = copy, true end
  end
end

---@param values check.Unstable[]
function Flow:reach_step(values)
  for _, value in ipairs(values) do
    if value.is_replayed then self.reached[value.source] = true end
  end
end

---@param tag string
---@return string
---@return integer
function Flow:expect(tag)
  if tag == "<name>" then self.name = self.text end
  return Parser.expect(self, tag)
end

---@param target check.Target?
---@return source.Meaning?
---@return check.Shape
function Flow:suffixed(target)
  local outer, variable = self.chain, self.tag == "<name>" and self.scope.visible[self.text] or nil
  self.chain = { first = #self.flowing + 1, at = self.at, variable = variable }
  if target then
    table.insert(self.current.targets, target)
    self.current.variables[#self.current.targets] = variable
  end
  add(self.flowing, self.held[variable] or {})
  local meaning, shape = Parser.suffixed(self, target)
  self.chain = outer
  return meaning, shape
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Flow:field(owner, target)
  local meaning = Parser.field(self, owner, target)
  for _, value in ipairs(self:take(self.chain.first)) do
    if not value.field or value.field == self.name then
      table.insert(self.flowing, { source = value.source, is_replayed = value.is_replayed })
    end
  end
  local name = owner and owner.global and owner.global.name .. "." .. self.name
  return owner and SOURCES[name] and { unstable_function = name, via = owner.via } or meaning
end

---@return string|false|nil
---@return integer
function Flow:entry_key()
  local name, at = Parser.entry_key(self)
  self.entry_name = name or nil
  return name, at
end

---@param expected check.Expected?
---@param is_operand boolean?
---@return source.Meaning?
---@return check.Shape
---@return any
function Flow:expression(expected, is_operand)
  local first, field = #self.flowing + 1, self.entry_name
  self.entry_name = nil
  local meaning, shape, value = Parser.expression(self, expected, is_operand)
  local values = self:take(first)
  local is_harmless = DESCRIPTIONS[field] or expected and required(expected.type).kind == "duration"
  if not is_harmless then add(self.flowing, values, field) end
  if self.current.operands and self.depth == self.current.depth then table.insert(self.current.operands, values) end
  return meaning, shape, value
end

---@param callee source.Meaning?
---@param position integer
---@param is_operand boolean
---@return source.Meaning?
---@return check.Shape
---@return any
function Flow:argument(callee, position, is_operand)
  local chain = self.chain
  local meaning, shape, value = Parser.argument(self, callee, position, is_operand)
  chain.arguments = position
  chain.gets_context = chain.gets_context or meaning and meaning.type and meaning.type.name == "Context"
  return meaning, shape, value
end

--- What the call that was just read does with its arguments. nil: it computes its result from them.
---@param fn table? its declaration
---@param name string
---@return "step"|"send"|"record"|nil
function Flow:effect_of(fn, name)
  if not fn then
    local sends = self.senders[self.chain.variable]
    if self.chain.gets_context and sends ~= false then return "step" end
    return (SENDS[name] or sends) and "send" or nil
  end
  if fn.owner == "Context" then return DEFINES_STEPS[fn.name] and "step" or "record" end
  if fn.owner == "Ensure" then return "step" end
  return fn.waits and fn.module ~= "ops" and "send" or nil
end

---@param callee source.Meaning?
---@param at integer
---@param may_catch boolean
---@return source.Meaning?
function Flow:call(callee, at, may_catch)
  local chain, fn, name = self.chain, callee and callee.fn, self.name
  -- A local function that returns the time reads it where the function is called.
  for i = chain.first, self.is_replayed and #self.flowing or 0 do self.flowing[i].is_replayed = true end
  chain.arguments, chain.gets_context = 0, false
  local meaning = Parser.call(self, callee, at, may_catch)
  local effect, qualified = self:effect_of(fn, name), fn and fn.qualified or callee and callee.unstable_function
  local values = self:take(chain.first)
  if effect == "step" then self.steps = self.steps + 1 end
  if effect == "step" or effect == "send" then
    self.sends = self.sends + 1
    -- A call to a server between the steps can only read.
    if effect == "step" or not (self.is_in_fact or self.is_replayed) then self:reach_step(values) end
  elseif not effect then
    add(self.flowing, values)
  end
  if callee and not self.is_in_step and chain.arguments < (SOURCES[qualified] or 0) then
    table.insert(self.flowing,
      { source = { name = qualified, at = chain.at, via = callee.via }, is_replayed = self.is_replayed })
  end
  return meaning
end

---@param expected check.Expected?
---@param position integer
---@param name string
---@return source.Meaning?
function Flow:parameter(expected, position, name)
  local meaning = Parser.parameter(self, expected, position, name)
  if meaning and meaning.type and meaning.type.name == "Context" then self.is_replayed = true end
  return meaning
end

---@param expected check.Expected?
---@param has_self boolean?
function Flow:function_body(expected, has_self)
  local is_replayed, is_in_fact, returned = self.is_replayed, self.is_in_fact, self.returned
  local method = expected and expected.call:match("^Context:(.*)")
  -- Where other functions run is not known, unless one of their parameters is the context.
  if expected and method then
    self.is_replayed = BODIES[method] == expected.path or method == "section"
  elseif not expected or expected.call:find("^Ensure:") then
    self.is_replayed = false
  end
  self.is_in_fact, self.returned = is_in_fact or method == "fact" or method == "require", {}
  self.current.has_function = true
  local is_in_step = self.is_in_step
  self.is_in_step = is_in_step or method == "step" or method == "batches"
  Parser.function_body(self, expected, has_self)
  self.is_in_step = is_in_step
  if not expected then add(self.flowing, self.returned) end
  self.is_replayed, self.is_in_fact, self.returned = is_replayed, is_in_fact, returned
end

--- Stores the values of a declaration or an assignment in its variables.
---@param statement check.Statement
---@param values check.Unstable[] of the whole statement, for `local function`
---@param sends boolean it has a call to a server or a step
function Flow:assign(statement, values, sends)
  local operands = statement.operands or { values }
  for i, variable in pairs(statement.variables) do
    local held, target = self.held[variable] or {}, statement.targets[i]
    add(held, operands[i] or operands[#operands], target and target.field)
    self.held[variable] = held
    if statement.has_function then self.senders[variable] = self.senders[variable] or sends end
  end
end

---@return table<integer, source.Meaning?>
---@return integer
function Flow:expressions()
  self.current.operands = {}
  return Parser.expressions(self)
end

---@param tag string
function Flow:statement(tag)
  local outer, first, steps, sends, newest = self.current, #self.flowing + 1, self.steps, self.sends, self.scope.newest
  local statement = { depth = self.depth, targets = {}, variables = {} }
  self.current = statement
  Parser.statement(self, tag)
  self.current = outer
  local values, declared = self:take(first), self.scope.newest
  while declared and declared ~= newest do
    table.insert(statement.variables, 1, declared)
    declared = declared.previous
  end
  if tag == "return" then
    add(self.returned, values)
  elseif tag == "if" or tag == "while" or tag == "for" then
    if self.steps > steps then self:reach_step(values) end
  elseif statement.operands or tag == "local" then
    self:assign(statement, values, self.sends > sends)
  end
end

function Flow:block()
  Parser.block(self)
  -- A plain script has no steps, and cannot be resumed.
  if self.depth > 0 or self.steps == 0 then return end
  for source in pairs(self.reached) do self.scope:suspect("unstable_value", source.at, source, source.name) end
end

--- Extends a parser that has not begun.
---@param parser check.FlowParser
return function(parser)
  parser.flowing, parser.held, parser.senders, parser.returned, parser.reached = {}, {}, {}, {}, {}
  parser.steps, parser.sends, parser.is_replayed = 0, 0, true
  setmetatable(parser, Flow)
end
