-- Reads the steps of a procedure from its source, in the order in which they run, for its runbook.
local native = ...

local Evaluation = native.internal("source/statements")
local classifier = native.internal("secrets/classifier")
local lua = native.internal("source/natives")
local methods = native.internal("site/steps/methods")
local modules = native.internal("site/steps/modules")
local names = native.internal("names")
local reach = native.internal("site/steps/reach")
local text = native.internal("front/text")
local tree = native.internal("source/tree")
local values = native.internal("source/values")

local NIL, UNKNOWN = values.NIL, Evaluation.UNKNOWN

--- A line of the runbook.
---@class site.Step
---@field kind string  such as "step", "check" or "manual task"; "gap": the source does not show what happens here;
---  "procedure": a call that is not followed
---@field names string[]  one of them is its name
---@field keys string[]  the patterns that a key of a hook has to match; none: it takes no hooks
---@field position string
---@field context source.Context
---@field text string?  what a person is told
---@field run site.Command[]?
---@field undo site.Command[]?  nil: it has none
---@field has_undo boolean?
---@field is_of_block boolean?
---@field undo_takes_value boolean?  its own undo needs its value
---@field rollback_needs_value boolean?  the undo of another step needs it

---@alias site.MatchedHooks { key: string, hooks: table<string, any>, is_certain: boolean, is_boundary: boolean }

---@class site.StepReader: source.Evaluation
---@field steps site.Step[]
---@field sections string[]  their patterns
---@field wants_commands boolean  for a runbook; otherwise it finds only the names
---@field commands { [integer]: site.Command, empty_settings: string[]? }?  of the function of a step that it is reading
---@field step_limit integer
---@field site table?  the result of site.lua, if its hooks are to be shown
---@field hook_keys table<string, boolean>  whether each key of its hooks may match
---@field procedures table<string, true?>  those that it is reading
---@field definition source.Value
---@field root source.Context
---@field modules table<string, source.Value?>
---@field files table<string, string>  the texts that it has read
---@field copies table<string, string?>  the site's files among them, by module
---@field settings_in_use table<string, library.Section>
---@field is_fruitless table<source.Node, boolean?>  false: it has shown a command
---@field functions_by_field table<string, source.Value[]?>  by the names of the fields that they were stored in
---@field own_modules string[]
---@field cleanups site.Step[]  of the innermost group
local Reader = setmetatable({ is_secret = classifier.is_secret_field, is_lazy = modules.is_lazy },
  { __index = Evaluation })
Reader.__index = Reader

local CONTEXT = { kind = "native", name = "Context" }
local CALLBACK_DEPTH = 2
--- In blocks. After that, the calls of a step's function are followed only briefly.
local STEP_EFFORT = 1500
--- A function that has cost this much and has shown no command is followed only briefly from then on.
local WASTED_EFFORT = 300

Reader.natives = setmetatable({ require = modules.require }, { __index = function(_, name)
  return methods[name] or lua.natives[name]
end })

--- Adds a line, unless this code is only skimmed, or is inside a step.
---@param kind string
---@param name source.Value
---@param call source.Call
---@return site.Step
function Reader:add(kind, name, call)
  local step = { kind = kind, keys = {}, position = tree.position(call.node), context = self.context }
  step.names = text.map(values.alternatives(values.operand(name)), values.text)
  if not self.skim_depth and not self.commands and not self.exit then table.insert(self.steps, step) end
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

---@param object source.Value
---@param key source.Value
---@param value source.Value
function Reader:store(object, key, value)
  if type(key) == "string" and values.kind(value) == "function" then
    self.functions_by_field[key] = self.functions_by_field[key] or {}
    table.insert(self.functions_by_field[key], value)
  end
  Evaluation.store(self, object, key, value)
end

---@param arguments source.Values
---@return boolean
local function has_function(arguments)
  return text.any(arguments, function(one) return values.kind(one) == "function" end)
end

--- Whether a function may make steps, or send the commands of a step. Others are followed only for their results.
---@param fn source.Value
---@param arguments source.Values
---@return boolean
function Reader:matters(fn, arguments)
  local node = fn.node
  if fn.is_file then return true end
  node.source = node.source or node.file.text:sub(node.at, node.last)
  if self.commands then
    return self.effort < self.step_limit
      and (has_function(arguments) or not self.is_fruitless[node] and reach.may_send(self, fn))
  end
  return node.source:find("ctx", 1, true) ~= nil or self.may_make_steps(arguments)
    or not self.limit and has_function(arguments) or reach.has_context(self, fn)
