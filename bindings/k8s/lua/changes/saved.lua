-- Saved documents (`kubectl get -o yaml`, `inspect`) from which an object is restored.
local native = ...

local documents = native.internal("k8s/documents")
local handles = native.internal("k8s/handles")
local job = native.internal("k8s/workloads/job")
local kinds = native.internal("k8s/kinds")
local preview = native.internal("k8s/changes/preview")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

local saved = {}

-- The server writes the uid of a Job into these labels, and refuses those of another Job.
local JOB_UID_LABELS = { "controller-uid", "batch.kubernetes.io/controller-uid" }

--- The table below these keys; an empty one if there is none.
---@param value any
---@param ... string
---@return table
local function table_at(value, ...)
  for _, key in ipairs { ... } do
    value = value[key]
    if native.is_unknown(value) or type(value) ~= "table" then return {} end
  end
  return value
end

--- The uid in the selector that the server has generated for a Job; nil for other documents.
---@param document table
---@return string?
local function job_uid(document)
  if document.kind ~= "Job" or document.apiVersion ~= "batch/v1" then return nil end
  if table_at(document, "spec").manualSelector == true then return nil end
  local selector = table_at(document, "spec", "selector", "matchLabels")
  return selector[JOB_UID_LABELS[1]] or selector[JOB_UID_LABELS[2]]
end

--- A copy without what ties the document to the object that it was read from. Refuses a Job that had finished.
---@param document table
---@return table
function saved.detached(document)
  local copy = documents.copy(document)
  for _, name in ipairs { "uid", "resourceVersion", "selfLink" } do copy.metadata[name] = nil end
  if not job_uid(copy) then return copy end
  local status = { status = table_at(copy, "status") }
  if job.completion(status) or job.failure(status) then
    error(native.new_error("usage.argument", ("the manifest has the saved Job %s, which had finished and would run "
      .. "again; leave it out, or remove its `status` to run it"):format(tostring(copy.metadata.name))), 0)
  end
  copy.spec.selector = nil
  for _, name in ipairs(JOB_UID_LABELS) do
    table_at(copy, "metadata", "labels")[name] = nil
    table_at(copy, "spec", "template", "metadata", "labels")[name] = nil
  end
  return copy
end

--- True if the object of a saved document is gone. For the same object, resourceVersion stays a precondition.
---@param item table from manifests.prepare
---@return boolean
function saved.is_restored(item)
  local metadata = item.document.metadata
  local uid = metadata.uid or job_uid(item.document)
  if not uid and not metadata.resourceVersion then return false end
  local now = waiting.try(function() return preview.current(item.handle) end, { "k8s.protocol" })
  return not now or now.metadata.deletionTimestamp ~= nil or uid ~= nil and uid ~= now.metadata.uid
end

--- False only if the server confirms that the owner is gone.
---@param item table
---@param owner table an entry of ownerReferences
---@return boolean
local function may_exist(item, owner)
  return waiting.try(function()
    local kind = kinds.of_document(item.cluster, owner)
    local now = preview.current(handles.of(item.cluster, kind,
      { namespace = kind.namespaced and item.namespace or nil, name = owner.name }, true), "show")
    return now ~= nil and now.metadata.uid == owner.uid
  end, { "k8s.*" }) ~= false
end

--- Refuses a restored object whose owners are all gone. In the dump of a namespace that is normal for pods and others
--- that a controller creates again, so those only get a warning.
---@param item table
---@param is_in_dump boolean  the manifest has several objects
function saved.check_owners(item, is_in_dump)
  local owners = table_at(item.document, "metadata", "ownerReferences")
  for _, owner in ipairs(owners) do
    if may_exist(item, owner) then return end
  end
  if #owners == 0 then return end
  local message = ("the garbage collector deletes the restored %s at once: its owner %s %s (uid %s) is gone. To keep "
    .. "it, remove metadata.ownerReferences from the manifest"):format(handles.name_of(handles.state_of(item.handle)),
    owners[1].kind:lower(), owners[1].name, owners[1].uid)
  local has_controller = text.map(owners, function(owner) return owner.controller == true end)[1]
  local is_allowed = is_in_dump and has_controller or step_kind.reverts(native.step_path() or "")
  if not is_allowed then error(native.new_error("usage.argument", message, { target = item.cluster.name }), 0) end
  native.warn(message)
end

return saved
