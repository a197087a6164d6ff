-- What a run or a plan is about, as people know it: the procedure, its summary, and its parameters as flags.
local native = ...

local params = native.internal("library/params")

local function text_of(kind, value)
  if kind == "duration" then return native.duration_text(value) end
  if kind == "size" then return native.size_text(value) end
  if type(value) ~= "table" then return tostring(value) end
  local texts = {}
  for i, element in ipairs(value) do texts[i] = tostring(element) end
  return table.concat(texts, ",")
end

return function(definition, p)
  local parameters = {}
  for _, name in ipairs(params.names(definition)) do
    local kind, value, flag = definition.params[name].kind, p[name], params.flag(name)
    if kind == "boolean" and value ~= nil then
      -- A flag has no value: --force, or --no-force.
      parameters[#parameters + 1] = { flag = value and flag or "--no-" .. flag:sub(3), value = "" }
    elseif value ~= nil then
      parameters[#parameters + 1] = { flag = flag, value = text_of(kind, value) }
      if native.is_plan() then native.internal("plan/notes").takes_value[flag] = kind end
    end
  end
  return { procedure = definition.name, summary = definition.summary, source = definition.source,
    parameters = parameters }
end
