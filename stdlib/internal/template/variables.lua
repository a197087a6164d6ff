-- Converts a script's values to those of a template. Entries are converted on first use, so an unused secret does not
-- make the result secret, and an unused variable cannot fail.
local native = ...

local ansible_templates = native.internal("inventory/ansible_templates")
local compile = native.internal("template/compile")
local key_orders = native.internal("inventory/key_orders")
local signature = native.internal("template/signature")
local unicode = native.internal("template/unicode")
local values = native.internal("template/values")

---@class template.Rendering: template.Position
---@field is_secret boolean?
---@field is_shown boolean?  for `opshost inventory`: a name that may be a secret's counts as one
---@field mask string?  replaces every secret
---@field expands_all boolean  templates are filled in all variables, not only in those of an inventory
---@field secrets table<string, any>  of the inventory; reading one may run a command
---@field differences table<string, true>?  in a rollback, collects the uses of unknown values, which are allowed there
---@field role template.Role?
---@field files template.Files?  nil: the text is not from a file
---@field included { name: string, depth: integer }?  the file that `line` refers to
---@field typed_keys string?  a variable that it has used, with a key such as `on` or `80`
---@field converts_keys boolean?  such keys are booleans and integers
---@field loses_types boolean?  the template belongs to a project without jinja2_native
---@field computed string?  a variable that it has used, whose template has computed a number or none
---@field computes_texts boolean?  such values are texts
---@field spelled string?  a boolean that it has used, and that Ansible reads as a text
---@field spells boolean?  such booleans are texts

---@class template.Variables
---@field rendering template.Rendering
---@field dict template.Dict
---@field source table?  the script's table
---@field find (fun(name: string): any)?  for a name that `dict` lacks
---@field why_unknown (fun(name: string): string?)?  for a name that nothing has
---@field of_scopes table?  their metatable
---@field owner template.Variables?  of a converter
---@field floats table<string, true>  the paths of whole numbers that the inventory has as floats
---@field orders table<string, string[]>  the path of a dict -> that path, then its keys as the inventory has them
---@field spellings table<string, string>  the path of a boolean -> the text that Ansible reads
---@field typed_keys table<string, true>  the variables with unquoted keys that are no texts for Ansible
local Variables = {}
Variables.__index = Variables

local Deferred, NO_FORMS, IN_PROGRESS = {}, {}, {}
--- Ansible reads these keys as booleans, unless they have quotes.
local BOOLEAN_KEYS = { on = "True", yes = "True", ["true"] = "True", off = "False", no = "False", ["false"] = "False" }
local SELF_REFERENCE = "the variable %s refers to itself; rename one of the two"

--- A value that is computed when a template uses it.
---@param read fun(path: string): any
---@return table
function Variables.deferred(read) return setmetatable({ read = read }, Deferred) end

---@param value any
---@return boolean
function Variables.is_deferred(value) return getmetatable(value) == Deferred end

---@param rendering template.Rendering
---@return template.Variables
function Variables.new(rendering)
  return setmetatable({ rendering = rendering, dict = values.dict(), floats = NO_FORMS, orders = NO_FORMS,
    spellings = NO_FORMS, typed_keys = NO_FORMS }, Variables)
end

local forms_by_path = setmetatable({}, { __mode = "k" })

--- A converter for the values of one source. It knows what their Lua form does not show, and has the same scope.
---@param host table  an InventoryHost, or its fields whole_floats, key_orders, spellings and typed_keys
---@return template.Variables
function Variables:with_forms(host)
  local forms = forms_by_path[host]
  if not forms then
    forms = { floats = {}, orders = {}, spellings = host.spellings or NO_FORMS, typed_keys = {} }
    for _, name in ipairs(host.typed_keys or {}) do forms.typed_keys[name] = true end
    for _, path in ipairs(host.whole_floats or {}) do forms.floats[path:gsub("%.__vault_value", "")] = true end
    for _, order in ipairs(host.key_orders or {}) do forms.orders[order[1]:gsub("%.__vault_value", "")] = order end
    forms_by_path[host] = forms
  end
  return setmetatable({ rendering = self.rendering, owner = self, floats = forms.floats, orders = forms.orders,
    spellings = forms.spellings, typed_keys = forms.typed_keys }, Variables)
