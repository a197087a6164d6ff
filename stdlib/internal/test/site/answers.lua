-- Turns what a stub or the model answers into a reply, and checks it against the function's declaration.
local native = ...

local codec = native.internal("test/seam/codec")
local declared_in = native.internal("test/seam/declared")
local functions = native.internal("test/seam/functions")
local stubs = native.internal("test/site/stubs")
local values = native.internal("test/values")

---@class test.Reply
---@field result any in the codec's form
---@field error table?
---@field took number? seconds
---@field hangs boolean?
---@field pauses boolean? as after `opshost pause`
---@field callbacks table[]? {option, arguments...}
---@field is_recorded boolean?
---@field self table? the handle's new form

local answers = {}

local LUA_TYPES = { boolean = "boolean", string = "string", integer = "number", number = "number", duration = "number",
  size = "number", enumeration = "string", secret = "string", record = "table", list = "table", map = "table",
  stream = "table", ["function"] = "table" }
local COMMAND = { stdout = "", stderr = "", stdout_dropped = 0, stderr_dropped = 0, duration = 0, output_open = false }

---@param value any
---@return table?
local function refuse_objects(value)
  if type(value) ~= "table" then error("an answer must be plain data, got " .. tostring(value), 0) end
  return nil
end

---@param declared table
---@return boolean
local function is_command(declared)
  for _, field in ipairs(declared.fields) do
    if field.name == "stdout_dropped" then return true end
  end
  return false
end

---@type fun(value: any, declared: table, origin: string, path: string): any
local to_form

---@param value table
---@param declared table
---@param origin string
---@param path string
---@return table
local function record_form(value, declared, origin, path)
  local form, missing, names, defaults = {}, {}, {}, is_command(declared) and COMMAND or {}
  for i, field in ipairs(declared.fields) do
    local given = value[field.name]
    if given == nil then given = defaults[field.name] end
    names[i] = field.name
    if given ~= nil then
      form[field.name] = to_form(given, field.type, origin, path .. "." .. field.name)
    elseif field.type.kind ~= "optional" then
      missing[field.name] = true
    end
  end
  for key in pairs(value) do
    if form[key] == nil then
      error(("%s: a %s has no field %s%s"):format(origin, declared.name, values.literal(key), key == 1
        and "; the last argument of a stub is its answer, such as {}" or native.nearest(tostring(key), names)), 0)
    end
  end
  if defaults == COMMAND and not form.signal then form.exit_code = form.exit_code or 0 end
  if not next(missing) then return form end
  return { ["$partial"] = form, missing = missing, of = origin, record = declared.name, fields = names }
end

---@param items any[]
---@param element table
---@param origin string
---@return table
local function stream_form(items, element, origin)
  local form = { ["$stream"] = codec.list {}, ends = true }
  for i, item in ipairs(items) do
    local entry = { took = 0 }
    if stubs.kind_of(item) == "after" then entry.took, item = item.seconds, item.answer end
    if stubs.kind_of(item) == "hang" then
      form.ends = nil
      break
    elseif stubs.kind_of(item) == "error" then
      entry.error = { code = item.code, message = item.message or origin }
    else
      entry.result = to_form(item, element, origin, "[" .. i .. "]")
    end
    form["$stream"][i] = entry
  end
  return form
end

---@param value any
---@param declared table
---@return boolean
local function has_type(value, declared)
  if declared.kind == "handle" then return getmetatable(value) == "Target" end
  if native.is_int64(value) then return LUA_TYPES[declared.kind] == "number" end
  if type(value) ~= LUA_TYPES[declared.kind] then return declared.kind == "integer" and type(value) == "cdata" end
  if declared.kind == "integer" then return value % 1 == 0 end
  if declared.kind == "list" then return next(value) == nil or value[1] ~= nil end
  for _, choice in ipairs(declared.choices) do
    if choice == value then return true end
  end
  return declared.kind ~= "enumeration"
end

to_form = function(value, declared, origin, path)
  if value == nil and declared.kind == "optional" then return nil end
  declared = functions.required(declared)
  local kind = declared.kind
  if kind == "any" or kind == "one_of" then return codec.encode(value, refuse_objects) end
  if kind == "nothing" and (value == nil or type(value) == "table" and next(value) == nil) then return nil end
  if kind == "record" and value == nil then value = {} end
  if not has_type(value, declared) then
    local wanted = kind == "handle" and ("a %s, written as site:at(NAME)"):format(declared.name)
      or declared.choices[1] and '"' .. table.concat(declared.choices, '" or "') .. '"' or declared.name
    error(("%s%s: expected %s, got %s"):format(origin, path == "" and "" or ", at " .. path, wanted,
      native.describe(value)), 0)
  end
  if kind == "handle" then return { ["$handle"] = declared.name, name = value.name } end
  if kind == "secret" then return { ["$secret"] = value } end
  if kind == "record" then return record_form(value, declared, origin, path) end
  if kind == "stream" or kind == "function" then
    return stream_form(value, declared.element or { kind = "any" }, origin)
  end
  if type(value) ~= "table" then return value end
  local form = kind == "list" and codec.list {} or {}
  for key, item in pairs(value) do
    form[key] = to_form(item, declared.element, origin, ("%s[%s]"):format(path, values.literal(key)))
  end
  return form
end

---@param accept any a list, "any" or nil
---@param code integer
---@param by_default boolean
---@return boolean
local function is_accepted(accept, code, by_default)
  for _, listed in ipairs(type(accept) == "table" and accept or {}) do
    if listed == code then return true end
  end
  return accept == "any" or accept == nil and by_default
