-- Fills in the templates and vault values of inventory hosts. A host is stored in journals, so it holds no secret: a
-- secret variable is an entry of `refused` with the field `variable`, and is computed when a script reads it.
local native = ...

local ansible_templates = native.internal("inventory/ansible_templates")
local evaluate = native.internal("inventory/evaluation")
local names = native.internal("names")
local shared_result = native.internal("inventory/shared_results")

local hidden = native.hidden("ops.inventory")

local variables = {}

--- These say where and as whom to connect. Plans and journals show them, also if they come from a vault.
local IS_PUBLIC = {}
for name in ([[address port user key known_hosts via ssh_options ssh_config ansible_connection ansible_host ansible_port
  ansible_user ansible_private_key_file ansible_ssh_host ansible_ssh_port ansible_ssh_user ansible_ssh_private_key_file
  ansible_ssh_args ansible_ssh_common_args ansible_ssh_extra_args opshost_production opshost_site]]):gmatch("%S+") do
  IS_PUBLIC[name] = true
end
local PASSWORDS = { "password", "ansible_password", "ansible_ssh_pass", "ansible_ssh_password" }

--- In a project the plain names belong to the site, and opshost's own have a prefix.
---@param written inventory.Written
---@param name string
---@return boolean
local function is_public(written, name)
  if not written.project or name:find("^ansible_") then return IS_PUBLIC[name] == true end
  return name:find("^opshost_") ~= nil and (IS_PUBLIC[name] or IS_PUBLIC[name:gsub("^opshost_", "")]) == true
end

---@alias inventory.Filled { secret: table<string, true?>, templates: table[] }

---@class inventory.State
---@field written table<string, inventory.Written>
---@field filled table<string, inventory.Filled?>
---@field results table  see inventory.Source

---@type table<table, inventory.State>
local states = setmetatable({}, { __mode = "k" })
--- `refused` of a host, which a copy shares -> the inventory that it is from; hosts from a journal are not here
local inventories = setmetatable({}, { __mode = "k" })

--- Whether the value has templates, and whether it has marks of the vault or of an inventory script.
---@param value any
---@return boolean, boolean
local function inspect(value)
  if type(value) == "string" then return ansible_templates.note(value), false end
  if type(value) ~= "table" then return false, false end
  ansible_templates.allow(value.__ansible_unsafe)
  local has_template = false
  local has_mark = value.__vault_value ~= nil or value.__ansible_vault ~= nil or value.__ansible_unsafe ~= nil
  for _, element in pairs(value) do
    local template, mark = inspect(element)
    has_template, has_mark = has_template or template, has_mark or mark
  end
  return has_template, has_mark
end

---@param inventory table
---@return inventory.Source
local function source_of(inventory)
  states[inventory] = states[inventory] or { written = {}, filled = {}, results = { detect = {}, reveal = {} } }
  local known = states[inventory].written
  return { inventory = inventory, results = states[inventory].results, written = function(host)
    if not known[host] then
      local written = hidden["Inventory:written"](inventory, host)
      known[host] = type(written) == "table" and written or nil
      inspect(known[host] and written.vars)
    end
    return known[host]
  end }
end

--- True for a connection detail that seems to hold a password or a key. `key` is also a common name for an API key.
---@param name string
---@param value any
---@return boolean
local function has_credential(name, value)
  for _, text in ipairs(type(value) == "table" and value or { value }) do
    if type(text) == "string" and (text:find("sshpass") or text:find("proxy%-?auth") or native.private_key_mark(text)
      or name == "key" and not text:find("^[/~.]")) then
      return true
    end
  end
  return false
end

--- Call it before the inventory returns this host. A template that cannot be rendered stays text.
---@param inventory table
---@param host any its name
function variables.fill(inventory, host)
  local source = source_of(inventory)
  local written = type(host) == "string" and not states[inventory].filled[host] and source.written(host)
  if not written then return end
  local filled, computed = { secret = {}, templates = {} }, {}
  for _, name in ipairs(names.sorted(written.vars)) do
    local has_template, has_mark = inspect(written.vars[name])
    if has_template or has_mark then
      local is_shown = is_public(written, name)
      local value, problem = shared_result(source, host, name, is_shown and "reveal" or "detect")
      if is_shown and has_credential(name, value) then
        -- With a vault value in it, a template stays text, so a connection that needs it is refused.
        value = evaluate(source, host, name, "detect")
        if value == nil and has_mark then
          error(native.new_error("inventory.value", ("%s of %q is from a vault and seems to hold a secret, but journals"
            .. " show connection details; %s"):format(name, host, name:find("key")
            and "give the absolute path of an SSH key, or rename the variable" or "use a jump host with `via`")), 0)
        end
      end
      if not is_shown and (problem == "secret" or value and native.is_secret_field(name, value)) then
        filled.secret[name], value = true, { __ansible_vault = "" }
      end
      computed[name] = value
      if value ~= nil and not has_mark and not is_shown then
        table.insert(filled.templates, { variable = name, template = written.vars[name] })
      end
    end
  end
  if next(computed) then hidden["Inventory:fill"](inventory, host, computed) end
  states[inventory].filled[host] = filled
  local via = written.project and "opshost_via" or "via"
  variables.fill(inventory, computed[via] or written.vars[via])
end

--- Marks the secret variables of a host that the inventory has returned, and of its jump hosts.
---@param inventory table
---@param host any
function variables.mark(inventory, host)
  local filled = type(host) == "table" and states[inventory].filled[host.name]
  if not filled then return end
  local function mark(field, name)
    local reason = filled.secret[name] and host.refused and host.refused[field]
    if not reason or not reason.message:find(": " .. name .. " of ", 1, true) then return end
    reason.variable, inventories[host.refused] = name, inventory
  end
  for name in pairs(filled.secret) do mark(name, name) end
  for _, name in ipairs(PASSWORDS) do mark(host.project and "ansible_password" or "password", name) end
  if host.project then mark("ansible_password", "opshost_password") end
  -- ops.template renders these again, because its own variables override those of the host.
  host.templates = filled.templates[1] and filled.templates or nil
  variables.mark(inventory, host.via)
end

--- The value of a secret variable.
---@param host table
---@param name string
---@param mode inventory.Mode "detect" only checks that the value is available
---@return any
function variables.read(host, name, mode)
  local inventory = inventories[host.refused] or native.internal("inventory/chosen").whole()
  local source = inventory and source_of(inventory)
  local value, problem = nil, source and "the inventory no longer has this host"
    or "this process has no inventory file; in a fleet use a reference such as env:NAME"
  if source and source.written(host.name) then value, problem = evaluate(source, host.name, name, mode) end
  if value ~= nil or mode == "detect" and problem == "secret" then return value end
  error(native.new_error(native.internal("inventory/vault").has_password() and "inventory.template"
    or "inventory.encrypted", ("cannot read %s of %q: %s"):format(name, host.name,
    problem == "secret" and "it contains a secret, and would be shown" or problem), { target = host.name }), 0)
end

return variables
