-- Cluster:undo_apply: takes back what `apply` did in a step, by the rules of server-side apply. A field that its owner
-- applies no more goes; one that nobody else owns falls to its default. So before `apply` sends a change, the step
-- notes what the owner had applied until then, and the values that it takes from others.
local native = ...

local change = native.internal("k8s/changes/change")
local documents = native.internal("k8s/documents")
local handles = native.internal("k8s/handles")
local manifests = native.internal("k8s/changes/manifests")
local module = native.internal("k8s/records")
local noted = native.internal("k8s/changes/noted")
local object_changes = native.internal("k8s/changes/object_changes")
local owned_fields = native.internal("k8s/changes/owned_fields")
local preview = native.internal("k8s/changes/preview")
local requests = native.internal("k8s/connection/requests")
local strategy = native.internal("k8s/changes/strategy")
local procedure = native.internal("procedure/run")
local waiting = native.internal("waiting")

local undo_apply = {}

undo_apply.MANAGER = "opshost"

-- Others may have put something into them since, which would go with them.
local STAYS = { namespaces = true, customresourcedefinitions = true, persistentvolumeclaims = true,
  persistentvolumes = true }

local function data() return native.globals.require("data") end

local function name_of(item) return handles.name_of(handles.state_of(item.handle)) end

local function name_of_note(item)
  return ("the state before apply of %s in %s"):format(name_of(item), item.cluster.name)
end

--- These fields of an object, as a manifest has them.
local function part(item, document, fields)
  local found = owned_fields.part(document, fields)
  found.metadata = found.metadata or {}
  found.metadata.name, found.metadata.namespace = item.name, item.namespace
  return found
end

local function has_secret_object(value)
  for _, inner in pairs(type(value) == "table" and value or {}) do
    if native.reveal(inner) or has_secret_object(inner) then return true end
  end
  return false
end

--- True if a journal would not store the document. blanked_place raises for an ops.secret.
function undo_apply.has_secret(document)
  return has_secret_object(document) or native.blanked_place(document) ~= nil
end

-- What a step notes ---------------------------------------------------------------------------------------------------

--- {is_new}, or {uid, fields} and these documents as JSON; or {why}, where they cannot be kept:
---   start, back   what the owner had applied, and the same with what it takes from others
---   was, is       the values of `fields`, which it applies now, before and after
local function state_before(item, manager, before, after, reason)
  if not before then return { is_new = true } end
  if not after then return { why = "the server could not say what it would change: " .. reason } end
  local had, of_others = owned_fields.of(before, manager)
  local has, left_to_others = owned_fields.of(after, manager)
  local gained = owned_fields.without(has, had)
  -- An object whose fields have no owners is older than these.
  local taken = not before.metadata.managedFields and gained
    or owned_fields.without(owned_fields.common(gained, of_others), left_to_others)
  local state = { uid = before.metadata.uid, fields = data().to_json(has) }
  for name, found in pairs {
    start = part(item, before, had), back = part(item, before, owned_fields.union(had, taken)),
    was = part(item, before, has), is = part(item, after, has),
  } do
    if undo_apply.has_secret(documents.for_server(found, item.kind, item.name)) then state.has_secrets = true end
    state[name] = data().to_json(found)
  end
  if state.has_secrets or native.blanked_place(state) then return { why = "journals do not store its secrets" } end
  return state
end

--- Call it before a change is sent. `before` and `after`: the object, and what the server says that it will be;
--- `reason`: why it does not say that. The result is for undo_apply.finish.
function undo_apply.note(item, manager, before, after, reason)
  local step = not native.is_plan() and native.step_path()
  if not step or not procedure.undos[step] then return nil end
  local _, _, path = noted.value(name_of_note(item), function()
    return state_before(item, manager, before, after, reason)
  end)
  return path
end

--- Call it after the change.
function undo_apply.finish(path, written)
  if written.created then noted.finish(path, written.uid) end
end

-- Back ----------------------------------------------------------------------------------------------------------------

local function refuse(item, problem)
  requests.fail(item.cluster, "conflict", ("%s cannot be restored: %s. Revert the step's change by hand")
    :format(name_of(item), problem))
end

