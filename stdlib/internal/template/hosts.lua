-- The variables that Ansible gives a template for a host of the inventory.
local native = ...

local Variables = native.internal("template/variables")
local chosen_inventory = native.internal("inventory/chosen")
local inventory_host = native.internal("inventory/connect_options")
local project_paths = native.internal("inventory/project_paths")
local refused_variables = native.internal("inventory/refused_variables")
local values = native.internal("template/values")

local hosts = {}

--- The whole inventory: --limit must not shorten a list of backends or cluster members.
---@return table
local function inventory()
  return chosen_inventory.whole()
    or values.unsupported("using groups or hostvars without the inventory's file, as in a shard of a fleet,")
end

---@param names string[]
---@param read fun(name: string): any
---@return template.Dict
local function lazy_dict(names, read)
  local dict = values.dict()
  for _, name in ipairs(names) do values.put(dict, name, function() return read(name) end) end
  return dict
end

---@param variables template.Variables
---@param host table  an InventoryHost
---@param selected table<string, table>  the run's hosts; a resume has them from its journal
local function add_host(variables, host, selected)
  local dict = variables.dict
  variables:put_all(dict, { ansible_host = host.address, ansible_port = rawget(host, "port"),
    ansible_user = rawget(host, "user"), inventory_hostname = host.name,
    inventory_hostname_short = host.name:match("^[%d.]+$") or host.name:match("^[^.]*") }, "")
  variables:put_all(dict, host.vars, "")
  variables:take_forms(host)
  for _, name in ipairs(host.nulls or {}) do values.put(dict, name, values.NONE) end
  for _, name in pairs(host.places or {}) do
    local reference = rawget(host.vars, name)
    if reference then
      variables:put(dict, name, name, function()
        local secrets, key = variables.rendering.secrets, host.name .. " " .. name
        secrets[key] = secrets[key] or inventory_host.secret(host, name, reference)
        return secrets[key]
      end)
    end
  end
  for name in pairs(host.refused or {}) do
    variables:put(dict, name, name, function() return refused_variables.check(host, name) end)
  end
  for _, entry in ipairs(host.templates or {}) do
    local name = entry.variable
    if not native.is_secret_name(name) then variables:put(dict, name, name, function() return entry.template end) end
  end
  for _, name in ipairs(rawget(host, "project") and native.internal("names").sorted(project_paths) or {}) do
    values.put(dict, name, function()
      local written = native.internal("inventory/variables").source_of(inventory()).written(host.name)
      return written and written.project and project_paths[name](written)
        or values.undefined(("the variable %s is undefined"):format(name))
    end)
  end
  values.put(dict, "group_names",
    values.sorted(values.map(host.groups, function(name) return name ~= "all" and name or nil end)))
  values.put(dict, "groups", function()
    return lazy_dict(inventory():groups(), function(name)
      return values.list(native.hidden("ops.inventory")["Inventory:members"](inventory(), name))
    end)
  end)
  values.put(dict, "hostvars", function()
    return lazy_dict(inventory():names(), function(name)
      local other = selected[name] or inventory():host(name)
      local function variables_of(keeps_order)
        local others = Variables.new(variables.rendering, keeps_order)
        add_host(others, other, selected)
        others.ordered = not keeps_order and function() return variables_of(true) end or nil
        return others
      end
      return variables_of(variables.keeps_order).dict
    end)
  end)
  -- Not listed, or printing the variables of a host would never end.
  table.remove(dict.keys)
end

--- Adds the variables of a host, if the run has an inventory with that host.
---@param variables template.Variables
---@param name string
---@return table?  the InventoryHost
function hosts.add(variables, name)
  local selected = chosen_inventory.by_name()
  local host = selected[name] or chosen_inventory.file() and inventory():find_host(name)
  if host then add_host(variables, host, selected) end
  return host
end

return hosts
