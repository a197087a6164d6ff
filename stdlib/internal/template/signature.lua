-- Binds the positional and named arguments of a call to a Lua function, and checks their types.
--
-- A signature is a list of `name:type`. A `?` marks an optional parameter, which is nil if it is left out. At the
-- end, `*` passes the list of further arguments, and `**` the dict of further named ones.
local native = ...

local values = native.internal("template/values")

---@alias template.Callable fun(arguments: any[], keywords: template.Dict): any

--- The types that convert an argument. Any other type is the kind that the argument must have.
---@type table<string, fun(value: any): any>
local CONVERSIONS = {
  raw = function(value) return value end,
  any = values.defined,
  text = values.text,
  flag = values.truth,
  items = values.items,
}

---@param name string
---@param parameter { name: string, type: string, is_optional: boolean }
---@param value any
---@return any
local function checked(name, parameter, value)
  if value == nil then
    if not parameter.is_optional then values.fail("value", "%s needs the argument %s", name, parameter.name) end
    return nil
  end
  if parameter.name == "input" then values.known(value) end
  if CONVERSIONS[parameter.type] then return CONVERSIONS[parameter.type](value) end
  if values.kind(value) == parameter.type then return value end
  return values.expected(("type %s for the %s of %s"):format(parameter.type, parameter.name, name), value)
end

---@param name string
---@param signature string
---@param run function
---@return template.Callable
return function(name, signature, run)
  local parameters, positions = {}, {}
  for parameter, parameter_type, mark in signature:gmatch("([%w_]+):(%a+)(%??)") do
    parameters[#parameters + 1] = { name = parameter, type = parameter_type, is_optional = mark == "?" }
    positions[parameter] = #parameters
  end
  local takes_more, takes_keywords = signature:find("%f[*]%*%f[^*]"), signature:find("**", 1, true)
  return function(arguments, keywords)
    local count = #parameters
    if #arguments > count and not takes_more then values.unsupported(("%s with so many arguments"):format(name)) end
    local bound, other_keywords = table.move(arguments, 1, count, 1, {}), values.dict()
    for _, key in ipairs(keywords.keys) do
      if positions[key] and bound[positions[key]] == nil then
        bound[positions[key]] = keywords.entries[key]
      elseif takes_keywords then
        values.put(other_keywords, key, keywords.entries[key])
      else
        values.unsupported(("the argument %s of %s"):format(key, name))
      end
    end
    for i, parameter in ipairs(parameters) do bound[i] = checked(name, parameter, bound[i]) end
    if takes_more then bound[count + 1], count = table.move(arguments, count + 1, #arguments, 1, {}), count + 1 end
    if takes_keywords then bound[count + 1], count = other_keywords, count + 1 end
    return run(unpack(bound, 1, count))
  end
end
