-- Finds misspelt calls between a script and the site's own modules, which have no declarations.
local native = ...

local names = native.internal("names")

---@class check.File
---@field name string
---@field path string? its file, if `name` is that of a module
---@field is_built_in boolean?
---@field text string
---@field tokens source.Token[]
---@field modules table<string, check.File?> the site's own that it requires, and the helpers of built-in libraries

local own_modules = {}

--- The code of `count` tokens, with blanks between them; a string is `"`.
---@param tokens source.Token[]
---@param first integer
---@param count integer
---@return string
local function code(tokens, first, count)
  local parts = {}
  for i = math.max(first, 1), math.min(first + count - 1, #tokens) do
    parts[#parts + 1] = tokens[i].kind == "string" and '"' or tokens[i].text
  end
  return table.concat(parts, " ")
end

--- The `require` calls with a literal name. `index`: the token of a local variable that gets the module.
---@param tokens source.Token[]
---@return { module: string, index: integer? }[]
function own_modules.required(tokens)
  local found = {}
  for i, token in ipairs(tokens) do
    local rest = token.text == "require" and not code(tokens, i - 1, 1):find("[.:]") and code(tokens, i + 1, 4) or ""
    local after = rest:match('^"(.*)') or rest:match('^%( " %)(.*)')
    if after then
      local is_alias = code(tokens, i - 3, 3):find("^local %S+ =$") and not after:find('^ [.:({"[]')
      found[#found + 1] = { module = tokens[i + (rest:find('^"') and 1 or 2)].text, index = is_alias and i - 2 or nil }
    end
  end
  return found
end

--- The number of tokens with this name that are not followed by a field or method.
---@param tokens source.Token[]
---@param name string
---@return integer
local function bare_uses(tokens, name)
  local count = 0
  for i, token in ipairs(tokens) do
    if token.kind == "name" and token.text == name and not code(tokens, i + 1, 1):find("^[.:]$") then
      count = count + 1
    end
  end
  return count
end

--- True for `local M = {...} ... return M` whose table is not passed on, so that its source names all its fields.
---@param module check.File
---@return boolean
local function is_closed(module)
  local name = code(module.tokens, #module.tokens - 1, 2):match("^return ([%w_]+)$")
  return name ~= nil and module.text:find("local " .. name .. "%s*=%s*{") ~= nil and bare_uses(module.tokens, name) == 2
    and not module.text:find("self%[")
end

--- tokens -> the names of `names_in`. Most files of a library require the same modules.
local known_names = {}

--- The names that the file may give to functions or fields.
---@param file check.File
---@return table<string, true?>
local function names_in(file)
  if known_names[file.tokens] then return known_names[file.tokens] end
  local defined = {}
  for i, token in ipairs(file.tokens) do
    local before = code(file.tokens, i - 3, 3)
    local is_call = before:find("[.:]$") and not before:find("^function ") and code(file.tokens, i + 1, 1):find('[({"]')
    if not is_call and token.text:find("^[%a_][%w_]*$") then defined[token.text] = true end
  end
  known_names[file.tokens] = defined
  return defined
end

local declared_methods

---@return table<string, true?>
local function methods()
  if declared_methods then return declared_methods end
  declared_methods = { close = true, spawn = true }
  for name in pairs(native.libraries.string) do declared_methods[name] = true end
  for _, module in ipairs(native.own_modules()) do
    for _, handle in ipairs(native.declarations(module).handles) do
      for _, method in ipairs(handle.methods) do declared_methods[method.name] = true end
    end
  end
  return declared_methods
end

---@param file check.File
---@param token source.Token
---@return string
local function position(file, token)
  local before = file.text:sub(1, token.at - 1)
  local line = before:match("^.*\n(.*)") or before
  return ("%s:%d:%d:"):format(file.name, select(2, before:gsub("\n", "")) + 1, #line:gsub("[\128-\191]", "") + 1)
end

--- Calls of functions that a module lacks; and in a module, methods that no object has.
---@param file check.File
---@param all check.File[] the script and its modules
---@return { at: string, text: string, is_mistake: boolean? }[]
function own_modules.findings(file, all)
  local tokens, aliases, anywhere, found = file.tokens, {}, {}, {}
  for _, each in ipairs(all) do
    for name in pairs(names_in(each)) do anywhere[name] = true end
  end
  local uses_library = false
  for _, required in ipairs(own_modules.required(tokens)) do
    local module, alias = file.modules[required.module], required.index and tokens[required.index].text
    uses_library = uses_library or native.find_script(required.module, true) ~= nil
    if module and alias and is_closed(module) and bare_uses(tokens, alias) == 1 then aliases[alias] = module end
  end
  for i, token in ipairs(tokens) do
    local owner, separator = code(tokens, i - 2, 2):match("^(%S+) ([.:])$")
    if owner and token.kind == "name" and not anywhere[token.text] then
      local module = code(tokens, i - 3, 1) ~= "." and aliases[owner]
      if module and not names_in(module)[token.text] then
        found[#found + 1] = { at = position(file, token), is_mistake = true,
          text = ("%s has no function %q%s"):format(module.name, token.text,
            native.nearest(token.text, names.sorted(names_in(module)))) }
      elseif separator == ":" and file ~= all[1] and not uses_library and not methods()[token.text] then
        local hint = native.nearest(token.text, names.sorted(methods()))
        found[#found + 1] = hint ~= "" and { at = position(file, token),
          text = ("perhaps a mistake: no object of opshost has a method %q%s"):format(token.text, hint) } or nil
      end
    end
  end
  return found
end

return own_modules