--- Deletes an object that the step has created. `uid`: nil where nobody heard the answer.
local function delete(item, manager, uid)
  local now = preview.current(item.handle)
  if not now or uid and now.metadata.uid ~= uid then return end
  if not uid and next((owned_fields.of(now, manager))) == nil then refuse(item, "another client created it") end
  if STAYS[item.kind.name] then
    native.warn(name_of(item) .. " is kept, because it may now hold data of others")
    return
  end
  object_changes.delete(handles.identify(item.handle, now.metadata.uid), {})
end

--- What the owner has applied, as JSON. Raises if the object is another one.
local function applied_now(item, manager, uid)
  local now = preview.current(item.handle)
  if not now or now.metadata.uid ~= uid then refuse(item, "it was deleted since") end
  return data().to_json(part(item, now, (owned_fields.of(now, manager))))
end

local function names_of(differences) return table.concat(differences, ", ") end

--- Lets the apply of `earlier` remove the `rollingUpdate` that came with the step's strategy.
local function take_rolling_update(earlier, manager)
  local hand_over = native.internal("k8s/changes/hand_over")  -- which loads this file
  hand_over.with_retries(function()
    local now = preview.current(earlier.handle)
    local path = now and strategy.leftover(earlier, now)
    if path then hand_over.send(earlier, now, { path }, { manager = manager }) end
  end)
end

local function put_back(item, manager, note)
  local now = applied_now(item, manager, note.uid)
  if now == note.start or now == note.back then return end  -- it was never sent, or is back already
  local document = data().from_json(note.back)
  document.apiVersion, document.kind = item.document.apiVersion, item.document.kind
  local earlier, applied = { kind = item.kind, handle = item.handle, document = document }, data().from_json(note.is)
  local changed = owned_fields.differences(applied, strategy.without_defaults(earlier, data().from_json(now), applied))
  if #changed > 0 then refuse(item, "another client has changed it since, in " .. names_of(changed)) end
  if strategy.is_without_rolling(earlier) then take_rolling_update(earlier, manager) end
  local body = change.body(documents.for_server(document, item.kind), "the earlier state of " .. name_of(item))
  local more = manager ~= undo_apply.MANAGER and { manager = manager } or nil
  -- The server knows what becomes of fields without an owner.
  local after = preview.of(item.handle, "apply", body, more)
  local wrong = after and owned_fields.differences(data().from_json(note.was),
    part(item, after, data().from_json(note.fields))) or {}
  if #wrong > 0 then refuse(item, "the server would not restore " .. names_of(wrong)) end
  change.transmit(item.handle, "apply", body, more)
end

local function undo(item, manager)
  local notes = noted.of_undone(name_of_note(item))
  local first = notes[1] and notes[1].value
  if not first then return end  -- it did not come that far, or nothing was different
  change.admit(handles.state_of(item.handle))
  if first.is_new then return delete(item, manager, notes[1].result) end
  for _, note in ipairs(notes) do
    if note.value.why then refuse(item, note.value.why) end
  end
  local now = applied_now(item, manager, first.uid)
  if now == first.start or now == first.back then return end
  for i = #notes, 1, -1 do put_back(item, manager, notes[i].value) end
end

module.record("UndoOptions", "The options that were passed to `apply`", {
  { "namespace", "string", "namespace for objects that have none in the manifest; default: the connection's" },
  { "manager", "string", "the field manager", default = undo_apply.MANAGER },
})
module.method("Cluster", { "undo_apply",
  params = { { "manifest", "any", "the same as for `apply`" }, { "options", "UndoOptions?", "namespace, owner" } },
  effect = "destroy",
  repeatable = true,
  waits = true,
  timeout = "60s",
  raises = module.raises("k8s.conflict", "k8s.invalid", "k8s.no_context", "k8s.no_namespace", "k8s.other_cluster"),
  doc = "For the `undo` of a step: restore objects to the state before its `apply`, and delete those that it created, "
    .. "except namespaces, CRDs and volumes. Refuses if another client has changed the same fields since",
  run = function(self, manifest, options)
    local cluster, items = handles.state_of(self), {}
    for _, document in ipairs(manifests.read(manifest)) do
      -- Nothing can have been applied of a kind that is not there.
      items[#items + 1] = waiting.try(function() return manifests.prepare(cluster, document, options, {}) end,
        { "k8s.no_kind" })
    end
    for i = #items, 1, -1 do undo(items[i], options.manager) end
  end,
})

return undo_apply
