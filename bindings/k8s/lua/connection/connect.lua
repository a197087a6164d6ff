-- k8s.connect: finds out which server is meant, and with which credentials.
--
-- The state of a connection, `cluster` in the other files:
--   name         of the context or server, for messages
--   is_named     false: the script did not say which cluster it means; then nothing is changed there
--   server       the address: "https://10.0.0.1:6443"
--   namespace    the namespace of the connection; nil: nobody named one
--   file         the kubeconfig that has the context; nil: none has it
--   name_in_run, name_in_file   the name in the journal and in known_clusters: contexts of several files may share one
--   kubeconfig   the option `kubeconfig`
--   unshared     the option that a program with only the context and the kubeconfig would lack; nil: none
--   wanted_uid   the option `uid`
--   timeout      the default timeout of a call, in seconds
--   wire         the C++ handle for requests about the cluster itself
--   user         its credentials (credentials.lua); `got`, `expires` and `renewing` tell how fresh they are
--   identity, kinds, warned   what was found out since
--   planned      in a plan: the path of each object that it changes, and the number of the last change
local native = ...

local credentials = native.internal("k8s/connection/credentials")
local handles = native.internal("k8s/handles")
local inventory_host = native.internal("inventory/connect_options")
local jump_host = native.internal("ssh/jump_host")
local kubeconfig = native.internal("k8s/connection/kubeconfig")
local module = native.internal("k8s/records")
local permissions = native.internal("k8s/connection/permissions")
local proxies = native.internal("k8s/connection/proxy")

local hidden = native.hidden("k8s")
local getenv = native.globals.os.getenv
local fail, field, text = kubeconfig.fail, kubeconfig.field, kubeconfig.text

local connect = {}

-- The account of a pod ------------------------------------------------------------------------------------------------

local ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
local IN_CLUSTER = "in-cluster"

--- The cluster that this process is a pod of; nil: it is none.
local function own_cluster()
  local host, port = getenv("KUBERNETES_SERVICE_HOST"), getenv("KUBERNETES_SERVICE_PORT")
  if not host or host == "" or not port or port == "" then return nil end
  local where = "the account of this pod"
  return {
    name = IN_CLUSTER,
    server = "https://" .. (host:find(":", 1, true) and "[" .. host .. "]" or host) .. ":" .. port,
    ca = kubeconfig.read_named(ACCOUNT .. "/ca.crt", where), ca_from = ACCOUNT .. "/ca.crt",
    namespace = kubeconfig.read_named(ACCOUNT .. "/namespace", where),
    user = { where = where, token_file = ACCOUNT .. "/token", headers = {} },
  }
end

-- A context -----------------------------------------------------------------------------------------------------------

-- What a credential plugin is told (client-go, tools/clientcmd/api: ExecCluster).
local function for_plugins(entry, ca)
  local value, config = entry.value, nil
  for _, extension in ipairs(field(value, "extensions") or {}) do
    if field(extension, "name") == "client.authentication.k8s.io/exec" then config = field(extension, "extension") end
  end
  return {
    server = field(value, "server"),
    ["tls-server-name"] = field(value, "tls-server-name"),
    ["insecure-skip-tls-verify"] = field(value, "insecure-skip-tls-verify"),
    ["certificate-authority-data"] = ca and native.to_base64(ca) or nil,
    ["proxy-url"] = field(value, "proxy-url"),
    config = config,
  }
end

local function of_context(config, wanted)
  local context = kubeconfig.choose(config, wanted)
  local entry = context.cluster
  local where = ("the cluster %q in %s"):format(entry.name, entry.file)
  local ca = credentials.pem(entry, "certificate-authority", where)
  local is_unverified = field(entry.value, "insecure-skip-tls-verify") == true
  if ca and is_unverified then
    fail("config", where .. " has both a certificate authority and insecure-skip-tls-verify; remove one", context.name)
  end
  return {
    name = context.name, file = context.file,
    server = text(entry.value, "server", where) or fail("config", where .. " names no server", context.name),
    ca = ca, ca_from = entry.file, verify = not is_unverified,
    tls_name = text(entry.value, "tls-server-name", where),
    proxy = text(entry.value, "proxy-url", where),
    namespace = context.namespace,
    user = credentials.of_entry(context.user),
    for_plugins = for_plugins(entry, ca),
  }
end

-- Options -------------------------------------------------------------------------------------------------------------

local function check(options)
  local function refuse(problem) error(native.new_error("usage.argument", "k8s.connect: " .. problem), 0) end
  if options.server and (options.context or options.kubeconfig) then
    refuse("`server` excludes `context` and `kubeconfig`: the credentials of one server would go to another")
  end
  if (options.cert_file == nil) ~= (options.key_file == nil) then
    refuse("cert_file and key_file must be given together")
  end
  if options.as_groups and not options.as_user then refuse("as_groups needs as_user") end
  if options.ca_file and options.verify == false then refuse("`verify = false` would ignore the ca_file") end
end

