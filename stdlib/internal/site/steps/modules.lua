-- What `require` gives while the steps of a procedure are read from its source. Only settings files really run.
local native = ...

local Evaluation = native.internal("source/statements")
local classifier = native.internal("secrets/classifier")
local registry = native.internal("library/registry")
local settings = native.internal("site/settings")
local text = native.internal("front/text")
local tree = native.internal("source/tree")
local values = native.internal("source/values")

local at = Evaluation.at

local modules = {}

--- By their text, because `check` reads several script folders.
---@type table<string, source.Node?>
local trees = {}

--- A setting as a value. A secret stays unknown.
---@param value any
---@param name any  its key
---@return source.Value
local function of_setting(value, name)
  if type(value) == "string" and classifier.is_secret_field(tostring(name), value) then
    return values.text(values.unknown())
  end
  if type(value) ~= "table" then return values.of(value) end
  local fields = {}
  for key, field in pairs(value) do fields[key] = of_setting(field, type(key) == "string" and key or name) end
  return { kind = "table", fields = fields, region = 0, setting = true }
end

--- The value of a library.lua or of a settings file; nil: the module is neither. Before a run, this loads nothing that
--- the run has not loaded, because that would become a file of the run.
---@param self site.StepReader
---@param name string
---@return source.Value?
local function of_library(self, name)
  local library = (self.loads_settings and registry.find or registry.locate)(name:match("^[^.]*"))
  if not library or not library.definition then return nil end
  local is_manifest = name == library.name .. ".library"
  local section = is_manifest and library.sections[library.name] or not is_manifest and registry.section_of(name)
  local value
  if section and (self.loads_settings or not section.module or native.globals.package.loaded[section.module]) then
    value, self.settings_in_use[section.name] = of_setting(settings.values(section), section.name), section
  end
  if not is_manifest then return value end
  return { kind = "table", region = 0, extra = {}, has_any_key = true, fields = { settings = value,
    command = { kind = "native", name = "command" }, shell_command = { kind = "native", name = "command" } } }
end

--- Follows the top level of a file, outside of the conditions around its `require`.
---@param self site.StepReader
---@param script { text: string, file: string }
---@return source.Value
function modules.run(self, script)
  local key = script.file .. "\0" .. script.text
  local node, problem = trees[key], nil
  if not node then node, problem = tree.of(script.text, script.file) end
  if not node then error(native.new_error("script.syntax", problem), 0) end
  trees[key], self.files[script.file] = node, script.text
  local context, depth, exit = self.context, self.skim_depth, self.exit
  self.context, self.skim_depth, self.exit = self.root, nil, nil
  local value = at(self:run_function({ node = node, is_file = true }, self.UNKNOWN, { node = node }), 1)
  self.context, self.skim_depth, self.exit = context, depth, exit
  return value
end

--- The value of a module; nil: there is none.
---@param self site.StepReader
---@param name string
---@return source.Value?
function modules.load(self, name)
  if text.find(self.own_modules, name) then return { kind = "native", name = name } end
  local script = self.modules[name] == nil and native.find_script(name)
  if script then
    local is_copy = not script.is_built_in and registry.is_copy(name, script.file)
    self.copies[name] = is_copy and script.file or nil
    -- Inside a copy, its own name gives the original.
    self.modules[name] = { kind = "original", script = is_copy and registry.original(name) }
    self.modules[name] = of_library(self, name) or modules.run(self, script)
  end
  local module = self.modules[name]
  if values.kind(module) ~= "original" then return module end
  return module.script and modules.run(self, module.script) or values.unknown()
end

--- Most modules of a built-in library hold no steps, and none changes another one.
---@param name string
---@return boolean
function modules.is_lazy(name)
  local script = native.find_script(name)
  return script ~= nil and script.is_built_in == true
end

---@param self site.StepReader
---@param arguments source.Values
---@return source.Values
function modules.require(self, arguments)
  return { values.map(at(arguments, 1), function(name)
    if type(values.constant(name)) ~= "string" then return values.unknown() end
    local module = modules.load(self, values.constant(name))
    if module == nil and name == "site" then self.exit = "error" end
    return module == nil and values.unknown() or module
  end) }
end

return modules
