-- Cluster:create.
local native = ...

local change = native.internal("k8s/changes/change")
local handles = native.internal("k8s/handles")
local kinds = native.internal("k8s/kinds")
local manifests = native.internal("k8s/changes/manifests")
local module = native.internal("k8s/records")
local noted = native.internal("k8s/changes/noted")
local preview = native.internal("k8s/changes/preview")
local saved = native.internal("k8s/changes/saved")
local waiting = native.internal("waiting")

local raw_error = error
local hidden = native.hidden("k8s")

-- An annotation by which a later attempt of a step finds out whether an object is its own.
local MARK = "opshost/change"

local function random_text(length, letters)
  local text = {}
  for i = 1, length do
    local place = math.floor(native.random() * #letters) + 1
    text[i] = letters:sub(place, place)
  end
  return table.concat(text)
end

-- The server's own letters, which make no words. Labels and names of hosts have at most 63.
local LETTERS, LENGTH, LONGEST = "bcdfghjklmnpqrstvwxz2456789", 8, 63

--- A name for `generateName`. The server would choose one that a later attempt does not know.
local function name_from(beginning) return beginning:sub(1, LONGEST - LENGTH) .. random_text(LENGTH, LETTERS) end

--- True for what may end and be removed by itself: Jobs, pods, and kinds of others, which may run programs too.
local function may_vanish(kind)
  return kind.name == "jobs" or kind.name == "pods" or not kinds.is_own_group(kind.group)
end

--- True if an earlier attempt of the step has created it: {name, mark}, as noted in `note`.
local function is_made(item, begun, note)
  local object = handles.state_of(item.handle)
  handles.identify(item.handle, noted.result(note))
  if object.uid then return true end
  local there = preview.current(item.handle)
  if there then
    local is_ours = (there.metadata.annotations or {})[MARK] == begun.mark
    if is_ours then handles.identify(item.handle, there.metadata.uid) end
    return is_ours
  end
  if not may_vanish(item.kind) then return false end
  local failure = native.new_error("k8s.not_found", handles.name_of(object)
    .. " is not there, but may have been created, have ended, and been removed", { target = item.cluster.name })
  return not native.internal("operator/questions/doubt").repeats_finished(native.step_path(), "vanished", failure)
end

--- Sends an object, whose address is that of its kind. `object` is the state of its handle.
local function send(item, object, name)
  local place = hidden.object(item.cluster.wire, handles.subject(item.cluster, item.kind, item.namespace, name),
    kinds.path(item.kind, item.namespace))
  return change.send(handles.remember(place, object), "create", item.body, nil, item.document)
end

--- The server allocates the address and ports of a Service before it checks the name. So it reports an existing Service
--- as an address that is in use.
local function raise_refusal(item, failure)
  local exists = item.kind.name == "services" and failure.message:find("already allocated", 1, true)
    and waiting.try(function() return preview.current(item.handle) end, { "k8s.forbidden" })
  if not exists then raw_error(failure, 0) end
  raw_error(native.new_error("k8s.exists", handles.name_of(handles.state_of(item.handle)) .. " already exists",
    { target = item.cluster.name, detail = failure.detail, cause = failure }), 0)
end

--- In a plan nobody knows the name that `generateName` leads to.
local function plan(cluster, document, is_saved, options)
  local item = manifests.prepare(cluster, document, options, cluster.planned_kinds)
  if is_saved and item.handle then saved.check_owners(item, false) end
  local name = item.name or document.metadata.generateName .. "*"
  if not item.name then native.plan_differs(name) end
  send(item, item.handle and handles.state_of(item.handle)
    or { cluster = cluster, kind = item.kind, namespace = item.namespace, name = name }, name)
  return item.handle or native.unknown("the new " .. item.kind.kind:lower())
end

module.record("CreateOptions", "Where", {
  { "namespace", "string", "used if the manifest has no namespace; default: the connection's" },
})

local function create(self, manifest, options)
  local cluster = handles.state_of(self)
  local list = manifests.read(manifest)
  if #list ~= 1 then
    raw_error(native.new_error("usage.argument", ("create takes one object, and the manifest has %d"):format(#list)), 0)
  end
  local document, is_saved = saved.detached(list[1]), list[1].metadata.uid ~= nil
  if native.is_plan() then return plan(cluster, document, is_saved, options) end
  local metadata = document.metadata
  local begun, is_old, note = noted.value(("the new %s %s in %s"):format(document.kind:lower(),
    metadata.name or metadata.generateName .. "*", cluster.name), function()
    return { name = metadata.name or name_from(metadata.generateName), mark = random_text(20, LETTERS) }
  end)
  metadata.name, metadata.generateName = begun.name, nil
  metadata.annotations = type(metadata.annotations) == "table" and metadata.annotations or {}
  metadata.annotations[MARK] = begun.mark
  local item = manifests.prepare(cluster, document, options, {})
  local object = handles.state_of(item.handle)
  change.admit(object)
  if is_old and is_made(item, begun, note) then return item.handle end
  if is_saved and item.handle then saved.check_owners(item, false) end
  local written, failure = waiting.try(function() return send(item, object, item.name) end, { "k8s.invalid" })
  if failure then raise_refusal(item, failure) end
  handles.identify(item.handle, written.uid)
  noted.finish(note, object.uid)
  return item.handle
end

module.method("Cluster", { "create",
  params = { { "manifest", "any", "YAML with one document, or a table; also with generateName" },
    { "options", "CreateOptions?", "its namespace" } },
  returns = "Object",
  effect = "change",
  repeatable = true,
  waits = true,
  timeout = "60s",
  raises = module.raises("k8s.exists", "k8s.no_kind", "k8s.invalid", "k8s.no_context", "k8s.no_namespace",
    "k8s.other_cluster"),
  doc = "Create one object that must not exist yet",
  run = create,
})

return {}
