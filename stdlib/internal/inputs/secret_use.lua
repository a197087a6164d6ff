-- Decides from the arguments of a change whether it stores a secret, as in a file or an account, or only logs in.
local native = ...

local text = native.internal("front/text")

--- Options with the credentials of the call itself.
local LOGIN_OPTIONS = { password = true, passphrase = true, as_user_password = true, token = true, auth = true,
  login = true, headers = true }
--- Words of a command or a URL that takes a password in order to log in.
local LOGIN_WORDS = { "log[-_]?in", "sign[-_]?in", "kinit", "sudo %-s", "sshpass", "ssh%-add", "o?auth", "authenticate",
  "tokens?", "sessions?", "curl", "defaults%-extra%-file", "password%-stdin" }
--- Words of a command that stores what it gets.
local STORING_WORDS = { "tee", "chpasswd", "passwd", "htpasswd", "useradd", "usermod", "identified", "sed %-i",
  "alter user", "create user", "alter role", "create role" }

-- A shorter value may be an ordinary word of a text.
local SHORTEST = 6

--- True if the value is among these arguments, also as a part of a text or in base64.
---@param argument any
---@param value string
---@param depth integer?
---@return boolean
local function contains(argument, value, depth)
  local hidden = type(argument) == "userdata" and native.reveal(argument)
  local whole = hidden or #value >= SHORTEST and type(argument) == "string" and argument
  if whole then return whole:find(value, 1, true) ~= nil or whole == native.to_base64(value) end
  -- The call itself refuses a table that contains itself.
  if type(argument) ~= "table" or (depth or 0) > 12 then return false end
  for _, element in next, argument do
    if contains(element, value, (depth or 0) + 1) then return true end
  end
  return false
end

---@param line string
---@param words string[]
---@return boolean
local function has_word(line, words)
  return text.map(words, function(word) return line:lower():find("%f[%w]" .. word .. "%f[%W]") end)[1] ~= nil
end

--- The command or the URL of a call.
---@param arguments table
---@return string
local function line_of(arguments)
  local words = {}
  for i = 1, arguments.n do
    local argument = arguments[i]
    if type(argument) == "table" then
      for _, word in ipairs(argument) do words[#words + 1] = type(word) == "string" and word or nil end
      words[#words + 1] = type(rawget(argument, "url")) == "string" and argument.url or nil
      if getmetatable(argument) then words[#words + 1] = tostring(argument) end
    elseif type(argument) == "string" or type(argument) == "userdata" and (i > 1 or arguments.n < 3) then
      words[#words + 1] = tostring(argument)
    end
  end
  return table.concat(words, " ")
end

---@param line string
---@return boolean
local function stores(line)
  return has_word(line, STORING_WORDS) or line:gsub("%d?>+%s*/dev/%w+", ""):gsub("%d?>&%d", ""):find(">") ~= nil
end

---@param line string
---@param options table
---@param value string
---@param is_token boolean
---@return boolean
local function command_stores(line, options, value, is_token)
  if contains(rawget(options, "stdin"), value) then
    if line:find(" ops.ensure ", 1, true) then return true end
    -- bindings/mysql/lua/dump/client.lua passes the login of the database in a script.
    if line:find("sh %-s mysql") then return false end
    if stores(line) or not is_token and not has_word(line, LOGIN_WORDS) then return true end
  end
  local env = rawget(options, "env")
  -- Programs take their logins from variables. A shell line may store one.
  for name, variable in next, type(env) == "table" and env or {} do
    local is_expanded = line:find("$" .. tostring(name), 1, true) or line:find("${" .. tostring(name), 1, true)
    if is_expanded and contains(variable, value) then return stores(line) and not has_word(line, LOGIN_WORDS) end
  end
  return false
end

local secret_use = { contains = contains }

--- True if the change stores the value.
---@param change string  "Host:run"
---@param arguments table  with `n`; those of a method begin with its handle
---@param value string
---@param source string  "env API_TOKEN"
---@return boolean
function secret_use.is_stored(change, arguments, value, source)
  if not contains(arguments, value) then return false end
  local is_token, line = source:lower():find("token", 1, true) ~= nil, line_of(arguments)
  local is_command = change:find("[.:]run$") or change:find("[.:]start_job$")
  local is_request = change:find("^http%.")
  if is_request and (is_token or has_word(line:gsub("://[^/]*", ""), LOGIN_WORDS)) then return false end
  for i = 1, arguments.n do
    local argument = arguments[i]
    if type(argument) ~= "table" then
      if not is_request and contains(argument, value) then return true end
    elseif is_command then
      if command_stores(line, argument, value, is_token) then return true end
    else
      for name, element in next, argument do
        if not LOGIN_OPTIONS[name] and contains(element, value) then return true end
      end
    end
  end
  return false
end

return secret_use
