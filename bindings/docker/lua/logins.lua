-- Finds the docker command's login for a registry: in DOCKER_AUTH_CONFIG, by a credential helper, or in config.json.
-- No message may quote these sources, because they hold passwords.
local native = ...

local plain_text = native.internal("plain_text")
local with_local_reads = native.internal("with_local_reads")

---@class docker.Login
---@field origin string
---@field user string?
---@field password userdata?
---@field identity_token userdata?
---@field registry_token userdata?

local logins = {}

local HUB, HUB_KEY = "docker.io", "https://index.docker.io/v1/"
local HUB_ALIASES = { ["index.docker.io"] = true, ["registry-1.docker.io"] = true }
-- What a helper prints, with exit code 1, if it has no login for the registry.
local NOT_FOUND = "credentials not found in native keychain"

---@param origin string
---@param problem string
local function fail(origin, problem)
  error(native.new_error("docker.credentials", ("%s: %s. Repair it, or give `user` and `password`, or `anonymous`")
    :format(origin, problem)), 0)
end

---@param name string
---@return string?
local function variable(name)
  local value = native.globals.os.getenv(name)
  return value ~= "" and value or nil
end

---@param failure any
local function raise_stop(failure)
  if native.is_stop(failure) or not native.is_error(failure) then error(failure, 0) end
end

---@param value any
---@return boolean
local function is_object(value) return type(value) == "table" and value[1] == nil end

---@param text string
---@param origin string
---@return table
local function parse(text, origin)
  local ok, document = native.pcall(native.globals.require("data").from_json, text)
  if not ok then
    raise_stop(document)
    local line = document.detail and document.detail.line
    fail(origin, "it is not valid JSON" .. (line and " in line " .. line or ""))
  end
  if not is_object(document) then fail(origin, "it is not a JSON object") end
  return document
end

--- Like the docker command, it ignores the case of names. Null and "" count as absent.
---@param object table
---@param name string
---@param kind "string"|"table"
---@param origin string
---@return any
local function field(object, name, kind, origin)
  local value = object[name]
  for key, other in pairs(object) do
    if value == nil and key:lower() == name:lower() then value = other end
  end
  if value == nil or value == native.null or value == "" then return nil end
  if type(value) ~= kind or kind == "table" and not is_object(value) then
    fail(origin, ("%s is not %s"):format(native.describe(name), kind == "table" and "an object" or "a string"))
  end
  return value
end

--- Older versions of `docker login` have written keys such as "https://registry.example.com/v2/".
---@param key string
---@return string
local function host_of(key)
  local host = key:lower():gsub("^https?://", ""):match("^[^/]*")
  return HUB_ALIASES[host] and HUB or host
end

--- The key for a registry in `auths` or `credHelpers`. The one that `docker login` writes comes first.
---@param entries table
---@param registry string
---@return string?
local function key_for(entries, registry)
  local usual, found = registry == HUB and HUB_KEY or registry, nil
  if entries[usual] ~= nil then return usual end
  for key in pairs(entries) do
    if host_of(key) == registry:lower() and (not found or key < found) then found = key end
  end
  return found
end

---@param text string?
---@param origin string
---@return userdata?
local function secret(text, origin) return text and native.new_secret(text, "the login from " .. origin) end

---@param config table
---@param registry string
---@param origin string
---@return docker.Login?
local function from_auths(config, registry, origin)
  local auths = field(config, "auths", "table", origin) or {}
  local key = key_for(auths, registry)
  local entry = key and field(auths, key, "table", origin)
  if not entry then return nil end
  local user, password = field(entry, "username", "string", origin), field(entry, "password", "string", origin)
  local auth = field(entry, "auth", "string", origin)
  if auth then
    user, password = (native.from_base64(auth) or ""):match("^([^:]+):(.-)%z*$")
    if not user then fail(origin, ("\"auth\" of %s is not USER:PASSWORD in base64"):format(registry)) end
  end
  local login = { origin = origin, user = user, password = secret(password ~= "" and password or nil, origin),
    identity_token = secret(field(entry, "identitytoken", "string", origin), origin),
    registry_token = secret(field(entry, "registrytoken", "string", origin), origin) }
  return (login.user or login.identity_token or login.registry_token) and login or nil
end

---@param name string
---@param registry string
---@param path string the file that names the helper
---@return docker.Login?
local function from_helper(name, registry, path)
  if not name:find("^[%w._-]+$") then fail(path, native.describe(name) .. " is not the name of a credential helper") end
  local program = "docker-credential-" .. name
  local origin = ("%s (named in %s)"):format(program, path)
  local ok, result = native.pcall(with_local_reads, native.hidden("local").log_in, { program, "get" },
    { stdin = registry == HUB and HUB_KEY or registry, accept = "any", max_output = "1MiB" })
  if not ok then
    raise_stop(result)
    fail(origin, result.code == "local.timeout" and "it did not end in time" or result.message)
  end
  local output = plain_text.trim(result.stdout)
  if result.exit_code ~= 0 then
    if output == NOT_FOUND then return nil end
    -- Helpers print their error to stdout, but JSON there is a login.
    local said = not output:find("{", 1, true) and plain_text.last_line(output)
      or plain_text.last_line(result.stderr_tail or result.stderr)
    fail(origin, "it failed: " .. (said or "no output"):sub(1, 300))
  end
  local answer = parse(output, "the output of " .. origin)
  local user, text = field(answer, "Username", "string", origin), field(answer, "Secret", "string", origin)
  if not text then return nil end
  if user == "<token>" then return { origin = program, identity_token = secret(text, program) } end
  return { origin = program, user = user, password = secret(text, program) }
end

---@param path string
---@return table?
local function read_config(path)
  native.globals.require("local")
  local ok, text = native.pcall(with_local_reads, native.hidden("local").read_credentials, path)
  if not ok then
    raise_stop(text)
    if text.code == "local.not_found" then return nil end
    fail(path, text.message)
  end
  return text:find("%S") and parse(text, path) or nil
end

---@param registry string "registry.example.com:5000", "docker.io"
---@return docker.Login?
function logins.find(registry)
  local inline = variable("DOCKER_AUTH_CONFIG")
  local login = inline and from_auths(parse(inline, "DOCKER_AUTH_CONFIG"), registry, "DOCKER_AUTH_CONFIG")
  if login then return login end
  local folder = variable("DOCKER_CONFIG") or variable("HOME") and variable("HOME") .. "/.docker"
  if not folder then return nil end
  local path = folder .. "/config.json"
  local config = read_config(path)
  if not config then return nil end
  local helpers = field(config, "credHelpers", "table", path) or {}
  local key = key_for(helpers, registry)
  -- An empty helper for a registry selects the file, although there is a `credsStore`.
  local helper = field(key and helpers or config, key or "credsStore", "string", path)
  if helper then return from_helper(helper, registry, path) end
  return from_auths(config, registry, path)
end

return logins
