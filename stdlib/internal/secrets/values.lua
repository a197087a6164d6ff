-- Judges a value by its form: a switch, a reference or a path is no secret, and some words can hardly be anything else.
local values = {}

--- The results of native.secrecy_of_name.
values.NONE, values.POSSIBLE, values.PROBABLE, values.CERTAIN = 0, 1, 2, 3

--- Switches, and the keywords that follow "password" in PAM and "passwd" in nsswitch.conf.
local KEYWORDS = {}
for word in ([[
yes no on off true false null nil none enabled disabled input required requisite sufficient optional include substack
files compat
]]):gmatch("%S+") do
  KEYWORDS[word] = true
end

--- Variables, templates, references of ops.secret, and what is masked already.
local REFERENCES = { "^%${[%w_.]+}$", "^%${[%w_]+:?%?.*}$", "^%${[%w_]+:?%-}$", "^%$+%(.*%)$",
  "^{{.*}}$", "^<%%=.*%%>$", "^%%s$", "^%%%([%w_]+%)s$", "^%%{[%w_:]+}$", "^env:.", "^file:.",
  "^command:.", "^hidden%d%d+$", "^%*%*%*+ %(%l+%)$" }
--- Usually references, but a password may have these forms too.
local LIKELY_REFERENCES = { "^%$[%u_][%u%d_]*$", "^%$[%l_]+$", "^%*%*%*+[^%w*]" }
local ALGORITHMS = { "sha%-?%d", "md5", "aes%-?%d", "25519", "rsa%d", "x509", "base64", "utf8", "tlsv?1", "argon2",
  "pbkdf2", "oauth2", "[hre]s256", "krb5" }

---@param text string
---@param patterns string[]
---@return boolean
function values.matches_any(text, patterns)
  for _, pattern in ipairs(patterns) do
    if text:find(pattern) then return true end
  end
  return false
end

---@param value string
---@return boolean
function values.is_keyword(value) return KEYWORDS[value:lower()] == true end

--- True for a value such as 8, 512M or off.
---@param value string
---@return boolean
function values.is_plain(value)
  return KEYWORDS[value:lower()] or value:find("^%-?%d%d?%d?%d?%d?[kKmMgGshd%%]?[bBs]?$") ~= nil
end

---@param value string
---@return boolean
local function is_path(value)
  return value:find("^[.~]?%.?/[%l%d_.-]+/[%w_./-]*$") ~= nil or value:find("^%./[%w_./-]+$") ~= nil
end

--- True for one word that mixes letters with digits or symbols, and is no address, path or identifier.
---@param value string
---@return boolean
local function looks_like_password(value)
  if #value < 7 or value:find("[%s(]") or not value:find("%a") or value:find("://", 1, true) then return false end
  if #value >= 32 and value:find("^[%w+/=_-]+$") and value:find("%u") and value:find("%l") then return true end
  local is_name = value:find("^[%l%d_.:/@,*%%-]+$") and value:find("[_.:/,-]") or value:find("^[%u%d]+_[%u%d_]+$")
  if is_name or value:find("^%d+%a%a?%a?$") then return false end
  if #value < 24 and values.matches_any(value:lower(), ALGORITHMS) then return false end
  return value:find("[%d!$%%&*?#^~+]") ~= nil and not value:find("${", 1, true)
end

--- True if the value of a name of that secrecy has to be masked.
---@param value string
---@param secrecy integer
---@param is_strict boolean?  see secrets.Options
---@return boolean
function values.is_secret(value, secrecy, is_strict)
  if secrecy == values.NONE or not value:find("[%w\128-\255]") and (#value < 6 or value:find("^%*+$")) then
    return false
  end
  if KEYWORDS[value:lower()] or values.matches_any(value, REFERENCES) then return false end
  if is_strict and (secrecy == values.CERTAIN or secrecy == values.PROBABLE and value:find("^%d%d%d+$")) then
    return true
  end
  if is_path(value) then return false end
  if not (is_strict and secrecy == values.PROBABLE) and values.matches_any(value, LIKELY_REFERENCES) then
    return false
  end
  if secrecy == values.POSSIBLE then return looks_like_password(value) end
  return secrecy == values.CERTAIN or not values.is_plain(value)
end

--- True for a word that is a secret whatever its name: a long random one, or a short one with all kinds of characters.
---@param word string
---@return boolean
function values.is_random(word)
  if #word < 8 or not (word:find("%d") and word:find("%l") and word:find("%u")) then return false end
  if word:find("^[%w!$%%&*?#^~@]+$") and word:find("%w[!$%%&*?#^~]") then return true end
  for run in word:gmatch("[%w+]+") do
    -- CamelCase with a version, such as Log4jContextSelector, has few changes between digits and letters.
    if #run >= 32 and run:find("%d") or #run >= 16 and select(2, run:gsub("%d+", "")) >= 2 then return true end
  end
  return false
end

--- A word alone in its line may be the answer to a prompt for a password. "yes", "ruok" and "a=1" are not.
---@param line string
---@return boolean
function values.may_be_password(line)
  local word = line:match("^%s*(%S+)%s*$")
  return word ~= nil and not (values.is_plain(word) and not word:find("%d%d%d") or word:find("^%a%a?%a?%a?$")
    or word:find("^[%a_][%w_.-]*=[^=]") or word:find("^%a+;$") or word:find("^%p+$") and #word <= 3
    or word:find("^[%w_.-]+:%*%*%*$") or word == "***")
end

return values
