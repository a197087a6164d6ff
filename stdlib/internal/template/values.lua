-- The values of a template, with Python's rules for truth, equality, order and printing. Strings, booleans and
-- integers are Lua's own; every other value is a table with a `kind`.
local native = ...

local unicode = native.internal("template/unicode")
local poll_interrupt = native.globals.require("data") and native.hidden("data").poll_interrupt

---@class template.Dict
---@field kind "dict"|"namespace"|"loop"
---@field keys (string|integer)[]  in order
---@field entries table<string|integer, any>  a function computes its entry on first use

local values = { NONE = { kind = "none" }, LONGEST_TEXT = 64 * 1024 * 1024, MOST_ITEMS = 1000000 }

--- Raises a problem without a position; render.lua adds the file and the line.
---@param code "syntax"|"unsupported"|"undefined"|"value"|"limit"
---@param format string
---@param ... any
---@return any  never returns
function values.fail(code, format, ...) error({ template_code = code, message = format:format(...) }, 0) end
local fail = values.fail

---@param what string
---@return any  never returns
function values.unsupported(what)
  return fail("unsupported", "%s is not supported; compute the value in Lua and pass it as a variable", what)
end

--- Lets Ctrl-C and deadlines stop a loop: the interrupt hook skips opshost's own Lua.
function values.poll() poll_interrupt(true) end

---@param bytes number
function values.check_size(bytes)
  if bytes > values.LONGEST_TEXT then fail("limit", "a text would be larger than 64MiB; split the template") end
end

---@param count number
function values.check_count(count)
  if count > values.MOST_ITEMS then fail("limit", "a list would have more than 1,000,000 items; use a shorter one") end
end

---@param texts string[]
---@param separator string
---@return string
function values.join(texts, separator)
  local bytes = #separator * (#texts - 1)
  for _, text in ipairs(texts) do bytes = bytes + #text end
  values.check_size(bytes)
  return table.concat(texts, separator)
end

---@param value any
---@return string
function values.kind(value)
  local kind = type(value)
  return kind == "table" and value.kind or kind == "number" and "integer" or kind
end
local kind_of = values.kind

---@param message string  the error that using the value raises
---@return table
function values.undefined(message) return { kind = "undefined", message = message } end

--- A value that Ansible may have. It is like an undefined one, but `default` and tests must not hide it.
---@param message string
---@return table
function values.unknown(message) return { kind = "undefined", message = message, is_unknown = true } end

--- The result of `a if b` without an `else`. It is undefined, but false and empty instead of an error.
values.OMITTED = values.undefined("the condition is false and has no else")

---@param value any
---@return any value
function values.defined(value)
  if kind_of(value) ~= "undefined" then return value end
  error({ template_code = "undefined", message = value.message, is_unknown = value.is_unknown }, 0)
end

--- For whatever accepts an undefined value.
---@param value any
---@return any value
function values.known(value)
  if kind_of(value) == "undefined" and value.is_unknown then values.defined(value) end
  return value
end

---@param what string
---@param value any
---@return any  never returns
function values.expected(what, value)
  if kind_of(value) == "markup" then values.unsupported("this use of the result of e or tojson") end
  return fail("value", "expected %s, got a value of type %s", what, kind_of(values.defined(value)))
end

