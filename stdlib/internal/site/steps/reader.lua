-- Finds the names of a procedure's steps and sections in its source, for the keys of hooks and for its runbook.
local native = ...

local Evaluation = native.internal("source/statements")
local classifier = native.internal("secrets/classifier")
local has_context = native.internal("site/steps/has_context")
local lua = native.internal("source/natives")
local methods = native.internal("site/steps/methods")
local modules = native.internal("site/steps/modules")
local text = native.internal("front/text")
local tree = native.internal("source/tree")
local values = native.internal("source/values")

local NIL, UNKNOWN = values.NIL, Evaluation.UNKNOWN

---@class site.Step
---@field kind string  such as "step", "check" or "manual task"; "gap": the source does not show what happens here;
---  "procedure": a call that is not followed
---@field names string[]  patterns, one of which matches its name
---@field keys string[]  the patterns that a key of a hook has to match; none: it takes no hooks
---@field position string
---@field context source.Context
---@field has_undo boolean?
---@field undo_takes_value boolean?  its own undo needs its value
---@field rollback_needs_value boolean?  the undo of another step needs it

---@alias site.ManualSection { id: string, title: string?, deviation: string?, position: string }

---@class site.StepReader: source.Evaluation
---@field steps site.Step[]
---@field sections string[]  their patterns
---@field manual_sections site.ManualSection[]
---@field loads_settings boolean?  also those that this process has not loaded
---@field procedures table<string, true?>  those that it is reading
---@field definition source.Value
---@field root source.Context
---@field modules table<string, source.Value?>
---@field files table<string, string>  the texts that it has read
---@field copies table<string, string?>  the site's files among them, by module
---@field settings_in_use table<string, library.Section>
---@field own_modules string[]
local Reader = setmetatable({ is_secret = classifier.is_secret_field, is_lazy = modules.is_lazy },
  { __index = Evaluation })
Reader.__index = Reader

local CONTEXT = { kind = "native", name = "Context" }
local CALLBACK_DEPTH = 2

Reader.natives = setmetatable({ require = modules.require }, { __index = function(_, name)
  return methods[name] or lua.natives[name]
end })

--- Adds a step, unless this code is only skimmed.
---@param kind string
---@param name source.Value
---@param call source.Call
---@return site.Step
function Reader:add(kind, name, call)
  local step = { kind = kind, keys = {}, position = tree.position(call.node), context = self.context }
  step.names = text.map(values.alternatives(values.operand(name)), values.pattern)
  if not self.skim_depth and not self.exit then table.insert(self.steps, step) end
  return step
end

---@param arguments source.Values
---@return boolean
function Reader.may_make_steps(arguments)
  return text.any(arguments, function(argument)
    if values.kind(argument) == "table" then argument = argument.fields.ctx or NIL end
    return text.any(values.only(argument, "native"), function(one) return one.name == "Context"
      or one.name == "Ensure" end)
  end)
end

---@param arguments source.Values
---@return boolean
local function has_function(arguments)
  return text.any(arguments, function(one) return values.kind(one) == "function" end)
end

--- Whether a function may make steps. Others are followed only for their results.
---@param fn source.Value
---@param arguments source.Values
---@return boolean
function Reader:matters(fn, arguments)
  local node = fn.node
  if fn.is_file then return true end
  node.source = node.source or node.file.text:sub(node.at, node.last)
  return node.source:find("ctx", 1, true) ~= nil or self.may_make_steps(arguments)
    or not self.limit and has_function(arguments) or has_context(self, fn)
end

---@param reason string
---@param arguments source.Values
---@param call source.Call
---@param matters boolean?
function Reader:not_followed(reason, arguments, call, matters)
  if self.skim_depth or not (matters or self.may_make_steps(arguments)) then return end
  self:add("gap", "the steps of a call, because " .. reason, call)
end

