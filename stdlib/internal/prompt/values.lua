-- Inspects the prompt's variables. It only reads tables and never runs a script's code, so it has no side effects.
local native = ...

local Declarations = native.internal("source/declarations")
local text = native.internal("front/text")
local tokens = native.internal("source/tokens")

local MAX_INDEX_CHAIN = 8

local values = {}

---@param value any
---@param name string
---@return any
local function metafield(value, name) return rawget(native.get_metatable(value) or {}, name) end

--- The tables that have the value's fields: the value itself and its __index tables.
---@param value any
---@return table[]
local function tables_of(value)
  local tables = { type(value) == "table" and value or nil }
  for _ = 2, MAX_INDEX_CHAIN do
    value = metafield(value, "__index")
    if type(value) ~= "table" then break end
    tables[#tables + 1] = value
  end
  return tables
end

--- The value of a variable, or of a field of one.
---@param path string "site.engine"; "": the environment
---@return any
---@return table[] tables with its fields
function values.at(path)
  local value, tables = nil, text.append(tables_of(native.chunk_environment()), { native.globals })
  for name in (path == "" and "" or path:gsub("[.:]$", "") .. "."):gmatch("([^.:]*)[.:]") do
    value = nil
    for _, fields in ipairs(tables) do
      if rawequal(value, nil) then value = rawget(fields, name) end
    end
    tables = tables_of(value)
  end
  return value, tables
end

--- The sorted names of the value's fields.
---@param path string
---@param prefix string?
---@return string[]
function values.fields(path, prefix)
  local names = {}
  for _, fields in ipairs((select(2, values.at(path)))) do
    for name in next, fields do
      if type(name) == "string" and text.starts(name, prefix or "") and not name:find("[^%w_]") then
        names[name] = true
      end
    end
  end
  return text.keys(names)
end

---@param declarations source.Declarations
---@param name any
---@return source.Meaning?
local function module_meaning(declarations, name) return declarations.is_loaded[name] and { module = name } end

--- What a variable holds: a handle, a result or a module.
---@param declarations source.Declarations
---@param path string
---@return source.Meaning?
local function variable_meaning(declarations, path)
  local value = values.at(path)
  local type = native.declared_type(value)
  return type and { type = type } or module_meaning(declarations, metafield(value, "__metatable"))
end

---@param declarations source.Declarations
---@param owner source.Meaning
---@param name string
---@param path string? of the field, unless it belongs to the result of a call
---@return source.Meaning?
local function field_meaning(declarations, owner, name, path)
  if owner.module then
    local fn = declarations:fn(owner.module, name)
    return fn and { fn = fn } or module_meaning(declarations, owner.module .. "." .. name)
  elseif owner.type and owner.type.kind == "record" then
    return Declarations.value(Declarations.field_type(owner.type, name))
  end
  return path and variable_meaning(declarations, path)
end

--- The type Container for `engine:container("web")`, the method for `engine:container`.
---@param declarations source.Declarations
---@param source string?
---@return source.Meaning meaning empty if unknown
function values.meaning(declarations, source)
  local list, depth = tokens.list(source or ""), 0
  local path = list[1] and list[1].kind ~= "symbol" and list[1].text or nil
  local meaning = path and (variable_meaning(declarations, path) or module_meaning(declarations, path))
  for i = 2, #list do
    local token, before, owner = list[i], list[i - 1].tag, meaning or {}
    if depth == 0 and before == "." then
      path = path and path .. "." .. token.text
      meaning = field_meaning(declarations, owner, token.text, path)
    elseif depth == 0 and token.tag ~= "." and token.tag ~= ":" then
      if before == ":" then
        meaning = { fn = owner.type and declarations:method(owner.type, token.text) }
      elseif token.tag == "[" then
        meaning = owner.type and Declarations.value(owner.type.element)
      elseif path == "require" then
        meaning = module_meaning(declarations, (token.tag == "(" and list[i + 1] or token).text)
      else
        meaning = owner.fn and Declarations.value(owner.fn.result)
      end
      path = nil
    end
    depth = depth + (tokens.NESTING[token.tag] or 0)
  end
  return meaning or {}
end

---@param declarations source.Declarations
---@param path string
---@return string?
local function page_of(declarations, path)
  local meaning = variable_meaning(declarations, path)
  return meaning and (meaning.module or text.join(".", meaning.type.module, meaning.type.name))
end

--- The help page for a variable: "docker.Container" for "s", "docker.Container:stop" for "s:stop". Other words are
--- returned unchanged.
---@param declarations source.Declarations
---@param word string
---@return string
function values.help_name(declarations, word)
  local owner, member = word:match("^(.*)([.:].*)$")
  local page = owner and page_of(declarations, owner)
  return page_of(declarations, word) or page and page .. member or word
end

return values
