-- The tests that follow `is`.
local native = ...

local operators = native.internal("template/operators")
local values = native.internal("template/values")

local comparisons = operators.comparisons

---@param kinds string  with spaces between
---@return fun(value: any): boolean
local function is_kind(kinds)
  return function(value) return kinds:find("%f[%w]" .. values.kind(value) .. "%f[%W]") ~= nil end
end

---@param value any
---@param divisor any
---@param rest integer?
---@return boolean
local function has_remainder(value, divisor, rest)
  return values.equal(operators.binary["%"](value, divisor), rest or 0)
end

--- The numbers and words of a version, as Ansible's loose comparison splits it. ops.version has other rules.
---@param version any
---@return table
local function version_parts(version)
  if not values.truth(version) then values.fail("value", "a version to compare is empty") end
  local parts = {}
  for part in values.text(version):gsub("%d+", ".%0."):gsub("%l+", ".%0."):gmatch("[^.]+") do
    parts[#parts + 1] = part:find("^%d") and values.integer(tonumber(part)) or part
  end
  return values.list(parts)
end

local SYMBOLS = { eq = "==", ne = "!=", lt = "<", le = "<=", gt = ">", ge = ">=", ["="] = "==", ["<>"] = "!=" }

---@type template.Definitions
local tests = {
  defined = { "input:raw", function(value) return values.kind(value) ~= "undefined" end },
  undefined = { "input:raw", is_kind("undefined") },
  none = { "input:raw", is_kind("none") },
  boolean = { "input:raw", is_kind("boolean") },
  string = { "input:raw", is_kind("string") },
  integer = { "input:raw", is_kind("integer int64") },
  float = { "input:raw", is_kind("float") },
  number = { "input:raw", is_kind("integer int64 float boolean") },
  mapping = { "input:raw", is_kind("dict") },
  ["iterable sequence"] = { "input:any", is_kind("list tuple dict string") },
  ["true"] = { "input:raw", function(value) return value == true end },
  ["false"] = { "input:raw", function(value) return value == false end },
  sameas = { "input:raw other:any", function(value, other)
    if not is_kind("boolean none")(other) then values.unsupported("sameas with anything but true, false or none") end
    return value == other
  end },
  even = { "input:any", function(value) return has_remainder(value, 2) end },
  odd = { "input:any", function(value) return has_remainder(value, 2, 1) end },
  divisibleby = { "input:any num:any", has_remainder },
  ["== eq equalto"] = { "input:any other:any", comparisons["=="] },
  ["!= ne"] = { "input:any other:any", comparisons["!="] },
  ["< lt lessthan"] = { "input:any other:any", comparisons["<"] },
  ["<= le"] = { "input:any other:any", comparisons["<="] },
  ["> gt greaterthan"] = { "input:any other:any", comparisons[">"] },
  [">= ge"] = { "input:any other:any", comparisons[">="] },
  ["in"] = { "input:any seq:any", comparisons["in"] },
  contains = { "input:any value:any", function(container, item) return comparisons["in"](item, container) end },
  ["version version_compare"] = { "input:any version:any operator:string?", function(one, other, operator)
    local symbol = SYMBOLS[operator or "eq"] or operator
    local holds = symbol:find("^%p") and comparisons[symbol]
      or values.fail("value", "the operator of version must be one of == != < <= > >=")
    return holds(version_parts(one), version_parts(other))
  end },
}

return { test = tests }