end

---@param fn source.Value
---@param arguments source.Values
---@param call source.Call
---@return source.Values
function Reader:run_function(fn, arguments, call)
  local found, effort = self.commands, self.effort
  local count = found and #found or 0
  local results = Evaluation.run_function(self, fn, arguments, call)
  if not found or self.skim_depth then return results end
  for index = count + 1, #found do
    if not found[index].is_unread then self.is_fruitless[fn.node] = false end
  end
  if self.is_fruitless[fn.node] == nil and self.effort - effort > WASTED_EFFORT then
    self.is_fruitless[fn.node] = true
  end
  return results
end

---@param reason string
---@param arguments source.Values
---@param call source.Call
---@param matters boolean?
---@param fn source.Value?  if its source is known
function Reader:not_followed(reason, arguments, call, matters, fn)
  if self.skim_depth then return end
  if self.commands and fn and not has_function(arguments) and not reach.may_send(self, fn) then return end
  local name = tree.source(call.node.callee or call.node) .. (call.node.method and ":" .. call.node.method or "")
  if self.commands then
    table.insert(self.commands, { text = name .. "()", settings = {}, position = tree.position(call.node),
      context = self.context, is_unread = true })
  elseif matters or self.may_make_steps(arguments) then
    self:add("gap", ("the steps of %s(), because %s"):format(name, reason), call)
  end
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
  if self.commands and not self.skim_depth then
    local found = native.internal("site/steps/commands").of_call(callee, arguments, call, self.context)
    text.append(self.commands, found)
    -- An empty setting has no word in the command that it would change.
    if found[1] and not found[1].is_unread then
      text.append(found[1].settings, self.commands.empty_settings or {})
      self.commands.empty_settings = nil
    end
  elseif not is_native and not self.commands then
    -- A function without arguments may have the context from the function around it.
    local given = not method and not arguments[1] and self.context ~= self.root and { CONTEXT } or arguments
    self:not_followed("the source does not show which function that is", given, call)
  end
  for index, fn in ipairs(arguments) do
    if values.kind(fn) == "function" then
      self:within({ label = node.callee and "inside " .. (node.method or tree.source(node.callee)), is_loop = true },
        self.apply, self, fn, method == "spawn" and lua.from(arguments, index + 1) or UNKNOWN, { node = node })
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

--- The commands that a function of a step sends.
---@param fn source.Value
---@param call source.Call
---@param is_later boolean?  an undo or a clean-up
---@param arguments source.Values?
---@return site.Command[]?  nil: it is no function
function Reader:commands_of(fn, call, is_later, arguments)
  if values.truth(fn) == false then return nil end
  if self.skim_depth or self.commands or not self.wants_commands then
    self:skim_function(fn, call)
    return {}
  end
  local found = {}
  self.commands, self.is_later, self.step_limit = found, is_later, self.effort + STEP_EFFORT
  self:within({ is_uncertain = true, is_step = true }, function()
    self:enter { label = values.truth(fn) == nil and "in some cases" or nil, is_uncertain = values.truth(fn) == nil }
    self:apply(fn, arguments or UNKNOWN, { node = call.node })
  end)
  self.commands, self.is_later = nil, nil
  return found
end

