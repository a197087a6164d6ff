-- Values of calls as JSON. What JSON has no form for is a map with a key that begins with "$"
-- (docs/internals/recordings.md).
local native = ...

local data = require "data"

-- Taken before a plan replaces it by one that tells the future type of an unknown value.
local type = type

local codec = {}

local DEEPEST = 200

---@param form any
---@return string line texts keep their bytes
function codec.write(form) return data.to_json(form, { bytes = "raw" }) end

---@param line string
---@return any
function codec.read(line) return data.from_json(line) end

local LIST = native.get_metatable(native.parse_json("[]"))

--- Marks a list, so that it is one also if it is empty.
---@param items table
---@return table
function codec.list(items)
  native.set_metatable(items, LIST)
  return items
end

---@param value table
---@return "list"|"map"|"pairs"
local function shape_of(value)
  local count, has_names = 0, true
  for key in next, value do
    count = count + 1
    has_names = has_names and type(key) == "string" and not key:find("^%$") and not key:find("[\128-\255]")
  end
  -- The form of a call does not depend on where an empty list came from. A result is a list by its declaration.
  if count == #value and (count > 0 or native.is_list(value) and not native.is_returned_list(value)) then
    return "list"
  end
  return has_names and "map" or "pairs"
end

---@param value any
---@param other fun(value: any): table? the form of a handle, secret or function; nil for a plain table
---@param depth integer?
---@return any form
function codec.encode(value, other, depth)
  local kind = type(value)
  if kind == "number" and (value ~= value or math.abs(value) == math.huge) then
    return { ["$number"] = tostring(value) }
  end
  if kind == "nil" or kind == "string" or kind == "number" or kind == "boolean" then return value end
  if kind == "cdata" then return native.is_unknown(value) and { ["$unknown"] = true } or value end
  if rawequal(value, native.null) then return value end
  local form = other(value)
  if form then return form end
  depth = (depth or 0) + 1
  if depth > DEEPEST then error(native.new_error("usage.argument", "a table contains itself"), 0) end
  local shape = shape_of(value)
  form = shape == "map" and {} or codec.list {}
  for key, item in next, value do
    if shape == "pairs" then
      form[#form + 1] = { key, codec.encode(item, other, depth) }
    else
      form[key] = codec.encode(item, other, depth)
    end
  end
  if shape == "pairs" then
    table.sort(form, function(one, two) return tostring(one[1]) < tostring(two[1]) end)
    return { ["$pairs"] = form }
  end
  local about = shape == "list" and (native.get_metatable(value) or {}).__index
  if type(about) ~= "table" or not about.columns then return form end
  return { ["$rows"] = form, about = codec.encode(about, other, depth) }
end

--- Gives rows the fields that those of a query have (bindings/mysql/lua_rows.cpp).
---@param rows table[]
---@param about table
---@return table[]
local function as_rows(rows, about)
  local fields = { columns = about.columns, column_info = about.column_info }
  -- A stub leaves out a NULL, so only a recording has all columns.
  local of_row = about.column_info and native.internal("shapes").of_rows(fields) or { __index = fields }
  for _, row in ipairs(rows) do native.set_metatable(row, of_row) end
  native.set_metatable(rows, { is_list = true, __index = about })
  return rows
end

local NUMBERS = { inf = math.huge, ["-inf"] = -math.huge }

---@param form any
---@param other fun(form: table): any the value of the remaining forms with "$"
---@return any
function codec.decode(form, other)
  if type(form) ~= "table" then return form end
  if form["$nil"] then return nil end
  if form["$number"] then return NUMBERS[form["$number"]] or (0 / 0) end
  if form["$rows"] then return as_rows(codec.decode(form["$rows"], other), codec.decode(form.about, other)) end
  if form["$handle"] or form["$secret"] or form["$function"] or form["$stream"] or form["$unknown"]
    or form["$partial"] then
    return other(form)
  end
  local value = (form[1] ~= nil or native.is_list(form)) and codec.list {} or {}
  if form["$pairs"] then
    for _, pair in ipairs(form["$pairs"]) do value[pair[1]] = codec.decode(pair[2], other) end
  else
    for key, item in next, form do value[key] = codec.decode(item, other) end
  end
  return value
end

--- The fields of an error object, with its causes.
---@param failure any
---@param other function as for `encode`
---@return table
function codec.encode_error(failure, other)
  failure = native.to_error(failure)
  local form = {}
  -- A stop without a detail, such as a pause, has itself in that field.
  if not rawequal(failure.detail, failure) then form.detail = codec.encode(failure.detail, other) end
  for _, name in ipairs { "code", "message", "target", "op", "retryable", "maybe_applied" } do
    form[name] = failure[name] ~= "" and failure[name] or nil
  end
  form.cause = failure.cause and codec.encode_error(failure.cause, other) or nil
  return form
end

---@param form table
---@param other function as for `decode`
---@return table
function codec.decode_error(form, other)
  local fields = codec.decode(form, other)
  fields.cause = form.cause and codec.decode_error(form.cause, other)
  return native.new_error(form.code, form.message or "", fields)
end

return codec
