-- Filters for defaults, conversions and numbers.
local native = ...

local operators = native.internal("template/operators")
local unicode = native.internal("template/unicode")
local values = native.internal("template/values")

--- What Python's float() returns; nil where it raises.
---@param value any
---@return number?
local function to_number(value)
  if type(value) ~= "string" then return values.number(value) end
  local text = unicode.lstrip(unicode.rstrip(value)):gsub("(%d)_%f[%d]", "%1")
  if text:find("\239\188[\144-\153]") then values.unsupported("a number with full-width digits") end
  local number = not text:find("[xXbB%z]") and tonumber(text) or nil
  return number and values.float(number).number
end

---@param value any
---@param precision integer?
---@param method string?
---@return any
local function round(value, precision, method)
  local number = values.number(value) or values.expected("a number to round", value)
  local text = operators.fixed(number, precision or 0)
  if method == "ceil" or method == "floor" then
    local scale = 10 ^ (precision or 0)
    return values.float(values.integer(math[method](number * scale)) / scale)
  end
  if method and method ~= "common" then values.fail("value", "the method of round must be common, ceil or floor") end
  return values.kind(value) == "float" and values.float(tonumber(text)) or number
end

local TRUE_WORDS = { yes = true, on = true, ["true"] = true, ["1"] = true }

---@type template.Definitions
local filters = {
  ["default d"] = { "input:raw default_value:raw? boolean:flag?", function(value, default, if_false)
    if values.kind(value) ~= "undefined" and (not if_false or values.truth(value)) then return value end
    return default == nil and "" or default
  end },
  mandatory = { "input:any", function(value) return value end },
  ternary = { "input:any true_val:raw false_val:raw none_val:raw?", function(value, if_true, if_false, if_none)
    if value == values.NONE and if_none ~= nil and if_none ~= values.NONE then return if_none end
    if values.truth(value) then return if_true end
    return if_false
  end },
  string = { "input:raw", values.text },
  bool = { "input:any", function(value)
    if type(value) == "string" then return TRUE_WORDS[value:lower()] == true end
    return value == values.NONE and value or values.number(value) == 1
  end },
  int = { "input:any default:any?", function(value, default)
    if values.kind(value) == "int64" then return value end
    local number = to_number(value)
    return number and values.integer((math.modf(number))) or default == nil and 0 or default
  end },
  float = { "input:any default:any?", function(value, default)
    local number = to_number(value) or default == nil and 0
    return number and values.float(number) or default
  end },
  abs = { "input:any", function(value)
    local number = math.abs(values.number(value) or values.expected("a number", value))
    return values.kind(value) == "float" and values.float(number) or number
  end },
  round = { "input:any precision:integer? method:string?", round },
}

return { filter = filters }
