-- Computes one variable of an inventory host: renders its templates, and decrypts its vault values.
local native = ...

local Variables = native.internal("template/variables")
local ansible_templates = native.internal("inventory/ansible_templates")
local compile = native.internal("template/compile")
local names = native.internal("names")
local project_paths = native.internal("inventory/project_paths")
local values = native.internal("template/values")
local vault = native.internal("inventory/vault")

local hidden = native.hidden("ops.inventory")

---@class inventory.Written
---@field vars table<string, any>
---@field groups string[]
---@field plain_secrets table<string, true?>
---@field origins table<string, integer> equal for hosts that have a variable from the same definition
---@field forms table see Variables:take_forms
---@field by_path table[]? the tables that Variables:take_forms has made of them
---@field file string where the host is first named
---@field project { file: string, playbook_dir: string }|false
---@field is_partial boolean a vault file of the host was not decrypted

---@class inventory.Source
---@field inventory table
---@field written fun(host: string): inventory.Written
---@field results table<string, table<string, inventory.Result[]>> by mode and variable

--- What an evaluation has read of its own host.
---@class inventory.Reads
---@field variables table<string, true> also those that it does not have
---@field has_host_name boolean?
---@field has_file boolean?  the file of the inventory that names it
---@field has_group_names boolean?

--- What becomes of a secret: "detect" ends the evaluation; "reveal" uses a vault value as it is. "mask" is like
--- "detect" for all that inventory/masking.lua hides, and takes the text of a template instead of a variable's name.
---@alias inventory.Mode "detect"|"secret"|"reveal"|"mask"

---@class inventory.Evaluation
---@field inventory table
---@field written fun(host: string): inventory.Written
---@field mode inventory.Mode
---@field rendering template.Rendering
local Evaluation = {}
Evaluation.__index = Evaluation

local FOUND_SECRET = {}
local PATHS = names.sorted(project_paths)

--- The value with a placeholder for each secret. A template that uses a placeholder has a secret result.
---@param value any
---@param name string
---@return any
local function masked(value, name)
  local masking, secret = native.internal("inventory/masking"), native.hidden_text("masked", name)
  return masking.copy(value, name, secret, function(text) return masking.text(text) == text and text or secret end)
end

--- Only a template that uses a plain-text password fails, and not one that uses the port beside it.
---@param value any
---@param name string  the nearest one above it
---@return any
local function without_passwords(value, name)
  if type(value) ~= "table" then
    local is_plain = native.is_secret_field(name, value) and not ansible_templates.note(value)
    return is_plain and Variables.PLAIN_PASSWORD or value
  end
  local copy = {}
  for key, element in pairs(value) do
    copy[key] = without_passwords(element, type(key) == "string" and key ~= "__ansible_unsafe" and key or name)
  end
  return next(copy) and copy or value
end

--- A copy of a written value without its vault marks.
---@param value any
---@param what string
---@param is_vault boolean?
---@return any
function Evaluation:opened(value, what, is_vault)
  if type(value) == "table" then
    if value.__ansible_unsafe then return value.__ansible_unsafe end
    if value.__vault_value ~= nil then return self:opened(value.__vault_value, what, true) end
    if value.__ansible_vault then
      return self:opened(vault.decrypt(tostring(value.__ansible_vault), what), what, true)
    end
    local copy = {}
    for key, element in pairs(value) do copy[key] = self:opened(element, what, is_vault) end
    return next(copy) and copy or value
  end
  if value == "(left out of the bundle)" then values.fail("value", "%s was left out of this bundle", what) end
  if not is_vault or self.mode == "reveal" or type(value) == "boolean" or value == native.null or value == "" then
    return value
  end
  if self.mode == "detect" then error(FOUND_SECRET, 0) end
  self.rendering.is_secret = true
  local text = type(value) == "number" and ("%.16g"):format(value) or tostring(value)
  if type(value) == "cdata" then text = text:match("^%-?%d+") end
  -- From now on the text is redacted wherever it appears.
  if text:find("%S") then native.new_secret(text, what) end
  return type(value) == "string" and text or value
end

--- Variables with Ansible's prefix that only an inventory sets.
local IS_SETTING = { ansible_port = true, ansible_user = true, ansible_private_key_file = true }

--- Facts, and the content of a locked vault, are unknown. The filter `default` must not hide that.
---@param written inventory.Written
---@param name string
local function refuse_unknown(written, name)
  if name:find("^ansible_") and not IS_SETTING[name] and not name:find("^ansible_ssh_")
    and not name:find("^ansible_become") then
    values.fail("value", "%s is a fact or a variable of a running Ansible, which opshost does not have", name)
  end
  if name ~= "lookup" and written.is_partial then
    values.fail("value", "%s may be in a locked vault; give its password with --vault-password-file", name)
  end
end

---@param host string
---@param name string
---@return any
function Evaluation:read(host, name)
  local written, what = self.written(host), ("%s of %q"):format(name, host)
  local value = written.vars[name]
  if value == nil then refuse_unknown(written, name) end
  if written.plain_secrets[name] and self.mode ~= "mask" then value = without_passwords(value, name) end
  local is_reference = type(value) == "string" and value ~= "" and native.is_secret_name(name)
    and not native.is_secret_field(name, value)
  if not is_reference then return self:opened(self.mode == "mask" and masked(value, name) or value, what) end
  if self.mode ~= "secret" then error(FOUND_SECRET, 0) end
  return native.globals.require("ops.secret").from(value)