end

--- The value for a name that Ansible may have. A rollback has to finish, so it gets `otherwise`.
---@param problem string
---@param otherwise any
---@return any
function Variables:unknown(problem, otherwise)
  if not self.rendering.differences then return values.unknown(problem) end
  self.rendering.differences[problem] = true
  return otherwise
end

---@param rendering template.Rendering
---@param name string
---@param options template.Dict
---@return string
---@return boolean is_secret
local function from_file(rendering, name, options)
  -- The values of an inventory are journaled, and Ansible's search path depends on the role that uses them.
  if not rendering.files then values.unsupported("the lookup file outside of a template file") end
  local content, is_secret = rendering.files:content(name)
  local strips = { lstrip = false, rstrip = true }
  for _, key in ipairs(options.keys) do
    if strips[key] == nil then values.unsupported(("the argument %s of lookup"):format(key)) end
    strips[key] = values.truth(options.entries[key])
  end
  if strips.lstrip then content = unicode.lstrip(content) end
  return strips.rstrip and unicode.rstrip(content) or content, is_secret
end

--- Ansible's function `lookup`. It is not in library/, because it can make the result a secret.
---@return table
function Variables:lookup()
  return { kind = "macro", call = signature("lookup", "plugin:string name:any **", function(plugin, name, options)
    local kind = plugin:gsub("^ansible%.builtin%.", "")
    local value, is_secret
    if kind ~= "env" and kind ~= "file" then values.unsupported("the lookup " .. plugin) end
    name = values.text(name)
    if kind == "file" then
      value, is_secret = from_file(self.rendering, name, options)
    else
      if options.keys[1] then values.unsupported(("the argument %s of lookup"):format(options.keys[1])) end
      value = native.globals.os.getenv(name) or ""
      is_secret = native.is_secret_name(name) or self.rendering.is_shown and native.secrecy_of_name(name) > 0
    end
    if value == "" or not is_secret then return value end
    self.rendering.is_secret = true
    return self.rendering.mask or value
  end) }
end

---@return template.Scope
function Variables:scope()
  self.of_scopes = self.of_scopes or { __index = function(_, name)
    local value = values.get(self.dict, name)
    if value == IN_PROGRESS then values.fail("value", SELF_REFERENCE, name) end
    if value == nil and self.find then
      self.dict.entries[name] = IN_PROGRESS
      value = self.find(name)
      self.dict.entries[name] = value
    end
    -- The table may inherit a variable, or raise the reason why an inventory has no value for it.
    if value == nil and self.source and type(self.source[name]) ~= "nil" then
      self:put(self.dict, name, name, function() return self.source[name] end)
      value = values.get(self.dict, name)
    end
    if value == nil and name == "lookup" then return self:lookup() end
    local problem = value == nil and self.why_unknown and self.why_unknown(name)
    if problem then value = self:unknown(problem) end
    return value == nil and values.undefined(("the variable %s is undefined"):format(name)) or value
  end }
  return setmetatable({}, self.of_scopes)
end

---@param text string
---@param path string
---@return any
function Variables:expanded(text, path)
  if self.owner then return self.owner:expanded(text, path) end
  local ok, result = pcall(function() return compile.variable(text)(self:scope()) end)
  local kind = ok and values.kind(result)
  if (kind == "integer" or kind == "float" or kind == "none") and not text:find("^{{%s*[%w_]*%s*}}$") then
    self.rendering.computed = path
    if self.rendering.computes_texts then return kind == "none" and "" or values.text(result) end
  end
  if ok then return result end
  local code = type(result) == "table" and rawget(result, "template_code")
  if not code then error(result, 0) end
  local message = ("in the variable %s: %s"):format(path, result.message)
  if result.is_unknown then return values.unknown(message) end
  return code == "undefined" and values.undefined(message) or values.fail(code, "%s", message)
end

