-- `k8s` against a server that answers as told: credentials, refusals, what is renewed and what is sent again.
local data = require "data"
local fake = require "bindings.k8s.fake_cluster"
local k8s = require "k8s"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local function user_of(request)
  local headers = request.headers
  return { certificate = request.certificate ~= ops.null and request.certificate or nil,
    token = headers.authorization and headers.authorization[1] }
end

test("a client certificate from files and from text, and the cluster's own authority", function()
  fake.with_server(fake.about {}, function(server, asked)
    local folder = fake.certificates()
    local function text_of(name)
      return (machine.read({ "base64", "-w", "0", folder .. "/" .. name }).stdout)
    end
    local by_file = fake.kubeconfig(server, { ["client-certificate"] = folder .. "/client.pem",
      ["client-key"] = folder .. "/client.key" })
    local by_text = fake.kubeconfig(server, { ["client-certificate-data"] = text_of "client.pem",
      ["client-key-data"] = text_of "client.key" })
    for _, file in ipairs { by_file, by_text } do
      local cluster = k8s.connect { kubeconfig = file, context = "test" }
      t.equal(cluster:version(), { version = "v1.20.2", minor = 20, server = server, context = "test",
        uid = "id-of-test" })
    end
    for _, request in ipairs(asked()) do t.equal(user_of(request), { certificate = "anna" }) end
  end)
end)

test("a server that nobody vouches for, a name that it does not have, one that is not verified", function()
  fake.with_server(fake.about {}, function(server)
    local failure = t.raises("k8s.tls", nil, function() k8s.connect({ server = server }):version() end)
    t.equal({ failure.detail.problem, failure.target }, { "unknown_ca", server:match("//(.*)$") })
    local file = fake.kubeconfig(server, { token = "abcdef" }, { ["tls-server-name"] = "other.invalid" })
    failure = t.raises("k8s.tls", nil, function() k8s.connect({ kubeconfig = file, context = "test" }):alive() end)
    t.equal(failure.detail.problem, "name_mismatch")
    file = fake.kubeconfig(server, { token = "abcdef" }, { ["tls-server-name"] = "localhost" })
    t.equal(k8s.connect({ kubeconfig = file, context = "test" }):alive(), true)
    t.equal(k8s.connect({ server = server, verify = false }):alive(), true)
  end)
end)

test("nobody answers", function()
  local cluster = k8s.connect { server = "https://127.0.0.1:1", connect_timeout = "5s" }
  t.equal(cluster:alive(), false)
  t.raises("k8s.unreachable", "127.0.0.1 port 1: connection refused", function() cluster:pods() end)
end)

test("a server's path comes before every request, and headers make us another user", function()
  fake.with_server({ ["GET /k8s/clusters/c-1/api/v1/namespaces/default/pods"] = { json = { items = {
    { metadata = { name = "a" } } } } } },
    function(server, asked)
      local file = fake.kubeconfig(server .. "/k8s/clusters/c-1/", { token = "abcdef", as = "berta", ["as-groups"] =
        { "one", "two" }, ["as-user-extra"] = { ["Reason/A"] = { "x" } } })
      t.equal(k8s.connect({ kubeconfig = file, context = "test" }):pods()[1].name, "a")
      local headers = asked()[1].headers
      t.equal({ headers["impersonate-user"], headers["impersonate-group"], headers["impersonate-extra-reason%2fa"] },
        { { "berta" }, { "one", "two" }, { "x" } })
      k8s.connect({ kubeconfig = file, context = "test", as_user = "carla" }):pods()
      headers = asked()[2].headers
      t.equal({ headers["impersonate-user"], headers["impersonate-group"] }, { { "carla" } })
    end)
end)

test("credentials never go to a server without TLS", function()
  fake.with_server(fake.about {}, function(server, asked)
    local file = fake.kubeconfig(server, { token = "abcdef" }, { ["certificate-authority"] = false })
    machine.write_file(file, (machine.read_file(file):gsub('"certificate%-authority":false,', "")))
    k8s.connect({ kubeconfig = file, context = "test" }):version()
    t.equal(user_of(asked()[1]), {})
  end, { plain = true })
end)