end

---@param host string
---@param reads inventory.Reads
---@return template.Variables
function Evaluation:variables(host, reads)
  local variables, written, inventory = Variables.new(self.rendering, true), self.written(host), self.inventory
  local dict = variables.dict
  if not written.by_path then
    variables:take_forms(written.forms)
    written.by_path = { variables.floats, variables.orders, variables.spellings }
  end
  variables.floats, variables.orders, variables.spellings = unpack(written.by_path)
  variables.source = setmetatable({}, { __index = function(known, name)
    reads.variables[name] = true
    known[name] = self:read(host, name)
    return rawget(known, name)
  end })
  local function host_name()
    reads.has_host_name = true
    return host
  end
  values.put(dict, "inventory_hostname", host_name)
  values.put(dict, "inventory_hostname_short", function()
    return host_name():match("^[%d.]+$") or host:match("^[^.]*")
  end)
  if not written.vars.ansible_host then
    variables:put(dict, "ansible_host", "ansible_host", function()
      local name = host_name()
      return self:opened(not written.project and written.vars.address or written.vars.ansible_ssh_host,
        "the address") or name
    end)
  end
  for _, name in ipairs(written.project and PATHS or {}) do
    values.put(dict, name, function()
      reads.has_file = true
      return project_paths[name](written)
    end)
  end
  values.put(dict, "group_names", function()
    reads.has_group_names = true
    return values.sorted(values.map(written.groups, function(name) return name ~= "all" and name or nil end))
  end)
  values.put(dict, "groups", function()
    local groups = values.dict()
    for _, name in ipairs(inventory:groups()) do
      values.put(groups, name, function() return values.list(hidden["Inventory:members"](inventory, name)) end)
    end
    return groups
  end)
  dict.entries.hostvars = function()
    return values.lazy_dict(function() return inventory:names() end, function(other)
      return self.written(other) and self:host_dict(other)
    end)
  end
  return variables
end

--- The entry of `hostvars` for a host.
---@param host string
---@return template.Dict
function Evaluation:host_dict(host)
  local variables, written = self:variables(host, { variables = {} }), self.written(host).vars
  local own = variables.dict
  local magic = table.move(own.keys, 1, #own.keys, 1, {})
  return values.lazy_dict(function()
    local keys = names.sorted(written)
    for i = #magic, 1, -1 do
      if written[magic[i]] == nil then table.insert(keys, 1, magic[i]) end
    end
    return keys
  end, function(name)
    if own.entries[name] == nil and written[name] == nil then return nil end
    return function() return variables:scope()[name] end
  end)
end

--- The Lua value of a template's value.
---@param value any
---@param origin string? texts and numbers become secrets with this origin
---@return any
local function to_lua(value, origin)
  local kind = values.kind(values.defined(value))
  if kind == "none" then return native.null end
  if kind == "boolean" or value == "" then return value end
  if kind == "dict" or values.is_list(value) then
    local result = kind == "dict" and {} or native.parse_json("[]")
    for index, item in ipairs(value) do result[index] = to_lua(item, origin) end
    for _, key in ipairs(value.keys or {}) do result[key] = to_lua(values.get(value, key), origin) end
    return result
  end
  if origin then return native.hidden_text(values.text(value), origin) end
  return kind == "string" and value or values.number(value) or values.expected("data", value)
end

---@param source inventory.Source
---@param host string
---@param name string
---@param mode inventory.Mode
---@param reads inventory.Reads
---@param spells boolean?  see template.Rendering
---@return any, string?
local function compute(source, host, name, mode, reads, spells)
  local rendering = { line = 1, expands_all = false, secrets = {}, spells = spells, is_shown = mode == "mask" }
  local self = setmetatable({ inventory = source.inventory, written = source.written, mode = mode,
    rendering = rendering },
    Evaluation)
  local ok, result = pcall(function()
    local variables = self:variables(host, reads)
    if mode == "mask" then return to_lua(compile.variable(name)(variables:scope())) end
    return to_lua(variables:scope()[name], mode == "secret" and ("%s of %s"):format(name, host) or nil)
  end)
  if result == FOUND_SECRET or rendering.is_secret and (ok and mode ~= "secret" or mode == "mask") then
    return nil, "secret"
  end
  if ok then
    ansible_templates.allow(result)
    local other = rendering.has_spellings and not spells and compute(source, host, name, mode, reads, true)
    return Variables.differ_in_spelling(result, other) and other or result
  end
  if type(result) == "string" and result:find("stack overflow", 1, true) then return nil, "it refers to itself" end
  local is_locked = native.is_error(result) and result.code == "inventory.encrypted"
  if is_locked or type(result) == "table" and rawget(result, "template_code") then
    -- The key may be a secret, and the advice is for scripts.
    local problem = result.message
    if rendering.is_secret or mode == "reveal" then problem = problem:gsub("has no item .*", "lacks an item") end
    if problem:match("^in the variable (.-): ") == name then problem = problem:match("^.-: (.*)") end
    return nil, (problem:gsub("; compute the value in Lua.*", ""))
  end
  error(result, 0)
end

--- Returns the value; or nil and "secret", or why it cannot be computed. Raises for a wrong vault password.
---@param source inventory.Source
---@param host string
---@param name string
---@param mode inventory.Mode
---@return any, string?, inventory.Reads
return function(source, host, name, mode)
  local reads = { variables = {} }
  local value, problem = compute(source, host, name, mode, reads)
  return value, problem, reads
end