--- Adds an entry that is converted on first use.
---@param dict template.Dict
---@param key any
---@param path string  the entry's name in messages
---@param read fun(): any  returns the script's value
function Variables:put(dict, key, path, read)
  local is_running = false
  values.put(dict, key, function()
    if is_running then values.fail("value", SELF_REFERENCE, path) end
    is_running = true
    return self:converted(read(), path)
  end)
end

---@param source table
---@return any[]
local function keys_of(source)
  local keys = {}
  for key in native.globals.pairs(source) do keys[#keys + 1] = key end
  return keys
end

--- Adds the entries of a table, in the order of the inventory, or else sorted by key: a Lua table has no order.
---@param dict template.Dict
---@param source table
---@param prefix string  of the entries' names in messages
function Variables:put_all(dict, source, prefix)
  local keys = keys_of(source)
  for position, key in ipairs(keys) do
    if native.is_int64(key) then keys[position] = values.integer(key) end
    key = keys[position]
    if type(key) ~= "string" and (type(key) ~= "number" or key % 1 ~= 0) then
      values.fail("value", "the key of %s%s is neither a string nor an integer", prefix, tostring(key))
    end
  end
  local order, positions = self.orders[prefix:sub(1, -2)] or key_orders.of[source] or {}, {}
  for position = 2, #order do positions[order[position]] = position end
  table.sort(keys, function(one, other)
    local first, second = positions[one] or math.huge, positions[other] or math.huge
    if first ~= second then return first < second end
    if type(one) == type(other) then return one < other end
    return type(one) == "number"
  end)
  local variable = prefix:match("^[^.]*")
  for _, key in ipairs(keys) do
    local typed = self.typed_keys[variable]
      and (BOOLEAN_KEYS[tostring(key):lower()] or tostring(key):find("^%-?%d+$") and tonumber(key))
    if typed then self.rendering.typed_keys = variable end
    local own = rawget(source, native.canonical(key)) ~= nil and native.canonical(key) or key
    self:put(dict, self.rendering.converts_keys and typed or key, prefix .. own, function() return source[own] end)
  end
  -- The cut output of a command is not undefined, which `default` would hide: reading it raises.
  for _, name in ipairs { "stdout", "stderr" } do
    if rawget(source, name .. "_tail") ~= nil and rawget(source, name) == nil then
      self:put(dict, name, prefix .. name, function() return source[name] end)
    end
  end
end

---@param source table
---@param path string
---@return table
function Variables:collection(source, path)
  local count = #keys_of(source)
  local is_list = count > 0 or native.is_list(source)
  for i = 1, count do is_list = is_list and rawget(source, i) ~= nil end
  if is_list then
    local index = -1
    return values.map(source, function(item)
      index = index + 1
      return self:converted(item, path .. "." .. index)
    end)
  end
  local dict = values.dict()
  self:put_all(dict, source, path .. ".")
  return dict
end

---@param value any
---@param path string
---@return any
function Variables:converted(value, path)
  local kind = type(value)
  if kind == "boolean" then
    if self.spellings[path] then self.rendering.spelled = path end
    return self.rendering.spells and self.spellings[path] or value
  end
  if Variables.is_deferred(value) then return self:converted(value.read(path), path) end
  if kind == "table" then return self:collection(value, path) end
  if kind == "number" then
    local is_integer = value % 1 == 0 and math.abs(value) < 2 ^ 53 and not self.floats[path]
    return is_integer and values.integer(value) or values.float(value)
  elseif kind == "string" then
    local is_template = value:find("{[{%%]") and ansible_templates.is_template(value, self.rendering.expands_all)
    if is_template then return self:expanded(value, path) end
    return value
  elseif kind == "cdata" then
    native.stop_if_unknown(value)
    local digits = tostring(value):match("^%-?%d+")
    local number = tonumber(digits)
    if number then return math.abs(number) < 2 ^ 53 and number or { kind = "int64", digits = digits } end
  end
  if value == native.null then return values.NONE end
  self.rendering.is_secret = true
  return self.rendering.mask or native.reveal(value)
    or values.fail("value", "the variable %s is a %s; pass a text, number, boolean, table or secret", path, kind)
end

return Variables
