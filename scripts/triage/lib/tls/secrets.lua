-- The certificates in the TLS Secrets of a cluster. The values of a Secret are opaque to scripts and are never
-- recorded. Only `tls.crt` is used: openssl reads it from its standard input, and prints its dates and subject.
local list, machine, ops = require "ops.list", require "local", require "ops"
local certificates = require "triage.lib.tls.certificates"
local clusters, dates = require "triage.checks.kubernetes.clusters", require "triage.lib.dates"

-- Each one costs a process.
local MOST = 200
local READ = { "sh", "-c", "command -v openssl >/dev/null || exit 127; exec openssl x509 -noout -dates -subject" }

---@param value any
---@return table
local function items(value) return type(value) == "table" and value or {} end

--- For each kind, the Secrets that an object uses.
---@type { [1]: string, [2]: string, [3]: fun(object: table, use: fun(name: string?, namespace: string?)) }[]
local USERS = {
  { "ingress", "ingresses.networking.k8s.io", function(ingress, use)
    for _, tls in ipairs(items(ingress.spec.tls)) do use(tls.secretName) end
  end },
  { "gateway", "gateways.gateway.networking.k8s.io", function(gateway, use)
    for _, listener in ipairs(items(gateway.spec.listeners)) do
      for _, reference in ipairs(items(items(listener.tls).certificateRefs)) do
        use(reference.name, reference.namespace)
      end
    end
  end },
  { "pod", "pods", function(pod, use)
    local phase = items(pod.status).phase
    if phase == "Succeeded" or phase == "Failed" then return end
    for _, volume in ipairs(items(pod.spec.volumes)) do
      use(items(volume.secret).secretName)
      for _, source in ipairs(items(items(volume.projected).sources)) do use(items(source.secret).name) end
    end
    for _, container in ipairs(items(pod.spec.containers)) do
      for _, entry in ipairs(items(container.env)) do use(items(items(entry.valueFrom).secretKeyRef).name) end
      for _, source in ipairs(items(container.envFrom)) do use(items(source.secretRef).name) end
    end
  end },
}

--- One user of each Secret, such as "ingress shop/web", by "NAMESPACE/NAME".
---@param cluster triage.Cluster
---@param namespaces string[]  only their pods are read
---@return table<string, string>
local function users_of(cluster, namespaces)
  local users = {}
  for _, kind in ipairs(USERS) do
    local scopes = kind[1] == "pod" and list.map(namespaces, function(name) return { namespace = name } end)
    for _, scope in ipairs(scopes or { clusters.scope(cluster) }) do
      ops.try(function()
        for object in cluster.handle:walk(kind[2], scope) do
          local meta = object.metadata
          kind[3](object, function(name, namespace)
            local key = ("%s/%s"):format(namespace or meta.namespace, name)
            users[key] = users[key] or name and ("%s %s/%s"):format(kind[1], meta.namespace, meta.name)
          end)
        end
      end, { "k8s.no_kind" })
    end
  end
  return users
end

---@param cluster triage.Cluster
---@param report triage.Report
return function(cluster, report)
  local scope, secrets, problems, namespaces = clusters.scope(cluster), {}, {}, {}
  scope.fields = "type=kubernetes.io/tls"
  for secret in cluster.handle:walk("secrets", scope) do
    local meta = secret.metadata
    if #secrets == MOST then
      report:not_seen(("the TLS Secrets after the first %d"):format(MOST), cluster.name)
      break
    elseif not clusters.is_ignored(meta.namespace, "secret/" .. meta.name) then
      secrets[#secrets + 1] = { namespace = meta.namespace, name = meta.name, pem = items(secret.data)["tls.crt"] }
    end
  end
  local lacks_openssl = false
  ops.each(secrets, { parallel = 4 }, function(secret)
    local result = machine.read(READ, { accept = "any", stdin = secret.pem })
    local certificate = certificates.parse(result.stdout)
    local owner = ("the Secret %s/%s"):format(secret.namespace, secret.name)
    lacks_openssl = lacks_openssl or result.exit_code == 127
    if dates.parse(certificate.to) then
      secret.problem = certificates.problem(owner, certificate)
    elseif result.exit_code ~= 127 then
      secret.problem = { stage = "resource", text = owner .. " has no readable certificate", evidence = {} }
    end
    if secret.problem and not list.contains(namespaces, secret.namespace) then
      namespaces[#namespaces + 1] = secret.namespace
    end
  end)
  if lacks_openssl then report:not_seen("the TLS Secrets (needs openssl on this machine)", cluster.name) end
  local users = namespaces[1] and users_of(cluster, namespaces) or {}
  for _, secret in ipairs(secrets) do
    local problem, user = secret.problem, users[secret.namespace .. "/" .. secret.name]
    if problem and user then
      problem.namespace, problem.about = secret.namespace, "secret/" .. secret.name
      table.insert(problem.evidence, user .. " uses it")
      problems[#problems + 1] = problem
    elseif problem then
      report:note(problem.text .. ", but no ingress, gateway or pod uses it", cluster.name)
    end
  end
  clusters.report(cluster, report, problems)
end
