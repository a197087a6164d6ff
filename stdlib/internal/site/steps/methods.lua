-- What the methods of `ctx` and the ready steps add to a runbook, by their names in source/values.lua.
local native = ...

local Evaluation = native.internal("source/evaluation")
local lua = native.internal("source/natives")
local modules = native.internal("site/steps/modules")
local names = native.internal("names")
local text = native.internal("front/text")
local values = native.internal("source/values")

local NIL, at, index, unknown = values.NIL, Evaluation.at, values.index, values.unknown

---@alias site.Method fun(self: site.StepReader, arguments: source.Values, call: source.Call): source.Values?

---@type table<string, site.Method?>
local methods = {}

---@param name string
---@param run site.Method?
---@return source.Value
local function native_value(name, run) return { kind = "native", name = name, run = run } end

---@param value source.Value
---@return string
local function shown(value)
  return table.concat(text.map(values.alternatives(values.operand(value)), function(one)
    return values.shown(values.text(one))
  end), " or ")
end

--- A field of options that may be missing, or may be a function alone.
---@param options source.Value
---@param name string
---@return source.Value
local function option(options, name)
  return values.map(options, function(one)
    if values.kind(one) == "function" then return name == "run" and one or NIL end
    if one == NIL then return NIL end
    return index(one, name)
  end)
end