test("the previous log of a container that has just crashed again is that of this crash", function()
  local pod = "/api/v1/namespaces/default/pods/a"
  fake.with_server({
    ["GET " .. pod] = { json = { kind = "Pod", metadata = { name = "a", uid = "1" }, spec = {},
      status = { containerStatuses = { { name = "a", state = { terminated = { exitCode = 1 } } } } } } },
    -- Each log is preceded by a request for its last line.
    ["GET " .. pod .. "/log"] = { { text = "" }, { text = "unable to retrieve container logs for docker://17" },
      { text = "2026-03-01T05:02:11Z crashed\n" } },
  }, function(server)
    local lines = k8s.connect({ server = server, verify = false }):pod("a"):logs { previous = true }
    t.equal({ lines().text, lines() }, { "crashed" })
  end)
end)

test("a log that ends before its last line is an error, or continues if it is followed", function()
  local pod = "/api/v1/namespaces/default/pods/a"
  local one, two = "2026-03-01T05:02:11.5Z one\n", "2026-03-01T05:02:11.51Z two\n"
  local function read(texts, options)
    local answers, found = {}, {}
    for i, text in ipairs(texts) do answers[i] = { text = text } end
    fake.with_server({ ["GET " .. pod .. "/log"] = answers, ["GET " .. pod] = { json = { kind = "Pod",
      metadata = { name = "a", uid = "1" }, spec = {}, status = { phase = "Succeeded" } } } }, function(server)
      for line in k8s.connect({ server = server, verify = false }):pod("a"):logs(options) do
        found[#found + 1] = line.text
      end
    end)
    return found
  end
  t.raises("k8s.connection_lost", "the log ended before its last line: the server has lost its connection to the node",
    function() read { two, one } end)
  t.equal(read { one, one .. two }, { "one", "two" })
  t.equal(read({ one, two, one .. two, two }, { follow = true }), { "one", "two" })
  -- The last line is only the last piece of a long one.
  local long = ("x"):rep(16384) .. "two"
  t.equal(read { two, "2026-03-01T05:02:11.5Z " .. long .. "\n" }, { long })
end)

test("what a node says of a log that is gone is no line of it", function()
  local pod = "/api/v1/namespaces/default/pods/a"
  for _, said in ipairs { "unable to retrieve container logs for docker://17",
    "rpc error: code = Unknown desc = Error: No such container: 17",
    'failed to try resolving symlinks in path "/var/log/pods/a/0.log": lstat: no such file or directory',
    'failed to get container status {"docker" "17"}: rpc error: code = Unknown' } do
    fake.with_server({
      ["GET " .. pod] = { json = { kind = "Pod", metadata = { name = "a", uid = "1" }, spec = {},
        status = { phase = "Running" } } },
      ["GET " .. pod .. "/log"] = { text = "2026-03-01T05:02:11Z rpc error: code = 1\n" .. said .. "\n" },
    }, function(server)
      local lines = k8s.connect({ server = server, verify = false }):pod("a"):logs()
      t.equal(lines(), { time = "2026-03-01T05:02:11Z", text = "rpc error: code = 1" })
      t.truthy(t.raises("k8s.not_found", nil, lines).message:find(said, 1, true))
    end)
  end
end)

test("a followed log that the node cannot read is neither empty nor endless", function()
  local pod, said = "/api/v1/namespaces/default/pods/a", 'failed to open log file "/var/log/pods/a/0.log"'
  local function raised(phase, code)
    local failure
    fake.with_server({
      ["GET " .. pod] = { json = { kind = "Pod", metadata = { name = "a", namespace = "default", uid = "1" }, spec = {},
        status = { phase = phase } } },
      ["GET " .. pod .. "/log"] = { text = said .. "\n" },
    }, function(server)
      local cluster = k8s.connect({ server = server, verify = false })
      failure = t.raises(code, nil, cluster:pod("a"):logs { follow = true, timeout = "2s" })
    end)
    return failure.message
  end
  t.equal(raised("Succeeded", "k8s.not_found"), said)
  t.equal(raised("Running", "k8s.timeout"), "no line of pod a in default within 2s; its node says: " .. said)
end)

-- Tokens --------------------------------------------------------------------------------------------------------------

test("a token file is read again after the server has refused its token", function()
  local token_file = machine.temp() .. "/token"
  machine.write_file(token_file, "first-token\n")
  fake.with_server({ ["GET /version"] = { { token = "first-token", json = { minor = "20" } },
    { token = "second", json = { minor = "21" } } } }, function(server, asked)
    local file = fake.kubeconfig(server, { tokenFile = token_file, token = "not this one" })
    local cluster = k8s.connect { kubeconfig = file, context = "test" }
    t.equal(cluster:alive(), true)
    machine.write_file(token_file, "second")
    t.equal(cluster:alive(), true)
    local tokens = {}
    for i, request in ipairs(asked()) do tokens[i] = user_of(request).token end
    t.equal(tokens, { "Bearer first-token", "Bearer first-token", "Bearer second" })
    t.raises("k8s.unauthorized", "Unauthorized", function()
      k8s.connect({ kubeconfig = file, context = "test", token = ops.secret.command { "printf",
        "wrong-token" } }):alive()
    end)
  end)
end)

--- A credential plugin that prints that; `%d` is the number of its run.
local function plugin(answer, script)
  local folder = machine.temp()
  machine.write_file(folder .. "/answer", type(answer) == "table" and data.to_json(answer) or answer)
  machine.write_file(folder .. "/login", "#!/bin/sh\n" .. (script or "") .. "\nprintf '%s' \"$KUBERNETES_EXEC_INFO\" >"
    .. folder
    .. "/info\nprintf x >>" .. folder .. "/runs\nsed \"s/%d/$(wc -c <" .. folder .. "/runs)/\" " .. folder
    .. "/answer\n",
    { mode = "0755" })
  return folder
end

local V1 = "client.authentication.k8s.io/v1"

local function user_with(folder, more)
  local exec = { apiVersion = V1, command = folder .. "/login", interactiveMode = "IfAvailable",
    provideClusterInfo = true,
    env = { { name = "PLACE", value = "here" } } }
  for name, value in pairs(more or {}) do exec[name] = value end
  return { exec = exec }
end

local function credential(status) return { apiVersion = V1, kind = "ExecCredential", status = status } end

test("a credential plugin: what it is told, kept until it ends, run anew after a refusal", function()
  fake.with_server({ ["GET /version"] = { { token = "t1", json = { minor = "20" } }, { token = "t1",
    json = { minor = "20" } },
    { token = "t2", json = { minor = "20" } } } }, function(server, asked)
    local folder = plugin(credential { token = "t%d" })
    local cluster = k8s.connect { kubeconfig = fake.kubeconfig(server, user_with(folder)), context = "test" }
    for _ = 1, 3 do t.equal(cluster:alive(), true) end
    t.equal(machine.read_file(folder .. "/runs"), "xx")
    t.equal(#asked(), 4)
    local info = data.from_json(machine.read_file(folder .. "/info"))
    t.equal({ info.apiVersion, info.kind, info.spec.interactive, info.spec.cluster.server }, { V1, "ExecCredential",
      false, server })
    t.truthy(info.spec.cluster["certificate-authority-data"], "the authority")
  end)
end)

test("a credential that has ended is renewed before it is used", function()
  fake.with_server(fake.about {}, function(server, asked)
    local folder = plugin(credential { token = "t%d", expirationTimestamp = "2020-01-01T00:00:00Z" })
    local cluster = k8s.connect { kubeconfig = fake.kubeconfig(server, user_with(folder)), context = "test" }
    for _ = 1, 2 do t.equal(cluster:alive(), true) end
    t.equal({ user_of(asked()[1]).token, user_of(asked()[2]).token }, { "Bearer t1", "Bearer t2" })
  end)
end)

test("one run of a plugin serves all calls that wait for it; a certificate from it", function()
  fake.with_server(fake.about {}, function(server, asked)
    local certificates = fake.certificates()
    local folder = plugin(credential { clientCertificateData = machine.read_file(certificates .. "/client.pem"),
      clientKeyData = machine.read_file(certificates .. "/client.key") }, "sleep 0.2")
    local cluster = k8s.connect { kubeconfig = fake.kubeconfig(server, user_with(folder)), context = "test" }
    ops.each({ 1, 2, 3, 4 }, {}, function() cluster:alive() end)
    t.equal(machine.read_file(folder .. "/runs"), "x")
    for _, request in ipairs(asked()) do t.equal(user_of(request), { certificate = "anna" }) end
  end)
end)

test("a plugin that fails says why, and nothing shows what it printed", function()
  local function failure_of(answer, script, more)
    local folder = plugin(answer, script)
    local file = fake.kubeconfig("https://127.0.0.1:1", user_with(folder, more))
    local failure = t.raises("k8s.credentials", nil, function() k8s.connect({ kubeconfig = file,
      context = "test" }):alive() end)
    t.equal(tostring(failure):find("geheim", 1, true), nil)
    return (failure.message:gsub("^.-/login: ", ""))
  end
  t.equal(failure_of("x", "echo geheim-token; echo 'log in first' >&2; exit 3"),
    "it ended with exit code 3 and wrote: log in first")
  t.equal(failure_of("geheim-token"), "its output is not an ExecCredential")
  t.equal(failure_of(credential {}), "it gave neither a token nor a certificate")
  t.equal(failure_of({ apiVersion = V1 .. "beta1", kind = "ExecCredential", status = { token = "geheim" } }),
    'it answered with the version "client.authentication.k8s.io/v1beta1", and not client.authentication.k8s.io/v1')
  t.equal(failure_of("x", nil, { command = "/nowhere/login", installHint = "install it from the intranet" }),
    'no program "/nowhere/login"; there is no "/nowhere" (install it from the intranet)')
end)

-- Refusals ------------------------------------------------------------------------------------------------------------

test("refusals of the server, with their detail", function()
  local function status(code, reason, message, more)
    local json = { kind = "Status", reason = reason, message = message, metadata = {}, details = more }
    return { status = code, json = json }
  end
  local pods = "GET /api/v1/namespaces/default/pods"
  fake.with_server({ [pods] = {
    status(403, "Forbidden", 'pods is forbidden: User "anna" cannot list resource "pods"'),
    status(422, "Invalid", "a field is wrong", { causes = { { reason = "FieldValueInvalid", message = "m",
    field = "spec.a" } } }),
    { status = 500, text = "boom\n" },
    { status = 302, headers = { Location = "/login" } },
    { text = "<html>" },
    { drop = true },
  } }, function(server)
    local cluster = k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem" }
    local function refused(code, message)
      local failure = t.raises(code, message, function() cluster:pods() end)
      t.equal({ failure.maybe_applied, failure.target }, { false, server:match("//(.*)$") })
      return failure.detail
    end
    local detail = refused("k8s.forbidden", 'pods is forbidden: User "anna" cannot list resource "pods"')
    t.equal({ detail.status, detail.reason, detail.request }, { 403, "Forbidden", "GET "
      .. "/api/v1/namespaces/default/pods" })
    t.equal(refused("k8s.invalid", "a field is wrong").causes, { { reason = "FieldValueInvalid", message = "m",
      field = "spec.a" } })
    refused("k8s.server", pods .. " was answered with status 500: boom")
    refused("k8s.protocol", pods .. " was answered with status 302")
    refused("k8s.protocol")
    refused("k8s.connection_lost")
  end)
end)

test("what a busy server did not carry out is sent again, within the timeout", function()
  local busy = { status = 429, text = "Too many requests, please try again later.",
    headers = { ["Retry-After"] = "1" } }
  local pods = { json = { items = { { metadata = { name = "a" } } } } }
  fake.with_server({ ["GET /api/v1/namespaces/default/pods"] = { busy, pods }, ["GET /api/v1/nodes"] = busy },
    function(server, asked)
      local cluster = k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem" }
      t.equal(#cluster:pods(), 1)
      t.equal(#asked(), 2)
      t.raises("k8s.busy", nil, function() cluster:nodes { timeout = "500ms" } end)
      t.equal(#asked(), 3)
    end)
end)

-- Lists ---------------------------------------------------------------------------------------------------------------

local function names(...)
  local items = {}
  for i, name in ipairs { ... } do items[i] = { metadata = { name = name, namespace = "default", uid = name } } end
  return items
end

test("lists in parts; one that takes too long begins anew, a walk goes on", function()
  local path = "GET /api/v1/namespaces/default/configmaps"
  local expired = { status = 410, json = { kind = "Status", reason = "Expired", message = "too old",
    metadata = { ["continue"] = "later" } } }
  local function part(items, token) return { json = { items = items, metadata = { ["continue"] = token,
    resourceVersion = "7" } } } end
  local answers = {
    [path .. "?limit=500"] = part(names("a", "b"), "next"),
    [path .. "?limit=500&continue=next"] = { part(names("c")), expired, part(names("c")), expired },
    [path .. "?limit=500&continue=later"] = part(names("d")),
  }
  fake.with_server(answers, function(server)
    local cluster = k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem" }
    local function names_of(documents)
      local list = {}
      for i, document in ipairs(documents) do list[i] = document.metadata.name end
      return table.concat(list, " ")
    end
    local list = cluster:objects("cm")
    t.equal({ names_of(list), list[1].kind, list[1].apiVersion }, { "a b c", "ConfigMap", "v1" })
    t.equal(names_of(cluster:objects("configmap")), "a b c")
    local walked = {}
    for document in cluster:walk("configmaps") do walked[#walked + 1] = document end
    t.equal(names_of(walked), "a b d")
  end)
end)

test("what looks like an empty list and is none", function()
  local login = { json = { error = "please log in" } }
  fake.with_server({
    ["GET /api/v1/namespaces/default/pods"] = login,
    ["GET /api/v1/namespaces/default/configmaps/a"] = { status = 404, text = "default backend - 404" },
    ["GET /api/v1/namespaces/shpo/pods"] = { json = { items = {} } },
    ["GET /api/v1/namespaces/shpo"] = { status = 404, json = { kind = "Status", reason = "NotFound", message = "no" } },
    ["GET /api/v1/namespaces"] = { json = { items = names("shop", "default") } },
    ["GET /api/v1/namespaces/shop/pods"] = { json = { items = {} } },
  }, function(server)
    local cluster, name = k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem" }, server:match(
      "//(.*)$")
    t.raises("k8s.protocol", server .. " answered GET /api/v1/namespaces/default/pods with something other than a list",
      function() cluster:pods() end)
    t.raises("k8s.protocol", "GET /api/v1/namespaces/default/configmaps/a was answered with status 404: default "
      .. "backend - 404", function() cluster:find_object("cm", "a") end)
    t.equal(cluster:pods { namespace = "shop" }, {})
    for _, look in ipairs {
      function() cluster:pods { namespace = "shpo" } end,
      function() cluster:objects("pods", { namespace = "shpo" }) end,
      function() cluster:walk("pods", { namespace = "shpo" })() end,
    } do
      t.raises("k8s.not_found", name .. ' has no namespace "shpo"; did you mean "shop"?', look)
    end
  end)
end)

test("values of Secrets are secrets, other texts stay readable", function()
  local secret = { kind = "Secret", metadata = { name = "db", namespace = "shop", annotations = {
    ["kubectl.kubernetes.io/last-applied-configuration"] = '{"data":{"password":"Z2VoZWltLXdvcnQ="}}' } },
    data = { password = "Z2VoZWltLXdvcnQ=", username = "cG9zdGdyZXM=" } }
  fake.with_server({ ["GET /api/v1/namespaces/shop/secrets/db"] = { json = secret },
    ["GET /api/v1/namespaces/shop/secrets"] = { json = { items = { secret } } } }, function(server)
    local cluster = k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem", namespace = "shop" }
    for _, document in ipairs { cluster:object("secret", "db"):inspect(), cluster:objects("secrets")[1] } do
      t.equal(tostring(document.data.password), "<***>")
      t.equal(data.to_json(document.metadata.name), '"db"')
      t.equal(tostring(document.metadata.annotations["kubectl.kubernetes.io/last-applied-configuration"]), "<***>")
    end
    t.equal(ops.secret ~= nil and machine.read({ "printf", "geheim-wort postgres" }).stdout, "geheim-wort postgres")
  end)
end)

-- Kinds and names -----------------------------------------------------------------------------------------------------

local function kind(name, singular, word, namespaced, more)
  local resource = { name = name, singularName = singular, kind = word, namespaced = namespaced, verbs = { "get" } }
  for key, value in pairs(more or {}) do resource[key] = value end
  return resource
end

test("kinds of every age of servers, by any of their names", function()
  local widget = { kind = "Widget", name = "widgets", group = "example.com", version = "v1", namespaced = true,
    short_names = { "wd" } }
  local old = {
    ["GET /api"] = { json = { kind = "APIVersions", versions = { "v1" } } },
    ["GET /api/v1"] = { json = { resources = { kind("pods", "", "Pod", true), kind("pods/eviction", "", "Eviction",
      true) } } },
    ["GET /apis"] = { json = { kind = "APIGroupList", groups = { { name = "example.com",
      versions = { { version = "v1" } } },
      { name = "other.org", versions = { { version = "v2" } } }, { name = "metrics.k8s.io",
        versions = { { version = "v1" } } },
    } } },
    ["GET /apis/example.com/v1"] = { json = { resources = { kind("widgets", "widget", "Widget", true,
      { shortNames = { "wd" } }) } } },
    ["GET /apis/other.org/v2"] = { json = { resources = { kind("gears", "gear", "Gear", false),
      kind("widgets", "widget", "Widget", false) } } },
    ["GET /apis/metrics.k8s.io/v1"] = { status = 503, text = "no answer" },
  }
  local discovery = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
  local function group(name, version, resource)
    return { json = { items = { { metadata = { name = name }, versions = { { version = version,
      resources = { resource } } } } } },
      headers = { ["Content-Type"] = discovery } }
  end
  local new = {
    ["GET /api"] = group("", "v1", { resource = "pods", responseKind = { kind = "Pod" }, scope = "Namespaced" }),
    ["GET /apis"] = group("example.com", "v1", { resource = "widgets", responseKind = { kind = "Widget" },
      scope = "Namespaced", shortNames = { "wd" }, singularResource = "widget" }),
  }
  for _, answers in ipairs { old, new } do
    answers["GET /apis/example.com/v1/namespaces/default/widgets"] = { json = { items = {} } }
    fake.with_server(answers, function(server)
      local cluster = k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem" }
      t.equal(cluster:kinds()[2], widget)
      for _, name in ipairs { "widgets.example.com", "Widget.example.com", "wd" } do t.equal(cluster:objects(name),
        {}) end
      local failure = t.raises("k8s.no_kind", nil, function() cluster:objects("widgts") end)
      t.truthy(failure.message:find('has no kind "widgts"; did you mean "widgets"?', 1, true), failure.message)
      if answers == old then
        t.truthy(failure.message:find("these groups do not answer: metrics.k8s.io/v1", 1, true), failure.message)
        t.raises("k8s.no_kind", '"widget" may be widgets.example.com or widgets.other.org; write one of them',
          function() cluster:objects("widget") end)
      end
    end)
  end
end)

test("a name that is not there: what may be meant, or where it is", function()
  local pods = "/api/v1/namespaces/shop/pods"
  fake.with_server({
    ["GET " .. pods .. "?limit=500"] = { json = { items = names("web-1", "web-2") } },
    ["GET /api/v1/pods"] = { json = { items = names("db") } },
  }, function(server)
    local cluster = k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem", namespace = "shop" }
    t.equal(cluster:find_pod("web-3"), nil)
    local name = server:match("//(.*)$")
    t.raises("k8s.not_found", name .. ' has no pod "wbe-1" in the namespace shop; did you mean "web-1"?',
      function() cluster:pod("wbe-1") end)
    t.raises("k8s.not_found", name .. ' has no pod "db" in the namespace shop; there is one in default',
      function() cluster:pod("db") end)
    t.raises("usage.argument", '"" is not a valid object name', function() cluster:pod("") end)
  end)
end)

test("with a uid nothing is asked of another cluster", function()
  fake.with_server(fake.about {}, function(server, asked)
    local function connect(uid)
      return k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem", uid = uid }
    end
    t.equal(connect("id-of-test"):alive(), true)
    t.raises("k8s.other_cluster", ("%s (%s) is the cluster id-of-test, and `uid` names the cluster other"):format(
      server:match("//(.*)$"), server), function() connect("other"):pods() end)
    for _, request in ipairs(asked()) do t.truthy(request.path ~= "/api/v1/namespaces/default/pods", "no pods") end
  end)
end)

test("the restarts of a pod are those of kubectl: with sidecars, and with init containers until they have finished",
  function()
    local function pod(name, initialized)
      return { metadata = { name = name, namespace = "shop" },
        spec = { initContainers = { { name = "setup" }, { name = "proxy", restartPolicy = "Always" } } },
        status = { conditions = { { type = "Initialized", status = initialized } },
          containerStatuses = { { name = "web", restartCount = 1 } },
          initContainerStatuses = { { name = "setup", restartCount = 100 }, { name = "proxy", restartCount = 37 } } } }
    end
    local list = { json = { items = { pod("a", "True"), pod("b", "False") }, metadata = { resourceVersion = "1" } } }
    fake.with_server({ ["GET /api/v1/namespaces/shop/pods"] = list }, function(server)
      local cluster = require("k8s").connect { server = server, ca_file = fake.certificates() .. "/ca.pem" }
      local pods = cluster:pods { namespace = "shop" }
      t.equal({ pods[1].restarts, pods[2].restarts }, { 38, 138 })
    end)
  end)
