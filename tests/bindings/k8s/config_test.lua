-- `k8s`: which cluster and which credentials a kubeconfig means. Nothing is asked of a server.
local data = require "data"
local k8s = require "k8s"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local folder = machine.temp()
local count = 0

--- A file with that content, a table or a text.
local function config(content, name)
  count = count + 1
  local path = folder .. "/" .. (name or "config" .. count)
  machine.write_file(path, type(content) == "table" and data.to_json(content) or content)
  return path
end

--- A kubeconfig with one cluster, user and context, all with the same name; `more` replaces its parts.
local function simple(name, more)
  more = more or {}
  return {
    apiVersion = "v1", kind = "Config",
    clusters = { { name = name, cluster = more.cluster or { server = "https://" .. name .. ".invalid:6443" } } },
    users = { { name = name, user = more.user or { token = "token-of-" .. name } } },
    contexts = { { name = name, context = more.context or { cluster = name, user = name } } },
    ["current-context"] = more.current,
  }
end

local function refused(code, message, options)
  return t.raises(code, message, function() k8s.connect(options) end)
end

test("contexts are listed by name, with the current one", function()
  local file = config([[
apiVersion: v1
kind: Config
preferences: {}
current-context: prod
clusters:
- {name: b, cluster: {server: "https://b.invalid"}}
- {name: a, cluster: {server: "https://a.invalid"}}
users:
- {name: admin, user: {token: secret-token}}
contexts:
- {name: prod, context: {cluster: b, user: admin, namespace: shop}}
- {name: dev, context: {cluster: a, user: admin}}
]])
  t.equal(k8s.contexts { kubeconfig = file }, {
    { name = "dev", cluster = "a", server = "https://a.invalid", user = "admin", current = false, file = file },
    { name = "prod", cluster = "b", server = "https://b.invalid", user = "admin", namespace = "shop", current = true,
      file = file },
  })
end)

test("the same as people save it: a byte order mark, CRLF, UTF-16", function()
  local text = data.to_yaml(simple("prod", { current = "prod" }))
  local utf16 = "\255\254" .. text:gsub(".", "%0\0")
  for _, saved in ipairs { "\239\187\191" .. text, (text:gsub("\n", "\r\n")), utf16, text .. "\n  \n" } do
    t.equal(k8s.contexts { kubeconfig = config(saved) }[1].name, "prod")
  end
end)

test("files that cannot be used", function()
  t.raises("k8s.config", "\"/nowhere/config\" does not exist; there is no \"/nowhere\"",
    function() k8s.contexts { kubeconfig = "/nowhere/config" } end)
  local file = config("a: [1")
  local failure = t.raises("k8s.config", nil, function() k8s.contexts { kubeconfig = file } end)
  t.truthy(failure.message:find(file, 1, true), failure.message)
  file = config("only words")
  t.raises("k8s.config", file .. " is not a kubeconfig: it is a single string",
    function() k8s.contexts { kubeconfig = file } end)
  file = config(simple("prod"))
  machine.chmod(file, "0666")
  t.raises("k8s.config", "all users can write to " .. file .. ", so anybody could redirect connections; chmod o-w "
    .. file,
    function() k8s.contexts { kubeconfig = file } end)
  local twice = simple("prod")
  twice.users[2] = twice.users[1]
  file = config(twice)
  t.raises("k8s.config", file .. ': "users" has "prod" twice', function() k8s.contexts { kubeconfig = file } end)
  t.equal(k8s.contexts { kubeconfig = config("") }, {})
end)

test("a context that is not there, or names what is not there", function()
  local file = config(simple("production"))
  refused("k8s.no_context", file .. " has no current-context; name a context; there are: production",
    { kubeconfig = file })
  refused("k8s.no_context", file .. ' has no context "prodction"; did you mean "production"?; there are: production',
    { kubeconfig = file, context = "prodction" })
  file = config(simple("prod", { context = { cluster = "prd", user = "prod" } }))
  refused("k8s.config", 'the context "prod" in ' .. file .. ' names the cluster "prd", which no file has; did you mean '
    .. '"prod"?', { kubeconfig = file, context = "prod" })
  file = config(simple("prod", { cluster = { server = "prod.invalid:6443" } }))
  refused("k8s.config", 'the server "prod.invalid:6443" of prod has no scheme, such as https://',
    { kubeconfig = file, context = "prod" })
end)

