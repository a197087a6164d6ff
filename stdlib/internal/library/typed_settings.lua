-- Settings that a library declares with `procedure.param`: a table of parameters, and of groups of them.
local native = ...

local names = native.internal("names")
local params = native.internal("library/params")
local registry = native.internal("library/registry")

local typed = {}

--- Raises for an entry that is no parameter or group, and for a wrong default.
---@param library library.Library
---@param group any
---@param path string
function typed.check_declaration(library, group, path)
  if type(group) ~= "table" or group[1] ~= nil then
    registry.fail(library, "%s must be param.string{...}, another kind of procedure.param, or a table of them; got %s",
      path, native.describe(group))
  end
  for _, key in ipairs(names.sorted(group)) do
    local entry, place = group[key], path .. "." .. tostring(key)
    if not params.is_param(entry) then
      typed.check_declaration(library, entry, place)
    elseif entry.default ~= nil then
      local problem = params.problem(entry, entry.default, "the default of " .. place)
      if problem then registry.fail(library, "%s", problem) end
    end
  end
end

--- A new table with the defaults as they are written, such as "90s".
---@param group table
---@return table
function typed.defaults(group)
  local values = {}
  for key, entry in pairs(group) do
    if params.is_param(entry) then values[key] = entry.default else values[key] = typed.defaults(entry) end
  end
  return values
end

--- A missing value is no error here, so that `help` and `describe` work before a site has set it.
---@param group table
---@return site.Type
function typed.type(group)
  local fields = {}
  for key, entry in pairs(group) do
    fields[key] = params.is_param(entry) and { param = entry, is_optional = true } or typed.type(entry)
  end
  return { fields = fields }
end

--- Each parameter with its dotted name, sorted.
---@param group table
---@param prefix string?
---@return { name: string, param: table }[]
function typed.list(group, prefix)
  local list = {}
  for _, key in ipairs(names.sorted(group)) do
    local name = (prefix or "") .. key
    local entries = params.is_param(group[key]) and { { name = name, param = group[key] } }
      or typed.list(group[key], name .. ".")
    for _, entry in ipairs(entries) do list[#list + 1] = entry end
  end
  return list
end

--- The settings as scripts read them. A name that is not declared raises, and so does a missing required value.
---@param library library.Library
---@param values table  validated
---@param given table  those of site.lua
---@param site_file string?
---@return table
function typed.for_scripts(library, values, given, site_file)
  ---@param group table
  ---@param own table
  ---@param of_site table
  ---@param prefix string
  ---@return table
  local function convert(group, own, of_site, prefix)
    local result = {}
    for key, entry in pairs(group) do
      local value = own[key]
      if not params.is_param(entry) then
        result[key] = convert(entry, value, of_site[key] or {}, prefix .. key .. ".")
      elseif entry.kind == "path" and value and not value:find("^[/~]") then
        result[key] = of_site[key] and native.absolute_path((assert(site_file):match("^.*/") or "") .. value)
          or native.internal("library/files").find(library, value)
          or native.absolute_path(library.file:match("^.*/") .. value)
      elseif value ~= nil then
        result[key] = params.checked(entry, value, prefix .. key)
      end
    end
    return setmetatable(result, { __metatable = "params", __index = function(_, key)
      local entry = group[key]
      if type(key) ~= "string" or entry and entry.optional then return nil end
      error(entry and native.new_error("script.site", ("the library %s needs the setting %q%s; set it under"
        .. " settings.%s in site.lua"):format(library.name, prefix .. key, entry.doc and " (" .. entry.doc .. ")" or "",
          library.name))
        or native.new_error("usage.unknown_name", ("the library %s declares no setting %q%s"):format(library.name,
          prefix .. key, native.nearest(key, names.sorted(group)))), 0)
    end })
  end
  return convert(library.definition.settings, values, given, "")
end

--- Raises for a required setting without a value.
---@param group table
---@param settings table  of `for_scripts`
function typed.check_complete(group, settings)
  for _, key in ipairs(names.sorted(group)) do
    local value = settings[key]
    if not params.is_param(group[key]) then typed.check_complete(group[key], value) end
  end
end

return typed
