-- Opens a value as an inventory or a role has written it: its vault values, plain-text passwords and references.
local native = ...

local Variables = native.internal("template/variables")
local ansible_templates = native.internal("inventory/ansible_templates")
local values = native.internal("template/values")
local vault = native.internal("inventory/vault")

--- FOUND_SECRET is raised for a secret that the mode does not allow.
local written_values = { FOUND_SECRET = {} }

---@class inventory.Reader
---@field mode inventory.Mode
---@field rendering template.Rendering
---@field is_lazy boolean?  a vault value in a dict counts only if the template uses that entry
---@field has_plain_password boolean?  is set

--- The value with a placeholder for each secret. A template that uses a placeholder has a secret result.
---@param value any
---@param name string
---@return any
local function masked(value, name)
  local masking, secret = native.internal("inventory/masking"), native.hidden_text("masked", name)
  return masking.copy(value, name, secret, function(text) return masking.text(text) == text and text or secret end)
end

---@param reader inventory.Reader
---@param value any  a text or a number
---@param what string
---@param is_redacted boolean  from now on, wherever the text appears
---@return any
local function used_secret(reader, value, what, is_redacted)
  if reader.mode == "detect" then error(written_values.FOUND_SECRET, 0) end
  reader.rendering.is_secret = true
  local text = type(value) == "number" and ("%.16g"):format(value) or tostring(value)
  if type(value) == "cdata" then text = text:match("^%-?%d+") end
  if is_redacted and text:find("%S") then native.new_secret(text, what) end
  return reader.rendering.mask or value
end

--- Only a template that uses a plain-text password is affected, and not one that uses the port beside it.
---@param value any
---@param name string  the nearest one above it
---@param use fun(password: any, path: string): any
---@return any
local function with_deferred_passwords(value, name, use)
  if type(value) ~= "table" then
    local is_plain = native.is_secret_field(name, value) and not ansible_templates.note(value)
    return is_plain and Variables.deferred(function(path) return use(value, path) end) or value
  end
  if value.__ansible_vault or value.__vault_value ~= nil then return value end
  local copy = {}
  for key, element in pairs(value) do
    local is_name = type(key) == "string" and key ~= "__ansible_unsafe"
    copy[key] = with_deferred_passwords(element, is_name and key or name, use)
  end
  return next(copy) and copy or value
end

--- A copy of a written value without its vault marks.
---@param reader inventory.Reader
---@param value any
---@param what string
---@param is_vault boolean?
---@return any
local function opened(reader, value, what, is_vault)
  if Variables.is_deferred(value) then return value end
  if type(value) == "table" then
    if value.__ansible_unsafe then return value.__ansible_unsafe end
    if value.__vault_value ~= nil then return opened(reader, value.__vault_value, what, true) end
    if value.__ansible_vault then
      local function decrypt()
        return opened(reader, vault.decrypt(tostring(value.__ansible_vault), what), what, true)
      end
      return reader.is_lazy and Variables.deferred(decrypt) or decrypt()
    end
    local copy = {}
    for key, element in pairs(value) do copy[key] = opened(reader, element, what, is_vault) end
    return next(copy) and copy or value
  end
  if value == "(left out of the bundle)" then values.fail("value", "%s was left out of this bundle", what) end
  if not is_vault or reader.mode == "reveal" or type(value) == "boolean" or value == native.null or value == "" then
    return value
  end
  return used_secret(reader, value, what, true)
end
written_values.opened = opened

--- Refuses a text of a project that is a reference for opshost, while Ansible would write it as it is.
---@param name string  of the variable
---@param reference string
---@param rendering template.Rendering
function written_values.check_reference(name, reference, rendering)
  if name:find("^ansible_") or name:find("^opshost_") or rendering.differences then return end
  values.fail("value", '%s begins with "%s", which opshost takes for a reference to a secret, and Ansible for a text;'
    .. " if the text is meant, encrypt it with ansible-vault; if the secret is meant, rename the variable to"
    .. " opshost_%s", name, reference:match("^%a+:?"), name)
end

--- The value for Variables:converted.
---@param reader inventory.Reader
---@param written inventory.Written
---@param name string
---@param owner string  the host or role
---@return any
function written_values.read(reader, written, name, owner)
  local value = written.vars[name]
  if written.skipped and written.skipped[name] then values.fail("value", "%s", written.skipped[name]) end
  local what = name .. ' of "' .. owner .. '"'
  if type(value) == "string" and (value:find("^%l+:") or value == "input") and not written.is_role
    and native.is_secret_name(name) and not native.is_secret_field(name, value) then
    if reader.mode ~= "secret" then error(written_values.FOUND_SECRET, 0) end
    if written.project then written_values.check_reference(name, value, reader.rendering) end
    return native.globals.require("ops.secret").from(value)
  end
  if reader.mode == "mask" then return opened(reader, masked(value, name), what) end
  if written.plain_secrets[name] or reader.is_lazy then
    value = with_deferred_passwords(value, name, function(password, path)
      if not written.project or reader.mode == "reveal" then
        values.fail("value", "%s is a plain-text password; encrypt it with ansible-vault, or use a reference such as"
          .. " env:NAME", path)
      end
      reader.has_plain_password = true
      -- A word such as "postgres" is also in logins and paths, which a journal must keep for the rollback.
      local is_word = type(password) ~= "string" or #password < 8 or password:find("^[%l_/.-]+$")
      return used_secret(reader, password, what, not is_word)
    end)
  end
  return opened(reader, value, what)
end

return written_values
