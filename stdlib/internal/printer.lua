-- ops.print, and what the prompt and `eval` show. On a terminal screen.lua has the form. Pipes and files get the tables
-- of this file, whose format never changes because programs read them, or JSON.
local native = ...

local fan_out = native.internal("fan_out")
local object = native.internal("object")
local is_object, is_record, is_list_of_records = object.is_object, object.is_record, object.is_list_of_records

local printer = {}

-- The first columns; the others follow sorted by name.
local FIRST = { name = 1, id = 2, host = 3, item = 4 }

local function cell_text(value, field)
  if value == nil then return "" end
  if type(field) == "string" and native.hides_field(field, value) then return "***" end
  if value == native.null then return "-" end
  if type(value) == "string" then return value end
  if type(value) == "table" and is_object(value) then return tostring(value) end
  if type(value) == "table" then return native.describe(value) end
  return tostring(value)
end

local function sorted_fields(known)
  local fields = {}
  for field in pairs(known) do fields[#fields + 1] = field end
  table.sort(fields, function(one, other)
    local first, second = FIRST[one] or 9, FIRST[other] or 9
    if first ~= second then return first < second end
    -- String keys come before other keys.
    if type(one) == "string" and type(other) == "string" then return one < other end
    if type(one) == "string" or type(other) == "string" then return type(one) == "string" end
    return tostring(one) < tostring(other)
  end)
  return fields
end

local function fields_of(records)
  local known = {}
  for _, record in ipairs(records) do
    for field in pairs(record) do known[field] = true end
  end
  return sorted_fields(known)
end

local function table_of(records, columns)
  local rows = {}
  for i, record in ipairs(records) do
    rows[i] = {}
    for j, column in ipairs(columns) do rows[i][j] = cell_text(rawget(record, column), column) end
  end
  local titles = {}
  for i, column in ipairs(columns) do titles[i] = (tostring(column):upper():gsub("_", " ")) end
  return native.table_text(titles, rows)
end

-- One line "name  value" for each field.
local function lines_of(record, columns)
  local rows = {}
  for i, column in ipairs(columns) do rows[i] = { tostring(column), cell_text(rawget(record, column), column) } end
  return (native.table_text({ "", "" }, rows):gsub("^[^\n]*\n", ""))
end

local function text_of(value, columns)
  if fan_out.is_results(value) and not columns then return tostring(value) end
  if type(value) == "table" and is_object(value) then return tostring(value) .. "\n" end
  if is_list_of_records(value) then return table_of(value, columns or object.columns(value) or fields_of(value)) end
  if is_record(value) then return lines_of(value, columns or object.columns(value) or fields_of({ value })) end
  if type(value) == "table" and #value > 0 then
    local lines = {}
    for i, element in ipairs(value) do lines[i] = cell_text(element) .. "\n" end
    return table.concat(lines)
  end
  if type(value) == "table" and next(value) == nil then return "" end
  return tostring(value) .. "\n"
end

local as_data

local function table_as_data(value, around)
  if around[value] then return "<contains itself>" end
  around[value] = true
  local copy, has_names = {}, is_record(value)
  for key, element in pairs(value) do
    local name = has_names and tostring(key) or key
    copy[name] = has_names and native.hides_field(name, element) and "***" or as_data(element, around)
  end
  around[value] = nil
  return not has_names and native.is_list(value) and native.globals.require("data").list(copy) or copy
end

-- Replaces values that JSON cannot represent by their text: secrets, handles, functions, recursive tables.
function as_data(value, around)
  local kind = type(value)
  local is_opaque = kind == "userdata" and value ~= native.null or kind == "table" and is_object(value)
  if kind == "function" or kind == "thread" or is_opaque then return tostring(value) end
  if kind ~= "table" then return value end
  return table_as_data(value, around)
end

local function only(record, columns)
  if not columns or not is_record(record) then return record end
  local chosen = {}
  for _, column in ipairs(columns) do chosen[column] = rawget(record, column) end
  return chosen
end

local function chosen_fields(value, columns)
  if not is_list_of_records(value) then return only(value, columns) end
  local list = {}
  for i, record in ipairs(value) do list[i] = only(record, columns) end
  return list
end

local function json_of(value, columns, to_json) return to_json(as_data(chosen_fields(value, columns), {})) end

local function print_json(value, columns)
  native.write(native.for_stdout(json_of, value, columns, native.globals.require("data").to_json) .. "\n")
end

function printer.print(value, options)
  -- The fields of a planned change's result are unknown, and printing it must not end the plan.
  if native.is_unknown(value) then value = tostring(value) end
  local is_json = native.is_json_output()
  if fan_out.is_results(value) and (options.columns or is_json) then value = fan_out.shown(value) end
  if options.columns and type(value) == "table" then
    native.internal("shapes").check_columns(is_list_of_records(value) and value or { value }, options.columns)
  end
  if is_json then return print_json(value, options.columns) end
  local terminal = native.screen()
  if not terminal then return native.write(native.for_stdout(text_of, value, options.columns)) end
  native.write(native.for_stdout(native.internal("screen").text, value,
    { width = terminal.width, color = terminal.color, columns = options.columns }))
end

local OF_LOG_LINE = { text = true, time = true, output = true, stream = true, pod = true }

local function is_log_line(item)
  if type(item) ~= "table" or type(rawget(item, "text")) ~= "string" then return false end
  for name in next, item do
    if not OF_LOG_LINE[name] then return false end
  end
  return true
end

-- One line for each item of a stream: the text of a log, after its pod if it has one, or else JSON.
local function print_items(next_item)
  local function print_item(item, ...)
    if item == nil then return false end
    local is_text = not native.is_json_output() and ... == nil
    if is_text and is_log_line(item) then
      native.write((rawget(item, "pod") and tostring(item.pod) .. ": " or "") .. item.text .. "\n")
    elseif is_text and type(item) == "string" then
      native.write(item .. "\n")
    else
      print_json(... == nil and item or { item, ... })
    end
    return true
  end
  while print_item(next_item()) do end
end

--- Prints the values of one evaluated line: at a terminal as a person reads them, else as ops.print does. A stream is
--- read to its end.
function printer.print_each(values, count)
  local terminal = not native.is_json_output() and native.screen()
  for i = 1, count do
    if type(values[i]) == "function" and not native.is_stream(values[i]) and not native.is_json_output() then
      native.write("a function; add () to call it\n")
    elseif terminal then
      native.internal("echo").show(values[i], terminal)
    elseif native.is_stream(values[i]) then
      print_items(values[i])
    else
      printer.print(values[i], {})
    end
  end
end

-- stderr drops what exceeds 1 MiB of unread text, so a script waits for a slow reader.
local STDERR_PIECE = 128 * 1024

function printer.print_stderr(...)
  local parts = {}
  for i = 1, select("#", ...) do parts[i] = tostring((select(i, ...))) end
  local line = native.displayed(table.concat(parts, "\t") .. "\n")
  for at = 1, #line, STDERR_PIECE do
    local unread = native.write_stderr(line:sub(at, at + STDERR_PIECE - 1))
    while unread > STDERR_PIECE and coroutine.isyieldable() do
      native.sleep(0.01)
      unread = native.write_stderr("")
    end
  end
end

return printer
