-- What source/evaluation.lua knows of the functions of Lua and of `ops`. The results of all others are unknown.
local native = ...

local Evaluation = native.internal("source/evaluation")
local text = native.internal("front/text")
local values = native.internal("source/values")

local NIL, at, unknown = values.NIL, Evaluation.at, values.unknown

---@type table<string, fun(self: source.Evaluation, arguments: source.Values, call: source.Call): source.Values?>
local natives = {}

---@param list source.Values
---@param first integer
---@return source.Values
local function from(list, first) return { is_open = list.is_open, unpack(list, first) } end

--- The elements of a table; nil: not all are known.
---@param list source.Value
---@return source.Value[]?
local function elements_of(list)
  return values.kind(list) == "table" and not list.extra and { unpack(list.fields, 1, values.length(list)) } or nil
end

--- Makes the order and the number of the elements unknown.
---@param self source.Evaluation
---@param list source.Value
local function shuffle(self, list)
  for _, one in ipairs(values.only(list, "table")) do
    one.extra = one.extra or {}
    for index = 1, (self.skim_depth or one.setting) and 0 or values.length(one) do
      table.insert(one.extra, one.fields[index])
      one.fields[index] = nil
    end
  end
end

natives["ipairs"] = function(_, arguments)
  return { { kind = "iterator", object = at(arguments, 1), is_list = true } }
end
natives["pairs"] = function(_, arguments)
  return { { kind = "iterator", object = at(arguments, 1), is_list = false } }
end
natives["error"] = function(self) self.exit = "error" end
natives["tostring"] = function(_, arguments) return { values.map(at(arguments, 1), values.text) } end
natives["tonumber"] = function(_, arguments)
  return values.kind(arguments[1]) == "number" and { arguments[1] } or nil
end
natives["assert"] = function(_, arguments) return { values.operand(at(arguments, 1)), unpack(arguments, 2) } end
natives["unpack"] = function(_, arguments) return not arguments[2] and elements_of(at(arguments, 1)) or nil end
natives["rawget"] = function(_, arguments) return { values.index(at(arguments, 1), at(arguments, 2)) } end

natives["type"] = function(_, arguments)
  return { values.map(at(arguments, 1), function(one)
    local kind = values.kind(one)
    return (kind == "unknown" or kind == "native") and unknown() or kind
  end) }
end

natives["select"] = function(_, arguments)
  return type(arguments[1]) == "number" and from(arguments, arguments[1] + 1) or nil
end

natives["setmetatable"] = function(_, arguments)
  for _, one in ipairs(values.only(at(arguments, 1), "table")) do one.meta = at(arguments, 2) end
  return { at(arguments, 1) }
end

--- The results of a function whose error is caught, or else nil and that error.
---@param self source.Evaluation
---@param fn source.Value
---@param arguments source.Values
---@param call source.Call
---@return source.Values
local function caught(self, fn, arguments, call)
  local results, exit = self:within({ is_uncertain = true }, self.apply, self, fn, arguments, { node = call.node })
  return exit and { NIL, unknown() } or self.any_results { results, { NIL, unknown() } }
end

natives["ops.try"] = function(self, arguments, call) return caught(self, at(arguments, 1), {}, call) end

natives["pcall"] = function(self, arguments, call)
  return { unknown(), values.any_of { at(caught(self, at(arguments, 1), from(arguments, 2), call), 1), unknown() },
    is_open = true }
end

natives["table.insert"] = function(self, arguments)
  if arguments[3] ~= nil then shuffle(self, arguments[1]) end
  self:append(at(arguments, 1), at(arguments, arguments[3] ~= nil and 3 or 2))
end

natives["table.sort"] = function(self, arguments) shuffle(self, at(arguments, 1)) end

natives["table.remove"] = function(self, arguments)
  shuffle(self, at(arguments, 1))
  return { values.index(at(arguments, 1), unknown()) }
end

natives["table.concat"] = function(_, arguments)
  local list, separator = at(arguments, 1), arguments[2] and values.text(arguments[2])
  if values.kind(list) ~= "table" or arguments[3] or values.length(list) == 0 then return nil end
  local parts = text.map({ unpack(list.fields, 1, values.length(list)) }, values.text)
  parts[#parts + 1] = list.extra and values.text(unknown())
  return { table.concat(parts, separator) }
end

natives["string.format"] = function(_, arguments)
  local operands = {}
  for index, argument in ipairs(arguments) do operands[index] = values.operand(argument) end
  return { values.combine(operands, function(format, ...)
    if type(format) ~= "string" then return unknown() end
    local given, index = { is_open = true, ... }, 0
    return (format:gsub("%%[-+ #.%d]*(.)", function(letter)
      if letter == "%" then return letter end
      index = index + 1
      return letter == "q" and '"' .. values.text(at(given, index)) .. '"' or values.text(at(given, index))
    end))
  end) }
end

--- The replacements of a gsub as texts; nil: not all of their keys are known.
---@param object source.Value
---@return table<string, string>?
local function replacements_of(object)
  if values.kind(object) ~= "table" or object.extra or object.meta then return nil end
  local texts = {}
  for key, value in pairs(object.fields) do texts[key] = value ~= NIL and values.text(value) or nil end
  return texts
end

-- These are really called, if the text and the pattern are known.
for _, name in ipairs { "find", "gsub", "lower", "match", "sub", "upper" } do
  natives["string." .. name] = function(_, arguments)
    local given = {}
    for index, argument in ipairs(arguments) do
      given[index] = values.constant(argument)
      local is_replacement = name == "gsub" and index == 3
        and (type(argument) == "string" or values.kind(argument) == "unknown")
      if is_replacement then given[index] = values.text(argument) end
      if name == "gsub" and index == 3 then given[index] = given[index] or replacements_of(argument) end
      if given[index] == nil then return nil end
    end
    local results = { pcall(string[name], unpack(given)) }
    if not table.remove(results, 1) or arguments.is_open then return nil end
    return results[1] == nil and { NIL } or results
  end
end

natives["ops.list.map"] = function(self, arguments, call)
  local results, fn = self:new_table(), at(arguments, 2)
  self:iterate(at(arguments, 1), true, function(index, element)
    local result = at(self:apply(fn, { element, index }, { node = call.node }), 1)
    self:within({ is_uncertain = values.truth(result) == nil }, self.append, self, results, values.operand(result))
  end)
  return { results }
end

natives["ops.list.filter"] = function(self, arguments)
  local results = self:new_table()
  results.extra = { values.element(at(arguments, 1)) }
  return { results }
end

natives["ops.table.merge"] = function(self, arguments)
  local merged = self:new_table()
  for _, object in ipairs(arguments) do
    if values.truth(object) ~= false then
      self:iterate(object, false, function(key, value) self:store(merged, key, value) end)
    end
  end
  return { merged }
end

return { natives = natives, caught = caught, from = from }
