-- The credentials of a connection: certificates, tokens, token files, credential plugins. Those that end are renewed in
-- time, and after the server has refused them.
local native = ...

local kubeconfig = native.internal("k8s/connection/kubeconfig")
local plain_text = native.internal("plain_text")
local calendar = native.internal("calendar")
local waiting = native.internal("waiting")
local with_local_reads = native.internal("with_local_reads")

local raw_pcall, raw_error = native.pcall, error
local fail, field, text = kubeconfig.fail, kubeconfig.field, kubeconfig.text
local hidden = native.hidden("k8s")

local credentials = {}

-- A token file is read again after this time in seconds: the token of a pod changes.
local TOKEN_FILE_AGE = 60
-- Seconds before its end at which a credential is renewed.
local IN_TIME = 30
-- Seconds for a plugin. One that has written to stderr may wait for a person, as a device login does.
local PLUGIN_TIMEOUT, LOGIN_TIMEOUT = 60, 15 * 60

local API = "client.authentication.k8s.io/"

local function data() return native.globals.require("data") end

-- What a kubeconfig says ----------------------------------------------------------------------------------------------

--- The PEM text of a certificate or key, from `NAME-data` or the file in `NAME`.
function credentials.pem(entry, name, where)
  local inline, file = text(entry.value, name .. "-data", where), text(entry.value, name, where)
  if inline and file then fail("config", ("%s has both %s and %s-data; remove one"):format(where, name, name)) end
  if file then return kubeconfig.read_named(kubeconfig.beside(entry.file, file), where .. ": " .. name) end
  if not inline then return nil end
  return native.from_base64(inline) or fail("config", ("%s: %s-data is not base64"):format(where, name), where)
end

-- The plugins that replace what client-go no longer has.
local OLD_PROVIDERS = { gcp = "gke-gcloud-auth-plugin", azure = "kubelogin" }

--- True for the auth-provider "oidc". Raises for all others.
local function has_oidc(value, where)
  local provider = field(value, "auth-provider")
  local name = provider and (text(provider, "name", where) or "?")
  if not name or name == "oidc" then return name ~= nil end
  fail("config", ("%s has the auth-provider %q, which is not supported; use a credential plugin (`exec`)%s"):format(
    where, name, OLD_PROVIDERS[name] and ": " .. OLD_PROVIDERS[name] or ""), where)
end

--- A password may stand beside what has replaced it.
local function refuse_password(value, user)
  local has_password = text(value, "username", user.where) or text(value, "password", user.where)
  if has_password and not user.certificate and not user.plugin then
    fail("config", user.where
      .. " logs in with a password, which Kubernetes has not supported since 1.19; use a token or a "
      .. "certificate", user.where)
  end
end

