-- Kubeconfigs for the lab's server: both accept or refuse one, and get the same rights with it.
local data = require "data"
local k8s = require "k8s"
local machine = require "local"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"

local API = "client.authentication.k8s.io/v1beta1"

--- The lines from which clusters and users are combined. Their files are in `folder`.
local function parts_in(folder)
  local lab, users = data.from_yaml(machine.read_file(support.kubeconfig)), {}
  for _, entry in ipairs(lab.users) do users[entry.name] = entry.user end
  local cluster, admin = lab.clusters[1].cluster, users.admin
  for name, text in pairs { ca = cluster["certificate-authority-data"], cert = admin["client-certificate-data"],
    key = admin["client-key-data"] } do
    machine.write_file(folder .. "/" .. name, machine.read({ "base64", "-d" }, { stdin = text }).stdout)
  end
  machine.write_file(folder .. "/token", users.viewer.token .. "\n")
  local answer = data.to_json { apiVersion = API, kind = "ExecCredential",
    status = { token = users.viewer.token, clientCertificateData = "" } }
  local key = "client-key-data: " .. admin["client-key-data"]
  return {
    server = { cluster.server, cluster.server .. "/" },
    trust = { "certificate-authority: ca", "certificate-authority: " .. folder .. "/ca",
      "certificate-authority-data: " .. cluster["certificate-authority-data"], "insecure-skip-tls-verify: yes",
      "insecure-skip-tls-verify: True", "certificate-authority: ./ca, insecure-skip-tls-verify: off",
      "certificate-authority: ca, insecure-skip-tls-verify: on", "certificate-authority: missing" },
    login = { "token: " .. users["token-admin"].token, "token: " .. users.nobody.token, "token: wrong-token",
      "tokenFile: token", "tokenFile: token, token: " .. users.nobody.token,
      "tokenFile: missing, token: " .. users["token-admin"].token, key .. ", token: " .. users.viewer.token,
      "client-certificate: cert, client-key: key", "client-certificate: cert, " .. key, "client-certificate: cert",
      "token: '', client-certificate: cert, client-key: key",
      "exec: " .. data.to_json { apiVersion = API, command = "echo", args = { answer } },
      "token: wrong-token, token: " .. users.viewer.token },
    more = { "", "", ", as-user-extra: {}", ", as-groups: []", ", as: nobody", ", as: anna, as-groups: ['lab:viewers']",
      ", as-groups: [admins]", ", as: ''", ", unknown: 1", ", exec-like: null" },
  }
end

local function rights_of_ours(file)
  return ops.try(function()
    local cluster = k8s.connect { kubeconfig = file, context = "test" }
    return cluster:can("create", "pods").allowed and "changes" or cluster:can("list", "pods").allowed and "reads"
      or "nothing"
  end, { "k8s.*" }) or "refused"
end

local function rights_of_theirs(file, folder)
  local function may(verb)
    return machine.run({ os.getenv "LAB_K8S_KUBECTL", "--kubeconfig", file, "--context", "test", "--cache-dir",
      folder .. "/cache", "auth", "can-i", verb, "pods" }, { accept = { 0, 1 } }).stdout:match "^%a*"
  end
  local answer = may "create"
  return answer == "yes" and "changes" or answer ~= "no" and "refused" or may "list" == "yes" and "reads" or "nothing"
end

return function(random, size)
  local folder = machine.temp()
  local parts, file, accepted = parts_in(folder), folder .. "/config", 0
  for _ = 1, size.kubeconfigs do
    local cluster = ("server: '%s', %s"):format(random.pick(parts.server), random.pick(parts.trust))
    local user = random.pick(parts.login) .. random.pick(parts.more)
    machine.write_file(file, ([[
apiVersion: v1
kind: Config
clusters: [{name: c, cluster: {%s}}]
users: [{name: u, user: {%s}}]
contexts: [{name: test, context: {cluster: c, user: u}}]
]]):format(cluster, user))
    local input = (cluster .. "; " .. user):gsub("%-data: [%w+/=]+", "-data: ...")
    local theirs = rights_of_theirs(file, folder)
    t.equal({ input, rights_of_ours(file) }, { input, theirs })
    if theirs ~= "refused" then accepted = accepted + 1 end
  end
  t.truthy(accepted > 0, "kubectl accepted no kubeconfig")
end
