-- Lua values as text, for private_file.lua. Unlike JSON, it keeps bytes, keys of any type, shared tables and the
-- columns of rows. docs/internals/formats.md has the format.
local native = ...

local shapes = native.internal("shapes")

local next, type, get_metatable = native.raw_next, native.raw_type, native.get_metatable

local encoding = {}

local LONGEST, DEEPEST = 1024 * 1024, 100
local LIST = get_metatable(native.parse_json("[]"))
local ERROR = get_metatable(native.new_error("script.error", ""))

---@alias procedure.Unstorable "secret"|"long"|"handle"|"code"

---@class procedure.Encoder
---@field parts string[]
---@field size integer
---@field numbers table<table, integer>  of the tables so far
---@field count integer
---@field place_of (fun(object: any): any[]?)?
---@field problem procedure.Unstorable?

--- Results have the same few names again and again.
---@type table<string, boolean?>
local secret_names = setmetatable({}, { __mode = "k" })

---@param key any
---@param value any
---@return boolean
local function is_secret_field(key, value)
  if type(key) ~= "string" or type(value) ~= "string" then return false end
  if secret_names[key] == nil then secret_names[key] = native.secrecy_of_name(key) > 0 end
  -- The values of a Kubernetes Secret have any names.
  return key == "kind" and (value == "Secret" or value == "SecretList")
    or secret_names[key] and native.is_secret_field(key, value) or false
end

---@param self procedure.Encoder
---@param text string
local function put(self, text)
  self.parts[#self.parts + 1], self.size = text, self.size + #text
  if self.size > LONGEST then self.problem = self.problem or "long" end
end

--- The metatable of a result only reports wrong field names.
---@param metatable table
---@return boolean
local function only_checks_names(metatable)
  local index = rawget(metatable, "__index")
  return rawget(metatable, "is_partial") or type(index) == "function" and native.get_info(index, "S").what == "C"
end

---@type fun(self: procedure.Encoder, value: any, depth: integer)
local encode

---@param self procedure.Encoder
---@param value table
---@param depth integer
local function encode_table(self, value, depth)
  self.count = self.count + 1
  self.numbers[value] = self.count
  local metatable = get_metatable(value)
  if metatable == LIST or metatable == ERROR then
    put(self, metatable == LIST and "[" or "!")
  elseif not metatable and native.is_returned_list(value) then
    put(self, "<")
  elseif metatable and rawget(metatable, "__shape") and native.has_strict_fields() then
    put(self, "(")
    encode(self, { __shape = metatable.__shape }, depth)
  elseif not metatable or only_checks_names(metatable) then
    put(self, "{")
  elseif native.internal("fan_out").is_results(value) and not rawget(value, "failed") then
    self.problem = "code"
  elseif native.internal("fan_out").is_results(value) then
    put(self, "*")
  else
    put(self, "(")
    encode(self, metatable, depth)
  end
  for key, element in next, value do
    if is_secret_field(key, element) then self.problem = self.problem or "secret" end
    encode(self, key, depth)
    encode(self, element, depth)
    if self.size > LONGEST then break end
  end
  put(self, "}")
end

---@param self procedure.Encoder
---@param value any  a table, function, handle or coroutine
---@param depth integer
local function encode_object(self, value, depth)
  local place = self.place_of and self.place_of(value)
  if place then
    put(self, "&")
    encode(self, place, depth)
  elseif self.numbers[value] then
    put(self, "@" .. self.numbers[value] .. ";")
  elseif type(value) == "table" then
    encode_table(self, value, depth)
  else
    self.problem = type(value) == "userdata" and self.problem ~= "code" and "handle" or "code"
  end
end

---@param self procedure.Encoder
---@param value any
---@param depth integer
function encode(self, value, depth)
  local kind = type(value)
  if kind == "string" then
    put(self, "s" .. #value .. ":")
    put(self, value)
    if not self.problem and #value > 3 and native.redact(value) ~= value then self.problem = "secret" end
  elseif kind == "number" then
    -- Digits alone would be read as an ops.int64, which is another table key.
    put(self, (native.is_int64(native.canonical(value)) and "n%.1f;" or "n%.17g;"):format(value))
  elseif kind == "boolean" or kind == "nil" then
    put(self, kind == "nil" and "-" or value and "t" or "f")
  elseif kind == "cdata" then
    local digits = tostring(value):match("^%-?%d+$")
    if digits then put(self, "i" .. digits .. ";") else self.problem = "code" end
  elseif value == native.null then
    put(self, "z")
  elseif depth < DEEPEST then
    encode_object(self, value, depth + 1)
  else
    self.problem = "code"
  end
end

---@param value any
---@param place_of (fun(object: any): any[]?)?  where a later process finds an object that existed before
---@return string? text
---@return procedure.Unstorable? problem
function encoding.encode(value, place_of)
  local self = { parts = {}, size = 0, numbers = {}, count = 0, place_of = place_of }
  encode(self, value, 0)
  if self.problem then return nil, self.problem end
  return table.concat(self.parts), nil
end

local CONSTANTS = { t = true, f = false, z = native.null }

--- The text is one or more results of `encode`.
---@param text string
---@param position integer
---@param object_at (fun(place: any[]): any)?  the reverse of `place_of`; it must not return nil
---@return any value
---@return integer next_position
function encoding.decode(text, position, object_at)
  local tables = {}
  local function word()
    local found
    found, position = text:match("^([^;:]*).()", position)
    return found
  end
  ---@return any
  local function decode()
    local mark = text:sub(position, position)
    position = position + 1
    if mark == "s" then
      local length = tonumber(word())
      position = position + length
      return text:sub(position - length, position - 1)
    end
    if mark == "n" then
      local digits = word()
      return digits:find(".", 1, true) and tonumber(digits) or native.canonical(tonumber(digits))
    end
    if mark == "i" then return native.int64(word()) end
    if mark == "@" then return tables[tonumber(word())] end
    if mark == "&" then return assert(object_at)(decode()) end
    if not mark:find("[[{(!*<]") then return CONSTANTS[mark] end
    local value = mark == "*" and native.internal("fan_out").new_results()
      or mark == "<" and native.returned_list {} or {}
    tables[#tables + 1] = value
    local metatable = mark == "(" and decode() or mark == "[" and LIST or mark == "!" and ERROR
    while text:sub(position, position) ~= "}" do
      local key = decode()
      value[key] = decode()
    end
    position = position + 1
    if metatable and rawget(metatable, "__shape") then metatable = shapes.metatable(metatable.__shape) end
    if metatable then native.set_metatable(value, metatable) end
    return value
  end
  return decode(), position
end

return encoding