test("credentials that say two things, or nothing that is still supported", function()
  local function user_of(user)
    local file = config(simple("prod", { user = user }))
    return { kubeconfig = file, context = "prod" }, 'the user "prod" in ' .. file
  end
  for message, user in pairs {
    [" has both client-certificate and client-certificate-data; remove one"] =
      { ["client-certificate"] = "a.pem", ["client-certificate-data"] = "YQ==" },
    [" has a client certificate, but no client-key"] = { ["client-certificate-data"] = "YQ==" },
    [": client-certificate-data is not base64"] = { ["client-certificate-data"] = "???" },
    [" logs in with a password, which Kubernetes has not supported since 1.19; use a token or a certificate"] =
      { username = "admin", password = "hidden-word", token = "x" },
    [' has the auth-provider "gcp", which is not supported; use a credential plugin (`exec`): gke-gcloud-auth-plugin'] =
      { ["auth-provider"] = { name = "gcp" } },
    [" has as-uid, as-groups or as-user-extra without `as`"] = { ["as-groups"] = { "admins" } },
    [": `exec` names no command"] = { exec = { apiVersion = "client.authentication.k8s.io/v1" } },
    [": `exec` of version v1 must set interactiveMode"] =
      { exec = { apiVersion = "client.authentication.k8s.io/v1", command = "login" } },
    [': `exec` has the apiVersion "client.authentication.k8s.io/v1alpha1"; v1 and v1beta1 of '
      .. 'client.authentication.k8s.io '
      .. "are supported"] = { exec = { apiVersion = "client.authentication.k8s.io/v1alpha1", command = "login" } },
  } do
    local options, who = user_of(user)
    refused("k8s.config", who .. message, options)
  end
  local options, who = user_of { exec = { apiVersion = "client.authentication.k8s.io/v1", command = "login",
    interactiveMode = "Always" } }
  refused("k8s.credentials", who .. ": the plugin login requires a terminal, which opshost does not provide; log "
    .. "in "
    .. "with a token or another plugin", options)
  local file = config(simple("prod", { cluster = { server = "https://a.invalid", ["insecure-skip-tls-verify"] = true,
    ["certificate-authority-data"] = "YQ==" } }))
  refused("k8s.config", 'the cluster "prod" in ' .. file
    .. " has both a certificate authority and insecure-skip-tls-verify; remove one",
    { kubeconfig = file, context = "prod" })
end)

test("options that do not go together", function()
  refused("usage.argument", "k8s.connect: `server` excludes `context` and `kubeconfig`: the credentials of one server "
    .. "would"
    .. " go to another", { server = "https://a.invalid", context = "prod" })
  refused("usage.argument", "k8s.connect: cert_file and key_file must be given together",
    { server = "https://a.invalid", cert_file = "a" })
  refused("k8s.config", 'the proxy "http://***@:1" names no host',
    { server = "https://a.invalid", proxy = "http://me:hidden-word@:1" })
end)

-- KUBECONFIG ----------------------------------------------------------------------------------------------------------

local ours = machine.read(ops.shell "readlink /proc/$PPID/exe").stdout:gsub("\n", "")

--- What a script prints with that KUBECONFIG.
local function with_files(files, script)
  return machine.read({ ours, "eval", script }, { env = { KUBECONFIG = files, HOME = folder }, accept = "any" })
end

test("the files of KUBECONFIG: of equal names the first counts, missing ones are skipped", function()
  local one = config(simple("one", { current = "one" }))
  local two = config(simple("two", { current = "two" }))
  local script = 'for _, c in ipairs(require("k8s").contexts()) do print(c.name, c.current, c.file) end'
  t.equal(with_files("/nowhere::" .. one .. ":" .. two .. ":" .. one, script).stdout,
    "one\ttrue\t" .. one .. "\ntwo\tfalse\t" .. two .. "\n")
  t.equal(with_files("/nowhere", script).stdout, "")
end)

test("the token of one cluster does not go to another, though both files call their user alike", function()
  local one, two = simple("one"), simple("two")
  for _, content in ipairs { one, two } do
    content.users[1].name, content.contexts[1].context.user = "kubernetes-admin", "kubernetes-admin"
  end
  local first, second = config(one), config(two)
  local result = with_files(first .. ":" .. second, 'print(require("k8s").connect { context = "two" })')
  t.truthy(result.stderr:find(("%s and %s have different entries for the user \"kubernetes-admin\", and only the first "
    .. "one would be used; rename one, or give one file with `kubeconfig`"):format(first, second), 1, true),
    result.stderr)
  t.equal(with_files(second .. ":" .. second, 'print(require("k8s").connect { context = "two" })').stdout,
    "<cluster two>\n")
end)

test("without any kubeconfig", function()
  local result = with_files("", 'require("k8s").connect()')
  t.truthy(result.stderr:find("there is no kubeconfig (KUBECONFIG, ~/.kube/config), and opshost is not running in a "
    .. "pod; name a server with `server`", 1, true), result.stderr)
end)
