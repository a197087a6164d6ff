-- Warns of what the functions of a step must not do: define a step, make a change in a check, or set a variable that a
-- colleague's rollback would lack. It also warns of a batch that returns no cursor.
-- It extends the parser, and sees only functions that are written in the step's call.
local native = ...

local Parser = native.internal("check/expressions")
local rules = native.internal("check/rules")

---@class check.StepFunction
---@field expected check.Expected
---@field depth integer variables up to this depth are declared outside of the function
---@field only_reads boolean
---@field is_skipped boolean a resume does not call it again once it has finished

--- A variable with the fields and calls that follow it.
---@class check.Mention
---@field variable check.Variable?
---@field at integer
---@field field string? the first one
---@field has_suffix boolean?
---@field inside check.StepFunction?

---@class check.StepParser: check.Parser
---@field findings check.Scope
---@field has_private_variables boolean? the state directory is shared, but not its variables
---@field inside check.StepFunction?
---@field mention check.Mention
---@field reads table<check.Variable, check.Mention[]?>
---@field writes check.Mention[]
---@field targets check.Mention[] of the current statement
---@field returns integer the number of `return` statements so far
---@field has_handle boolean? the last list of expressions began with a handle
---@field inserts_at integer? the position of the first argument of table.insert
local Steps = setmetatable({}, Parser)
Steps.__index = Steps

--- Method and argument -> whether a resume skips the finished function.
local FUNCTIONS = { ["step options"] = true, ["step options.run"] = true, ["step options.undo"] = false,
  ["handler step.run"] = true, ["handler step.undo"] = false, ["during state.enter"] = true,
  ["during state.leave"] = false, ["cleanup fn"] = false, ["fact fn"] = true,
  ["batches options.run"] = true, ["batches options.undo"] = false }
local DEFINES_STEP = { step = true, batches = true, handler = true, during = true, group = true, each = true,
  rolling = true }

---@param expected check.Expected?
---@param has_self boolean?
function Steps:function_body(expected, has_self)
  local outer = self.inside
  local method = expected and expected.call:match("^Context:(.*)")
  if expected and method then
    local is_skipped = FUNCTIONS[method .. " " .. expected.path]
    local only_reads = method == "fact" or rules.is_condition(expected)
    if is_skipped ~= nil or only_reads then
      self.inside = { expected = expected, depth = self.scope.depth, only_reads = only_reads,
        is_skipped = is_skipped == true }
    end
  end
  local at, returns = self.at, self.returns
  Parser.function_body(self, expected, has_self)
  if expected and method == "batches" and expected.path == "options.run" and self.returns == returns then
    self.findings:suspect("no_cursor", at, {})
  end
  self.inside = outer
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Steps:field(owner, target)
  local mention, name = self.mention, select(2, self.next_token(true))
  if not mention.has_suffix then mention.field = name end
  mention.has_suffix = true
  local meaning = Parser.field(self, owner, target)
  if name == "insert" and owner and owner.global then self.inserts_at = select(3, self.next_token(true)) end
  return meaning
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Steps:index(owner, target)
  self.mention.has_suffix = true
  return Parser.index(self, owner, target)
end

---@param callee source.Meaning?
---@param at integer
---@param may_catch boolean
---@return source.Meaning?
function Steps:call(callee, at, may_catch)
  local inside, fn = self.inside, callee and callee.fn
  self.mention.has_suffix = true
  if callee and fn and inside and not self.scope.may_be_caught then
    if fn.owner == "Ensure" and fn.effect ~= "observe" or fn.owner == "Context" and DEFINES_STEP[fn.name] then
      self.findings:suspect("step_in_step", self.mention.at, callee, fn, inside.expected)
    elseif inside.only_reads and fn.effect ~= "observe" then
      self.findings:suspect("change_in_check", self.mention.at, callee, fn, inside.expected)
    end
  end
  return Parser.call(self, callee, at, may_catch)
end

---@param target check.Target?
---@return source.Meaning?
---@return check.Shape
function Steps:suffixed(target)
  local outer, is_extended = self.mention, self.at == self.inserts_at
  local variable = self.tag == "<name>" and self.scope.visible[self.text] or nil
  local mention = { variable = variable, at = self.at, inside = self.inside }
  self.mention = mention
  local meaning, shape = Parser.suffixed(self, target)
  self.mention = outer
  if not variable or not self.has_private_variables then return meaning, shape end
  if is_extended or target and not shape then
    table.insert(self.targets, mention)
  else
    self.reads[variable] = self.reads[variable] or {}
    table.insert(self.reads[variable], mention)
  end
  return meaning, shape
end

---@return table<integer, source.Meaning?>
---@return integer
function Steps:expressions()
  local meanings, count = Parser.expressions(self)
  self.has_handle = meanings[1] and meanings[1].type and meanings[1].type.kind == "handle"
  return meanings, count
end

---@param tag string
function Steps:statement(tag)
  local outer, targets, at, inside = self.targets, {}, self.at, self.inside
  self.targets, self.has_handle = targets, false
  if tag == "return" then self.returns = self.returns + 1 end
  Parser.statement(self, tag)
  self.targets = outer
  if not (targets[1] and inside and inside.is_skipped) then return end
  local written = self.source:sub(at, self.at - 1)
  -- A resume begins with an empty cache, so it does not matter that a step has filled or cleared the cache.
  if self.has_handle or written:find("connect%s*[({\"']") or written:find("^[^=]*=%s*nil%f[^%w_]") then return end
  for _, target in ipairs(targets) do
    if target.variable.depth <= inside.depth then table.insert(self.writes, target) end
  end
end

---@param write check.Mention
---@return boolean
function Steps:is_read_outside(write)
  for _, read in ipairs(self.reads[write.variable] or {}) do
    local overlaps = not read.field or not write.field or read.field == write.field
    local is_in_undo = read.inside and read.inside.expected.path:find("%.undo$")
    if overlaps and read.inside ~= write.inside and is_in_undo then return true end
  end
  return false
end

function Steps:block()
  Parser.block(self)
  if self.depth > 0 then return end
  local reported = {}
  for _, write in ipairs(self.writes) do
    local variable = write.variable --[[@as check.Variable]]
    if not reported[variable] and self:is_read_outside(write) then
      reported[variable] = true
      local name = variable.name .. (write.field and "." .. write.field or "")
      self.findings:suspect("private_variable", write.at, {}, name, write.inside.expected)
    end
  end
end

--- Extends a parser that has not begun.
---@param parser check.StepParser
---@param findings check.Scope of the first reading
return function(parser, findings)
  parser.findings, parser.returns = findings, 0
  parser.reads, parser.writes, parser.has_private_variables = {}, {}, findings.has_private_variables
  setmetatable(parser, Steps)
end
