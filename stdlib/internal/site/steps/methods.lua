-- The steps that the methods of `ctx` and the ready steps make, by their names in source/values.lua.
local native = ...

local Evaluation = native.internal("source/evaluation")
local lua = native.internal("source/natives")
local modules = native.internal("site/steps/modules")
local names = native.internal("names")
local text = native.internal("front/text")
local tree = native.internal("source/tree")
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
---@return string[]
local function patterns_of(value) return text.map(values.alternatives(values.operand(value)), values.pattern) end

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
      local pattern = values.pattern(one)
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
---@return site.Step
local function add_step(self, kind, name, options, call, keys)
  for _, field in ipairs { "done", "verify" } do self:skim_function(option(options, field), call) end
  local step = self:add(kind, name, call)
  step.keys = text.unique(declared_keys(keys or patterns_of(values.any_of { name, option(options, "key") }), options))
  if kind ~= "step" and kind ~= "handler" then return step end
  local run, undo = option(options, "run"), option(options, "undo")
  if values.kind(run) == "function" and not run.node.body[1] and values.truth(undo) == false then
    step.kind = "check"
  end
  step.has_undo = values.truth(undo) ~= false
  step.rollback_needs_value = text.find(values.alternatives(option(options, "rollback_needs_value")), true)
  step.undo_takes_value = text.any(values.only(undo, "function"), function(fn)
    return (fn.node.parameters[1] or "_") ~= "_"
  end)
  self:skim_function(run, call)
  self:skim_function(undo, call)
  return step
end

methods["Context.step"] = function(self, arguments, call)
  add_step(self, "step", at(arguments, 2), at(arguments, 3), call)
end

methods["Context.batches"] = methods["Context.step"]

methods["Context.wait"] = function(self, arguments, call)
  self:skim_function(at(arguments, 3), call)
  add_step(self, "check", at(arguments, 2), at(arguments, 4), call)
end

methods["Context.handler"] = function(self, arguments, call)
  body(self, arguments, call)
  self:within({ is_uncertain = true }, add_step, self, "handler", at(arguments, 2), at(arguments, 3), call)
end

methods["Context.manual"] = function(self, arguments, call)
  add_step(self, "manual task", at(arguments, 2), at(arguments, 3), call)
end

methods["Context.during"] = function(self, arguments, call)
  self:add("state", at(arguments, 2), call)
  self:skim_function(option(at(arguments, 3), "enter"), call)
  local results = body(self, arguments, call)
  self:skim_function(option(at(arguments, 3), "leave"), call)
  return results
end

methods["Context.cleanup"] = function(self, arguments, call)
  self:add("clean-up", at(arguments, 2), call)
  self:skim_function(at(arguments, 3), call)
end

methods["Context.require"] = function(self, arguments, call)
  self:skim_function(at(arguments, 3), call)
  add_step(self, "precondition", at(arguments, 2), at(arguments, 4), call)
end

for _, method in ipairs { "confirm", "choose", "input" } do
  methods["Context." .. method] = function(self, arguments, call) self:add("question", at(arguments, 2), call) end
end

methods["Context.point_of_no_return"] = function(self, arguments, call)
  self:add("point of no return", at(arguments, 2), call)
end

methods["Context.offer_rollback_if"] = function() end

methods["Context.fail"], methods["Context.refuse"] = lua.natives.error, lua.natives.error

--- A fact is unknown, unless it only records a setting, or builds a text.
methods["Context.fact"] = function(self, arguments, call)
  local value = at(self:skim_function(at(arguments, 3), call), 1)
  return (type(value) == "string" or values.kind(value) == "table" and value.setting) and { value } or nil
end

methods["Context.try"] = function(self, arguments, call) return lua.caught(self, at(arguments, 3), {}, call) end

methods["Context.guard"] = function(self, arguments, call) return body(self, arguments, call, 4) end

methods["Context.group"] = function(self, arguments, call) return body(self, arguments, call, 3) end

methods["Context.section"] = function(self, arguments, call)
  local ids, options = patterns_of(at(arguments, 2)), arguments[4] and arguments[3] or NIL
  local function described(name)
    local value = option(options, name)
    return values.truth(value) ~= false and table.concat(patterns_of(value), " or ") or nil
  end
  for _, id in ipairs(ids) do
    table.insert(self.sections, "section " .. id)
    if not self.skim_depth then
      table.insert(self.manual_sections,
        { id = id, title = described "title", deviation = described "deviation", position = tree.position(call.node) })
    end
  end
  return (self:within({ section = table.concat(ids, " or ") }, body, self, arguments, call))
