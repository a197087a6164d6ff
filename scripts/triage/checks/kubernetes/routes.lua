-- Ingresses and HTTPRoutes that lead nowhere. kubernetes.services reports a service that exists, but has no endpoints.
local list, ops = require "ops.list", require "ops"
local clusters, dates = require "triage.checks.kubernetes.clusters", require "triage.lib.dates"
local limits = require("triage.library").settings.kubernetes

---@alias triage.ServiceLookup fun(namespace: string, name: string): table?

---@param value any
---@return table
local function items(value) return type(value) == "table" and value or {} end

--- Why a backend of an ingress cannot be reached.
---@param backend table?
---@param namespace string
---@param spec_of triage.ServiceLookup
---@return string?
local function backend_fault(backend, namespace, spec_of)
  local service = items(backend).service
  local wanted = service and (items(service.port).number or items(service.port).name)
  -- The load balancer controller of AWS takes such a backend from an annotation.
  if not wanted or wanted == "use-annotation" then return nil end
  local spec = spec_of(namespace, service.name)
  if not spec then return ("service %s does not exist"):format(service.name) end
  if spec.type == "ExternalName" then return nil end
  for _, port in ipairs(items(spec.ports)) do
    -- ingress-nginx also accepts the target port.
    if port.port == wanted or port.name == wanted or port.targetPort == wanted then return nil end
  end
  local ports = list.map(items(spec.ports), function(port) return tostring(port.port) end)
  return ("service %s has no port %s; it has %s"):format(service.name, wanted,
    ports[1] and table.concat(ports, ", ") or "none")
end

---@param ingress table
---@param spec_of triage.ServiceLookup
---@return string[]
local function ingress_faults(ingress, spec_of)
  local namespace = ingress.metadata.namespace
  local default = backend_fault(ingress.spec.defaultBackend, namespace, spec_of)
  local faults = { default and "the default backend: " .. default }
  for _, rule in ipairs(items(ingress.spec.rules)) do
    for _, path in ipairs(items(items(rule.http).paths)) do
      local fault = backend_fault(path.backend, namespace, spec_of)
      faults[#faults + 1] = fault and ("%s%s: %s"):format(rule.host or "*", path.path or "/", fault)
    end
  end
  return faults
end

--- The controller of a gateway has judged the route already.
---@param route table
---@return string[]
local function route_faults(route)
  local faults = {}
  for _, parent in ipairs(items(items(route.status).parents)) do
    for _, condition in ipairs(items(parent.conditions)) do
      local is_current = (condition.observedGeneration or math.huge) >= route.metadata.generation
      local is_needed = condition.type == "Accepted" or condition.type == "ResolvedRefs"
      if is_current and is_needed and condition.status == "False" then
        faults[#faults + 1] = ("gateway %s reports %s: %s"):format(parent.parentRef.name, condition.reason,
          condition.message)
      end
    end
  end
  return faults
end

local KINDS = { { name = "ingress", resource = "ingresses.networking.k8s.io", faults = ingress_faults },
  { name = "httproute", resource = "httproutes.gateway.networking.k8s.io", faults = route_faults } }

--- Lists the services at the first lookup, so a cluster without ingresses gets no such request.
---@param cluster triage.Cluster
---@return triage.ServiceLookup
local function service_lookup(cluster)
  local specs
  return function(namespace, name)
    if not specs then
      specs = {}
      for service in cluster.handle:walk("services", clusters.scope(cluster)) do
        specs[service.metadata.namespace .. "/" .. service.metadata.name] = service.spec
      end
    end
    return specs[namespace .. "/" .. name]
  end
end

---@param cluster triage.Cluster
---@param report triage.Report
return function(cluster, report)
  local problems, spec_of = {}, service_lookup(cluster)
  for _, kind in ipairs(KINDS) do
    local _, failure = ops.try(function()
      for route in cluster.handle:walk(kind.resource, clusters.scope(cluster)) do
        local meta = route.metadata
        local about = kind.name .. "/" .. meta.name
        local counts = dates.age(meta.creationTimestamp) >= limits.grace and not meta.deletionTimestamp
          and not clusters.is_ignored(meta.namespace, about)
        local faults = counts and kind.faults(route, spec_of) or {}
        if faults[1] then
          problems[#problems + 1] = { namespace = meta.namespace, about = about, harms = true, evidence = faults,
            text = ("%s %s/%s has a route that leads nowhere"):format(kind.name, meta.namespace, meta.name) }
        end
      end
    end, { "k8s.no_kind", "k8s.forbidden" })
    if failure and failure.code == "k8s.forbidden" then
      report:not_seen(kind.resource .. " (forbidden)", cluster.name)
    end
  end
  clusters.report(cluster, report, problems)
end
