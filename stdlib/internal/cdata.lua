-- LuaJIT cdata values: ops.int64 (host/runtime/lua/int64.cpp), and typed unknowns of a plan. Loaded on first use.
local native, ffi, int64_methods = ...

-- A member of a struct hides the field of that name, so it must not be one that a result could have. int64.cpp reads
-- the first eight bytes of each cdata.
ffi.cdef [[
typedef struct { const uint64_t opshost_mark; const uint64_t opshost_bits; } opshost_int64;
typedef struct { double opshost_unknown_id; } opshost_unknown;
]]

local raw_error, tostring, type, is_int64 = error, tostring, type, native.is_int64
local unknown_type

-- 64-bit integers ---------------------------------------------------------------------------------------------------

local int64_type = ffi.metatype("opshost_int64", int64_methods)

--- LuaJIT's own 64-bit integer for an ops.int64, or for a string of digits that a number would round; else the value.
local function exact(value)
  if type(value) == "string" and value:find("^%-?[1-9]%d*$") and math.abs(tonumber(value)) >= 2 ^ 53 then
    value = native.int64(value) or value
  end
  if not is_int64(value) then return value end
  return ffi.cast(value < 0 and "int64_t" or "uint64_t", value.opshost_bits)
end

local function format_arguments(format, ...)
  if type(format) ~= "string" then return format, ... end
  local arguments, position = { ... }, 0
  format = format:gsub("%%([-+ #%d.]*)(.)", function(flags, conversion)
    if conversion == "%" then return nil end
    position = position + 1
    local value = arguments[position]
    if conversion == "f" and flags:find("%.0?$") and is_int64(value) then
      arguments[position] = exact(value)
      return "%" .. flags:match("^[^.]*") .. (value < 2 ^ 63 and "d" or "u")
    elseif conversion:find("[aAeEfgG]") then
      arguments[position] = native.float(value)
    elseif conversion:find("[diuxXo]") then
      value = exact(value)
      arguments[position] = value
      -- LuaJIT's %d reads the highest bit as a sign.
      local is_large = ffi.istype("uint64_t", value) and ffi.cast("int64_t", value) < 0
      if is_large and conversion:find("[di]") then return "%" .. flags .. "u" end
    end
  end)
  return format, unpack(arguments, 1, select("#", ...))
end

-- Unknowns ----------------------------------------------------------------------------------------------------------

local labels, types = {}, {}

local function label_of(value)
  return labels[value.opshost_unknown_id]
end

local function shown(value)
  if ffi.istype(unknown_type, value) then return "<" .. label_of(value) .. ">" end
  return tostring(value)
end

local function stop(one, other)
  local unknown = ffi.istype(unknown_type, one) and one or other
  raw_error(native.new_stop("plan.unknown", label_of(unknown) .. " is not known before the run"), 0)
end

unknown_type = ffi.metatype("opshost_unknown", {
  __tostring = shown,
  __concat = function(one, other) return shown(one) .. shown(other) end,
  __index = function(value, key) return native.unknown_field(types[value.opshost_unknown_id], label_of(value), key) end,
  __newindex = stop, __eq = stop, __lt = stop, __le = stop, __len = stop, __call = stop,
  __add = stop, __sub = stop, __mul = stop, __div = stop, __mod = stop, __unm = stop, __pow = stop,
  __pairs = stop, __ipairs = stop,
})

local last = 0

return {
  int64_type = int64_type,
  --- The decimal digits of one of LuaJIT's own 64-bit integers; nil for other values.
  literal_digits = function(value)
    if ffi.istype("int64_t", value) or ffi.istype("uint64_t", value) then return tostring(value):match("^%-?%d+") end
    return nil
  end,
  --- The arguments for LuaJIT's string.format and bit.tohex.
  format_arguments = format_arguments,
  tohex_arguments = function(value, ...) return exact(value), ... end,
  unknown = function(type_pointer, label)
    last = last + 1
    labels[last], types[last] = label, type_pointer
    return ffi.new(unknown_type, last)
  end,
  labels = labels,
  --- The label and type of an unknown; nil for other values.
  unknown_label = function(value)
    if ffi.istype(unknown_type, value) then return label_of(value), types[value.opshost_unknown_id] end
    return nil
  end,
}
