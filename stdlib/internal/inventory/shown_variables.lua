-- The variables of a host for `opshost inventory --vars`: evaluated, with their files, and without secrets.
local native = ...

local ansible_templates = native.internal("inventory/ansible_templates")
local masking = native.internal("inventory/masking")
local names = native.internal("names")
local shared_result = native.internal("inventory/shared_results")
local sudo_passwords = native.internal("inventory/sudo_passwords")
local text = native.internal("front/text")
local variables = native.internal("inventory/variables")

---@class inventory.ShownVariable
---@field name string
---@field value any  a template that has no value stays in it
---@field source string
---@field line integer?
---@field problem string?  why scripts do not get the value

--- The variables without templates, by their origin: most hosts share them.
---@type table<integer, table<string, inventory.ShownVariable?>>
local constants = {}

--- Evaluates each template of a list or dict alone, so that a secret or a problem does not hide the others.
---@param source inventory.Source
---@param host string
---@param name string
---@param place { file: string, line: integer? }
---@return inventory.ShownVariable
---@return boolean  it has a template
local function evaluated(source, host, name, place)
  local written = source.written(host)
  local shown, has_template = { name = name, source = place.file, line = place.line }, false
  shown.value = masking.copy(written.vars[name], name, masking.MASK, function(leaf)
    if not ansible_templates.note(leaf) then return masking.text(leaf) end
    has_template = true
    local value, problem = shared_result(source, host, leaf, "mask")
    if value ~= nil then return masking.copy(value, name, masking.MASK, masking.text) end
    if problem == "secret" then return masking.MASK end
    -- The order of a dict's keys must not decide which problem is shown.
    if not shown.problem or problem < shown.problem then shown.problem = problem end
    return masking.text(leaf)
  end)
  if written.plain_secrets[name] and not written.project and not text.find(sudo_passwords.VARIABLES, name) then
    shown.problem = "it has a plain-text password; encrypt that with ansible-vault, or use a reference such as env:NAME"
  end
  return shown, has_template
end

--- Hosts with the same value share an entry, so callers must not change it.
---@param inventory table
---@param host string
---@param places table<string, { file: string, line: integer? }>  by variable
---@return inventory.ShownVariable[]  sorted by name
return function(inventory, host, places)
  ansible_templates.allow(native.internal("inventory/refused_variables").unsafe_texts())
  local source = variables.source_of(inventory)
  local origins = source.written(host).origins
  local skipped = source.written(host).skipped or {}
  return text.map(names.sorted(origins), function(name)
    if skipped[name] then return { name = name, value = native.null, source = "", problem = skipped[name] } end
    local known = constants[origins[name]] or {}
    if known[name] then return known[name] end
    local shown, has_template = evaluated(source, host, name, places[name])
    constants[origins[name]], known[name] = known, not has_template and shown or nil
    return shown
  end)
end