local function found(options)
  if options.server then
    local user = { where = "the options of k8s.connect", headers = {} }
    return { name = options.server:gsub("^%w+://", ""):gsub("^.*@", ""):match("^[^/]*"), server = options.server,
      user = user }
  end
  local config = kubeconfig.load(options.kubeconfig)
  local is_listed = config and config.contexts[options.context or ""]
  local wants_own = options.context == IN_CLUSTER and not is_listed
  local own = (wants_own or not config) and not options.kubeconfig and own_cluster()
  if own and (wants_own or not options.context) then return own end
  if config then return of_context(config, options.context) end
  fail("no_context", "there is no kubeconfig (KUBECONFIG, ~/.kube/config), and opshost is not running in a pod; name a "
    .. "server with `server`", nil)
end

-- What the script gives comes before the kubeconfig.
local function with_options(access, options)
  local user = access.user
  if options.ca_file then
    access.ca, access.ca_from = kubeconfig.read_named(options.ca_file, "ca_file"), options.ca_file
    access.verify = true
  end
  if options.verify == false then access.ca, access.verify = nil, false end
  if options.token or options.cert_file then
    user = { where = "the options of k8s.connect", headers = user.headers, token = options.token }
    access.user = user
  end
  if options.cert_file then
    user.certificate = kubeconfig.read_named(options.cert_file, "cert_file")
    user.key = native.hidden_text(kubeconfig.read_named(options.key_file, "key_file"), "the key in "
      .. options.key_file)
  end
  if options.as_user then
    user.headers = { ["Impersonate-User"] = { options.as_user }, ["Impersonate-Group"] = options.as_groups }
  end
  return access
end

--- An address for messages; the password may have an "@" in it.
local function without_login(address) return (address:gsub("^(%w*:?/*).*@", "%1***@")) end

-- The environment's proxy does not apply in the network of a jump host.
local function proxy_to(access, server, options)
  local named = options.proxy or access.proxy or not options.via and proxies.from_environment(server) or nil
  if not named or named == "none" then return nil end
  local proxy, problem = proxies.parse_url(named)
  if not proxy then
    fail("config", "the proxy " .. native.describe(without_login(named)) .. " " .. problem, access.name)
  end
  return {
    kind = proxy.scheme == "socks5h" and "socks5" or proxy.scheme, host = proxy.host, port = proxy.port,
    login = proxy.login and native.new_secret(proxy.login, "the login of the proxy") or nil,
  }
end

local function absolute(path) return path:sub(1, 1) == "/" and path or (getenv("PWD") or "") .. "/" .. path end

-- name of a context -> the files that this process has taken it from, in their order. Contexts of different files may
-- share a name: kubeadm calls each one kubernetes-admin@kubernetes.
local files_of = {}

