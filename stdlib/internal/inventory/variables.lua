-- Fills in the templates and vault values of inventory hosts. A host is stored in journals, so it holds no secret: a
-- secret variable is an entry of `refused` with the field `variable`, and is computed when a script reads it.
local native = ...

local ansible_templates = native.internal("inventory/ansible_templates")
local evaluate = native.internal("inventory/evaluation").one
local names = native.internal("names")
local shared_result = native.internal("inventory/shared_results")
local skipped_files = native.internal("inventory/skipped_files")
local unrendered = native.internal("inventory/unrendered")

local hidden = native.hidden("ops.inventory")

local variables = {}

--- These say where and as whom to connect. Plans and journals show them, also if they come from a vault.
local IS_PUBLIC = {}
for name in ([[address port user key known_hosts via ssh_options ssh_config ansible_connection ansible_host ansible_port
  ansible_user ansible_private_key_file ansible_ssh_host ansible_ssh_port ansible_ssh_user ansible_ssh_private_key_file
  ansible_ssh_args ansible_ssh_common_args ansible_ssh_extra_args opshost_production opshost_site]]):gmatch("%S+") do
  IS_PUBLIC[name] = true
end
local IS_FOR_SUDO = { ansible_become_password = true, ansible_become_pass = true, ansible_sudo_pass = true,
  ansible_su_pass = true, ansible_doas_pass = true }
local PASSWORDS = { "password", "ansible_password", "ansible_ssh_pass", "ansible_ssh_password" }

--- In a project the plain names belong to the site, and opshost's own have a prefix.
---@param written inventory.Written
---@param name string
---@return boolean
local function is_public(written, name)
  if not written.project or name:find("^ansible_") then return IS_PUBLIC[name] == true end
  return name:find("^opshost_") ~= nil and (IS_PUBLIC[name] or IS_PUBLIC[name:gsub("^opshost_", "")]) == true
end

---@param written inventory.Written
---@param name string
---@return "reveal"|"detect"
function variables.mode_of(written, name) return is_public(written, name) and "reveal" or "detect" end

--- The fields of a host that only a login over ssh needs, by the end of their variables' names.
local LOGIN_FIELDS = { user = "user", port = "port", key = "key", file = "key", hosts = "known_hosts" }

---@class inventory.Filled
---@field secret table<string, true?>
---@field results table<string, inventory.Result>  of the computed variables
---@field templates table[]
---@field problems table<string, string>  why a variable was not rendered
---@field logins table<string, table>  entries of `refused` for those of them that set one of LOGIN_FIELDS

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
  states[inventory] = states[inventory]
    or { written = {}, filled = {}, results = { detect = {}, reveal = {}, mask = {} } }
  local known = states[inventory].written
  return { inventory = inventory, results = states[inventory].results, written = function(host)
    if not known[host] then
      local written = hidden["Inventory:written"](inventory, host)
      known[host] = type(written) == "table" and written or nil
      if known[host] then
        written.unread = (native.internal("inventory/sources").template_settings[inventory] or {}).unread
        skipped_files.mark_written(inventory, host, written)
        inspect(written.vars)
      end
    end
    return known[host]
  end }
end
variables.source_of = source_of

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

--- The inventory returns no host that has a template in a field. So a field of the login is emptied, and its error
--- waits for a connection. Raises for the other fields, because every binding needs them.
---@param inventory table
---@param host string
---@param filled inventory.Filled
---@param find fun(inventory: table, host: string): table?
local function defer_logins(inventory, host, filled, find)
  local ok, failure = native.pcall(find, inventory, host)
  if ok then return end
  if native.is_stop(failure) or not native.is_error(failure) then error(failure, 0) end
  local place, name = failure.message:match("^(.-)([%w_]+) of " .. native.describe(host):gsub("%p", "%%%0") .. " is ")
  local explained = failure.code == "inventory.template" and name and unrendered.error(host, name, nil, place)
  if not explained then return end
  local field = LOGIN_FIELDS[name:match("%a*$")] or error(explained, 0)
  filled.logins[name] = { code = explained.code, message = explained.message, field = field }
  hidden["Inventory:fill"](inventory, host, { [name] = native.null })
  defer_logins(inventory, host, filled, find)
end

