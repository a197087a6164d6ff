-- What the source shows of a value that only a run has. It is a boolean, a number, a string, or a table with a `kind`:
--
--   nil        values.NIL, so that lists of values have no holes
--   unknown    any value
--   choice     one of its elements
--   table      `fields`; `extra` has values whose keys are unknown; `setting`: it is one
--   function   of the source: `node`, `scope`
--   native     a function, module or value of Lua or opshost: `name`, and `run` if it has no entry in `natives`
--
-- A string has its unknown parts as \1.
local native = ...

local text = native.internal("front/text")

---@alias source.Value any

local NIL = { kind = "nil" }
local values = { NIL = NIL }

local MOST_ALTERNATIVES, MOST_COMBINATIONS = 16, 8

---@return source.Value
function values.unknown() return { kind = "unknown" } end

---@param value source.Value
---@return string
function values.kind(value) return type(value) == "table" and value.kind or type(value) end

---@param value source.Value
---@return source.Value[]
function values.alternatives(value) return values.kind(value) == "choice" and value or { value } end

--- A constant of Lua as a value.
---@param constant any
---@return source.Value
function values.of(constant)
  if constant == nil then return NIL end
  if type(constant) == "string" then return (constant:gsub("\1", native.printable)) end
  if type(constant) == "number" or type(constant) == "boolean" then return constant end
  return values.unknown()
end