--- The name in the journal. A resume opens the same connections in the same order, perhaps from copies of the files.
local function name_in_run(access)
  local files = files_of[access.name] or {}
  files_of[access.name] = files
  for i, file in ipairs(files) do
    if file == (access.file or "") then return i == 1 and access.name or ("%s (%d)"):format(access.name, i) end
  end
  files[#files + 1] = access.file or ""
  return name_in_run(access)
end

local UNSHARED = { "server", "token", "ca_file", "cert_file", "as_user", "via", "proxy" }

local function unshared(access, options)
  for _, name in ipairs(UNSHARED) do
    if options[name] then return name end
  end
  return options.verify == false and "verify" or not access.file and 'context = "in-cluster"' or nil
end

local function open(access, options)
  local server, problem = proxies.parse_url(access.server)
  if server and server.scheme ~= "https" and server.scheme ~= "http" then problem = "is not a valid URL" end
  if server and server.login then problem = "contains credentials, which API servers do not accept in a URL" end
  if problem then
    fail("config", ("the server %q of %s %s"):format(without_login(access.server), access.name, problem), access.name)
  end
  local user = access.user
  for _, name in ipairs(server.scheme == "http" and { "token", "ca_file", "cert_file" } or {}) do
    if options[name] then
      error(native.new_error("usage.argument", ("`%s` has no effect, because http:// is not encrypted; use https://")
        :format(name), { target = access.name }), 0)
    end
  end
  -- Like kubectl, which also works through `kubectl proxy` with the user of the kubeconfig.
  if server.scheme == "http" and (user.token or user.token_file or user.plugin or user.oidc or user.certificate) then
    native.log("info", access.name .. ": the connection does not use TLS, so no credentials are sent")
    user = { where = user.where, headers = user.headers }
  end
  local cluster = {
    name = access.name, server = access.server, ca = access.ca, user = user, for_plugins = access.for_plugins,
    is_named = options.context ~= nil or options.server ~= nil or options.uid ~= nil,
    namespace = options.namespace or access.namespace, wanted_uid = options.uid, warned = {},
    timeout = options.timeout, kubeconfig = options.kubeconfig, unshared = unshared(access, options),
    seen_namespaces = {}, planned = {}, planned_kinds = {}, planned_taints = {},
    file = access.file, name_in_run = name_in_run(access),
    name_in_file = access.name .. (access.file and " of " .. absolute(access.file) or ""),
  }
  local handle = hidden.open {
    cluster = access.name,
    secure = server.scheme == "https", host = server.host, port = server.port, path = server.path,
    tls_name = access.tls_name or server.host, ca = access.ca or "", ca_from = access.ca_from or "",
    verify = access.verify ~= false, headers = user.headers, proxy = proxy_to(access, server, options),
    via = options.via, connect_timeout = options.connect_timeout, timeout = options.timeout,
  }
  cluster.wire = hidden.object(handle, tostring(handle):match("^<(.*)>$"), "")
  hidden.renew_with(cluster.wire, credentials.renewer(cluster))
  return handles.remember(handle, cluster)
end

-- Scripts -------------------------------------------------------------------------------------------------------------

module.record("ConnectOptions", "Options for connecting to a cluster", {
  { "context", "string",
    "a context of the kubeconfig, or \"in-cluster\" for the service account of this pod; default: the current context, "
      .. "which allows only reads" },
  { "kubeconfig", "string", "the kubeconfig file; default: KUBECONFIG, else ~/.kube/config" },
  { "namespace", "string", "the namespace for calls that give none; default: the context's" },
  { "uid", "string", "the expected cluster id, from `version`; opshost refuses any other cluster" },
  { "server", "string", "\"https://10.0.0.1:6443\", instead of a context" },
  { "token", "secret", "a Bearer token, instead of the credentials of the context" },
  { "ca_file", "string", "PEM file of trusted CA certificates" },
  { "cert_file", "string", "PEM file of a client certificate, instead of the credentials of the context" },
  { "key_file", "string", "PEM file of its key" },
  { "as_user", "string", "impersonate this user, if your account is allowed to" },
  { "as_groups", "string[]", "groups of that user" },
  { "via", "Host", "an ssh connection to tunnel through" },
  { "proxy", "string", "\"http://proxy:3128\", \"socks5://proxy:1080\" or \"none\"; default: that of the kubeconfig,"
    .. " else HTTPS_PROXY and NO_PROXY" },
  { "verify", "boolean", "false: skip certificate verification, which allows a man-in-the-middle attack",
    default = true },
  { "connect_timeout", "duration", "timeout for one attempt to connect", default = "10s" },
  { "timeout", "duration", "default timeout of a call", default = "60s" },
})

local function run(options)
  check(options)
  return open(with_options(found(options), options), options)
end

inventory_host.bindings.k8s = {
  variables = { "context", "kubeconfig", "namespace", "uid" },
  look = function(host, _, effect)
    local handle = native.globals.require("k8s").connect(host)
    local version, cluster = "Kubernetes " .. handle:version().version, handles.state_of(handle)
    local namespace = cluster.namespace or "default"
    if effect == "observe" or permissions.allow_any(cluster, effect, namespace) then return version end
    return ("%s, where the user may %s nothing in the namespace %s"):format(version,
      effect == "change" and "change" or "delete", namespace), false
  end,
}

module.fn { "connect",
  params = { { "options", "ConnectOptions?", "the context, or the server" } },
  returns = "Cluster",
  waits = true,
  timeout = "60s",
  raises = { "k8s.config", "k8s.no_context", "k8s.credentials" },
  doc = "Create a handle for a cluster; it connects on first use. To change something, name the `context`. Also takes "
    .. "a host of an inventory, with k8s_context, k8s_kubeconfig, k8s_namespace and k8s_uid",
  run = run,
}
local connect_to = module.exports.connect
-- The context of a host is called like the host, unless the inventory says otherwise.
local connect_to_host = inventory_host.accepts(connect_to, "context", function(host, given)
  local options = inventory_host.variables(host, "k8s", {}, { via = jump_host(host, given) })
  options.context = options.context or host.name
  return options
end)
-- The name of a context stays one, even if a host of the inventory is called alike.
function module.exports.connect(options, ...)
  local is_context = type(options) == "table" and type(rawget(options, "context")) == "string"
  return (is_context and connect_to or connect_to_host)(options, ...)
end

module.record("Context", "A context of a kubeconfig", {
  { "name", "string", "its name", required = true },
  { "cluster", "string", "the name of its cluster" },
  { "server", "string", "the address of the server" },
  { "user", "string", "the name of its user" },
  { "namespace", "string", "its namespace" },
  { "current", "boolean", "true: it is the current context", required = true },
  { "file", "string", "the file that has it", required = true },
})
module.record("ContextsOptions", "Options for listing contexts", {
  { "kubeconfig", "string", "default: KUBECONFIG, else ~/.kube/config" },
})
module.fn { "contexts",
  params = { { "options", "ContextsOptions?", "which file" } },
  returns = "Context[]",
  returns_doc = "by name; none if there is no file",
  waits = true,
  timeout = "60s",
  raises = { "k8s.config" },
  doc = "List the contexts of the kubeconfig",
  run = function(options) return kubeconfig.list(kubeconfig.load(options.kubeconfig)) end,
}

return connect