--- The body of a block, which is its last argument.
---@param self site.StepReader
---@param arguments source.Values
---@param call source.Call
---@param position integer?
---@return source.Values
local function body(self, arguments, call, position)
  return self:apply(at(arguments, position or #arguments), { unknown() }, { node = call.node })
end

--- Replaces the patterns of computed names by those of the option `hook_names` that they match.
---@param keys string[]
---@param options source.Value
---@return string[]
local function declared_keys(keys, options)
  local listed, found = option(options, "hook_names"), {}
  local is_known = values.kind(listed) == "table" and not listed.extra
  for _, key in ipairs(keys) do
    local declared = text.map(is_known and listed.fields or {}, function(one)
      local pattern = values.pattern(values.text(one))
      return names.matches(key, pattern) and pattern
    end)
    text.append(found, declared[1] and declared or { key })
  end
  return found
end

--- Adds a step that takes hooks.
---@param self site.StepReader
---@param kind string
---@param name source.Value
---@param options source.Value
---@param call source.Call
---@param keys string[]?  default: its names and its option `key`
---@param complete fun(step: site.Step)?
local function add_step(self, kind, name, options, call, keys, complete)
  for _, field in ipairs { "done", "verify" } do self:skim_function(option(options, field), call) end
  local about = { keys = keys or {} }
  for _, one in ipairs(keys and {} or values.alternatives(values.operand(values.any_of { name, option(options,
    "key") }))) do
    table.insert(about.keys, values.pattern(values.text(one)))
  end
  about.keys = declared_keys(about.keys, options)
  local hooks = self:hooks_for(about.keys)
  self:hooked(hooks, call, function()
    local step, undo = self:add(kind, name, call), option(options, "undo")
    step.keys = text.unique(about.keys)
    step.rollback_needs_value = text.find(values.alternatives(option(options, "rollback_needs_value")), true)
    if complete then return complete(step) end
    local run = option(options, "run")
    if values.kind(run) == "function" and not run.node.body[1] and values.truth(undo) == false then
      step.kind = "check"
    end
    step.has_undo = values.truth(undo) ~= false
    step.undo_takes_value = text.any(values.only(undo, "function"), function(fn)
      return (fn.node.parameters[1] or "_") ~= "_"
    end)
    for _, part in ipairs { { "run", run }, { "undo", undo } } do
      step[part[1]] = self:commands_of(part[2], call, part[1] == "undo")
      for _, hook in ipairs(text.map(hooks, function(one) return one.hooks[part[1]] and one end)) do
        local own = self:commands_of(hook.hooks[part[1]], call, true, { native_value "Context", is_open = true }) or {}
        step[part[1]] = hook.is_certain and own or text.append(step[part[1]] or {}, own)
        step.text = text.join(" ", step.text, ('site.lua replaces its `%s`%s.'):format(part[1],
          hook.is_certain and "" or (' by the last commands, if the name matches "%s"'):format(hook.key)))
      end
    end
    if kind == "handler" and not step.undo and option(options, "repeatable") ~= false then step.undo = step.run end
  end)
end

--- Inside a step, only what a person does is a command.
---@param self site.StepReader
---@param line string
---@param call source.Call
local function add_command(self, line, call)
  if self.skim_depth then return end
  table.insert(self.commands, native.internal("site/steps/commands").new(line, call.node, self.context))
end

methods["Context.step"] = function(self, arguments, call)
  add_step(self, "step", at(arguments, 2), at(arguments, 3), call)
end

methods["Context.batches"] = methods["Context.step"]

methods["Context.wait"] = function(self, arguments, call)
  self:skim_function(at(arguments, 3), call)
  add_step(self, "check", at(arguments, 2), at(arguments, 4), call, nil, function() end)
end

methods["Context.handler"] = function(self, arguments, call)
  body(self, arguments, call)
  self:within({ label = "if the steps before it have changed something", is_uncertain = true }, add_step, self,
    "handler",
    at(arguments, 2), at(arguments, 3), call)
end

methods["Context.manual"] = function(self, arguments, call)
  local options = at(arguments, 3)
  local hook = values.constant(option(options, "hook"))
  local replacement = hook and self.wants_commands and option(option(modules.load(self, "site") or NIL, "hooks"), hook)
  local is_replaced = replacement and values.truth(replacement) ~= false
  if self.commands and is_replaced then return self:apply(replacement, self.UNKNOWN, { node = call.node }) end
  if self.commands then return add_command(self, "by hand: " .. shown(option(options, "text")), call) end
  add_step(self, "manual task", at(arguments, 2), options, call, nil, function(step)
    local undo = option(options, "undo")
    step.text = text.join(" ", shown(option(options, "text")),
      hook and (is_replaced and "site.lua does this, in its hook %s." or "(hook %s)"):format(hook))
    step.run = is_replaced and self:commands_of(replacement, call, false, { option(options, "args") }) or nil
    step.undo = values.truth(undo) ~= false and { { text = "by hand: " .. shown(undo), settings = {} } } or nil
  end)
end

methods["Context.during"] = function(self, arguments, call)
  local function add(part)
    local fn = option(at(arguments, 3), part)
    if part == "verify" and values.truth(fn) == false then return end
    local step = self:add(part == "verify" and "check" or "step", values.map(at(arguments, 2), function(name)
      return ("%s (%s)"):format(values.text(name), part)
    end), call)
    step.run = part ~= "verify" and self:commands_of(fn, call, part == "leave") or nil
    step.is_of_block = true
  end
  local verifies_last = option(at(arguments, 3), "verify_after_leave") == true
  add "enter"
  local results = self:group({ label = "during " .. shown(at(arguments, 2)) }, body, self, arguments, call)
  add(verifies_last and "leave" or "verify")
  add(verifies_last and "verify" or "leave")
  return results
end

methods["Context.cleanup"] = function(self, arguments, call)
  local count, step = #self.steps, self:add("clean-up", at(arguments, 2), call)
  step.run = self:commands_of(at(arguments, 3), call, true)
  if #self.steps > count then table.insert(self.cleanups, table.remove(self.steps)) end
end

methods["Context.require"] = function(self, arguments, call)
  self:skim_function(at(arguments, 3), call)
  self:add("precondition", at(arguments, 2), call)
end

for _, method in ipairs { "confirm", "choose", "input" } do
  methods["Context." .. method] = function(self, arguments, call) self:add("question", at(arguments, 2), call) end
end

methods["Context.point_of_no_return"] = function(self, arguments, call)
  self:add("point of no return", at(arguments, 2), call).text = shown(at(arguments, 3))
end

methods["Context.offer_rollback_if"] = function() end

methods["Context.fail"], methods["Context.refuse"] = lua.natives.error, lua.natives.error

--- A fact is unknown, unless it only records a setting, or builds a text.
methods["Context.fact"] = function(self, arguments, call)
  local value = at(self:skim_function(at(arguments, 3), call), 1)
  return (type(value) == "string" or values.kind(value) == "table" and value.setting) and { value } or nil
end

methods["Context.try"] = function(self, arguments, call) return lua.caught(self, at(arguments, 3), {}, call) end

methods["Context.guard"] = function(self, arguments, call)
  return (self:within({ label = "guard: " .. shown(at(arguments, 2)) }, body, self, arguments, call, 4))
end

methods["Context.group"] = function(self, arguments, call)
  return self:group({ label = "group " .. shown(at(arguments, 2)) }, body, self, arguments, call, 3)
end

methods["Context.section"] = function(self, arguments, call)
  local id, deviation = at(arguments, 2), arguments[4] and option(arguments[3], "deviation") or NIL
  local keys = text.map(values.alternatives(id), function(one) return "section "
    .. values.pattern(values.text(one)) end)
  text.append(self.sections, keys)
  local context = { section = shown(id), label = "section " .. shown(id),
    deviation = values.truth(deviation) ~= false and shown(deviation) or nil }
  return (self:within(context, self.hooked, self, self:hooks_for(keys, "section"), call, function()
    local count, results = #self.steps, body(self, arguments, call)
    if #self.steps == count and context.deviation then self:add("note", "no steps", call) end
    return results
  end))
end

---@param first integer  the position of the list among the arguments
---@param manner fun(options: source.Value): string
---@return site.Method
local function loop_method(first, manner)
  return function(self, arguments, call)
    local list, fn = at(arguments, first), at(arguments, #arguments)
    if Evaluation.length(list) == 0 and list.region >= self.context.loop then return nil end
    self:loop(lua.label_of(call, first, fn) .. manner(arguments[first + 2] and arguments[first + 1] or NIL), function()
      self:group({}, self.apply, self, fn, { values.element(list), unknown() }, { node = call.node })
    end)
  end
end

---@param options source.Value
---@return string
local function in_parallel(options)
  return values.constant(option(options, "parallel")) == 1 and "" or ", in parallel"
end

methods["Context.each"], methods["ops.each"] = loop_method(2, in_parallel), loop_method(1, in_parallel)
methods["Context.rolling"] = loop_method(2, function() return ", in batches" end)

--- The procedures that a computed name may mean.
---@param pattern string
---@return string[]
local function procedures_like(pattern)
  if not pattern:find("*", 1, true) then return { pattern } end
  return text.map(pattern ~= "*" and native.script_listings(native.searched_folders(true)) or {}, function(script)
    local found = names.matches(pattern, script.name) and native.find_script(script.name)
    return found and names.kind_of(found.text) == "procedure" and script.name
  end)
end

--- Follows a procedure if the source names just one. Others are only named, because each has a runbook of its own.
methods["Context.call"] = function(self, arguments, call)
  local called = {}
  for _, name in ipairs(self.skim_depth and {} or values.alternatives(values.operand(at(arguments, 2)))) do
    local found = procedures_like(values.pattern(values.text(name)))
    text.append(called, found[1] and found or { shown(name) })
  end
  local function add_call(name)
    local definition = not name:find("<", 1, true) and modules.load(self, name) or NIL
    local run = option(definition, "run")
    if values.kind(run) ~= "function" then
      self:add("gap", "the steps of the procedure " .. name, call)
    elseif called[2] or self.procedures[name] then
      local summary = values.constant(option(definition, "summary"))
      local source = values.constant(option(definition, "source"))
      self:add("procedure", name, call).text = text.join(" ", summary, source and "(" .. source .. ")")
    else
      return self:procedure(name, definition, arguments[3] or self:new_table(), call)
    end
  end
  if not called[2] then return called[1] and add_call(called[1]) end
  self:within({ label = "one of these procedures", is_uncertain = true }, function()
    for _, name in ipairs(called) do add_call(name) end
  end)
end

--- Adds a ready step. Its name in a run continues with details and the target.
---@param self site.StepReader
---@param kind string
---@param subject source.Value?
---@param arguments source.Values
---@param call source.Call
---@param first integer  the first argument that says what it does
local function add_ready(self, kind, subject, arguments, call, first)
  local last = at(arguments, #arguments)
  local given = values.kind(last) == "table" and index(last, "name") or NIL
  local default = subject ~= nil and kind .. " " .. values.text(subject) or kind
  local name = values.map(given, function(one) return values.truth(one) == false and default or one end)
  local keys = {}
  for _, one in ipairs(values.alternatives(name)) do
    local pattern = values.pattern(values.text(one) .. (one == default and "*" or ""))
    text.append(keys, one == default and { pattern, values.pattern(kind) } or { pattern })
  end
  add_step(self, "ready step", name, NIL, call, keys, function(step)
    step.has_undo = kind ~= "rebooted"
    if not self.wants_commands then return end
    local commands = native.internal("site/steps/commands")
    step.run = { commands.new(commands.call_text("ensure " .. kind, arguments, call, first), call.node, nil) }
    step.undo = step.has_undo and { { text = "built in", settings = {} } } or nil
  end)
end

--- The argument that names the subject of a ready step, after the target.
local SUBJECTS = { file = 1, copy = 2, tree = 2, template = 2, directory = 1, link = 1, absent = 1, line = 1, block = 1,
  setting = 1, archive = 2, download = 2, user = 1, group = 1, service = 1, sysctl = 1, package = false,
    rebooted = false }

for kind, position in pairs(SUBJECTS) do
  methods["Ensure." .. kind] = function(self, arguments, call)
    add_ready(self, kind, position and at(arguments, position + 1) or nil, arguments, call, 2)
  end
end

for _, kind in ipairs { "container", "manifests" } do
  methods["ops.ensure." .. kind] = function(self, arguments, call)
    add_ready(self, kind, at(arguments, 3), arguments, call, 3)
  end
end

methods["Ensure.stopped"] = function(self, arguments, call)
  local service, given = values.text(at(arguments, 2)), arguments[4] and option(arguments[3], "name") or NIL
  local function sends(verb)
    return native_value(verb, function() add_command(self, verb .. " the service " .. service, call) end)
  end
  local state = self:new_table { enter = sends "stop", leave = sends "start", verify = true, verify_after_leave = true }
  local name = given ~= NIL and given or service .. " stopped" .. values.text(unknown(" on target"))
  return methods["Context.during"](self, { NIL, name, state, at(arguments, #arguments) }, call)
end

methods["ops.ensure.on"] = function() return { native_value "Ensure" } end

methods["ops.ensure.define"] = function(_, definition)
  return { native_value("ready step", function(self, arguments, call)
    local kind = values.text(index(at(definition, 1), "kind"))
    local given = { is_open = arguments.is_open, unpack(arguments) }
    given[5] = given[5] or NIL
    add_ready(self, kind, at(arguments, 3), given, call, 3)
  end) }
end

methods["ops.doctor.declare"] = function() return { native_value "Assumptions" } end

methods["Assumptions.require"] = function(self, _, call)
  self:add("precondition", "the site is as the library assumes", call)
end

methods["ops.procedure.define"] = function(_, arguments) return { at(arguments, 1) } end

methods["ops.library.fn"] = function(_, definition)
  local position = text.first(values.keys(index(at(definition, 1), "arguments")), function(key)
    return definition[1].fields.arguments.fields[key] == "options" and key
  end)
  return { native_value("function", function(self, arguments, call)
    -- The options that the call omits have their defaults.
    local given, options = { is_open = arguments.is_open, unpack(arguments) }, self:new_table()
    for key, value in pairs(position and (values.only(at(arguments, position), "table")[1] or options).fields or {}) do
      options.fields[key] = value
    end
    options.extra, options.has_any_key = {}, true
    for each = #given + 1, position or 0 do given[each] = NIL end
    if position then given[position] = options end
    return self:apply(index(definition[1], "run"), given, call)
  end) }
end

for _, kind in ipairs { "boolean", "choice", "duration", "host", "hosts", "integer", "number", "path", "size", "string",
  "strings" } do
  methods["ops.procedure.param." .. kind] = function(self, arguments) return { arguments[1] or self:new_table() } end
end

return methods
