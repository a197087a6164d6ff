-- `k8s`: kubeconfigs as providers and recipes write them, and clusters behind one gateway.
-- opshost: not portable
local data = require "data"
local fake = require "bindings.k8s.fake_cluster"
local k8s = require "k8s"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local API = "client.authentication.k8s.io/v1beta1"
local ours = machine.read(ops.shell "readlink /proc/$PPID/exe").stdout:gsub("\n", "")

local function connect(file) return k8s.connect { kubeconfig = file, context = "test" } end

local function plugin(script, status)
  return { exec = { apiVersion = API, command = "sh", args = { "-c", script .. '; printf %s "$1"', "sh",
    data.to_json { apiVersion = API, kind = "ExecCredential", status = status } } } }
end

test("what kubectl ignores beside a token is ignored", function()
  fake.with_server(fake.about {}, function(server, asked)
    for i, more in ipairs { { ["as-user-extra"] = {} }, { ["as-groups"] = data.list {} },
      { ["client-key-data"] = "YQ==" }, { tokenFile = "/nowhere/token" } } do
      more.token = "token-" .. i
      connect(fake.kubeconfig(server, more)):version()
      local all = asked()
      t.equal(all[#all].headers.authorization, { "Bearer token-" .. i })
    end
  end)
end)

test("insecure-skip-tls-verify: yes, a name that looks like a boolean, and a duplicate key", function()
  fake.with_server(fake.about {}, function(server)
    local file = machine.temp() .. "/config"
    machine.write_file(file, ([[
clusters: [{name: no, cluster: {server: "https://127.0.0.1:1", server: "%s", insecure-skip-tls-verify: yes}}]
contexts: [{name: test, context: {cluster: no}}]
]]):format(server))
    t.equal(connect(file):version().minor, 20)
  end)
end)

test("a plugin may give a certificate with an empty token", function()
  fake.with_server(fake.about {}, function(server, asked)
    local folder = fake.certificates()
    connect(fake.kubeconfig(server, plugin("true", { token = "",
      clientCertificateData = machine.read_file(folder .. "/client.pem"),
      clientKeyData = machine.read_file(folder .. "/client.key") }))):version()
    t.equal(asked()[1].headers.authorization, nil)
  end)
end)

test("a device login: the plugin's stderr is shown while it waits, and its stdout never", function()
  fake.with_server(fake.about {}, function(server)
    local done = machine.temp() .. "/done"
    local file = fake.kubeconfig(server, plugin(("echo enter the code AB12 >&2; until [ -e %s ]; do sleep 0.05; done")
      :format(done), { token = "device-token" }))
    local result = machine.run({ ours, "eval", ("print(require('k8s').connect({ kubeconfig = %q, context = 'test' })"
      .. ":version().minor)"):format(file) }, { timeout = "30s", on_line = function(line)
      if line:find("sh: enter the code AB12", 1, true) then machine.write_file(done, "") end
    end })
    t.equal({ result.stdout, result.stderr:find("device-token", 1, true) }, { "20\n" })
  end)
end)

test("auth-provider oidc: the id-token is used until it expires", function()
  local function user(expires)
    local claims = machine.read({ "basenc", "--base64url", "-w0" }, { stdin = data.to_json { exp = expires } }).stdout
    local token = "e30." .. claims:gsub("=", "") .. ".signature"
    return { ["auth-provider"] = { name = "oidc", config = { ["id-token"] = token } } }, token
  end
  fake.with_server(fake.about {}, function(server, asked)
    local valid, token = user(os.time() + 600)
    connect(fake.kubeconfig(server, valid)):version()
    t.equal(asked()[1].headers.authorization, { "Bearer " .. token })
    local file = fake.kubeconfig(server, (user(os.time() - 1)))
    t.raises("k8s.credentials", ('the user "anna" in %s: the id-token of the auth-provider oidc is missing or has '
      .. "expired; refresh it with any kubectl command, or use the credential plugin kubelogin (`exec`)"):format(file),
      function() connect(file):version() end)
  end)
end)

test("clusters behind one gateway differ by their path, if the user may not read their uid", function()
  local answers = {}
  for _, name in ipairs { "staging", "prod" } do
    local root = "/k8s/clusters/" .. name .. "/api/v1/namespaces/"
    answers["GET " .. root .. "kube-system"] = { status = 403, json = { kind = "Status", reason = "Forbidden" } }
    answers["POST " .. root .. "shop/configmaps"] = { status = 201, json = { metadata = { uid = "1" } } }
  end
  fake.with_server(answers, function(server)
    local file = fake.kubeconfig(server .. "/k8s/clusters/staging", { token = "abcdef" })
    local function create()
      connect(file):create { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "a", namespace = "shop" } }
    end
    create()
    create()
    machine.write_file(file, (machine.read_file(file):gsub("clusters/staging", "clusters/prod")))
    local failure = t.raises("k8s.other_cluster", nil, create)
    t.truthy(failure.message:find("at /k8s/clusters/prod, and earlier changes went to .* at /k8s/clusters/staging;"),
      failure.message)
  end)
end)
