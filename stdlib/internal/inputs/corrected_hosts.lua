-- `resume --edited --inventory FILE`: the run's hosts with the connection details of that inventory. Other variables
-- and groups stay as recorded, because they decide which steps follow and what finished steps have written.
local native = ...

local chosen = native.internal("inventory/chosen")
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

--- The entries of `new` for connections, and the other ones of `old`; nil: there are none.
---@param old table?
---@param new table?
---@param name_of fun(key: any, value: any): string  the variable that an entry belongs to
---@return table?
local function merged(old, new, name_of)
  local result = {}
  for i, entries in ipairs { old or {}, new or {} } do
    for key, value in next, entries do
      if is_for_connection(name_of(key, value)) == (i == 2) then
        result[type(key) == "number" and #result + 1 or key] = value
      end
    end
  end
  return next(result) and result or nil
end

---@param old table
---@param new table
---@return table
local function corrected(old, new)
  local host = {}
  for field, value in next, old do host[field] = value end
  for _, field in ipairs(FIELDS) do host[field] = rawget(new, field) end
  host.vars = merged(old.vars, new.vars, tostring) or {}
  host.refused = merged(old.refused, new.refused, tostring)
  host.nulls = merged(old.nulls, new.nulls, function(_, name) return name end)
  host.places = merged(old.places, new.places, function(_, name) return name end)
  host.templates = merged(old.templates, new.templates, function(_, entry) return entry.variable end)
  return host
end

--- Shows the differences. Raises if the inventory lacks a host of the run.
---@return table[]
return function()
  local inventory, recorded, file = chosen.whole(), chosen.hosts(), chosen.file()
  local missing = text.map(recorded, function(host) return not inventory:find_host(host.name) and host.name end)
  if missing[1] then
    text.fail("procedure.refused", "the inventory %s lacks these hosts of the run: %s. A run keeps its hosts; add them"
      .. " again, or omit --inventory", file, table.concat(missing, ", "))
  end
  local lines, ignored = {}, {}
  local hosts = text.map(recorded, function(old)
    local new = inventory:host(old.name)
    local old_details, old_others = describe(old)
    local details, others = describe(new)
    -- The journal cannot show whether these have changed.
    for _, name in ipairs(old.blanked or {}) do old_others[name] = others[name] end
    for _, name in ipairs(differing(old_details, details)) do
      lines[#lines + 1] = ("\n%s: %s %s -> %s"):format(old.name, name, old_details[name] or "unset",
        details[name] or "unset")
    end
    text.append(ignored, differing(old_others, others))
    return corrected(old, new)
  end)
  native.warn(lines[1] and ("the run takes these connection details from %s:%s"):format(file, table.concat(lines))
    or ("the inventory %s has no other connection details for the hosts of the run"):format(file))
  if ignored[1] then
    native.warn("the run keeps its original values of these variables, which a new run will update: "
      .. table.concat(text.unique(ignored), ", "))
  end
  return hosts
end
