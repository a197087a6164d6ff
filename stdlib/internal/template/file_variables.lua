-- All variables of a template file: those that the script passes, then those of its host and role, then those about the
-- file itself. A variable for which Ansible may have another value is unknown.
local native = ...

local Variables = native.internal("template/variables")
local lookup = native.internal("inventory/lookup")
local values = native.internal("template/values")

--- A resume has copies of the inventory's tables.
---@param one any
---@param other any
---@return boolean
local function is_same(one, other)
  if rawequal(one, other) or type(one) ~= "table" or type(other) ~= "table" then return rawequal(one, other) end
  for key in next, other do
    if type(rawget(one, key)) == "nil" then return false end
  end
  for key, value in next, one do
    if not is_same(value, rawget(other, key)) then return false end
  end
  return true
end

---@param variables template.Variables
---@param name string
---@param options template.Options
---@param settings inventory.TemplateSettings
---@param role template.Role?
---@return any
local function about_file(variables, name, options, settings, role)
  if name == "ansible_managed" then
    if not settings.managed then return "Ansible managed" end
    return variables:expanded(native.internal("template/managed")(settings.managed, options.path), name)
  end
  if not (role or settings.managed) or not options.path then return nil end
  if name == "template_fullpath" then return options.path end
  if name == "template_destpath" then return options.destination end
  local field = ({ template_path = "{file}", template_host = "{host}", template_uid = "{uid}" })[name]
  if field then return native.internal("template/managed")(field, options.path) end
  return role and ({ role_path = role.path, role_name = role.name, ansible_role_name = role.name })[name]
end

--- Why Ansible may take the variable from something that opshost has not read.
---@param view inventory.View  with the role's layers
---@param role template.Role
---@param name string
---@param is_defined boolean
---@return string?
local function why_unknown(view, role, name, is_defined)
  local is_default = role.defaults.origins[name] and view.layers[2].names[name] == nil and not role.vars.origins[name]
  if role.unread[name] then
    return ("%s is set in %s, and opshost runs no tasks; pass its value in vars"):format(name, role.unread[name])
  elseif is_default and view.unread or is_defined and role.vars.is_partial then
    return ("%s may be %s"):format(name, view.unread)
  elseif not is_defined and role.missing[1] and name ~= "lookup" then
    return ("%s may be a variable of %s, on which the role depends; install that beside the role or in roles_path")
      :format(name, table.concat(role.missing, " and "))
  end
end

--- A script that passes the whole file of a role's defaults does not mean to override the inventory with it.
---@param variables template.Variables
---@param own table  the passed variables
---@param role template.Role
---@param of_host inventory.Layer
local function check_passed(variables, own, role, of_host)
  local defaults = native.internal("names").sorted(role.defaults.origins)
  for _, name in ipairs(defaults) do
    if not defaults[2] or type(variables.source[name]) == "nil" then return end
  end
  for name, value in next, own do
    local overridden = of_host.names[name]
    if overridden ~= nil and is_same(role.defaults.vars[name], value) and not is_same(overridden, value) then
      values.put(variables.dict, name, function()
        return variables:unknown(("vars has the role's default of %s, which would override the inventory's value;"
          .. " remove the defaults from vars, because opshost reads them itself"):format(name),
          variables:converted(value, name))
      end)
    end
  end
end

---@param vars table
---@param options template.Options
---@param rendering template.Rendering
---@return template.Variables
local function variables_of(vars, options, rendering)
  local variables, own = Variables.new(rendering), {}
  local host = options.host and native.internal("inventory/chosen").find(options.host)
  -- The hosts of a run that an older version began have none, so its templates keep their text.
  local settings = host and host.template_settings
  local role = settings and options.path and native.internal("template/roles").of(options.path, settings)
  local view = host and native.internal("template/hosts").attach(variables, host, role)
  rendering.loses_types = settings and settings.loses_types
  if rendering.files then
    rendering.files.role = role and role.path
    rendering.files.playbook_dir = view and view.is_project and function() return lookup.find(view, "playbook_dir") end
      or nil
  end
  for name, value in native.globals.pairs(vars) do
    -- A script may pass the host's own variables. Their references to secrets must stay resolved.
    if not (host and is_same(rawget(host.vars, name), value)) or role and role.vars.origins[name] then
      own[name] = value
    end
  end
  variables:put_all(variables.dict, own, "")
  variables.source = vars
  if view and role then
    rendering.role = role
    check_passed(variables, own, role, view.layers[2])
  end
  function variables.find(name)
    -- What `vars` inherits from a metatable overrides a role's default, too.
    local may_inherit = view and role and getmetatable(vars) and view.layers[2].names[name] == nil
    if may_inherit and type(vars[name]) ~= "nil" then return nil end
    local value = view and lookup.find(view, name)
    if value == nil then value = about_file(variables, name, options, settings or {}, role) end
    local problem = view and role and why_unknown(view, role, name, value ~= nil)
    if problem and not (getmetatable(vars) and type(vars[name]) ~= "nil") then
      return variables:unknown(problem, value)
    end
    return value
  end
  return variables
end

return variables_of
