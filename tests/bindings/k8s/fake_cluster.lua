-- An API server that answers what a test tells it to (k8s_server.py), with certificates of its own.
local data = require "data"
local machine = require "local"
local ops = require "ops"

local fake = {}

local program = require("testing").path("bindings/k8s/k8s_server.py")

local function openssl(...) machine.run { "openssl", ... } end

--- A folder with ca.pem, server.pem (with its key) for localhost, client.pem and client.key of the user "anna".
local function certificates()
  local folder = machine.temp()
  local function path(name) return folder .. "/" .. name end
  local curve = { "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes" }
  local function request(name, subject)
    openssl("req", curve[1], curve[2], curve[3], curve[4], curve[5], "-subj", subject, "-keyout", path(name .. ".key"),
      "-out", path(name .. ".csr"))
  end
  openssl("req", "-x509", curve[1], curve[2], curve[3], curve[4], curve[5], "-days", "2", "-subj", "/CN=test-ca",
    "-keyout", path "ca.key", "-out", path "ca.pem")
  machine.write_file(path "names", "subjectAltName=DNS:localhost,IP:127.0.0.1\n")
  for name, subject in pairs { server = "/CN=api", client = "/O=admins/CN=anna" } do
    request(name, subject)
    openssl("x509", "-req", "-in", path(name .. ".csr"), "-CA", path "ca.pem", "-CAkey", path "ca.key",
      "-CAcreateserial",
      "-days", "2", "-extfile", path "names", "-out", path(name .. ".pem"))
  end
  machine.write_file(path "server.pem", machine.read_file(path "server.pem") .. machine.read_file(path "server.key"),
    { mode = "0600" })
  return folder
end

local known

--- Made once for all tests of a file.
function fake.certificates()
  known = known or certificates()
  return known
end

--- fn(server, asked) with a server that gives those answers, at the address `server`; asked() is what it was asked so
--- far. `options`: plain = true for http.
function fake.with_server(answers, fn, options)
  local folder = machine.temp()
  machine.write_file(folder .. "/answers", data.to_json(answers))
  local command = { "python3", program, folder .. "/port", folder .. "/answers", folder .. "/asked" }
  local is_plain = options and options.plain
  if not is_plain then
    command[6], command[7] = fake.certificates() .. "/server.pem", fake.certificates() .. "/ca.pem"
  end
  local function asked()
    local list = {}
    for line in machine.read_file(folder .. "/asked"):gmatch("[^\n]+") do list[#list + 1] = data.from_json(line) end
    return list
  end
  -- Whatever fn says; where it does not come to that, why the group ended.
  local ok, failure
  local _, ended = pcall(ops.group, function(group)
    group:spawn(function() machine.read(command, { timeout = "10m", grace = 0 }) end)
    group:spawn(function()
      ops.wait_until(function() return machine.exists(folder .. "/port") ~= nil, "no port yet" end,
        { timeout = "30s", every = "20ms" })
      local port = machine.read_file(folder .. "/port")
      ok, failure = pcall(fn, (is_plain and "http" or "https") .. "://127.0.0.1:" .. port, asked)
      error("that ends the server", 0)
    end)
  end)
  if not ok then error(failure or ended, 0) end
end

--- A kubeconfig for that server, with the context "test" for this user.
function fake.kubeconfig(server, user, more)
  local path = machine.temp() .. "/config"
  local cluster = { server = server, ["certificate-authority"] = fake.certificates() .. "/ca.pem" }
  for name, value in pairs(more or {}) do cluster[name] = value end
  machine.write_file(path, data.to_json {
    clusters = { { name = "test", cluster = cluster } },
    users = { { name = "anna", user = user } },
    contexts = { { name = "test", context = { cluster = "test", user = "anna" } } },
  })
  return path
end

--- The identity and version of a cluster.
function fake.about(answers)
  answers["GET /version"] = answers["GET /version"] or { json = { major = "1", minor = "20+", gitVersion = "v1.20.2" } }
  answers["GET /api/v1/namespaces/kube-system"] = answers["GET /api/v1/namespaces/kube-system"]
    or { json = { kind = "Namespace", metadata = { name = "kube-system", uid = "id-of-test" } } }
  return answers
end

return fake
