local t = require "ops.test"

local RELEASE = { "procedures/release.lua" }

local function helm(site, values)
  require("everyday.testing.helm").new(site, { context = "prod", namespace = "shop", values = values })
end

--- A cluster whose Job never ends, and has this pod. Returns a function that reports whether the Job is suspended.
local function endless_job(site, pod, outcome)
  helm(site)
  local cluster, handle, job = site:at "cluster prod", site:at "job migrate", nil
  cluster:allow("find_object", function() return job and handle end)
  cluster:allow("apply", function(manifest)
    job = { metadata = manifest.metadata, spec = { selector = { matchLabels = { job = "migrate" } } }, status = {} }
    return {}
  end)
  cluster:allow("pods", { pod })
  handle:allow("inspect", function() return job end)
  handle:allow("wait_completed", t.error(outcome))
  handle:allow("set", function(fields) job.spec.suspend = fields.spec.suspend end)
  return function() return job.spec.suspend == true end
end

local STUCK = { phase = "Pending", problem = "c: ImagePullBackOff" }

t.test("a Job whose pod cannot start is suspended", function(site)
  local is_suspended = endless_job(site, STUCK, "k8s.job_failed")
  site:run(RELEASE, { fails = "k8s.job_failed" })
  t.truthy(is_suspended(), "suspended")
end)

t.test("a Job that runs continues after its timeout", function(site)
  local is_suspended = endless_job(site, { phase = "Running", problem = "not ready" }, "wait.timeout")
  site:run(RELEASE, { fails = "wait.timeout" })
  t.equal(is_suspended(), false)
end)

t.test("an upgrade that would reset values is refused before the first change", function(site)
  helm(site, { image = { tag = "1", registry = "mirror" }, persistence = { enabled = true } })
  local result = site:run(RELEASE, { fails = "procedure.refused" })
  t.truthy(result.error.message:find("defaults: image.registry, persistence.", 1, true), result.error.message)
  t.equal(result.changes, {})
end)

for part, path in pairs { helm = "values.key", job = "manifest.spec.key" } do
  t.test("a secret in " .. path .. " is refused", function(site)
    helm(site)
    local result = site:run({ RELEASE[1], part = part }, { fails = "procedure.failed" })
    t.truthy(result.error.message:find(path .. " is a secret", 1, true), result.error.message)
  end)
end

t.test("a Job gets each field of the workload's pod, except those for serving", function()
  local container = { name = "web", image = "shop:2", args = { "serve" }, ports = { { containerPort = 80 } },
    readinessProbe = { tcpSocket = { port = 80 } }, resources = { claims = { { name = "gpu" } } } }
  local kept = { hostUsers = false, resources = { limits = { cpu = "2" } }, aFutureField = true,
    resourceClaims = { { name = "gpu", resourceClaimTemplateName = "gpu" } } }
  local pod = { containers = { container, { name = "proxy" } }, subdomain = "shop",
    topologySpreadConstraints = { { maxSkew = 1 } }, affinity = { podAntiAffinity = { a = 1 } } }
  for field, value in pairs(kept) do pod[field] = value end
  kept.containers = { { name = "web", image = "shop:2", resources = container.resources } }
  t.equal(require("everyday.lib.helm.job_settings").of(pod, container), kept)
end)
