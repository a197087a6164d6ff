-- Cluster:undo_apply: takes back what `apply` did in a step, from the notes of undo_note.lua. One apply reverts all
-- attempts of the step, so that no manifest of a failed attempt is rolled out again.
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
local secret_values = native.internal("k8s/changes/secret_values")
local strategy = native.internal("k8s/changes/strategy")
local undo_note = native.internal("k8s/changes/undo_note")
local waiting = native.internal("waiting")

local undo_apply = {}

undo_apply.MANAGER = "opshost"

local REPLICAS = { ["f:spec"] = { ["f:replicas"] = {} } }

local part = undo_note.part

local function data() return native.globals.require("data") end

local function name_of(item) return handles.name_of(handles.state_of(item.handle)) end

local function refuse(item, problem)
  requests.fail(item.cluster, "conflict", ("%s cannot be restored: %s. Revert the step's change by hand")
    :format(name_of(item), problem))
end

--- Deletes an object that the step has created. `uid`: nil where nobody heard the answer.
local function delete(item, manager, uid)
  local now = preview.current(item.handle)
  if not now or uid and now.metadata.uid ~= uid then return end
  if not uid and next((owned_fields.of(now, manager))) == nil then refuse(item, "another client created it") end
  if undo_note.KEPT[item.kind.kind] then
    native.warn(name_of(item) .. " is kept, because it may now hold data of others")
    return
  end
  object_changes.delete(handles.identify(item.handle, now.metadata.uid), {})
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

--- An autoscaler may have changed the count since. If the step has not changed it, the undo leaves it too.
local function leave_replicas(notes, now, manager)
  local own, others = owned_fields.of(now, manager)
  if (own["f:spec"] or {})["f:replicas"] or not (others["f:spec"] or {})["f:replicas"] then return end
  for _, note in ipairs(notes) do
    if (note.is.spec or {}).replicas ~= (note.was.spec or {}).replicas then return end
  end
  for _, note in ipairs(notes) do
    for _, name in ipairs(undo_note.DOCUMENTS) do
      if note[name].spec then note[name].spec.replicas = nil end
    end
    note.fields = owned_fields.without(note.fields, REPLICAS)
  end
end

--- The notes with tables in place of JSON, and with the secrets of the object. Raises if one of them is of no use.
local function opened(item, stored, now, manager)
  local notes, is_own = {}, {}
  for i, entry in ipairs(stored) do
    local note = entry.value
    if note.why then refuse(item, note.why) end
    if not now or now.metadata.uid ~= note.uid then refuse(item, "it was deleted since") end
    notes[i] = { fields = data().from_json(note.fields), order = note.order }
    for _, name in ipairs(undo_note.DOCUMENTS) do
      local document, secrets = data().from_json(note[name]), (note.secrets or {})[name] or {}
      -- Older journals have the whole object in place of a document without fields.
      if document.metadata.uid then document, secrets = part(item, document, {}), {} end
      notes[i][name] = document
      for _, path in ipairs(secret_values.fill(document, secrets, now)) do
        -- A secret that first appears in an `is` is the step's own, and may be gone.
        is_own[path] = is_own[path] or name == "is"
        if not is_own[path] then refuse(item, "another client has removed its secret " .. path) end
      end
    end
  end
  leave_replicas(notes, now, manager)
  return notes
end

--- The values before the step of all fields that it has applied or removed, and the set of the applied ones.
local function old_values(notes)
  local old, fields, earlier = documents.copy(notes[1].back), {}, {}
  for i, note in ipairs(notes) do
    owned_fields.add_missing(old, note.was, note.fields, earlier)
    fields, earlier[i] = owned_fields.union(fields, note.fields), note.is
  end
  if notes[1].order then undo_note.restore_order(old, notes[1].order) end
  return old, fields
end

