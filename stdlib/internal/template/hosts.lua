-- The layers of variables that a template file has for a host: see inventory/lookup.lua. The host's own layer is its
-- record, which a resume and a shard have without the inventory's file.
local native = ...

native.globals.require("ops.inventory")

local Variables = native.internal("template/variables")
local chosen = native.internal("inventory/chosen")
local inventory_host = native.internal("inventory/connect_options")
local inventory_variables = native.internal("inventory/variables")
local lookup = native.internal("inventory/lookup")
local values = native.internal("template/values")
local written_values = native.internal("inventory/written_values")

local hosts = {}

--- The whole inventory: --limit must not shorten a list of backends or cluster members.
---@return table
local function inventory()
  return chosen.whole()
    or values.unsupported("using groups or hostvars without the inventory's file, as in a shard of a fleet,")
end

---@param name string
---@return inventory.Written?
local function written_of(name) return inventory_variables.source_of(inventory()).written(name) end

---@param variables template.Variables
---@param written inventory.Written
---@param owner string
---@return inventory.Layer
local function written_layer(variables, written, owner)
  local reader = { mode = "secret", rendering = variables.rendering, is_lazy = true }
  local converter = variables:with_forms(written.forms)
  return { names = written.origins, get = function(name)
    return converter:converted(written_values.read(reader, written, name, owner), name)
  end }
end

---@param host table
---@param name string
---@param rendering template.Rendering
---@return any secret
local function referenced(host, name, rendering)
  local key, reference = host.name .. " " .. name, host.vars[name]
  if rawget(host, "project") then written_values.check_reference(name, reference, rendering) end
  rendering.secrets[key] = rendering.secrets[key] or inventory_host.secret(host, name, reference)
  return rendering.secrets[key]
end

---@param variables template.Variables
---@param host table
---@param has_role boolean
---@return inventory.Layer
local function host_layer(variables, host, has_role)
  local known = { ansible_port = rawget(host, "port"), ansible_user = rawget(host, "user") }
  local refused, converter = host.refused or {}, variables:with_forms(host)
  for name, value in next, host.vars do known[name] = value end
  for _, name in ipairs(host.nulls or {}) do known[name] = native.null end
  for _, name in pairs(host.places or {}) do
    known[name] = known[name] and Variables.deferred(function() return referenced(host, name, variables.rendering) end)
  end
  for name in pairs(refused) do
    -- A connection such as "local" is refused only for ssh.
    known[name] = name == "ansible_connection" and known[name]
      or Variables.deferred(function() return inventory_host.check(host, name) end)
  end
  for _, entry in ipairs(host.templates or {}) do
    if not native.is_secret_name(entry.variable) then
      known[entry.variable] = not entry.is_blanked and entry.template or Variables.deferred(function()
        local blanked_values = native.internal("inventory/blanked_values")
        return blanked_values.read(host.name, entry.variable, entry.template, chosen.whole, true)
      end)
    end
  end
  return { names = known, get = function(name)
    -- A record has no secrets. Their definitions may use the role's variables, and have entries that are no secrets.
    local reason = refused[name]
    local is_open = reason and Variables.is_deferred(known[name])
      and (reason.is_optional or has_role and (reason.variable or reason.is_bare))
    local written = is_open and chosen.file() and written_of(host.name)
    if not (written and written.origins[name]) then return converter:converted(known[name], name) end
    local value = written_layer(variables, written, host.name).get(name)
    if not native.is_secret_name(name) or type(value) ~= "string" then return value end
    variables.rendering.is_secret = true
    return variables.rendering.mask or value
  end }
end

--- Gives the template the variables of a host.
---@param variables template.Variables
---@param host table  an InventoryHost
---@param role template.Role?
---@return inventory.View
function hosts.attach(variables, host, role)
  local rendering, layers = variables.rendering, { host_layer(variables, host, role ~= nil) }
  if role then
    table.insert(layers, 1, written_layer(variables, role.defaults, role.name))
    table.insert(layers, written_layer(variables, role.vars, role.name))
  end
  local site = { inventory = inventory, written = written_of }
  function site.dict_of(name)
    local other = chosen.find(name)
    if not other then return nil end
    local others = Variables.new(rendering)
    return lookup.dict(others, hosts.attach(others, other))
  end
  local view = {
    name = host.name, groups = host.groups, layers = layers, site = site, reads = { variables = {} },
    address = function() return host.address end,
    is_project = rawget(host, "project") ~= nil,
    unread = (host.encrypted or role and (role.defaults.is_partial or role.vars.is_partial)) and lookup.LOCKED_VAULT
      or (host.template_settings or {}).unread,
    merges_dicts = (host.template_settings or {}).merges_dicts,
  }
  lookup.attach(variables, view)
  return view
end

return hosts