--- Call it before the inventory returns this host. A template that cannot be rendered stays text.
---@param inventory table
---@param host any its name
---@param find fun(inventory: table, host: string): table?  the inventory's own find_host
function variables.fill(inventory, host, find)
  local source = source_of(inventory)
  local written = type(host) == "string" and not states[inventory].filled[host] and source.written(host)
  if not written then return end
  local filled, computed = { secret = {}, templates = {}, problems = {}, logins = {}, results = {} }, {}
  for _, name in ipairs(names.sorted(written.vars)) do
    local has_template, has_mark = inspect(written.vars[name])
    -- Scripts cannot read sudo's password: see sudo_passwords.lua.
    has_mark = has_mark or written.project and written.plain_secrets[name] and not IS_FOR_SUDO[name] or false
    if has_template or has_mark then
      local is_shown = is_public(written, name)
      local value, problem, reads = shared_result(source, host, name, variables.mode_of(written, name))
      filled.results[name] = { value = value, problem = problem, reads = reads, written = written }
      local ciphertext = reads.vault_problem and has_mark and native.json_text(written.vars[name]):match("AES256[^\\]*")
      if ciphertext then native.internal("inventory/vault").warn_if_own(ciphertext, reads.vault_problem) end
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
      computed[name], filled.problems[name] = value, problem ~= "secret" and problem or nil
      if value ~= nil and not has_mark and not is_shown then
        table.insert(filled.templates, { variable = name, template = written.vars[name] })
      end
    end
  end
  if next(computed) then hidden["Inventory:fill"](inventory, host, computed) end
  states[inventory].filled[host] = filled
  unrendered.note(host, filled.problems)
  local via = written.project and "opshost_via" or "via"
  variables.fill(inventory, computed[via] or written.vars[via], find)
  for name in pairs(filled.problems) do
    if is_public(written, name) then
      defer_logins(inventory, host, filled, find)
      break
    end
  end
end

--- How the variables of a host were computed.
---@param inventory table
---@param host string  which the inventory has returned
---@return table<string, inventory.Result>
function variables.results(inventory, host) return (states[inventory].filled[host] or { results = {} }).results end

--- True for the problems of skipped_files.lua and template/readings.lua: the template itself is supported.
---@param problem string
---@return boolean
local function differs_from_ansible(problem)
  return (problem:find(", which is not read; ", 1, true) or problem:find("gets another result", 1, true)) ~= nil
end

--- Gives the variables that were not rendered their reasons. In a project, reading one raises, as it does in Ansible.
--- Elsewhere it stays text, and so do the settings of a connection, whose readers know templates.
---@param host table
---@param filled inventory.Filled
---@return table[]  the templates that it has taken out of `vars`
local function refuse_unrendered(host, filled)
  local refused, taken = host.refused or {}, {}
  for name, problem in pairs(filled.problems) do
    local reason, template = refused[name], rawget(host.vars, name)
    if filled.logins[name] then
      refused[name], host[filled.logins[name].field] = filled.logins[name], nil
    elseif reason and reason.code == "inventory.template" then
      reason.message = unrendered.error(host.name, name, problem, reason.message:match("^(.-: )" .. name)).message
    elseif (host.project or differs_from_ansible(problem)) and template ~= nil
      and not (name:find("^ansible_") or name:find("^opshost_")) then
      refused[name], host.vars[name] = { code = "inventory.template", message = problem, is_bare = true }, nil
      taken[#taken + 1] = { variable = name, template = template }
    end
  end
  for _, name in ipairs(PASSWORDS) do
    local reason = refused[host.project and "ansible_password" or "password"]
    local place = reason and reason.code == "inventory.template" and reason.message:match("^(.-: )" .. name .. " of ")
    if place and filled.problems[name] then reason.message = unrendered.error(host.name, name, nil, place).message end
  end
  host.refused = next(refused) and refused or nil
  table.sort(taken, function(one, other) return one.variable < other.variable end)
  return taken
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
    reason.is_optional = filled.results[name].reads.is_optional or nil
  end
  for name in pairs(filled.secret) do mark(name, name) end
  for _, name in ipairs(PASSWORDS) do mark(host.project and "ansible_password" or "password", name) end
  if host.project then mark("ansible_password", "opshost_password") end
  -- ops.template renders these again, because its own variables override those of the host.
  local templates = refuse_unrendered(host, filled)
  table.move(filled.templates, 1, #filled.templates, #templates + 1, templates)
  host.templates = templates[1] and templates or nil
  host.template_settings = native.internal("inventory/sources").template_settings[inventory]
  variables.mark(inventory, host.via)
end

--- The value of a secret variable.
---@param host table
---@param name string
---@param mode inventory.Mode "detect" only checks that the value is available
---@param load inventory.Loader
---@return any
function variables.read(host, name, mode, load)
  local inventory = inventories[host.refused] or load()
  local source = inventory and source_of(inventory)
  local value, problem = nil, source and "the inventory no longer has this host"
    or "this process has no inventory file; in a fleet use a reference such as env:NAME"
  if source and source.written(host.name) then
    local reads
    value, problem, reads = evaluate(source, host.name, name, mode)
    if reads.vault_problem then error(native.new_error("inventory.vault", reads.vault_problem), 0) end
  end
  if value ~= nil or mode == "detect" and problem == "secret" then return value end
  error(native.new_error(native.internal("inventory/vault").has_password() and "inventory.template"
    or "inventory.encrypted", ("cannot read %s of %q: %s"):format(name, host.name,
    problem == "secret" and "it contains a secret, and would be shown" or problem), { target = host.name }), 0)
end

return variables
