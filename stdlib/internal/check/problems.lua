-- The messages of the static check, one function for each kind of finding.
local native = ...

local text = native.internal("front/text")

local MOST_LISTED_FIELDS = 12
--- What Python and Ansible have in place of `accept`.
local ALLOWS_FAILURE = { check = true, ignore_errors = true, failed_when = true }

local problems = {}

---@param list table[]
---@return string[]
local function names_of(list) return text.map(list, function(one) return one.name end) end

---@param known check.Known
---@param name string
---@return check.Finding?
---@return string? hint
local function removed(known, name)
  local entry = text.find(known.removed, name, "name")
  if not entry then return nil end
  return { text = ('there is no "%s" here; use %s'):format(name, entry.instead) }, "; use " .. entry.instead
end

---@param message string
---@return check.Finding
function problems.plain(message) return { text = message } end

---@param refusal string
---@return check.Finding
function problems.other_api(refusal) return { is_missing = true, text = refusal } end

---@param name string "os.date"
---@return check.Finding
function problems.unstable_value(name)
  return { is_mistake = false, text = ("%s is called outside a fact, so the steps may get a different value in a "
    .. "resume or rollback; use ctx:fact(NAME, function() return %s(...) end)"):format(name, name) }
end

---@param change string
---@return check.Finding
function problems.unrepeatable_cleanup(change)
  return { is_mistake = false, is_about_order = true, text = ("%s is not repeatable, so a clean-up refuses it; set "
    .. "repeatable = true if sending it twice ends in the same state"):format(change) }
end

---@return check.Finding
function problems.handler_around_block()
  return { is_mistake = false, is_about_order = true, text = "this handler has a ctx:during block in its body, so its "
    .. "`run` comes after the block's `leave`, for example a restart after the host is back in its pool; put the "
    .. "handler inside the block" }
end

---@param known check.Known
---@param name string
---@return check.Finding
function problems.module(known, name)
  local present = native.internal("library/moved_modules").present_name(name)
  local hint = present and ('; it is now "%s"'):format(present) or native.nearest(name, known.declarations.names)
  return removed(known, name) or { is_missing = true, module = name,
    text = ('unknown module "%s"%s'):format(name, hint) }
end

---@param module string
---@param name string
---@param names string[]
---@return check.Finding
function problems.member(module, name, names)
  return { is_missing = true, text = ('"%s" has no function "%s"%s'):format(module, name, native.nearest(name, names)) }
end

---@param known check.Known
---@param library { name: string, fields: string[] }
---@param name string
---@return check.Finding
function problems.library_function(known, library, name)
  return removed(known, library.name .. "." .. name)
    or { text = problems.member(library.name, name, library.fields).text }
end

