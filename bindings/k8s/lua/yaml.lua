-- Reads YAML as kubectl does. Its parser follows YAML 1.1, where an unquoted `no` is false and `0644` is 420.
local native = ...

local raw_pcall, raw_error = native.pcall, error

local yaml = {}

-- The only key of the table that stands for an unquoted text (bindings/data/yaml/value.hpp).
local MARK = "\0"

local BOOLEANS = {}
for word in ("y Y yes Yes YES on On ON"):gmatch("%S+") do BOOLEANS[word] = true end
for word in ("n N no No NO off Off OFF"):gmatch("%S+") do BOOLEANS[word] = false end

local function data() return native.globals.require("data") end

--- An integer with a base prefix, as Go's strconv.ParseInt reads it.
---@param digits string without sign and underscores
---@return number?
local function based_integer(digits)
  local hex, binary = digits:match("^0[xX](%x+)$"), digits:match("^0[bB]([01]+)$")
  local octal = digits:match("^0[oO]?([0-7]+)$")
  local text, base = hex or binary or octal, hex and 16 or binary and 2 or 8
  if not text then return nil end
  local number = 0
  for digit in text:gmatch(".") do number = number * base + tonumber(digit, base) end
  if number < 2 ^ 53 then return native.canonical(number) end
  raw_error(native.new_error("data.number", digits .. " would lose digits; write it as a decimal number, or in quotes"),
    0)
end

--- The value of an unquoted word that is a text in YAML 1.2.
---@param text string
---@return any
local function resolve(text)
  if BOOLEANS[text] ~= nil then return BOOLEANS[text] end
  if not text:find("^[-+%d][%x_.xXoO+-]*$") then return text end
  local sign, digits = text:gsub("_", ""):match("^([-+]?)(.*)$")
  local integer = based_integer(digits)
  if integer then return sign == "-" and 0 - integer or integer end
  local mantissa = digits:match("^(.-)[eE][-+]?%d+$") or digits
  if not mantissa:find("^%d+%.?%d*$") and not mantissa:find("^%.%d+$") then return text end
  -- This reader keeps all digits of a 64-bit integer.
  return data().from_yaml(sign .. digits:gsub("^0+(%d)", "%1"))
end

---@alias k8s.StaysText fun(document: table, key: any, parent_key: any): boolean

--- Replaces the marks below `holder`, in place.
---@param holder table
---@param parent_key any the key of `holder`
---@param document table
---@param stays_text k8s.StaysText
local function resolve_all(holder, parent_key, document, stays_text)
  for key, value in pairs(holder) do
    if type(value) == "table" and value[MARK] then
      holder[key] = value[MARK]
      if not stays_text(document, key, parent_key) then holder[key] = resolve(value[MARK]) end
    elseif type(value) == "table" then
      local is_object = type(key) == "number" and value.apiVersion ~= nil and value.kind ~= nil
        and (parent_key == nil or parent_key == "items" or type(parent_key) == "number")
      -- Of every kind these two hold only texts, and `stays_text` reads apiVersion.
      for _, name in ipairs(is_object and { "apiVersion", "metadata" } or {}) do
        local field = { value[name] }
        resolve_all(field, name, value, function() return true end)
        value[name] = field[1]
      end
      resolve_all(value, key, is_object and value or document, stays_text)
    end
  end
end

--- All documents of a text. Of a duplicate key the last value counts, with a warning.
---@param text string
---@param file string its source, for messages; may be empty
---@param stays_text k8s.StaysText true where only a text makes sense. `document` is the object around the value; only
--- its apiVersion can be read yet
---@return any[]
function yaml.read_all(text, file, stays_text)
  data()  -- its hidden functions exist once it is loaded
  local read = native.hidden("data").from_yaml_marked
  local ok, documents = raw_pcall(read, text, file, false)
  if not ok then
    local failure = documents
    if native.is_stop(failure) or not native.is_error(failure) or failure.code ~= "data.duplicate_key" then
      raw_error(failure, 0)
    end
    documents = read(text, file, true)
    native.warn(failure.message .. "; the last value counts, as for kubectl")
  end
  resolve_all(documents, nil, {}, stays_text)
  return documents
end

return yaml