end

--- Does what a client does with the result of a program: `on_line`, `max_output` and `accept`.
---@param reply test.Reply
---@param call test.Call
---@param options table
local function finish_command(reply, call, options)
  local result, limit = reply.result["$partial"] or reply.result, options.max_output
  limit = limit and native.normalize("size", limit, "max_output")
  reply.callbacks = options.on_line and codec.list {}
  for _, name in ipairs { "stdout", "stderr" } do
    for line in (options.on_line and result[name]:gsub("[^\n]$", "%0\n") or ""):gmatch("([^\n]*)\n") do
      table.insert(reply.callbacks, { "on_line", line, name })
    end
    if limit and #result[name] > limit then
      result[name .. "_dropped"], result[name] = #result[name] - limit, result[name]:sub(#result[name] - limit + 1)
    end
  end
  if not result.signal and is_accepted(options.accept, result.exit_code, result.exit_code == 0) then return end
  local command = stubs.arguments(call)[1]
  local also = result.stdout:find("%S") and "; stdout: " .. result.stdout or ""
  local said = result.stderr:find("%S") and "stderr: " .. result.stderr:match("^.*%S") .. also
    or result.stdout:find("%S") and "nothing on stderr; stdout: " .. result.stdout or "it wrote nothing"
  reply.result, reply.error = nil, { code = call.module .. (result.signal and ".signal" or ".exit"), detail = result,
    message = ("%s %s; %s"):format(type(command) == "table" and table.concat(command, " ") or command or "the job",
      result.signal and "was ended by " .. result.signal or "ended with exit code " .. result.exit_code,
      said:match("^.*%S")) }
end

---@param rows table[]
---@return table
local function as_rows(rows)
  local names = {}
  for _, row in ipairs(rows) do
    for name in pairs(row) do names[name] = true end
  end
  return { ["$rows"] = rows, about = { columns = codec.list(values.sorted_keys(names)) } }
end

--- The reply with this result.
---@param call test.Call
---@param value any
---@param origin string for messages: "the answer at web_test.lua:12"
---@return test.Reply
function answers.result(call, value, origin)
  local info = declared_in(call.module)[call.call]
  local reply, options = { result = to_form(value, info.result, origin, "") }, functions.options(info, call.args)
  if is_command(info.result) then finish_command(reply, call, options) end
  if call.module == "mysql" and info.name == "query" then reply.result = as_rows(reply.result) end
  local status = call.module == "http" and info.result.name == "Response" and (value or {}).status
  if status and not is_accepted(options.accept, status, status >= 200 and status < 300) then
    return { error = { code = "http.status", message = "the server answered with the status " .. status,
      detail = codec.encode(value, refuse_objects), retryable = status >= 500 or status == 429 } }
  end
  return reply
end

--- The reply with the error of t.error.
---@param call test.Call
---@param failure table
---@param origin string
---@return test.Reply
function answers.error(call, failure, origin)
  local by_name, module = declared_in(call.module)
  local info, meaning = by_name[call.call], nil
  local codes = { call.module .. ".timeout", unpack(info.raises) }
  for _, known in ipairs(module.errors) do
    if known.code == failure.code then meaning = known.meaning end
  end
  -- A function in Lua also raises the errors of those that it calls.
  if info.is_lua or info.hidden or failure.is_modelled then
    native.check_error_codes { failure.code }
  elseif not is_accepted(codes, failure.code, false) then
    error(("%s: %s does not raise %s%s"):format(origin, call.call, failure.code, native.nearest(failure.code, codes)),
      0)
  end
  local form = { code = failure.code, message = failure.message or meaning or "an error of the test",
    detail = codec.encode(failure.detail, refuse_objects), retryable = failure.retryable,
    maybe_applied = failure.applied ~= nil and call.change or nil }
  if form.retryable == nil then form.retryable = failure.code:find("%.unreachable$") ~= nil end
  if is_command(info.result) and failure.code:find("%.exit$") then
    form.detail = to_form(failure.detail or { exit_code = 1 }, info.result, origin, "")
  end
  return { error = form }
end

--- The reply of a program or web server that reports a failure; nil: the function has another kind of result.
---@param call test.Call
---@param text string
---@return test.Reply?
function answers.failed_result(call, text)
  local info = declared_in(call.module)[call.call]
  local accept = functions.options(info, call.args).accept
  local first_refused = function(code)
    while accept ~= "any" and is_accepted(accept, code, false) do code = code + 1 end
    return code
  end
  if is_command(info.result) then return answers.result(call, { exit_code = first_refused(1), stderr = text }, text) end
  if call.module ~= "http" then return nil end
  return answers.result(call, { status = first_refused(500), reason = "Server Error", headers = {}, body = text,
    url = stubs.arguments(call)[1] }, text)
end

--- What to write as the answer of a missing stub.
---@param call test.Call
---@return string
function answers.template(call)
  local result = functions.required(declared_in(call.module)[call.call].result)
  if result.kind == "nothing" or result.kind == "record" and call.change then return "{}" end
  if result.kind == "handle" then
    local name = type(call.args[1]) == "string" and " " .. call.args[1] or ""
    return ("site:at(%s)"):format(values.literal(result.name:lower() .. name))
  end
  if result.kind ~= "record" then return "TODO" end
  return is_command(result) and "{stdout = TODO}"
    or ("{TODO --[[ opshost help %s.%s ]]}"):format(call.module, result.name)
end

return answers
