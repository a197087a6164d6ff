-- Finds a field of an SQL row that is compared with a string of digits. A number never equals a string, so for a
-- column of numbers the result is always the same.
--
-- It extends the parser. It cannot know the type of a column, so its findings are only warnings.
local native = ...

local Parser = native.internal("check/expressions")

---@class source.Meaning
---@field rows check.Rows?
---@field column string? the name of a row's field

---@class check.Rows
---@field form "list"|"iterator"|"row"
---@field is_of_show boolean the statement is a SHOW, whose column `Value` is always text

---@class check.Operand
---@field meaning source.Meaning?
---@field digits string? of a string
---@field at integer
---@field before string? the binary operator on its left
---@field after string the token on its right

---@class check.RowParser: check.Parser
---@field findings check.Scope
---@field operands check.Operand[] of the current expression
---@field name string the last one that was read
---@field iterated source.Meaning? the last expression that was read
local Rows = setmetatable({}, Parser)
Rows.__index = Rows

local FORMS = { query = "list", rows = "iterator", one = "row" }
local EQUALITY = { ["=="] = true, ["~="] = true }
local STRONGER = { ["+"] = true, ["-"] = true, ["*"] = true, ["/"] = true, ["%"] = true, ["^"] = true, [".."] = true }

---@param of source.Meaning
---@return source.Meaning
local function row_of(of) return { rows = { form = "row", is_of_show = of.rows.is_of_show }, via = of.via } end

---@param meaning source.Meaning?
---@param form string
---@return boolean
local function has_form(meaning, form) return meaning ~= nil and meaning.rows ~= nil and meaning.rows.form == form end

---@param row source.Meaning
---@param name string
---@return source.Meaning?
local function field_of(row, name)
  if name == "Value" and row.rows.is_of_show then return nil end
  return { column = name, via = row.via }
end

---@param tag string
---@return string
---@return integer
function Rows:expect(tag)
  if tag == "<name>" then self.name = self.text end
  return Parser.expect(self, tag)
end

---@param callee source.Meaning?
---@param at integer
---@param may_catch boolean
---@return source.Meaning?
function Rows:call(callee, at, may_catch)
  local fn, is_of_show = callee and callee.fn, self.source:find("^[%s(\"'[=]*[Ss][Hh][Oo][Ww]%s", self.at) ~= nil
  local meaning, form = Parser.call(self, callee, at, may_catch), fn and fn.module == "mysql" and FORMS[fn.name]
  if callee and form then return { rows = { form = form, is_of_show = is_of_show }, via = callee.via } end
  local list = callee and callee.global and callee.global.name == "ipairs" and self.iterated or nil
  if not (list and has_form(list, "list")) then return meaning end
  return { elements = { nil, row_of(list) } }
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Rows:field(owner, target)
  local meaning = Parser.field(self, owner, target)
  return owner and has_form(owner, "row") and field_of(owner, self.name) or meaning
end

---@param owner source.Meaning?
---@param target check.Target?
---@return source.Meaning?
function Rows:index(owner, target)
  local name = self.source:match("^%[%s*[\"']([^\"'\\\n]*)[\"']%s*%]", self.at)
  local meaning = Parser.index(self, owner, target)
  if owner and has_form(owner, "list") then return not name and row_of(owner) or nil end
  return owner and name and has_form(owner, "row") and field_of(owner, name) or meaning
end

---@param expected check.Expected?
---@return source.Meaning?
---@return check.Shape
---@return any
---@return string?
function Rows:operand(expected)
  local at, previous = self.at, self.operands[#self.operands]
  local meaning, shape, value, literal = Parser.operand(self, expected)
  -- The operand of `not`, `-` or `#` has added itself, but is not compared.
  while self.operands[#self.operands] ~= previous do table.remove(self.operands) end
  table.insert(self.operands, { meaning = meaning, at = at, before = previous and previous.after, after = self.tag,
    digits = shape == "<string>" and value and value:match("^%-?%d+$") or nil })
  return meaning, shape, value, literal
end

---@param field check.Operand
---@param text check.Operand
function Rows:compare(field, text)
  if not (text.digits and field.meaning and field.meaning.column) then return end
  self.findings:suspect("row_and_digits", field.at, { via = field.meaning.via }, field.meaning.column, text.digits)
end

---@param expected check.Expected?
---@param is_operand boolean?
---@return source.Meaning?
---@return check.Shape
---@return any
function Rows:expression(expected, is_operand)
  local outer, operands = self.operands, {}
  self.operands = operands
  local meaning, shape, value = Parser.expression(self, expected, is_operand)
  for i = 2, #operands do
    local left, right = operands[i - 1], operands[i]
    if EQUALITY[left.after] and not STRONGER[left.before] and not STRONGER[right.after] then
      self:compare(left, right)
      self:compare(right, left)
    end
  end
  if meaning and has_form(meaning, "iterator") then meaning.elements = { row_of(meaning) } end
  self.operands, self.iterated = outer, meaning
  return meaning, shape, value
end

--- Extends a parser that has not begun.
---@param parser check.RowParser
---@param findings check.Scope of the first reading
return function(parser, findings)
  parser.findings, parser.operands = findings, {}
  setmetatable(parser, Rows)
end