--- The result of the filters e and tojson.
---@param text string
---@return table
function values.markup(text)
  values.check_size(#text)
  return { kind = "markup", text = text }
end

---@param value any
---@return any  the text of markup, or the value itself
function values.plain(value)
  if kind_of(value) == "markup" then return value.text end
  return value
end

local ENTITIES = { ["&"] = "&amp;", ["<"] = "&lt;", [">"] = "&gt;", ['"'] = "&#34;", ["'"] = "&#39;" }

---@param value any
---@return table markup
function values.escaped(value)
  if kind_of(value) == "markup" then return value end
  return values.markup((values.text(value):gsub("[&<>\"']", ENTITIES)))
end

---@param number number
---@return table
function values.float(number)
  if number - number ~= 0 then values.unsupported("a number that is not finite") end
  return { kind = "float", number = native.float(number) }
end

---@param number number
---@return integer
function values.integer(number)
  if math.abs(number) >= 2 ^ 53 then values.unsupported("arithmetic with integers from 2^53 on") end
  return number == 0 and 0 or native.float(number)
end

--- The Lua number of an integer, a float or a boolean; nil for other values.
---@param value any
---@return number?
function values.number(value)
  local kind = kind_of(value)
  if kind == "int64" then return values.integer(math.huge) end
  if kind == "boolean" then return value and 1 or 0 end
  return kind == "integer" and value or kind == "float" and value.number or nil
end

---@param items table
---@param kind string?  "list" or "tuple"
---@return table
function values.list(items, kind)
  values.check_count(#items)
  items.kind = kind or "list"
  return items
end

---@param value any
---@return boolean
function values.is_list(value) return kind_of(value) == "list" or kind_of(value) == "tuple" end

---@param items any[]
---@param convert fun(item: any): any  nil drops the item
---@return table list
function values.map(items, convert)
  local list = values.list {}
  for _, item in ipairs(items) do
    values.poll()
    list[#list + 1] = convert(item)
  end
  return list
end

---@return template.Dict
function values.dict() return { kind = "dict", keys = {}, entries = {} } end

--- A dict whose keys are listed only if a template needs all of them.
---@param list fun(): string[]
---@param read fun(key: string): any  nil: there is no such key
---@return template.Dict
function values.lazy_dict(list, read)
  local entries = setmetatable({}, { __index = function(known, key)
    if type(key) == "string" then known[key] = read(key) end
    return rawget(known, key)
  end })
  return setmetatable({ kind = "dict", entries = entries }, { __index = function(dict, field)
    if field == "keys" then dict.keys = list() end
    return rawget(dict, field)
  end })
end

---@param dict template.Dict
---@param key any
---@param value any
function values.put(dict, key, value)
  if kind_of(key) == "markup" then values.unsupported("a key from e or tojson") end
  if type(key) ~= "string" and type(key) ~= "number" then values.expected("a string or an integer as a key", key) end
  if dict.entries[key] == nil then dict.keys[#dict.keys + 1] = key end
  dict.entries[key] = value
end

---@param dict template.Dict
---@param key any
---@return any  nil if there is no such entry
function values.get(dict, key)
  if kind_of(key) == "list" or kind_of(key) == "dict" then values.expected("a string or an integer as a key", key) end
  key = values.number(values.defined(key)) or values.plain(key)
  if type(dict.entries[key]) == "function" then dict.entries[key] = dict.entries[key]() end
  return dict.entries[key]
end

---@param dict template.Dict
---@return table  a list of (key, value)
function values.pairs(dict)
  return values.map(dict.keys, function(key) return values.list({ key, values.get(dict, key) }, "tuple") end)
end

--- A new list with what a `for` iterates over.
---@param value any
---@return table
function values.items(value)
  value = values.plain(value)
  if type(value) == "string" then
    values.check_count(unicode.length(value))
    return values.list(unicode.characters(value))
  end
  local items = values.is_list(value) and value or kind_of(value) == "dict" and value.keys
    or values.expected("a list, a dict or a string", value)
  return values.map(items, function(item) return item end)
end

---@param value any
---@return boolean
function values.truth(value)
  value = values.plain(value)
  if value == values.OMITTED or value == values.NONE then return false end
  local kind = kind_of(values.defined(value))
  if kind == "string" or values.is_list(value) then return #value > 0 end
  if kind == "dict" then return #value.keys > 0 end
  return kind == "int64" or values.number(value) ~= 0
end

---@param one any
---@param other any
---@return boolean
function values.equal(one, other)
  one, other = values.plain(one), values.plain(other)
  values.poll()
  local kind, other_kind = kind_of(values.defined(one)), kind_of(values.defined(other))
  if values.number(one) or values.number(other) then return values.number(one) == values.number(other) end
  if kind ~= other_kind then return false end
  if kind == "dict" then
    for _, key in ipairs(one.keys) do
      if other.entries[key] == nil or not values.equal(values.get(one, key), values.get(other, key)) then
        return false
      end
    end
    return #one.keys == #other.keys
  end
  if not values.is_list(one) then return one == other end
  if #one ~= #other then return false end
  for i, item in ipairs(one) do
    if not values.equal(item, other[i]) then return false end
  end
  return true
end

---@param one any
---@param other any
---@return boolean
function values.less(one, other)
  one, other = values.plain(one), values.plain(other)
  values.poll()
  local kind, other_kind = kind_of(values.defined(one)), kind_of(values.defined(other))
  if values.number(one) and values.number(other) then return values.number(one) < values.number(other) end
  if kind == "string" and other_kind == kind then return one < other end
  if kind ~= other_kind or not values.is_list(one) then
    fail("value", "cannot compare %s with %s; convert one with the filter int or string", kind, other_kind)
  end
  for i = 1, math.min(#one, #other) do
    if not values.equal(one[i], other[i]) then return values.less(one[i], other[i]) end
  end
  return #one < #other
end

--- A stable sort into a new list.
---@param items any[]
---@param key_of (fun(item: any): any)?
---@param reverse boolean?
---@return table
function values.sorted(items, key_of, reverse)
  local keys, order = key_of and values.map(items, key_of) or items, {}
  for i = 1, #items do order[i] = i end
  table.sort(order, function(one, other)
    if values.equal(keys[one], keys[other]) then return one < other end
    return values.less(keys[one], keys[other]) == not reverse
  end)
  return values.map(order, function(i) return items[i] end)
end

--- Refuses letters whose case Lua cannot change. Chinese, Japanese and emoji have no case.
---@param text string
---@param change fun(text: string): string
---@return string
function values.with_case(text, change)
  if text:gsub("\240\159", ""):find("[\194-\226\234\239\240]") then
    values.unsupported("changing or ignoring the case of letters outside ASCII")
  end
  return change(text)
end

--- Like "%.Ne" or "%.Nf". Of two equally near texts for the number Python takes the even one, and LuaJIT the larger.
---@param number number
---@param decimals integer
---@param letter "e"|"f"
---@return string
local function nearest_text(number, decimals, letter)
  local digits, exponent = ("%.60" .. letter):format(number):match("^([^e]*)(.*)")
  local even = digits:match("^(.*%." .. ("%d"):rep(decimals - 1) .. "[02468])50*$")
  if even and decimals > 0 and tonumber(even .. exponent) == number then return even .. exponent end
  return ("%." .. decimals .. letter):format(number)
end

--- The shortest text that is read as the same number.
---@param number number
---@return string
local function float_text(number)
  local decimals = 0
  while tonumber(("%." .. decimals .. "e"):format(number)) ~= number do decimals = decimals + 1 end
  local text = nearest_text(number, decimals, "e")
  local exponent = tonumber(text:match("e(.*)"))
  if exponent < -4 or exponent >= 16 then return text end
  return nearest_text(number, math.max(decimals - exponent, 1), "f")
end

local ESCAPES = { ["\\"] = "\\\\", ["\n"] = "\\n", ["\r"] = "\\r", ["\t"] = "\\t", [" "] = " " }
local INVISIBLE = unicode.set_of("\u{ad}\u{200b}\u{200c}\u{200d}\u{200e}\u{200f}\u{2060}\u{feff}")

--- A value as Python prints it inside a list.
---@param value any
---@return string
function values.repr(value)
  if kind_of(value) == "markup" then return "Markup(" .. values.repr(value.text) .. ")" end
  if type(value) ~= "string" then return values.text(values.defined(value)) end
  local quote = value:find("'") and not value:find('"') and '"' or "'"
  return quote .. value:gsub(unicode.CHARACTER, function(character)
    if character == quote or ESCAPES[character] then return ESCAPES[character] or ("\\" .. quote) end
    local code = unicode.code(character)
    if code < 32 or code >= 127 and code < 160 or unicode.SPACES[character] or INVISIBLE[character] then
      return (code < 256 and "\\x%02x" or "\\u%04x"):format(code)
    end
  end) .. quote
end

---@type table<string, fun(value: any): string>
local PRINTERS = {
  string = function(text) return text end,
  markup = function(value) return value.text end,
  integer = function(number) return ("%.0f"):format(number) end,
  int64 = function(value) return value.digits end,
  float = function(value) return float_text(value.number) end,
  boolean = function(value) return value and "True" or "False" end,
  none = function() return "None" end,
  list = function(list) return "[" .. values.join(values.map(list, values.repr), ", ") .. "]" end,
  tuple = function(list)
    return "(" .. values.join(values.map(list, values.repr), ", ") .. (#list == 1 and ",)" or ")")
  end,
  dict = function(dict)
    local function entry(key) return values.repr(key) .. ": " .. values.repr(values.get(dict, key)) end
    return "{" .. values.join(values.map(dict.keys, entry), ", ") .. "}"
  end,
}

---@param value any
---@return string
function values.text(value)
  if value == values.OMITTED then return "" end
  return (PRINTERS[kind_of(value)] or values.expected("a printable value", value))(value)
end

return values
