-- The --help of a script.
local native = ...

local params = native.internal("library/params")
local text = native.internal("front/text")

--- "UNIT", "[HOSTS...]"
---@param described table  see params.describe
---@return string
local function placeholder(described)
  local name = described.name:upper() .. (params.is_list(described) and "..." or "")
  return described.required and name or "[" .. name .. "]"
end

---@param name string  of the script
---@param definition table
---@return string
local function usage(name, definition)
  local words = { "Usage:", name, "[OPTION...]" }
  local described = params.describe(definition)
  for _, param in ipairs(described) do
    if param.flag and param.required then table.insert(words, param.flag .. " " .. param.name:upper()) end
  end
  for _, param in ipairs(described) do
    if not param.flag then table.insert(words, placeholder(param)) end
  end
  return table.concat(words, " ")
end

---@param name string  of the script
---@param definition table
---@return string
return function(name, definition)
  local described = params.describe(definition)
  for _, param in ipairs(described) do
    param.flag = param.flag and text.join(", ", param.short, param.flag) or param.name:upper()
  end
  return usage(name, definition) .. "\n\n" .. (definition.summary and definition.summary .. "\n\n" or "")
    .. native.internal("front/parameters").text(described)
    .. "\nOptions of opshost, such as -i, --limit and --observe-only, may follow the name too.\n"
end
