-- The rollouts of a Kubernetes cluster, from the revisions that its controllers keep.
local clusters, dates = require "triage.checks.kubernetes.clusters", require "triage.lib.dates"
local null = require("ops").null

---@class triage.Revision
---@field number integer
---@field created number
---@field updated number  the last write to its object
---@field is_reused boolean?  a rollback has given it a new number
---@field images table<string, string>  by container
---@field restarted_at string?  of `kubectl rollout restart`

---@param document any
---@param ... string
---@return any  nil: a field on the path is missing
local function field(document, ...)
  for _, key in ipairs { ... } do
    document = type(document) == "table" and document[key] or nil
    if document == null then return nil end
  end
  return document
end

---@param document table  a ReplicaSet or a ControllerRevision
---@return triage.Revision
local function revision_of(document)
  local template = field(document, "spec", "template") or field(document, "data", "spec", "template")
  local created = dates.parse(document.metadata.creationTimestamp) or 0
  local revision = { created = created, updated = created, images = {}, number = tonumber(document.revision
    or field(document, "metadata", "annotations", "deployment.kubernetes.io/revision")) or 0,
    restarted_at = field(template, "metadata", "annotations", "kubectl.kubernetes.io/restartedAt") }
  for _, entry in ipairs(field(document, "metadata", "managedFields") or {}) do
    revision.updated = math.max(revision.updated, dates.parse(entry.time) or 0)
  end
  -- Only its number can change in a ControllerRevision.
  revision.is_reused = document.revision ~= nil and revision.updated > created + 1
    or field(document, "metadata", "annotations", "deployment.kubernetes.io/revision-history") ~= nil
  for _, kind in ipairs { "initContainers", "containers" } do
    for _, container in ipairs(field(template, "spec", kind) or {}) do
      revision.images[container.name] = container.image
    end
  end
  return revision
end

--- Names only images: other fields of a pod may contain secrets.
---@param new triage.Revision
---@param old triage.Revision?
---@return string
local function difference(new, old)
  local texts = {}
  for name, image in pairs(new.images) do
    local before = old and old.images[name]
    if before ~= image then texts[#texts + 1] = "image " .. (before and before .. " -> " or "") .. image end
  end
  table.sort(texts)
  return texts[1] and table.concat(texts, ", ")
    or old and new.restarted_at ~= old.restarted_at and "restart" or "same images, other settings"
end

--- A rollback reuses an old ReplicaSet, which each scaling updates too. So only the Deployment has its time.
---@param cluster triage.Cluster
---@param namespace string
---@param name string
---@return number?
local function last_progress(cluster, namespace, name)
  local options = { namespace = namespace, fields = "metadata.name=" .. name }
  for _, condition in ipairs(field(cluster.handle:objects("deployments", options)[1], "status", "conditions") or {}) do
    if condition.type == "Progressing" then return dates.parse(condition.lastUpdateTime) end
  end
  return nil
end

---@param cluster triage.Cluster  that has answered
---@param start number  in seconds since 1970
---@return triage.Change[]
return function(cluster, start)
  local workloads, found = {}, {}
  for _, kind in ipairs { "replicasets", "controllerrevisions" } do
    for document in cluster.handle:walk(kind, clusters.scope(cluster)) do
      local owner, namespace = (field(document, "metadata", "ownerReferences") or {})[1], document.metadata.namespace
      if owner and not clusters.is_ignored(namespace, owner.kind:lower() .. "/" .. owner.name) then
        local name = ("%s %s/%s"):format(owner.kind:lower(), namespace, owner.name)
        workloads[name] = workloads[name] or { namespace = namespace, owner = owner }
        table.insert(workloads[name], revision_of(document))
      end
    end
  end
  for name, revisions in pairs(workloads) do
    table.sort(revisions, function(a, b) return a.number < b.number end)
    for index, revision in ipairs(revisions) do
      local old = revisions[index - 1]
      local is_rollback = old ~= nil and (revision.is_reused or revision.created < old.created)
      local time = is_rollback and revision.updated or revision.created
      if is_rollback and time >= start and revisions.owner.kind == "Deployment" then
        -- The time of an earlier rollback is lost.
        time = index == #revisions and last_progress(cluster, revisions.namespace, revisions.owner.name) or 0
      end
      local verb = is_rollback and "rolled back" or revision.number == 1 and "created" or "rolled out"
      -- The fraction keeps the revisions of one second in their order.
      found[#found + 1] = time >= start and { time = time + index / 1000, kind = "rollout", name = name, verb = verb,
        text = ("%s %s (revision %d): %s"):format(name, verb, revision.number, difference(revision, old)) } or nil
    end
  end
  return found
end
