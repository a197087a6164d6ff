-- Recognises the calls that change something, and writes them as an operator would type them.
local native = ...

local Declarations = native.internal("source/declarations")
local Evaluation = native.internal("source/evaluation")
local text = native.internal("front/text")
local tree = native.internal("source/tree")
local values = native.internal("source/values")

local NIL, at = values.NIL, Evaluation.at

---@class site.Command
---@field text string  with the marks of source/values.lua
---@field settings string[]  that it comes from
---@field position string  where it is written
---@field context source.Context
---@field is_unread boolean?  a call that was not followed, which may send commands

local commands = {}

--- Their first argument is a command line or a statement.
local TAKES_COMMAND = { run = true, execute = true, exec = true }
local MOST_DEPTH = 3

--- The method's name -> whether a handle of opshost changes something with it. The source rarely shows the handle.
---@type table<string, boolean?>?
local methods

---@param fn table
---@return boolean
local function changes(fn) return fn.effect == "change" or fn.effect == "destroy" end

---@param name string
---@return boolean?  nil: no handle has such a method
function commands.method_changes(name)
  if not methods then
    -- The group of ops.group is no handle.
    methods = { spawn = false }
    local declarations = Declarations.load()
    for _, module in ipairs(declarations.names) do
      for _, handle in ipairs(declarations:module(module).handles) do
        for _, method in ipairs(handle.methods) do methods[method.name] = methods[method.name] or changes(method) end
      end
    end
  end
  if methods[name] == nil and string[name] then return false end
  return methods[name]
end

---@type table<string, boolean?>
local functions = {}

---@param name string  "ops.service.restart"
---@return boolean
function commands.function_changes(name)
  if functions[name] ~= nil then return functions[name] end
  local module, field = name:match("^(.*)%.(.-)$")
  local declarations = Declarations.load { module }
  local fn = declarations.is_loaded[module or ""] and declarations:fn(module, field)
  functions[name] = fn and changes(fn) or false
  return functions[name]
end

--- The elements of a list as texts. Those that it may lack are in brackets.
---@param list source.Value
---@param write fun(value: source.Value): string
---@return string[]
local function elements(list, write)
  local parts = {}
  for _, key in ipairs(values.keys(list)) do
    if type(key) == "number" then parts[#parts + 1] = write(list.fields[key]) end
  end
  for _, extra in ipairs(list.extra and (list.extra[1] and list.extra or { { value = values.unknown() } }) or {}) do
    parts[#parts + 1] = (extra.is_certain and "%s" or extra.repeats and "[%s ...]" or "[%s]"):format(write(extra.value))
  end
  return parts
end

--- A word of a command line.
---@param value source.Value
---@return string
local function word(value)
  local operand = values.operand(value)
  if values.kind(operand) == "choice" then
    return #operand > 3 and values.text(value) or "{" .. table.concat(text.map(operand, word), "|") .. "}"
  end
  local marked = values.text(operand)
  -- Once its quotes are escaped, a password between them is no longer recognised.
  if marked:find("'", 1, true) then marked = native.internal("site/steps/masked")(marked) end
  local known = marked:gsub("[\1\3].-[\2\4]", "")
  local is_plain = not known:find("[^%w_@%%+=:,./-]") and values.shown(marked) ~= ""
  local quoted = is_plain and marked or "'" .. marked:gsub("'", [['\'']]) .. "'"
  return operand ~= value and values.truth(value) == nil and not value.name and "[" .. quoted .. "]" or quoted
end

--- A value in Lua's syntax.
---@param value source.Value
---@param name string?  stands for an object
---@param depth integer?
---@return string
local function literal(value, name, depth)
  local kind = values.kind(value)
  depth = depth or 1
  if kind == "string" then return value:find("^\1[^\2]*\2$") and value or '"' .. value .. '"' end
  if kind == "nil" or kind == "function" then return kind end
  if kind == "choice" and #values.only(value, "string") == #value and #value <= 3 then
    return table.concat(text.map(value, function(one) return literal(one) end), " or ")
  end
  if kind ~= "table" then return values.text(values.named(value, name)) end
  if value.meta or depth > MOST_DEPTH then return values.text(values.unknown(name)) end
  local parts = elements(value, function(element) return literal(element, nil, depth + 1) end)
  for _, key in ipairs(values.keys(value)) do
    if type(key) == "string" then parts[#parts + 1] = key .. " = " .. literal(value.fields[key], key, depth + 1) end
  end
  return parts[1] and "{ " .. table.concat(parts, ", ") .. " }" or "{}"
end

--- A call in Lua's syntax, with the values of its arguments.
---@param name string
---@param arguments source.Values
---@param call source.Call
---@param first integer
---@return string
function commands.call_text(name, arguments, call, first)
  local parts = {}
  for index = first, #arguments do
    local node = Evaluation.argument(call, index)
    parts[#parts + 1] = literal(at(arguments, index), node and node.kind ~= "table" and tree.source(node) or nil)
  end
  while parts[#parts] == "nil" or parts[#parts] == "{}" do parts[#parts] = nil end
  return ("%s(%s)"):format(name, table.concat(parts, ", "))
end

---@param marked string
---@param node source.Node
---@param context source.Context
---@return site.Command
function commands.new(marked, node, context)
  return { text = marked, settings = text.unique(text.words(marked, "\3(.-)\4")),
    position = tree.position(node), context = context }
end

--- The commands of a call that is not in the source: none if it changes nothing, several if the source has a choice.
---@param callee source.Value
---@param arguments source.Values
---@param call source.Call
---@param context source.Context
---@return site.Command[]
function commands.of_call(callee, arguments, call, context)
  local is_native, node = values.kind(callee) == "native", call.node
  local method = call.has_arguments and node.method
  local effect
  if is_native then
    effect = commands.function_changes(callee.name)
  elseif method then
    effect = commands.method_changes(method)
  end
  if effect == false then return {} end
  local name = is_native and callee.name:gsub("^ops%.", "")
    or tree.source(node.callee or node) .. (method and ":" .. method or "")
  if effect == nil then
    return { { text = name .. "()", settings = {}, position = tree.position(node), context = context,
      is_unread = true } }
  end
  local first = method and 2 or 1
  local argument = Evaluation.argument(call, first)
  local origin = argument and Evaluation.origin(argument, call.scope) or node
  if name == "mysql.dump" then
    local line = ("mysqldump %s <database>, by "):format(native.internal("mysql/dump/dump_script").options)
    return { commands.new(line .. commands.call_text(name, arguments, call, first), node, context) }
  end
  if not TAKES_COMMAND[name:match("[%w_]*$")] then
    return { commands.new(commands.call_text(name, arguments, call, first), node, context) }
  end
  local alternatives = values.alternatives(values.operand(at(arguments, first)))
  return text.map(alternatives, function(command)
    command = values.kind(command) == "table" and command.line or command
    local is_list = values.kind(command) == "table"
    local line = is_list and table.concat(elements(command, word), " ") or type(command) == "string" and command
      or commands.call_text(name, { command }, { node = node }, 1)
    local parameters = method == "execute" and at(arguments, 3) or NIL
    if values.truth(parameters) ~= false then line = line .. "  with " .. literal(parameters) end
    -- The list of a setting may have been copied anywhere.
    local is_written_there = is_list and not line:find("^'?\3")
    return commands.new(line, is_written_there and command.node or origin,
      alternatives[2] and { parent = context, label = "in one of several cases", is_uncertain = true } or context)
  end)
end

return commands
