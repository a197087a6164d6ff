-- What the user of a connection may do, as the server says (authorization.k8s.io).
local native = ...

local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")

local hidden = native.hidden("k8s")

local permissions = {}

-- A review is created, and nothing of it stays.
local function review(cluster, kind, spec)
  local place = hidden.object(cluster.wire, "cluster " .. cluster.name,
    "/apis/authorization.k8s.io/v1/" .. kind:lower() .. "s")
  return requests.send(cluster, "preview", place, "create",
    { apiVersion = "authorization.k8s.io/v1", kind = kind, spec = spec }).content.status
end

--- {allowed, reason}. `on`: part (of the kind, "eviction"), name, namespace.
function permissions.ask(cluster, verb, kind, on)
  local status = review(cluster, "SelfSubjectAccessReview", { resourceAttributes = { verb = verb, group = kind.group,
    resource = kind.name, subresource = on.part, name = on.name, namespace = on.namespace } })
  -- "No" may also mean that the server could not tell.
  local reason = status.reason or ""
  if reason == "" then reason = status.evaluationError or "" end
  return { allowed = status.allowed == true, reason = reason ~= "" and reason or nil }
end

--- For a plan, about changes without a dry run: says once for each kind and namespace what the server would refuse.
function permissions.foresee(object, verb)
  local cluster, part = object.cluster, verb == "evict" and "eviction" or nil
  local what = ("%s %s%s"):format(verb, object.kind.name, object.namespace and " in " .. object.namespace or "")
  cluster.foreseen = cluster.foreseen or {}
  if cluster.foreseen[what] then return end
  cluster.foreseen[what] = true
  local answer = waiting.try(function()
    return permissions.ask(cluster, part and "create" or verb, object.kind,
      { part = part, namespace = object.namespace })
  end, { "k8s.*" })
  if not answer or answer.allowed then return end
  native.plan_remark("cluster " .. cluster.name, "the server does not allow to " .. what
    .. (answer.reason and ": " .. answer.reason or ""))
end

local CHANGES = { change = { create = true, update = true, patch = true, ["*"] = true },
  destroy = { delete = true, deletecollection = true, ["*"] = true } }

-- Everybody may "create" questions about themselves: what may I do, and from 1.28 on, who am I.
local QUESTIONS = { ["authorization.k8s.io"] = true, ["authentication.k8s.io"] = true }

local function allows_any(rule, verbs)
  if #rule.apiGroups == 1 and QUESTIONS[rule.apiGroups[1]] then return false end
  for _, verb in ipairs(rule.verbs) do
    if verbs[verb] then return true end
  end
  return false
end

--- False if the user may make no change of that effect ("change", "destroy") to any object of the namespace.
function permissions.allow_any(cluster, effect, namespace)
  local status = review(cluster, "SelfSubjectRulesReview", { namespace = namespace })
  if status.incomplete then return true end
  for _, rule in ipairs(status.resourceRules or {}) do
    if allows_any(rule, CHANGES[effect]) then return true end
  end
  return false
end

return permissions
