-- Makes Lua's own functions accept an ops.int64 (host/runtime/lua/int64.hpp). Each hands other arguments to LuaJIT's
-- function in a tail call, so that its errors name the script's line. Runs once, in the prelude.
local native = ...

local base = native.globals
local type, select, unpack, raw_pcall, raw_tonumber, raw_concat = type, select, unpack, pcall, tonumber, table.concat
local is_int64, canonical, float = native.is_int64, native.canonical, native.float

local SMALLEST = 1e14

local integers = {}

--- `type` for scripts. opshost's own code has LuaJIT's, which says "cdata".
---@param value any
---@return string
function integers.type(value)
  local kind = type(value)
  if kind ~= "cdata" then return kind end
  -- A plan replaces base.type.
  return is_int64(value) and "number" or base.type(value)
end

---@param value any
---@param radix any  an integer or nil
---@return number?
function base.tonumber(value, radix)
  if type(value) == "cdata" and is_int64(value) then return radix and raw_tonumber(tostring(value), radix) or value end
  return raw_tonumber(value, radix)
end

--- `tonumber` for scripts: an id from a text is the same table key as that id from a document.
---@param value any
---@param radix any  an integer or nil
---@return number?
function integers.tonumber(value, radix)
  local kind = type(value)
  if kind ~= "string" and kind ~= "number" then return base.tonumber(value, radix) end
  local number = raw_tonumber(value, radix)
  if number and (number >= SMALLEST or number <= -SMALLEST) then return canonical(number) end
  return number
end

-- For host/runtime/lua/source/integer_literals.cpp.
base.string.__int64 = native.int64

---@param list any
---@param separator string?
---@param first integer?
---@param last integer?
---@return string
function base.table.concat(list, separator, first, last)
  -- Trying is faster than examining each element.
  local ok, text = raw_pcall(raw_concat, list, separator, first, last)
  if ok then return text end
  if type(list) ~= "table" then return raw_concat(list, separator, first, last) end
  local texts = {}
  for position, element in next, list do texts[position] = is_int64(element) and tostring(element) or element end
  return raw_concat(texts, separator, first, last or #list)
end

---@param ... any
---@return boolean
local function has_int64(...)
  local arguments = { ... }
  for i = 1, select("#", ...) do
    if is_int64(arguments[i]) then return true end
  end
  return false
end

--- A `math` function for arguments among which is an ops.int64.
---@type table<string, function>
local EXACT = {
  abs = function(x) return x < 0 and -x or x end,
  fmod = function(x, y) return x < 0 and -(-x % base.math.abs(y)) or x % base.math.abs(y) end,
  modf = function(x) return x, 0 end,
  pow = function(x, y) return x ^ y end,
}

for name, is_max in pairs { max = true, min = false } do
  EXACT[name] = function(...)
    local arguments, best = { ... }, nil
    for i = 1, select("#", ...) do
      local value = base.tonumber(arguments[i]) or arguments[i]
      if i == 1 or (is_max and value > best) or (not is_max and value < best) then best = value end
    end
    return best
  end
end

--- The result of such a function is not exact for any Lua number either.
---@param raw function
---@return function
local function with_floats(raw)
  return function(...)
    local arguments = { ... }
    for i = 1, select("#", ...) do arguments[i] = float(arguments[i]) end
    return raw(unpack(arguments, 1, select("#", ...)))
  end
end

---@param raw function
---@param exact function
---@return function
local function accepting_int64(raw, exact)
  return function(...)
    local first, second, third = ...
    if (type(first) == "cdata" or type(second) == "cdata" or type(third) ~= "nil") and has_int64(...) then
      return exact(...)
    end
    return raw(...)
  end
end

--- Their result is an integer, so a large one is an ops.int64.
---@param raw function
---@return function
local function rounding(raw)
  return function(x)
    if type(x) ~= "number" then
      if is_int64(x) then return x end
    elseif x >= SMALLEST - 1 or x <= 1 - SMALLEST then
      return canonical(raw(x))
    end
    return raw(x)
  end
end

local random = base.math.random

---@param low number
---@param high number?
---@return number
function EXACT.random(low, high)
  if high == nil then low, high = 1, low end
  return low + random(0, float(high - low))
end

for name, raw in pairs(base.math) do
  if name == "floor" or name == "ceil" then
    base.math[name] = rounding(raw)
  elseif type(raw) == "function" then
    base.math[name] = accepting_int64(raw, EXACT[name] or with_floats(raw))
  end
end

return integers