---@param handle table
---@param name string
---@return check.Finding
function problems.method(handle, name)
  local names = names_of(handle.methods)
  local hint = native.nearest(name, names)
  local longer = text.map(names, function(one) return one:sub(1, #name) == name and one end)
  if hint == "" and #longer == 1 then hint = ('; did you mean "%s"?'):format(longer[1]) end
  return { is_missing = true, text = ('a %s has no method "%s"%s'):format(handle.type.name, name, hint) }
end

---@param method table
---@return check.Finding
function problems.dot_call(method)
  return { text = ('%s is a method; call it with a colon: write ":%s", not ".%s"'):format(
    method.qualified, method.name, method.name) }
end

---@param fn table
---@return check.Finding
function problems.colon_call(fn)
  return { text = ('%s is not a method; call it with a dot: write ".%s", not ":%s"'):format(
    fn.qualified, fn.name, fn.name) }
end

---@param call string "Params:integer"
---@param mismatch string
---@return check.Finding
function problems.default(call, mismatch)
  return { text = ("param.%s has a wrong %s"):format(call:match(":(.*)"), mismatch) }
end

--- A template is kept with the procedure. Other sources may be built before each run.
---@param step string
---@param path string
---@return check.Finding
function problems.missing_source(step, path)
  return { is_mistake = step == "template",
    text = ("the %s %s does not exist; a relative path starts at the procedure's file"):format(
      step == "template" and step or "source", native.describe(path)) }
end

---@param record table
---@param name string
---@return check.Finding
function problems.method_of_data(record, name)
  return { field = name, text = text.join("; ", ('a %s is plain data and has no method "%s"'):format(record.name, name),
    native.handles_with(name)) }
end

---@param record table
---@param name string
---@return check.Finding
function problems.option(record, name)
  local names = text.map(record.fields, function(field) return field.name end)
  local hint = native.nearest(name, names)
  if ALLOWS_FAILURE[name] and text.find(record.fields, "accept", "name") then
    hint = '; to allow a failure, list the expected codes in "accept"'
  end
  if name == "api" and record.name == "StepOptions" then hint = "; replace api = 1 by whole = true" end
  if hint == "" and #names > 0 and #names <= MOST_LISTED_FIELDS then hint = "; it has " .. table.concat(names, ", ") end
  return { is_missing = true, text = ('unknown field "%s" of %s%s'):format(name, record.name, hint) }
end

---@param record table
---@param name string
---@return check.Finding
function problems.missing_option(record, name) return { text = ('%s needs a field "%s"'):format(record.name, name) } end

---@param record table
---@param name string
---@return check.Finding
function problems.result_field(record, name)
  local meant = native.meant_field(record, name)
  local names = text.map(record.fields, function(field) return field.name end)
  local hint = meant and ('did you mean "%s"?'):format(meant) or "it has " .. table.concat(names, ", ")
  return { is_missing = true, field = name, text = ('a %s has no field "%s"; %s'):format(record.name, name, hint) }
end

---@param callback check.Expected
---@param type table of the returned value
---@return check.Finding
function problems.not_boolean(callback, type)
  local is_list = type.kind == "list"
  return { text = ('"%s" of %s must return a boolean, not a %s; compare it, as in `%s`'):format(
    callback.name, callback.call, is_list and "list" or type.name, is_list and "#list > 0" or "value ~= nil") }
end

--- Only a suspicion: the column may have text.
---@param column string
---@param digits string
---@return check.Finding
function problems.row_and_digits(column, digits)
  return { is_mistake = false, field = column, text = ('the column "%s" is compared with the string "%s", which no '
    .. "number equals. Remove the quotes, or if the column has text, use tostring"):format(column, digits) }
end

--- Only a suspicion: another file may have created a table with this key.
---@return check.Finding
function problems.index_zero()
  return { text = "lists begin at [1], and [0] is nil", is_mistake = false, field = "0" }
end

---@param fn table
---@param count integer
---@return check.Finding
function problems.extra_argument(fn, count)
  return { text = ("%s takes at most %s, got %d"):format(fn.qualified, text.counted(#fn.params, "argument"), count) }
end

---@param fn table
---@param position integer
---@return check.Finding
function problems.missing_argument(fn, position)
  local param = fn.params[position]
  return { text = ('%s needs an argument %d, "%s"%s'):format(fn.qualified, position, param.name,
    param.doc and " (" .. param.doc .. ")" or "") }
end

---@param fn table
---@return check.Finding
function problems.options_after_function(fn)
  return { text = fn.qualified .. " takes the function as its last argument; put the options before it" }
end

---@param expected check.Expected
---@param mismatch string
---@param number string? the literal, if it is a number where a string is expected: mode = 0755
---@return check.Finding
function problems.literal(expected, mismatch, number)
  local hint = number and not mismatch:find("***", 1, true) and '; write "' .. number .. '"' or ""
  return { text = ('"%s" of %s: %s%s'):format(expected.path, expected.call, mismatch, hint) }
end

---@param expected check.Expected
---@param wanted string "expected boolean"
---@return check.Finding
function problems.computed_string(expected, wanted)
  return { text = ('"%s" of %s: %s, got a string'):format(expected.path, expected.call, wanted) }
end

---@param expected check.Expected
---@param type table
---@return check.Finding
function problems.result_for_function(expected, type)
  return { text = ('"%s" of %s: expected a function, got a %s; put the call inside '
    .. "`function() ... end`"):format(expected.path, expected.call, type.name) }
end

---@param expected check.Expected
---@return check.Finding
function problems.result_for_string(expected)
  return { text = ('"%s" of %s: expected a string, got a CommandResult; use its stdout'):format(expected.path,
    expected.call) }
end

---@param callback check.Expected
---@return check.Finding
function problems.string_for_boolean(callback)
  return { text = ('"%s" of %s must return a boolean, not a string; compare it, as in '
    .. '`text ~= ""`'):format(callback.name, callback.call) }
end

---@param method string
---@return check.Finding
function problems.line_as_command(method)
  return { is_mistake = false, text = ('"%s" of a host, container or pod takes no string; pass a program and its '
    .. 'arguments ({"ls", "-l"}) or ops.shell "a | b"'):format(method) }
end

---@return check.Finding
function problems.line_as_program()
  return { is_mistake = false,
    text = 'the name of the program contains a space; write each argument as its own string: {"ls", "-l"}' }
end

---@param syntax string
---@return check.Finding
function problems.shell_syntax(syntax)
  return { is_mistake = false,
    text = ('no shell reads this command, so the program gets "%s" as plain text; use ops.shell'):format(syntax) }
end

---@return check.Finding
function problems.own_reboot()
  return { is_mistake = false, text = "a reboot command returns before the shutdown, so `verify` can pass too early; "
    .. "use the ready step on:rebooted(), which waits for the new boot" }
end

---@param callback check.Expected
---@return string
local function function_name(callback)
  return ('"%s" of %s'):format(callback.name == "options" and "run" or callback.name, callback.call)
end

---@param fn table
---@param callback check.Expected
---@return check.Finding
function problems.step_in_step(fn, callback)
  return { is_mistake = false, text = ("%s is refused inside %s, because steps cannot be nested; move it out, or use "
    .. "a direct call such as host:run"):format(fn.qualified, function_name(callback)) }
end

---@return check.Finding
function problems.no_cursor()
  return { is_mistake = false, text = '"run" of Context:batches has no `return`, so the step ends after its first'
    .. " batch; return the next cursor, and nil at the end" }
end

---@param fn table
---@param callback check.Expected
---@return check.Finding
function problems.change_in_check(fn, callback)
  local advice = fn.name == "run" and 'use "read" for a command that changes nothing' or "move it into a step's `run`"
  return { is_mistake = false,
    text = ("%s is a change, but %s may only read; %s"):format(fn.qualified, function_name(callback), advice) }
end

---@param name string
---@param callback check.Expected
---@return check.Finding
function problems.private_variable(name, callback)
  return { is_mistake = false, is_lost_variable = true, text = ('"%s" is set in %s and read in an `undo`. Colleagues '
    .. "cannot read your variables in the shared state directory, so their rollback would lack it; return the value "
    .. "from `run`, or see `opshost help teams`"):format(name, function_name(callback)) }
end

---@param name string
---@param declared check.Entry[]
---@return check.Finding
function problems.parameter(name, declared)
  local hint = native.nearest(name, names_of(declared))
  return { text = ('the procedure declares no parameter "%s"%s'):format(name, hint) }
end

---@param known check.Known
---@param name string
---@param use check.Use
---@return string
local function global_hint(known, name, use)
  if known.declarations.is_loaded[name] then return ('; write local %s = require "%s" first'):format(name, name) end
  local locals, variable = {}, use.locals
  while variable do locals[#locals + 1], variable = variable, variable.previous end
  table.sort(locals, function(a, b) return a.depth < b.depth or a.depth == b.depth and a.name < b.name end)
  return native.nearest(name, text.append(names_of(locals), known.global_names))
end

---@param known check.Known
---@param name string
---@param use check.Use
---@return check.Finding
function problems.global(known, name, use)
  if name == "arg" then return { text = 'unknown global "arg"; the arguments of a script are in ops.args' } end
  return removed(known, name) or { text = ('unknown global "%s"%s'):format(name, global_hint(known, name, use)) }
end

---@param known check.Known
---@param name string
---@param use check.Use
---@return check.Finding
function problems.assigned_global(known, name, use)
  local hint = select(2, removed(known, name)) or global_hint(known, name, use)
  if hint == "" then hint = "; write local " .. (use.is_function and "function " or "") .. name end
  return { text = ('assigns the undeclared global "%s"%s'):format(name, hint) }
end

return problems
