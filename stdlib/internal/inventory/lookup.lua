-- How a template finds the variables of a host. Inventory values and template files use the same rules, and a variable
-- is read only when the template uses it.
local native = ...

local names = native.internal("names")
local project_paths = native.internal("inventory/project_paths")
local values = native.internal("template/values")

local lookup = { LOCKED_VAULT = "in a locked vault; give its password with --vault-password-file" }

--- One source of variables.
---@class inventory.Layer
---@field names table<string, any>  its keys are the variables
---@field get fun(name: string): any  the template's value of one of them

--- A host as the inventory has written it, or as a run has recorded it.
---@class inventory.View
---@field name string
---@field groups string[]
---@field is_project boolean
---@field unread string?  where any variable may be, and the cure: "in a locked vault; ..."
---@field merges_dicts boolean?  hash_behaviour is merge
---@field layers inventory.Layer[]  later ones win
---@field reads inventory.Reads  is filled in
---@field address fun(): any
---@field site inventory.Site

---@class inventory.Site
---@field inventory fun(): table  without --limit
---@field written fun(host: string): inventory.Written?
---@field dict_of fun(host: string): template.Dict?  the entry of `hostvars`

--- Variables with Ansible's prefix that only an inventory sets.
local IS_SETTING = { ansible_port = true, ansible_user = true, ansible_private_key_file = true }

local IS_OF_PLAY = { omit = true, play_hosts = true, role_names = true, vars = true }

--- Why Ansible may have a variable that is undefined here; nil: it is undefined there too.
---@param name string
---@param view inventory.View
---@return string?
local function why_unknown(name, view)
  if IS_OF_PLAY[name] or name:find("^ansible_") and not IS_SETTING[name] and not name:find("^ansible_ssh_")
    and not name:find("^ansible_become") then
    return name .. " is a fact or a variable of a running Ansible, which opshost does not have"
  end
  return view.unread and ("%s may be %s"):format(name, view.unread)
end

---@param inventory table
---@return table  a list of the hosts that are only in the group "all"
local function ungrouped(inventory)
  local members, has_group = native.hidden("ops.inventory")["Inventory:members"], {}
  for _, group in ipairs(inventory:groups()) do
    for _, host in ipairs(group ~= "all" and members(inventory, group) or {}) do has_group[host] = true end
  end
  return values.map(members(inventory, "all"), function(host) return not has_group[host] and host or nil end)
end

---@type table<string, fun(view: inventory.View): any>
local MAGIC = {
  inventory_hostname = function(view)
    view.reads.has_host_name = true
    return view.name
  end,
  inventory_hostname_short = function(view)
    view.reads.has_host_name = true
    return view.name:match("^[%d.]+$") or view.name:match("^[^.]*")
  end,
  group_names = function(view)
    view.reads.has_group_names = true
    local groups = values.map(view.groups, function(name) return name ~= "all" and name or nil end)
    return groups[1] and values.sorted(groups) or values.list { "ungrouped" }
  end,
  groups = function(view)
    local groups, inventory = values.dict(), view.site.inventory()
    local members = native.hidden("ops.inventory")["Inventory:members"]
    values.put(groups, "all", function() return values.list(members(inventory, "all")) end)
    -- Ansible has this group in each inventory.
    values.put(groups, "ungrouped", function() return ungrouped(inventory) end)
    for _, name in ipairs(inventory:groups()) do
      values.put(groups, name, function() return values.list(members(inventory, name)) end)
    end
    return groups
  end,
  hostvars = function(view)
    local inventory = view.site.inventory()
    return values.lazy_dict(function() return inventory:names() end, view.site.dict_of)
  end,
}

--- Ansible's hash_behaviour=merge.
---@param earlier fun(): any
---@param later any
---@return any
local function merged(earlier, later)
  local below = values.kind(later) == "dict" and earlier()
  if not below or values.kind(below) ~= "dict" then return later end
  local both = values.dict()
  for _, key in ipairs(below.keys) do values.put(both, key, function() return values.get(below, key) end) end
  for _, key in ipairs(later.keys) do
    values.put(both, key, function()
      return merged(function() return values.get(below, key) end, values.get(later, key))
    end)
  end
  return both
end

---@param view inventory.View
---@param name string
---@param top integer  the highest layer that counts
---@return any
local function from_layers(view, name, top)
  for i = top, 1, -1 do
    if view.layers[i].names[name] ~= nil then
      local value = view.layers[i].get(name)
      if not view.merges_dicts then return value end
      return merged(function() return from_layers(view, name, i - 1) end, value)
    end
  end
end

--- nil: the host does not have the variable.
---@param view inventory.View
---@param name string
---@return any
function lookup.find(view, name)
  if MAGIC[name] then return MAGIC[name](view) end
  if view.is_project and project_paths[name] then
    view.reads.has_file = true
    local written = view.site.written(view.name)
    return written and written.project and project_paths[name](written) or nil
  end
  view.reads.variables[name] = true
  local value = from_layers(view, name, #view.layers)
  if value ~= nil or name ~= "ansible_host" then return value end
  view.reads.has_host_name = true
  return view.address()
end

--- Gives the template the variables of a host, below those in `variables.dict`.
---@param variables template.Variables
---@param view inventory.View
function lookup.attach(variables, view)
  function variables.find(name) return lookup.find(view, name) end
  function variables.why_unknown(name) return why_unknown(name, view) end
end

--- The entry of `hostvars` for a host. It does not list `hostvars`, or printing it would never end.
---@param variables template.Variables  attached to the view
---@param view inventory.View  with one layer
---@return template.Dict
function lookup.dict(variables, view)
  local own = view.layers[1].names
  local function list()
    local text = native.internal("front/text")
    local keys = { "inventory_hostname", "inventory_hostname_short", "ansible_host" }
    text.append(keys, view.is_project and names.sorted(project_paths) or {})
    text.append(keys, { "group_names", "groups" })
    return text.append(text.map(keys, function(name) return own[name] == nil and name end), names.sorted(own))
  end
  return values.lazy_dict(list, function(name)
    if own[name] ~= nil or MAGIC[name] or name == "ansible_host" or view.is_project and project_paths[name] then
      return function() return variables:scope()[name] end
    end
    -- It raises at once, because `in` and `get` would take an unknown value for an entry.
    local problem = why_unknown(name, view)
    return problem and values.known(variables:unknown(problem))
  end)
end

return lookup
