-- What `require` gives while the steps of a procedure are read from its source. Only settings files really run.
local native = ...

local Evaluation = native.internal("source/statements")
local classifier = native.internal("secrets/classifier")
local registry = native.internal("library/registry")
local settings = native.internal("site/settings")
local text = native.internal("front/text")
local tree = native.internal("source/tree")
local values = native.internal("source/values")

local NIL, at = values.NIL, Evaluation.at

local modules = {}

--- By their text, because `check` reads several script folders.
---@type table<string, source.Node?>
local trees = {}

--- A setting as a value. Its texts, numbers and tables know its name.
---@param value any
---@param name string
---@return source.Value
local function of_setting(value, name)
  if type(value) == "string" then
    local is_secret = classifier.is_secret_field(name:match("[^.]*$"), value)
    return "\3" .. name .. "\4" .. (is_secret and "***" or values.of(value))
  end
  if type(value) == "number" then return { kind = "number", value = value, setting = name } end
  if type(value) ~= "table" then return values.named(values.of(value), name) end
  local fields = {}
  for key, field in pairs(value) do
    fields[key] = of_setting(field, type(key) == "string" and name .. "." .. key or name)
  end
  return { kind = "table", fields = fields, region = 0, setting = name }
end

--- The names that a name with an unknown key may mean, such as "commands.after_start." .. component.
---@param library library.Library
---@param name source.Value
---@return source.Value
local function settings_like(library, name)
  local before, after = (type(name) == "string" and values.pattern(name) or ""):match("^([^*]+)%.%*([^*]*)$")
  local section = library.sections[library.name]
  local holder = before and section and of_setting(settings.values(section), "")
  for key in (before or ""):gmatch("[^.]+") do holder = holder and values.index(holder, key) end
  if values.kind(holder) ~= "table" or not next(holder.fields) then return name end
  return values.any_of(text.map(values.keys(holder), function(key)
    local has_field = after == "" or values.index(holder.fields[key], after:sub(2)) ~= NIL
    return has_field and before .. "." .. key .. after
  end))
end

--- Library:command and Library:shell_command.
---@param library library.Library
---@param name string  the function of library/commands.lua
---@return source.Value
local function command_method(library, name)
  local function named_only(setting)
    return values.text(values.unknown("the setting " .. values.shown(values.text(setting))))
  end
  local function filled(setting, given)
    local placeholders = {}
    for key, value in pairs(values.kind(given) == "table" and given.fields or {}) do
      local is_list = values.kind(value) == "table" and not value.extra
      placeholders[key] = is_list and text.map(value.fields, values.text) or value ~= NIL and values.text(value) or nil
    end
    local ok, command = native.pcall(native.internal("library/commands")[name], library, values.constant(setting),
      placeholders)
    if not ok then return nil end
    local path = library.name .. "." .. values.constant(setting)
    local mark = "\3" .. path .. "\4"
    if type(command) == "string" then return mark .. command end
    return { kind = "table", region = math.huge, setting = path,
      fields = text.map(command, function(word) return mark .. word end) }
  end
  return { kind = "native", name = name, run = function(self, arguments)
    if not self.wants_commands then return nil end
    local names = settings_like(library, at(arguments, 2))
    local found = values.map(names, function(setting)
      local command = filled(setting, at(arguments, 3))
      -- A name that is put together from choices has combinations that no run makes.
      if not command and values.constant(setting) then return nil end
      command = command or named_only(setting)
      if values.kind(command) == "table" then command.region = self.context.region end
      if self.commands and command.setting and not command.fields[1] then
        self.commands.empty_settings = text.append(self.commands.empty_settings or {}, { command.setting })
      end
      return command
    end)
    return { found == NIL and named_only(names) or found }
  end }
end

--- The value of a library.lua or of a settings file; nil: the module is neither. Before a run, this loads nothing that
--- the run has not loaded, because that would become a file of the run.
---@param self site.StepReader
---@param name string
---@return source.Value?
local function of_library(self, name)
  local library = (self.wants_commands and registry.find or registry.locate)(name:match("^[^.]*"))
  if not library or not library.definition then return nil end
  local is_manifest = name == library.name .. ".library"
  local section = is_manifest and library.sections[library.name] or not is_manifest and registry.section_of(name)
  local value
  if section and (self.wants_commands or not section.module or native.globals.package.loaded[section.module]) then
    value, self.settings_in_use[section.name] = of_setting(settings.values(section), section.name), section
  end
  if not is_manifest then return value end
  return { kind = "table", region = 0, extra = {}, has_any_key = true, fields = { settings = value,
    command = command_method(library, "filled"), shell_command = command_method(library, "shell_line") } }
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
  local context, depth, step, is_later, exit = self.context, self.skim_depth, self.commands, self.is_later, self.exit
  self.context, self.skim_depth, self.commands, self.is_later, self.exit = self.root, nil, nil, nil, nil
  local value = at(self:run_function({ node = node, is_file = true }, self.UNKNOWN, { node = node }), 1)
  self.context, self.skim_depth, self.commands, self.is_later, self.exit = context, depth, step, is_later, exit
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
  return module.script and modules.run(self, module.script) or values.unknown(name)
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
    return module == nil and values.unknown(name) or module
  end) }
end

return modules