--- What an undo has to do: nil if nothing, else {document, old, fields, foreign, is_different}. `foreign` names the
--- fields that have neither a value of the step nor their old one.
local function remaining(item, manager, stored)
  local now = preview.current(item.handle)
  local notes, own = opened(item, stored, now, manager), owned_fields.of(now, manager)
  local applied, old, fields = part(item, now, own), old_values(notes)
  -- A later attempt may have removed a field that the first one shared with its earlier owner.
  local is_merged = notes[2] and notes[1].order
  local document = documents.copy(is_merged and old or notes[1].back)
  local function is_applied(wanted) return not owned_fields.differences(wanted, applied)[1] end
  -- It was never sent, or is back already. An owner without fields may also have lost them to another client.
  local looks_undone = not notes[2] and is_applied(notes[1].start) or is_applied(document)
  if looks_undone and next(own) then return nil end
  document.apiVersion, document.kind = item.document.apiVersion, item.document.kind
  -- `kubectl rollout undo` restores values, and becomes their owner.
  local compared, is_different = owned_fields.union(fields, own), {}
  for _, name in ipairs(owned_fields.differences(part(item, old, compared), part(item, now, compared))) do
    is_different[name] = true
  end
  if looks_undone and not next(is_different) then return nil end
  local foreign
  -- The last attempts may have ended before they sent their change.
  for i = #notes, 1, -1 do
    local seen = strategy.without_defaults({ kind = item.kind, document = document }, documents.copy(applied),
      notes[i].is)
    local names = {}
    for _, name in ipairs(owned_fields.differences(notes[i].is, seen)) do
      names[#names + 1] = is_different[name] and name or nil
    end
    if not foreign or not names[1] then foreign = names end
  end
  return { document = document, foreign = foreign, is_different = next(is_different) ~= nil,
    old = is_merged and part(item, old, fields) or notes[1].was, fields = is_merged and fields or notes[1].fields }
end

local function put_back(item, manager, work)
  if work.foreign[1] then refuse(item, "another client has changed it since, in " .. names_of(work.foreign)) end
  local earlier = { kind = item.kind, handle = item.handle, document = work.document }
  if strategy.is_without_rolling(earlier) then take_rolling_update(earlier, manager) end
  local body = change.body(documents.for_server(work.document, item.kind), "the earlier state of " .. name_of(item))
  local more = manager ~= undo_apply.MANAGER and { manager = manager } or nil
  -- The server knows what becomes of fields without an owner.
  local after = preview.of(item.handle, "apply", body, more)
  local wrong = after and owned_fields.differences(work.old, part(item, after, work.fields)) or {}
  if #wrong > 0 then refuse(item, "the server would not restore " .. names_of(wrong)) end
  change.transmit(item.handle, "apply", body, more)
end

--- The notes of a step for an object; and if the step has created it, true and its uid, where that is known.
local function notes_of(item, step)
  local notes, uid = noted.of_undone(undo_note.name(item), step), nil
  if not notes[1] or not notes[1].value.is_new then return notes, false end
  for _, note in ipairs(notes) do uid = note.result or uid end
  return notes, true, uid
end

local function undo(item, manager)
  local notes, is_new, uid = notes_of(item)
  if not notes[1] then return end  -- it did not come that far, or nothing was different
  change.admit(handles.state_of(item.handle))
  if is_new then return delete(item, manager, uid) end
  local work = remaining(item, manager, notes)
  if work then put_back(item, manager, work) end
end

--- Reads whether an object is as it was before a step. What an undo keeps on purpose counts as restored.
---@param cluster any  its handle
---@param document table  with its kind, name and namespace
---@param manager string
---@param step string  its path
---@return boolean
function undo_apply.is_restored(cluster, document, manager, step)
  -- A cluster of a test's stub has no state, and its `apply` makes no notes.
  local state = handles.state_of(cluster)
  local item = state and waiting.try(function() return manifests.prepare(state, document, {}, {}) end,
    { "k8s.no_kind" })
  if not item then return true end
  local notes, is_new, uid = notes_of(item, step)
  if not notes[1] or is_new and undo_note.KEPT[item.kind.kind] then return true end
  if is_new then
    local now = preview.current(item.handle)
    return not now or uid ~= nil and now.metadata.uid ~= uid or now.metadata.deletionTimestamp ~= nil
  end
  local work, refusal = waiting.try(function() return remaining(item, manager, notes) end, { "k8s.conflict" })
  return not refusal and not (work and work.is_different)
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