end

---@param first integer  the position of the list among the arguments
---@return site.Method
local function loop_method(first)
  return function(self, arguments, call)
    local list, fn = at(arguments, first), at(arguments, #arguments)
    if Evaluation.length(list) == 0 and list.region >= self.context.loop then return nil end
    self:loop(function() self:apply(fn, { values.element(list), unknown() }, { node = call.node }) end)
  end
end

methods["Context.each"], methods["Context.rolling"] = loop_method(2), loop_method(2)
methods["ops.each"] = loop_method(1)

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
  for _, name in ipairs(self.skim_depth and {} or patterns_of(at(arguments, 2))) do
    local found = procedures_like(name)
    text.append(called, found[1] and found or { name })
  end
  local function add_call(name)
    local definition = not name:find("*", 1, true) and modules.load(self, name) or NIL
    local run = option(definition, "run")
    if values.kind(run) ~= "function" then
      self:add("gap", "the steps of the procedure " .. name, call)
    elseif called[2] or self.procedures[name] then
      self:add("procedure", name, call)
    else
      return self:procedure(name, definition, arguments[3] or self:new_table(), call)
    end
  end
  if not called[2] then return called[1] and add_call(called[1]) end
  self:within({ is_uncertain = true }, function()
    for _, name in ipairs(called) do add_call(name) end
  end)
end

--- Adds a ready step. Its name in a run continues with details and the target.
---@param self site.StepReader
---@param kind string
---@param subject source.Value?
---@param arguments source.Values
---@param call source.Call
local function add_ready(self, kind, subject, arguments, call)
  local last = at(arguments, #arguments)
  local given = values.kind(last) == "table" and index(last, "name") or NIL
  local default = subject ~= nil and kind .. " " .. values.text(subject) or kind
  local name = values.map(given, function(one) return values.truth(one) == false and default or one end)
  local keys = {}
  for _, one in ipairs(values.alternatives(name)) do
    local pattern = values.pattern(values.text(one) .. (one == default and "*" or ""))
    text.append(keys, one == default and { pattern, values.pattern(kind) } or { pattern })
  end
  add_step(self, "ready step", name, NIL, call, keys).has_undo = kind ~= "rebooted"
end

--- The argument that names the subject of a ready step, after the target.
local SUBJECTS = { file = 1, copy = 2, tree = 2, template = 2, directory = 1, link = 1, absent = 1, line = 1, block = 1,
  setting = 1, archive = 2, download = 2, user = 1, group = 1, service = 1, sysctl = 1, package = false,
    rebooted = false }

for kind, position in pairs(SUBJECTS) do
  methods["Ensure." .. kind] = function(self, arguments, call)
    add_ready(self, kind, position and at(arguments, position + 1) or nil, arguments, call)
  end
end

for _, kind in ipairs { "container", "manifests" } do
  methods["ops.ensure." .. kind] = function(self, arguments, call)
    add_ready(self, kind, at(arguments, 3), arguments, call)
  end
end

methods["Ensure.stopped"] = function(self, arguments, call)
  local service, given = values.text(at(arguments, 2)), arguments[4] and option(arguments[3], "name") or NIL
  local name = given ~= NIL and given or service .. " stopped" .. values.text(unknown())
  return methods["Context.during"](self, { NIL, name, NIL, at(arguments, #arguments) }, call)
end

methods["ops.ensure.on"] = function() return { native_value "Ensure" } end

methods["ops.ensure.define"] = function(_, definition)
  return { native_value("ready step", function(self, arguments, call)
    local kind = values.text(index(at(definition, 1), "kind"))
    local given = { is_open = arguments.is_open, unpack(arguments) }
    given[5] = given[5] or NIL
    add_ready(self, kind, at(arguments, 3), given, call)
  end) }
end

methods["ops.doctor.declare"] = function() return { native_value "Assumptions" } end

methods["Assumptions.require"] = function(self, _, call)
  add_step(self, "precondition", "the site is as the library assumes", NIL, call)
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