--- The hooks of site.lua that may apply here to a step with these patterns, in their order.
---@param patterns string[]
---@param place "boundary"|"section"|nil  only their own keys match these; a boundary only for its own procedure
---@return site.MatchedHooks[]
function Reader:hooks_for(patterns, place)
  local found, entries, context = {}, {}, self.site and not self.skim_depth and not self.commands and self.context
  while context and not context.is_hook do
    for _, entry in ipairs(context.procedure and native.internal("site/hook_entries")(self.site.steps,
      context.procedure)
      or {}) do
      table.insert(entries, 1, entry)
    end
    context = not (place == "boundary" and context.procedure) and context.parent
  end
  for _, entry in ipairs(text.unique(entries)) do
    local written = values.index(values.index(modules.load(self, "site") or NIL, "steps"), entry)
    for _, key in ipairs(names.sorted(self.site.steps[entry])) do
      local is_certain = text.any(patterns, function(pattern) return names.matches(key, pattern) end)
      local given, own = self.site.steps[entry][key], values.index(written, key)
      local is_meant = (type(given) == "function") == (place == "boundary") and (place ~= "section"
        or key:find("^section "))
      local may_match = is_meant and text.any(patterns, function(pattern) return names.overlap(key, pattern) end)
      self.hook_keys[key] = self.hook_keys[key] or may_match or false
      if may_match then
        local hooks = place == "boundary" and { before = own } or {}
        for kind in pairs(place == "boundary" and {} or given) do hooks[kind] = values.index(own, kind) end
        found[#found + 1] = { key = key, hooks = hooks, is_certain = is_certain, is_boundary = place == "boundary" }
      end
    end
  end
  return found
end

--- Follows `body` with the hooks `before`, `replace` and `after` around it.
---@param hooks site.MatchedHooks[]
---@param call source.Call
---@param body fun(): source.Values?
---@return source.Values?
function Reader:hooked(hooks, call, body)
  local function run(hook, kind, third)
    local label = ('site.lua: %s"%s"%s'):format(hook.is_boundary and "" or "`" .. kind .. "` of ", hook.key,
      hook.is_certain and "" or ", if the name matches")
    local count, fn = #self.steps, hook.hooks[kind]
    self:within({ label = label, is_hook = true, is_uncertain = true }, function()
      self:apply(fn, { CONTEXT, values.unknown("step"), third or values.unknown() }, { node = call.node })
      if #self.steps == count then
        self:add("hook", "has no steps", { node = type(fn) == "table" and fn.node or call.node })
      end
    end)
  end
  local function replaced(index)
    local hook = hooks[index]
    if not hook then return body() end
    if not hook.hooks.replace then return replaced(index + 1) end
    run(hook, "replace", { kind = "native", name = "original", run = function() return replaced(index + 1) end })
    if hook.is_certain then return nil end
    return (self:within({ label = ('unless the name matches "%s"'):format(hook.key), is_uncertain = true }, replaced,
      index + 1))
  end
  for _, hook in ipairs(hooks) do
    if hook.hooks.before then run(hook, "before") end
  end
  local results = replaced(1)
  for _, hook in ipairs(hooks) do
    if hook.hooks.after then run(hook, "after") end
  end
  return results
end

--- Follows `body`, and then the clean-ups that it has registered.
---@param context source.Context
---@param body function
---@param ... any
---@return source.Values
function Reader:group(context, body, ...)
  local outer = self.cleanups
  self.cleanups = {}
  local results = self:within(context, body, ...)
  for index = #self.cleanups, 1, -1 do table.insert(self.steps, self.cleanups[index]) end
  self.cleanups = outer
  return results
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
      value = { kind = "unknown", name = key, parameter = self.regions .. " " .. name .. " " .. key }
    end
    parameters.fields[key] = value
  end
  -- A helper that both procedures use does not call itself.
  local active = self.active
  self.procedures[name], self.active = true, {}
  local context = { procedure = name, label = given and "procedure " .. name }
  return self:group(context, function()
    local function boundary(key) self:hooked(self:hooks_for({ key }, "boundary"), call, function() end) end
    boundary "begin"
    local results = self:apply(values.index(definition, "run"), { CONTEXT, parameters }, { node = call.node })
    boundary "end"
    self.procedures[name], self.active = nil, active
    return results
  end)
end

--- Raises if the procedure or one of its modules has a syntax error.
---@param procedure string  a module name or an absolute path
---@param site table?  the result of site.lua: for a runbook, with commands and hooks
---@return site.StepReader
return function(procedure, site)
  local root = { region = 0, loop = 0 }
  local self = setmetatable({ steps = {}, sections = {}, hook_keys = {}, cleanups = {}, wants_commands = site ~= nil,
    site = site and site.steps and site,
    root = root, context = root, regions = 0, exits = {}, active = {}, effort = 0,
    stray_fields = {}, modules = {}, files = {},
    copies = {}, procedures = {}, settings_in_use = {}, functions_by_field = {}, is_fruitless = {},
    own_modules = native.own_modules() }, Reader)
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