--- A call of a function whose source is not known. It may call the functions that it gets.
---@param callee source.Value
---@param arguments source.Values
---@param call source.Call
---@return source.Values?
function Reader:call_unknown(callee, arguments, call)
  local node, is_native = call.node, values.kind(callee) == "native"
  local method = call.has_arguments and not is_native and node.method
  -- By convention, the context has this name.
  if method and tree.source(node.callee):find("%f[%w_]ctx$") and methods["Context." .. method] then
    return methods["Context." .. method](self, arguments, call)
  end
  if not is_native then
    -- A function without arguments may have the context from the function around it.
    local given = not method and not arguments[1] and self.context ~= self.root and { CONTEXT } or arguments
    self:not_followed("the source does not show which function that is", given, call)
  end
  for index, fn in ipairs(arguments) do
    if values.kind(fn) == "function" then
      self:within({ is_loop = true }, self.apply, self, fn,
        method == "spawn" and lua.from(arguments, index + 1) or UNKNOWN, { node = node })
    end
  end
end

--- Notes what a function that holds no steps may change, such as that of a fact.
---@param fn source.Value
---@param call source.Call
---@return source.Values
function Reader:skim_function(fn, call)
  if not values.only(fn, "function")[1] then return UNKNOWN end
  return self:skim(CALLBACK_DEPTH, function() return self:apply(fn, UNKNOWN, { node = call.node }) end)
end

--- Follows the `run` of a procedure.
---@param name string
---@param definition source.Value
---@param given source.Value?  the parameters of ctx:call
---@param call source.Call
---@return source.Values
function Reader:procedure(name, definition, given, call)
  local declared, parameters = values.index(definition, "params"), self:new_table()
  local is_known = values.kind(declared) == "table" and not declared.extra
  parameters.extra, parameters.has_any_key = not is_known and {} or nil, not is_known
  for _, key in ipairs(is_known and values.keys(declared) or {}) do
    local value = given and values.index(given, key)
    local default = values.index(declared.fields[key], "default")
    -- opshost converts a duration or a size, so other values than these may change.
    local is_kept = value == NIL and (default == NIL or type(default) == "boolean") or type(value) == "boolean"
      or type(value) == "string" and values.index(declared.fields[key], "choices") ~= NIL
    if value == NIL then value = default end
    if not is_kept then
      value = { kind = "unknown", parameter = self.regions .. " " .. name .. " " .. key }
    end
    parameters.fields[key] = value
  end
  -- A helper that both procedures use does not call itself.
  local active = self.active
  self.procedures[name], self.active = true, {}
  local results = self:within({}, self.apply, self, values.index(definition, "run"), { CONTEXT, parameters },
    { node = call.node })
  self.procedures[name], self.active = nil, active
  return results
end

--- Raises if the procedure or one of its modules has a syntax error.
---@param procedure string  a module name or an absolute path
---@param loads_settings boolean?
---@return site.StepReader
return function(procedure, loads_settings)
  local root = { region = 0, loop = 0 }
  local self = setmetatable({ steps = {}, sections = {}, manual_sections = {}, loads_settings = loads_settings,
    root = root, context = root, regions = 0, exits = {}, active = {}, effort = 0, stray_fields = {}, modules = {},
    files = {}, copies = {}, procedures = {}, settings_in_use = {}, own_modules = native.own_modules() }, Reader)
  self.globals = self:new_table()
  self.globals.meta = self:new_table { __index = values.unknown() }
  for name in pairs(native.globals) do self.globals.fields[name] = { kind = "native", name = name } end
  local script = procedure:find("^/") and { text = native.text_if_exists(procedure) or "", file = procedure }
  self.definition = script and modules.run(self, script) or not script and modules.load(self, procedure) or NIL
  local call = { node = { file = { name = procedure, text = "" }, at = 1, last = 0 } }
  if values.only(values.index(self.definition, "run"), "function")[1] then
    self:procedure(procedure, self.definition, nil, call)
  else
    self:add("gap", "all steps, because the source does not show the function `run`", call)
  end
  return self
end
