-- Inventory variables without a usable value (a plain-text password, a value that only Ansible can read). Reading such
-- a variable raises an error with the reason; other variables of the host are not affected.
local native = ...

local ansible_templates = native.internal("inventory/ansible_templates")
local key_orders = native.internal("inventory/key_orders")
local unrendered = native.internal("inventory/unrendered")

local raw_error = error

local refused_variables = {
  --- The methods of an inventory without the wrappers of `guard`.
  unguarded = {},
  --- The inventory that a host was read from. The key is the record's `refused`, which a shallow copy shares.
  inventory_by_refused = setmetatable({}, { __mode = "k" }),
}

--- Returns the inventory in which the secrets of a recorded host are; nil: this process has none.
---@alias inventory.Loader fun(): table?

--- Raises the reason if the host's variable is refused. Returns its value if it is a secret (inventory/variables.lua).
---@param load inventory.Loader
function refused_variables.check(host, name, load, mode)
  local reason = host.refused and host.refused[name]
  if not reason then return nil end
  if reason.variable then
    return native.internal("inventory/variables").read(host, reason.variable, mode or "secret", load)
  end
  if reason.stored ~= nil then
    return native.internal("inventory/blanked_values").read(host.name, name, reason.stored, load)
  end
  -- Journals store the short form: a large project has many such variables.
  if reason.is_bare then raw_error(unrendered.error(host.name, name, reason.message), 0) end
  raw_error(native.new_error(reason.code, reason.message, { target = host.name, detail = reason.detail }), 0)
end

--- Raises the reason if a field of the host's login has no value: `field`, or without it any that `given` lacks.
---@param load inventory.Loader
function refused_variables.check_login(host, field, given, load)
  for name, reason in pairs(rawget(host, "refused") or {}) do
    if reason.field and reason.field == (field or reason.field) and not (given and given[reason.field]) then
      refused_variables.check(host, name, load)
    end
  end
end

--- Why any variable that the host lacks may exist for Ansible.
local function unread_of(owner)
  local vaults = rawget(owner, "encrypted")
  return vaults and ("in the locked vault %s; give its password with --vault-password-file"):format(vaults[1])
    or (rawget(owner, "template_settings") or {}).unread
end

--- A script must not take such a variable for nil. The built-in code only probes for optional settings, and an undo
--- has to reach its end.
local function check_missing(owner, name, reader)
  local step_kind = native.internal("step_kind")
  local is_library = reader:find("^@scripts/") and not native.file_bytes(reader:sub(2), 0, 1)
  local is_built_in = is_library or reader:find("^=%[opshost%]") or reader == "=[C]"
  if is_built_in or type(name) ~= "string" or step_kind.is_reverting() then return end
  raw_error(native.new_error(rawget(owner, "encrypted") and "inventory.encrypted" or "inventory.value",
    ("%s of %q may be %s"):format(name, owner.name, unread_of(owner)), { target = owner.name }), 0)
end

local function guarded(owner, load)
  local refused = rawget(owner, "refused") or {}
  -- `password` is a field of the host, not of its variables.
  local login = owner.project and "ansible_password" or "password"
  local of_record = (getmetatable(owner) or {}).__index
  for name, reason in pairs(refused) do
    if name == login or reason.field then
      setmetatable(owner, { __index = function(_, field)
        refused_variables.check_login(owner, field, nil, load)
        if field == "password" then return refused_variables.check(owner, login, load) or nil end
        return of_record and of_record(owner, field)
      end })
    end
  end
  setmetatable(owner.vars, { __index = function(_, name)
    if refused[name] then return refused_variables.check(owner, name, load) end
    if unread_of(owner) then check_missing(owner, name, native.get_info(2, "S").source) end
  end })
end

local warned = {}

local inventory_by_vars = setmetatable({}, { __mode = "k" })

--- The inventory that a host was read from; nil for a recorded host.
function refused_variables.inventory_of(host) return inventory_by_vars[host.vars] end

local function warn_of_encrypted(host)
  for _, file in ipairs(host.encrypted or {}) do
    if not warned[file] then
      warned[file] = true
      native.warn(file .. " is encrypted by ansible-vault and was skipped; its variables for " .. host.name
        .. " and other hosts are unknown")
    end
  end
end

--- The texts with `!unsafe` in the inventories that this process has read: Ansible does not fill them in either.
function refused_variables.unsafe_texts() return native.hidden("ops.inventory").unsafe_texts() end

--- Prepares a result of an inventory: a host, a group, a list of hosts, or nil.
---@param inventory table?  nil for recorded hosts
---@param load inventory.Loader?  only for those
function refused_variables.prepare(given, inventory, load)
  if type(given) ~= "table" then return given end
  load = load or function() return inventory end
  ansible_templates.allow(refused_variables.unsafe_texts())
  for _, owner in ipairs(given.vars and { given } or given) do
    if inventory then
      native.internal("inventory/skipped_files").mark(inventory, owner, refused_variables.unguarded.group)
    end
    key_orders.note(owner)
    ansible_templates.refuse_in_changes(owner)
    ansible_templates.note(rawget(owner, "templates"))
    inventory_by_vars[owner.vars] = inventory
    if owner.refused or unread_of(owner) then guarded(owner, load) end
    if owner.refused and inventory then refused_variables.inventory_by_refused[owner.refused] = inventory end
    if owner.encrypted then warn_of_encrypted(owner) end
  end
  return given
end

--- Wraps the methods that return hosts and groups.
function refused_variables.guard(methods)
  local find = methods.find_host
  for _, name in ipairs { "hosts", "host", "find_host", "group" } do
    local method = methods[name]
    refused_variables.unguarded[name] = method
    methods[name] = function(inventory, which, ...)
      local is_valid = type(inventory) == "userdata" and (type(which) == "string" or which == nil and name == "hosts")
      if name == "group" or not is_valid
        or not native.hidden("ops.inventory")["Inventory:needs_filling"](inventory) then
        return refused_variables.prepare(method(inventory, which, ...), inventory)
      end
      local variables = native.internal("inventory/variables")
      ansible_templates.allow(refused_variables.unsafe_texts())
      for _, host in ipairs(name == "hosts" and inventory:names(which) or { which }) do
        variables.fill(inventory, host, find)
      end
      local result = method(inventory, which, ...)
      for _, host in ipairs(name == "hosts" and result or { result }) do variables.mark(inventory, host) end
      return refused_variables.prepare(result, inventory)
    end
  end
end

return refused_variables