local function plugin_of(entry, where)
  local exec = field(entry.value, "exec")
  if not exec then return nil end
  local plugin = {
    command = text(exec, "command", where),
    version = text(exec, "apiVersion", where),
    hint = text(exec, "installHint", where),
    wants_cluster = field(exec, "provideClusterInfo") == true,
    args = {}, env = {},
  }
  if not plugin.command then fail("config", where .. ": `exec` names no command", where) end
  if plugin.version ~= API .. "v1" and plugin.version ~= API .. "v1beta1" then
    fail("config", ("%s: `exec` has the apiVersion %s; v1 and v1beta1 of %s are supported"):format(where,
      native.describe(plugin.version), API:sub(1, -2)), where)
  end
  local mode = text(exec, "interactiveMode", where)
  if not mode and plugin.version == API .. "v1" then
    fail("config", where .. ": `exec` of version v1 must set interactiveMode", where)
  end
  if mode == "Always" then
    fail("credentials", ("%s: the plugin %s requires a terminal, which opshost does not provide; log in with a token "
      .. "or another plugin"):format(where, plugin.command), where)
  end
  if plugin.command:find("/", 1, true) then plugin.command = kubeconfig.beside(entry.file, plugin.command) end
  for _, argument in ipairs(field(exec, "args") or {}) do plugin.args[#plugin.args + 1] = tostring(argument) end
  for _, variable in ipairs(field(exec, "env") or {}) do
    plugin.env[text(variable, "name", where) or fail("config", where .. ": a variable of `exec` has no name", where)] =
      text(variable, "value", where) or ""
  end
  return plugin
end

-- A header's name takes only some characters; the server undoes this (client-go, transport/round_trippers.go).
local function header_key(key)
  return (key:lower():gsub("[^%w!#$&'*+%-.^_`|~]", function(byte) return ("%%%02X"):format(byte:byte()) end))
end

--- Headers that make the server treat our requests as those of another user.
local function impersonation(value, where)
  local headers = {}
  local user, uid = text(value, "as", where), text(value, "as-uid", where)
  local groups, extra = field(value, "as-groups"), field(value, "as-user-extra")
  if type(groups) == "table" and next(groups) == nil then groups = nil end
  if not user and (uid or groups or next(extra or {})) then
    fail("config", where .. " has as-uid, as-groups or as-user-extra without `as`", where)
  end
  if user then headers["Impersonate-User"] = { user } end
  if uid then headers["Impersonate-Uid"] = { uid } end
  if groups then headers["Impersonate-Group"] = groups end
  for key, values in pairs(extra or {}) do headers["Impersonate-Extra-" .. header_key(key)] = values end
  return headers
end

--- The credentials of a user in a kubeconfig: {where, token, token_file, certificate, key, plugin, oidc, headers}.
function credentials.of_entry(entry)
  local where = ("the user %q in %s"):format(entry.name, entry.file)
  local value = entry.value
  local user = { where = where, oidc = has_oidc(value, where) and entry or nil, headers = impersonation(value, where) }
  user.token_file = kubeconfig.beside(entry.file, text(value, "tokenFile", where))
  local token = text(value, "token", where)
  if token then user.token = native.new_secret(token, "the token of " .. where) end
  user.certificate = credentials.pem(entry, "client-certificate", where)
  -- Beside another way to log in, a key without its certificate is ignored.
  local has_other = token or user.token_file or user.oidc or field(value, "exec")
  local key = (user.certificate or not has_other) and credentials.pem(entry, "client-key", where) or nil
  if user.certificate and not key then
    fail("config", where .. " has a client certificate, but no client-key", where)
  elseif key and not user.certificate then
    fail("config", where .. " has a client-key, but no client-certificate", where)
  end
  user.key = key and native.hidden_text(key, "the key of " .. where)
  -- What the file says itself comes before a plugin.
  if not token and not user.token_file and not user.certificate then user.plugin = plugin_of(entry, where) end
  refuse_password(value, user)
  return user
end

-- Credential plugins --------------------------------------------------------------------------------------------------

local function plugin_input(cluster, plugin)
  local spec = { interactive = false }
  if plugin.wants_cluster then spec.cluster = cluster.for_plugins end
  return data().to_json { apiVersion = plugin.version, kind = "ExecCredential", spec = spec }
end

-- Never with the plugin's output, which may be the token.
local function plugin_problem(failure)
  local detail = failure.detail or {}
  if failure.code == "local.exit" then
    return ("it ended with exit code %d and wrote: %s"):format(detail.exit_code,
      plain_text.last_line(detail.stderr_tail or detail.stderr or "") or "nothing")
  end
  if failure.code == "local.timeout" then
    return "the login was not completed within " .. native.duration_text(LOGIN_TIMEOUT)
  end
  if failure.code == "local.signal" then return "a signal ended it" end
  return failure.message
end

--- Returns the results of pcall; nil if the plugin has neither ended nor written to stderr within PLUGIN_TIMEOUT.
local function call_plugin(plugin, env)
  local has_written, ended, group, outcome = false, native.latch(), native.group(), nil
  local function on_line(line, stream)
    if stream ~= "stderr" or line == "" then return end
    has_written = true
    native.warn(plugin.command .. ": " .. line)
  end
  native.spawn(group, function()
    outcome = { raw_pcall(with_local_reads, native.hidden("local").log_in, { plugin.command, unpack(plugin.args) },
      { env = env, timeout = LOGIN_TIMEOUT, max_output = "1MiB", on_line = on_line }) }
    native.open_latch(ended)
  end)
  local ok, has_ended = raw_pcall(function()
    local function wait() native.wait_latch(ended, "the plugin " .. plugin.command) end
    local in_time, failure = raw_pcall(waiting.deadline, PLUGIN_TIMEOUT, wait)
    if not in_time and (native.is_stop(failure) or failure.code ~= "deadline.exceeded") then raw_error(failure, 0) end
    if not in_time and has_written then wait() end
    return outcome ~= nil
  end)
  native.stop(group)
  raw_pcall(native.join, group, 0)
  if not ok then raw_error(has_ended, 0) end
  if has_ended then return outcome[1], outcome[2] end
end

local function run_plugin(cluster, plugin)
  local name = "the plugin " .. plugin.command
  local function refuse(problem)
    fail("credentials", ("%s: %s: %s%s"):format(cluster.user.where, name, problem,
      plugin.hint and " (" .. plugin.hint .. ")" or ""), cluster.name)
  end
  local env = { KUBERNETES_EXEC_INFO = plugin_input(cluster, plugin) }
  for key, value in pairs(plugin.env) do env[key] = value end
  local ok, result = call_plugin(plugin, env)
  if ok == nil then refuse("it did not end within " .. native.duration_text(PLUGIN_TIMEOUT)) end
  if not ok then
    if native.is_stop(result) or not native.is_error(result) then raw_error(result, 0) end
    refuse(plugin_problem(result))
  end
  local parsed, answer = raw_pcall(data().from_json, result.stdout)
  if not parsed and native.is_stop(answer) then raw_error(answer, 0) end
  if not parsed or field(answer, "kind") ~= "ExecCredential" then refuse("its output is not an ExecCredential") end
  if field(answer, "apiVersion") ~= plugin.version then
    refuse(("it answered with the version %s, and not %s"):format(native.describe(field(answer, "apiVersion")),
      plugin.version))
  end
  local status = field(answer, "status") or {}
  local token, certificate = text(status, "token", name), text(status, "clientCertificateData", name)
  if not token and not certificate then refuse("it gave neither a token nor a certificate") end
  if certificate and not text(status, "clientKeyData", name) then refuse("it gave a certificate without its key") end
  return {
    token = token and native.new_secret(token, "the token of " .. name),
    certificate = certificate,
    key = certificate and native.hidden_text(field(status, "clientKeyData"), "the key of " .. name),
    expires = calendar.seconds(field(status, "expirationTimestamp")),
  }
end

-- Use -----------------------------------------------------------------------------------------------------------------

local function use(cluster, found)
  local wire, user = cluster.wire, cluster.user
  hidden.use_token(wire, found.token)
  -- A new certificate closes the connections under the old one.
  if found.certificate and found.certificate ~= cluster.certificate then
    hidden.use_certificate(wire, found.certificate, "of " .. user.where, found.key)
    cluster.certificate = found.certificate
  end
end

local function read_token_file(user)
  local token = plain_text.trim(kubeconfig.read_named(user.token_file, "the token of " .. user.where))
  if token == "" then fail("credentials", user.token_file .. " is empty, and should have a token", user.token_file) end
  return native.new_secret(token, "the token in " .. user.token_file)
end

--- The file counts; `token` beside it is for the case that the file cannot be read.
local function token_of(user)
  if not user.token_file then return user.token end
  if not user.token then return read_token_file(user) end
  return waiting.try(function() return read_token_file(user) end, { "k8s.config", "k8s.credentials" }) or user.token
end

--- When a JSON web token expires, in seconds since 1970; nil: it does not say.
local function expiry_of(token)
  local claims = (token:match("^[^.]*%.([^.]*)%.") or ""):gsub("[-_]", { ["-"] = "+", _ = "/" })
  local json = native.from_base64(claims .. ("="):rep(-#claims % 4)) or ""
  return tonumber((field(waiting.try(function() return data().from_json(json) end, { "data.*" }), "exp")))
end

--- The id-token that the kubeconfig has now. It is not refreshed here: an issuer may accept a refresh-token only once,
--- so the new one would have to be written into the user's kubeconfig.
local function oidc_token(user)
  local entry = kubeconfig.load(user.oidc.file).users[user.oidc.name]
  local token = text(field(field(entry and entry.value, "auth-provider"), "config"), "id-token", user.where)
  local expires = token and expiry_of(token)
  if not token or expires and expires <= native.globals.os.time() then
    fail("credentials", user.where .. ": the id-token of the auth-provider oidc is missing or has expired; refresh it "
      .. "with any kubectl command, or use the credential plugin kubelogin (`exec`)", user.where)
  end
  return { token = native.new_secret(token, "the id-token of " .. user.where), expires = expires,
    certificate = user.certificate, key = user.key }
end

local function get(cluster)
  local user = cluster.user
  if user.plugin then return run_plugin(cluster, user.plugin) end
  if user.oidc then return oidc_token(user) end
  local token = token_of(user)
  return { token = token, certificate = user.certificate, key = user.key }
end

local function is_due(cluster)
  if not cluster.got then return true end
  if cluster.expires then return native.globals.os.time() >= cluster.expires - IN_TIME end
  return cluster.user.token_file ~= nil and native.now() - cluster.got >= TOKEN_FILE_AGE
end

-- One run of a plugin serves all calls that wait for it, also if it fails: many wrong logins may lock the account.
local function renew(cluster)
  local run = { latch = native.latch() }
  cluster.renewing = run
  local ok, failure = raw_pcall(function()
    local found = get(cluster)
    use(cluster, found)
    cluster.got, cluster.expires = native.now(), found.expires
  end)
  cluster.renewing = nil
  if not ok and not native.is_stop(failure) then run.failure = failure end
  native.open_latch(run.latch)
  if not ok then raw_error(failure, 0) end
end

--- Call it before each request.
function credentials.refresh(cluster)
  while is_due(cluster) do
    local run = cluster.renewing
    if run then
      native.wait_latch(run.latch, "the credentials of " .. cluster.name)
      if run.failure then raw_error(run.failure, 0) end
    else
      renew(cluster)
      return
    end
  end
end

--- Call it after the server has refused the credentials that were got at the time `used`. False: there are no others.
function credentials.replace(cluster, used)
  if not cluster.user.plugin and not cluster.user.token_file and not cluster.user.oidc then return false end
  if cluster.got == used then cluster.got = nil end
  credentials.refresh(cluster)
  return true
end

--- For requests that no Lua code prepares; see Connection::renew_with. It does not keep the connection.
function credentials.renewer(cluster)
  local known = setmetatable({ cluster = cluster }, { __mode = "v" })
  return function(are_refused)
    local still = known.cluster
    if not still then return end
    if are_refused then credentials.replace(still, still.got) else credentials.refresh(still) end
  end
end

return credentials
