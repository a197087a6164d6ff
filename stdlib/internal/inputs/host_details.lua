-- Tells the connection details of a host from its other variables.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local text = native.internal("front/text")

local FIELDS = { "address", "port", "user", "key", "password", "known_hosts", "via", "project" }
local SECRETS = { "password", "ssh_passphrase", "ssh_as_user_password", "mysql_password", "zk_sasl_password" }
--- Another user would not find the backups and tracked commands of the run.
local CHOICE_OF_USER = { "ssh_as_user", "ansible_become", "ansible_become_user", "ansible_sudo_user", "ansible_su_user",
  "ansible_doas_user" }
local BINDINGS = { "ssh", "mysql", "docker", "zk" }

---@param name string  of a variable
---@return boolean
local function is_for_connection(name)
  if name == "opshost_via" or name == "opshost_known_hosts" then return true end
  name = name:gsub("^opshost_", "")
  if text.find(CHOICE_OF_USER, name) then return false end
  local binding, field = name:match("^(%l+)_(.+)$")
  if binding == "ansible" and field ~= "managed" or text.find(SECRETS, name) then return true end
  if not text.find(BINDINGS, binding) then return false end
  native.globals.require(binding)
  return text.find(inventory_host.bindings[binding].variables, field) ~= nil
end

--- The connection details and the other variables of a host, as texts by their names.
---@param host table
---@return table<string, string> details
---@return table<string, string> others
local function describe(host)
  local details, others = {}, { groups = table.concat(host.groups, ",") }
  for _, field in ipairs(FIELDS) do
    local value = rawget(host, field)
    if type(value) == "table" then
      for name, shown in pairs((describe(value))) do details[field .. "." .. name] = shown end
    elseif value ~= nil then
      details[field] = native.json_text(value)
    end
  end
  for name, value in next, host.vars do
    local kind = is_for_connection(name) and details or others
    kind[name] = native.json_text(value)
  end
  for _, name in ipairs(host.nulls or {}) do
    if name:find("^opshost_") and is_for_connection(name) then details[name] = "null" end
  end
  for name in pairs(host.refused or {}) do
    local kind = is_for_connection(name) and details or others
    kind[name] = kind[name] or "***"
  end
  return details, others
end

---@param old table<string, string>
---@param new table<string, string>
---@return string[]
local function differing(old, new)
  return text.map(text.unique(text.append(text.keys(old), text.keys(new))), function(name)
    return old[name] ~= new[name] and name
  end)
end

--- The names of the groups and variables that differ, apart from connection details.
---@param old table  from a journal; of a packed host only the groups are compared
---@param new table
---@return string[]
local function other_variables(old, new)
  local _, others = describe(new)
  if not old.vars then return { table.concat(old.groups, ",") ~= others.groups and "groups" or nil } end
  local _, old_others = describe(old)
  -- The journal cannot show whether these have changed.
  for _, name in ipairs(old.blanked or {}) do old_others[name] = others[name] end
  return differing(old_others, others)
end

return { FIELDS = FIELDS, is_for_connection = is_for_connection, describe = describe, differing = differing,
  other_variables = other_variables }