--- One of these values. Numbers that differ become unknown, because a loop may count on.
---@param list source.Value[]
---@return source.Value
function values.any_of(list)
  local choice, seen, has_number = { kind = "choice" }, {}, false
  for _, value in ipairs(list) do
    for _, one in ipairs(values.alternatives(value)) do
      local is_lost = type(one) == "number" and has_number and not seen[one]
        or #choice >= MOST_ALTERNATIVES and not seen[one] and values.kind(one) ~= "function"
      if is_lost then one = values.unknown() end
      local key = values.kind(one) == "unknown" and values.unknown or one
      if not seen[key] then choice[#choice + 1], seen[key] = one, true end
      has_number = has_number or type(one) == "number"
    end
  end
  if choice[2] ~= nil then return choice end
  if choice[1] == nil then return NIL end
  return choice[1]
end

--- Calls `fn` with each alternative; nil drops it.
---@param value source.Value
---@param fn fun(one: source.Value): source.Value?
---@return source.Value
function values.map(value, fn)
  local results = {}
  for _, one in ipairs(values.alternatives(value)) do results[#results + 1] = fn(one) end
  return values.any_of(results)
end

--- The alternatives of one kind.
---@param value source.Value
---@param kind string
---@return source.Value[]
function values.only(value, kind)
  return text.map(values.alternatives(value), function(one) return values.kind(one) == kind and one end)
end

--- Calls `fn` with each combination of the alternatives. If they are too many, choices count as unknown.
---@param list source.Value[]
---@param fn fun(...: source.Value): source.Value
---@return source.Value
function values.combine(list, fn)
  local count, results, chosen = 1, {}, {}
  for _, value in ipairs(list) do count = count * #values.alternatives(value) end
  local function choose(index)
    if index > #list then return table.insert(results, (fn(unpack(chosen)))) end
    local is_dropped = count > MOST_COMBINATIONS and values.kind(list[index]) == "choice"
    for _, one in ipairs(is_dropped and { values.unknown() } or values.alternatives(list[index])) do
      chosen[index] = one
      choose(index + 1)
    end
  end
  choose(1)
  return values.any_of(results)
end

--- Whether a condition holds; nil: only a run knows.
---@param value source.Value
---@return boolean?
function values.truth(value)
  local truth
  for index, one in ipairs(values.alternatives(value)) do
    local holds = one ~= false and one ~= NIL
    if values.kind(one) == "unknown" or index > 1 and holds ~= truth then return nil end
    truth = holds
  end
  return truth
end

--- The Lua value of a boolean, a number, or a string without unknown parts; else nil.
---@param value source.Value
---@return any
function values.constant(value)
  if type(value) == "table" or type(value) == "string" and value:find("\1", 1, true) then return nil end
  return value
end

--- The value without the alternatives nil and false, on which an operation would fail.
---@param value source.Value
---@return source.Value
function values.operand(value)
  if values.kind(value) ~= "choice" then return value end
  return values.map(value, function(one) return one ~= NIL and one or nil end)
end

--- The value as a part of a string.
---@param value source.Value
---@return string
function values.text(value) return type(value) == "table" and "\1" or tostring(value) end

--- The value as a pattern: "stop *".
---@param value source.Value
---@return string
function values.pattern(value) return (values.text(value):gsub("[\1*]+", "*")) end

--- Whether two values are equal; nil: only a run knows. One table here may stand for several of a run.
---@param left source.Value
---@param right source.Value
---@return boolean?
function values.equal(left, right)
  local one, other = values.constant(left), values.constant(right)
  if one ~= nil and other ~= nil then return one == other end
  if left == NIL and right == NIL then return true end
  local kind, other_kind = values.kind(left), values.kind(right)
  if kind == "unknown" or other_kind == "unknown" or kind == other_kind then return nil end
  if (kind == "native" or other_kind == "native") and left ~= NIL and right ~= NIL then return nil end
  return false
end

--- The value of a field; without one, that of the metatable's __index.
---@param object source.Value
---@param key source.Value
---@return source.Value
function values.index(object, key)
  local kind, constant = values.kind(object), values.constant(key)
  if kind == "choice" then
    return values.map(object, function(one)
      if values.truth(one) ~= false then return values.index(one, key) end
    end)
  end
  if values.kind(key) == "choice" then return values.map(key, function(one) return values.index(object, one) end) end
  -- This is true only in a plan.
  if kind == "native" and object.name == "Context" and constant == "planning" then return false end
  if type(constant) == "string" and (kind == "native" or kind == "string" and string[constant]) then
    return { kind = "native", name = (kind == "string" and kind or object.name) .. "." .. constant }
  end
  if kind ~= "table" then return values.unknown() end
  local found = object.fields[constant]
  if found ~= nil and found ~= NIL then return found end
  local inherited = object.meta and values.index(object.meta, "__index") or NIL
  local candidates = { inherited ~= NIL and inherited ~= object and values.index(inherited, key) or NIL }
  if constant == nil then
    for _, field in ipairs(values.keys(object)) do candidates[#candidates + 1] = object.fields[field] end
  end
  if constant == nil or object.extra and (object.has_any_key or type(constant) == "number") then
    for _, extra in ipairs(object.extra or {}) do candidates[#candidates + 1] = extra end
    -- Skimming notes only that a table gets values, and a later pass of a loop may fill an empty one.
    local is_unknown = object.extra and not object.extra[1]
      or not object.extra and not next(object.fields) and not object.setting
    if is_unknown then candidates[#candidates + 1] = values.unknown() end
  end
  return values.any_of(candidates)
end

--- The known keys of a table, in the order of `pairs`.
---@param object source.Value
---@return any[]
function values.keys(object)
  local keys = {}
  for key, value in pairs(object.fields) do keys[#keys + 1] = value ~= NIL and key or nil end
  table.sort(keys, function(one, other)
    if type(one) ~= type(other) or type(one) == "boolean" then return type(one) < type(other) end
    return one < other
  end)
  return keys
end

--- The number of elements that a table certainly has.
---@param object source.Value
---@return integer
function values.length(object)
  local count = 0
  while object.fields[count + 1] ~= nil and object.fields[count + 1] ~= NIL do count = count + 1 end
  return count
end

--- Any element of a list.
---@param list source.Value
---@return source.Value
function values.element(list)
  local element = values.operand(values.index(list, values.unknown()))
  return element == NIL and values.unknown() or element
end

return values
