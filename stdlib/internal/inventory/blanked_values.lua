-- A journal has *** in place of what looks like a password, as in "postgres://app:word@db". A run takes its hosts from
-- its journal, so it reads these parts from the inventory again, like other secrets.
local native = ...

local blanked_values = {}

local MASK = "***"

--- The host for the journal, with the names of the variables that will be blanked there.
---@param host table  an InventoryHost or an inventory.PackedHost
---@return table
function blanked_values.marked(host)
  local vars, templates = host.vars or host.own, host.templates or {}
  if not native.blanked_place(vars) and not (templates[1] and native.blanked_place(templates)) then return host end
  local names, copy = {}, {}
  for name, value in next, vars do names[name] = native.blanked_place { [name] = value } end
  for _, entry in ipairs(templates) do names[entry.variable] = names[entry.variable] or native.blanked_place(entry) end
  for _, name in ipairs(host.blanked or {}) do names[name] = true end
  for field, value in next, host do copy[field] = value end
  copy.blanked = native.internal("names").sorted(names)
  return copy
end

--- Makes these variables of a stored host go through blanked_values.read. Ansible's ssh arguments stay, because a login
--- only checks them.
---@param host table
function blanked_values.guard(host)
  for _, name in ipairs(host.blanked or {}) do
    if host.vars[name] ~= nil and not name:find("^ansible_") and not name:find("ssh_options$") then
      host.refused = host.refused or {}
      host.refused[name] = { code = "inventory.plain_secret", message = name .. " is not stored",
        stored = host.vars[name] }
      host.vars[name] = nil
    end
    for _, entry in ipairs(host.templates or {}) do entry.is_blanked = entry.is_blanked or entry.variable == name end
  end
end

--- Only the blanked parts come from the current value. nil: it has changed around them.
---@param stored any
---@param current any
---@return any
local function restored(stored, current)
  if type(stored) == "table" and next(stored) then
    local copy = {}
    for key, element in next, stored do
      copy[key] = restored(element, type(current) == "table" and current[key] or nil)
      if copy[key] == nil then return nil end
    end
    return copy
  end
  if type(stored) ~= "string" or not stored:find(MASK, 1, true) then return stored end
  local pattern = "^" .. stored:gsub("%p", "%%%0"):gsub("%%%*%%%*%%%*", ".*") .. "$"
  return (stored == MASK or current == stored or type(current) == "string" and current:find(pattern)) and current or nil
end

---@param host string
---@param name string
---@param stored any
---@param load inventory.Loader
---@param is_written boolean?  `stored` is the variable's template, and not its value
---@return any
function blanked_values.read(host, name, stored, load, is_written)
  local value = restored(stored, nil)
  if value ~= nil then return value end
  local inventory = load()
  local source = inventory and native.internal("inventory/variables").source_of(inventory)
  local current = inventory and source and (is_written and source.written(host) or inventory:find_host(host))
  value = current and restored(stored, rawget(current.vars, name))
  if value ~= nil then return value end
  error(native.new_error("inventory.plain_secret", ("%s of %q seems to contain a password, which the run has not"
    .. " stored; %s"):format(name, host, inventory and "restore the value that the inventory had when the run began"
    or "in a fleet use a reference such as env:NAME"), { target = host }), 0)
end

return blanked_values
