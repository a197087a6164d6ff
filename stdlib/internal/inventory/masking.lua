-- Decides what `opshost inventory --vars` hides. It hides more than a script's secrets: nothing fails if it is wrong.
local native = ...

local masking = { MASK = "***" }

local POSSIBLE, PROBABLE = 1, 2
--- Under a name such as `auth` or `key`, a shorter text is a setting: "md5", "nofile".
local SHORTEST_KEY = 8

---@type table<string, integer>
local levels = setmetatable({}, { __index = function(known, name)
  local is_pin = name:lower():find("%f[%a]pin$")
  known[name] = (is_pin or native.is_secret_name(name)) and PROBABLE or native.secrecy_of_name(name)
  return known[name]
end })

---@param value any
---@return boolean
local function is_reference(value)
  return type(value) == "string" and value ~= "" and not native.is_secret_field("password", value)
end

---@param value any  no table
---@param name string  the most secret name above it
---@return boolean
local function is_secret(value, name)
  if levels[name] < POSSIBLE or type(value) == "boolean" or value == native.null or value == "" then return false end
  if levels[name] >= PROBABLE then return not is_reference(value) end
  local text = tostring(value)
  local is_public = text:find("^[~.]?/[%w/._-]*$") or text:find("^ssh%-%w+ ") or text:find("^ecdsa%-sha2")
    or text:find("^https?://") and not name:lower():find("hook")
  return #text >= SHORTEST_KEY and not is_public and not is_reference(value)
end

--- Secrets that native.redact does not know. Each follows the first capture, and ends before the second.
local PLACES = {
  "(https?://)[^/@:%s]+(@)",
  "(%w://[^/@:%s]+:)%d*[^%d/@%s][^@%s]*(@)", -- a password with a slash, but no port
  "(%w:)[^%s@:]+(@tcp%()", "(%w:)[^%s@:]+(@unix%()", -- the DSN of Go's MySQL driver
  "(proxy%-?auth[= ]+['\"]?[^%s:]+:)[^%s,]+(,?)",
  "(://hooks%.slack%.com/%a+/)%S+(%s?)", "(/api/webhooks/)%S+(%s?)",
}

--- The text without the passwords and tokens in its URLs, assignments and keys.
---@param text string
---@return string
function masking.text(text)
  text = native.redact(text)
  if not text:find(":", 1, true) then return text end
  for _, place in ipairs(PLACES) do text = text:gsub(place, "%1***%2") end
  return text
end

--- Copies a value as it is written.
---@param value any
---@param name string  of its variable
---@param secret any  replaces each secret
---@param convert fun(text: string): any  gets each other text
---@return any
function masking.copy(value, name, secret, convert)
  if type(value) ~= "table" then
    if is_secret(value, name) then return secret end
    if type(value) == "string" then return convert(value) end
    return value
  end
  if value.__vault_value ~= nil or value.__ansible_vault then return secret end
  if value.__ansible_unsafe then return masking.copy(value.__ansible_unsafe, name, secret, convert) end
  local copy = {}
  for key, element in pairs(value) do
    -- As in { name: DB_PASSWORD, value: ... }.
    local own = key == "value" and (value.name or value.key) or key
    -- As in { "--password", ... }.
    local before = type(key) == "number" and value[key - 1]
    if type(before) == "string" then own = before:match("^%-%-([%w_-]+)$") end
    local is_stronger = type(own) == "string" and levels[own] > levels[name]
    copy[key] = masking.copy(element, is_stronger and own or name, secret, convert)
  end
  return next(copy) and copy or value
end

return masking
