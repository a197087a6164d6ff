-- Computes one variable of an inventory host: renders its templates, and decrypts its vault values.
local native = ...

local Variables = native.internal("template/variables")
local ansible_templates = native.internal("inventory/ansible_templates")
local compile = native.internal("template/compile")
local lookup = native.internal("inventory/lookup")
local readings = native.internal("template/readings")
local values = native.internal("template/values")
local written_values = native.internal("inventory/written_values")

---@class inventory.Written
---@field vars table<string, any>
---@field groups string[]
---@field plain_secrets table<string, true?>
---@field origins table<string, integer> equal for hosts that have a variable from the same definition
---@field forms table see Variables:with_forms
---@field is_role boolean?  these are the variables of a role, which has no references to secrets
---@field file string where the host is first named
---@field project { file: string, playbook_dir: string }|false
---@field is_partial boolean a vault file of the host was not decrypted
---@field unread string?  see inventory.View
---@field skipped table<string, string?>?  variable -> why it is refused: see skipped_files.lua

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
---@field vault_problem string?  why no password opens a vault value
---@field is_optional boolean?  it has met such a value, or a plain-text password; a resume can begin without them

--- What becomes of a secret: "detect" ends the evaluation; "reveal" uses a vault value as it is. "mask" is like
--- "detect" for all that inventory/masking.lua hides, and takes the text of a template instead of a variable's name.
---@alias inventory.Mode "detect"|"secret"|"reveal"|"mask"

---@class inventory.Evaluation: inventory.Reader
---@field site inventory.Site

---@param evaluation inventory.Evaluation
---@param host string
---@param reads inventory.Reads
---@return template.Variables, inventory.View
local function variables_of(evaluation, host, reads)
  local variables, written = Variables.new(evaluation.rendering), assert(evaluation.site.written(host))
  local converter = variables:with_forms(written.forms)
  local function get(name) return converter:converted(written_values.read(evaluation, written, name, host), name) end
  local function address()
    local name = not written.project and written.vars.address and "address" or "ansible_ssh_host"
    return written.vars[name] and get(name) or host
  end
  local view = {
    name = host, groups = written.groups, site = evaluation.site, reads = reads, address = address,
    layers = { { names = written.origins, get = get } },
    is_project = written.project ~= false,
    unread = written.is_partial and lookup.LOCKED_VAULT or written.unread,
  }
  lookup.attach(variables, view)
  return variables, view
end

---@param source inventory.Source
---@param mode inventory.Mode
---@param rendering template.Rendering
---@return inventory.Evaluation
local function evaluation_of(source, mode, rendering)
  local evaluation = { mode = mode, rendering = rendering }
  evaluation.site = {
    inventory = function() return source.inventory end,
    written = source.written,
    dict_of = function(other)
      return source.written(other) and lookup.dict(variables_of(evaluation, other, { variables = {} }))
    end,
  }
  return evaluation
end

--- The Lua value of a template's value.
---@param value any
---@param origin string? texts and numbers become secrets with this origin
---@return any
local function to_lua(value, origin)
  value = values.plain(value)
  local kind = values.kind(values.defined(value))
  if kind == "none" then return native.null end
  if kind == "boolean" or value == "" then return value end
  if kind == "dict" or values.is_list(value) then
    local result = kind == "dict" and {} or native.parse_json("[]")
    for index, item in ipairs(value) do result[index] = to_lua(item, origin) end
    for _, key in ipairs(value.keys or {}) do result[native.canonical(key)] = to_lua(values.get(value, key), origin) end
    return result
  end
  if origin then return native.hidden_text(values.text(value), origin) end
  if kind == "int64" then return native.int64(value.digits) end
  if kind == "integer" then return native.canonical(value) end
  return kind == "string" and value or values.number(value) or values.expected("data", value)
end

---@param source inventory.Source
---@param host string
---@param name string
---@param mode inventory.Mode
---@param reads inventory.Reads
---@param setting table?  see readings.compare
---@return any, string?
local function compute(source, host, name, mode, reads, setting)
  local rendering = { line = 1, expands_all = false, secrets = {}, is_shown = mode == "mask" }
  for field, value in pairs(setting or {}) do rendering[field] = value end
  local evaluation = evaluation_of(source, mode, rendering)
  local ok, result = pcall(function()
    local variables = variables_of(evaluation, host, reads)
    if mode == "mask" then return to_lua(compile.variable(name)(variables:scope())) end
    return to_lua(variables:scope()[name], mode == "secret" and ("%s of %s"):format(name, host) or nil)
  end)
  local is_undecryptable = not ok and mode == "detect" and native.is_error(result) and result.code == "inventory.vault"
  reads.is_optional = is_undecryptable or evaluation.has_plain_password
  if is_undecryptable then
    reads.vault_problem = result.message
    return nil, "secret"
  end
  if result == written_values.FOUND_SECRET or rendering.is_secret and (ok and mode ~= "secret" or mode == "mask") then
    return nil, "secret"
  end
  if ok then
    ansible_templates.allow(result)
    -- Two secrets cannot be compared.
    if setting or mode == "secret" then return result end
    local value, difference = readings.compare(result, rendering, function(other)
      return (compute(source, host, name, mode, reads, other))
    end)
    if difference then return nil, difference end
    return value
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

--- Returns the value; or nil and "secret", or why it cannot be computed. A wrong vault password raises,
--- except in the mode "detect".
---@param source inventory.Source
---@param host string
---@param name string
---@param mode inventory.Mode
---@return any, string?, inventory.Reads
local function one(source, host, name, mode)
  local reads = { variables = {} }
  local value, problem = compute(source, host, name, mode, reads)
  return value, problem, reads
end

--- Like `one`, for several variables of a host. Those without a secret or a problem share the set-up, which takes
--- longer than a usual template.
---@param source inventory.Source
---@param host string
---@return fun(name: string, mode: inventory.Mode): any, string?, inventory.Reads  the reads of all of them
local function several(source, host)
  local rendering, reads = { line = 1, expands_all = false, secrets = {} }, { variables = {} }
  local variables = variables_of(evaluation_of(source, "detect", rendering), host, reads)
  local scope, entries = variables:scope(), variables.dict.entries
  local function read(name) return to_lua(scope[name]) end
  return function(name, mode)
    -- The previous template may have changed a list or dict.
    for known in next, entries do entries[known] = nil end
    local ok, value = pcall(read, name)
    if not ok and native.is_stop(value) then error(value, 0) end
    if not ok or rendering.is_secret or rendering.spelled or rendering.typed_keys then
      return one(source, host, name, mode)
    end
    return value, nil, reads
  end
end

return { one = one, several = several }
