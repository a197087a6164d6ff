-- Cluster:undo_apply: takes back what `apply` did in a step, from the notes of undo_note.lua. One apply reverts all
-- attempts of the step, so that no manifest of a failed attempt is rolled out again. A field that cannot be restored
-- keeps its present value in that apply, so it does not hold back the others.
local native = ...

local change = native.internal("k8s/changes/change")
local documents = native.internal("k8s/documents")
local field_paths = native.internal("k8s/changes/field_paths")
local handles = native.internal("k8s/handles")
local manifests = native.internal("k8s/changes/manifests")
local module = native.internal("k8s/records")
local noted = native.internal("k8s/changes/noted")
local object_changes = native.internal("k8s/changes/object_changes")
local obstacles = native.internal("process/obstacles")
local owned_fields = native.internal("k8s/changes/owned_fields")
local ownership = native.internal("k8s/changes/ownership")
local preview = native.internal("k8s/changes/preview")
local rejections = native.internal("k8s/changes/rejections")
local requests = native.internal("k8s/connection/requests")
local secret_values = native.internal("k8s/changes/secret_values")
local strategy = native.internal("k8s/changes/strategy")
local text = native.internal("front/text")
local undo_fields = native.internal("k8s/changes/undo_fields")
local undo_note = native.internal("k8s/changes/undo_note")
local waiting = native.internal("waiting")

local undo_apply = {}

undo_apply.MANAGER = "opshost"

--- The undo of one object.
---@class k8s.Undo
---@field item table  from manifests.prepare
---@field manager string
---@field kept string[]  what is not restored
---@field work k8s.UndoWork
---@field planned string[]?  the fields that earlier changes of the plan alter; "" stands for all
---@field is_forced boolean?  the apply takes fields from other managers
local Undo = {}
Undo.__index = Undo

--- By cluster and path of an object: the fields that undos of a plan restore. Each step may have its own connection.
---@type table<string, string[]?>
local planned = {}

--- It loads this file.
local function hand_over() return native.internal("k8s/changes/hand_over") end

---@return string
function Undo:name() return handles.name_of(handles.state_of(self.item.handle)) end

---@return string
function Undo:key() return self.item.cluster.name .. " " .. handles.state_of(self.item.handle).path end

---@param field k8s.UndoField?  nil: the whole object
---@return string
function Undo:what(field)
  return ("%s%s on %s"):format(field and field.name .. " of " or "", self:name(), self.item.cluster.name)
end

--- True if the operator wants it restored nevertheless.
---@param field k8s.UndoField?
---@param obstacle table  for obstacles.meet. Without `error`, the error has `problem` or else `reason`
---@param problem string?
---@return boolean
function Undo:meet(field, obstacle, problem)
  obstacle.what = self:what(field)
  obstacle.error = obstacle.error or select(2, native.pcall(requests.fail, self.item.cluster, "conflict",
    ("%s cannot be restored: %s"):format(self:name(), problem or obstacle.reason)))
  if obstacles.meet(obstacle) == "restore" then return true end
  table.insert(self.kept, obstacle.what)
  return false
end

---@param field k8s.UndoField?
---@param reason string
function Undo:cannot_restore(field, reason)
  table.insert(self.kept, self:what(field))
  obstacles.cannot_restore(self:what(field), reason)
end

--- Deletes an object that the step has created.
---@param uid string?  nil: the answer to its creation was lost
function Undo:delete(uid)
  local item = self.item
  local now = preview.current(item.handle)
  if not now or uid and now.metadata.uid ~= uid then return end
  if not uid and next((owned_fields.of(now, self.manager))) == nil then
    self:meet(nil, { reason = "another client created it" })
  elseif undo_note.KEPT[item.kind.kind] then
    native.warn(self:name() .. " is kept, because it may now hold data of others")
  else
    object_changes.delete(handles.identify(item.handle, now.metadata.uid), {})
  end
end

--- Writes the present object to a file beside the journal, which only this user can read.
---@return string  its path
function Undo:save()
  local now, folder = self.work.now, native.absolute_path(native.run_folder().path)
  local path = ("%s/saved-%s-%s-%s.json"):format(folder, now.kind:lower(), now.metadata.uid,
    now.metadata.resourceVersion:gsub("%W", "_"))
  local failure = native.put_private_file(path, native.globals.require("data").to_json(now) .. "\n")
  if failure then
    error(native.new_error("script.not_writable", ("cannot save %s in %s: %s"):format(self:name(), path, failure)), 0)
  end
  return path
end

--- Decides about the fields that have lost their old value, or that other clients have changed.
function Undo:settle()
  local work, taken = self.work, {}
  local foreign = text.map(work.fields, function(field) return field.state == "foreign" and field.name end)
  for _, field in ipairs(work.fields) do
    if field.state == "lost" then
      field.is_kept = true
      self:cannot_restore(field, "its old value is a secret, and the run has no file secrets-* with it that this user"
        .. " can read")
    elseif field.state == "foreign" or field.state == "shared" then
      local is_shared = field.state == "shared"
      field.is_kept = not self:meet(field, { is_in_effect = is_shared or nil, can_restore = not field.has_secret or nil,
        reason = is_shared and "another client also manages it now" or "another client has changed it since the step" },
        is_shared and "another client also manages " .. field.name
          or "another client has changed it since, in " .. table.concat(foreign, ", "))
      taken[#taken + 1] = not field.is_kept and field or nil
    end
    self.is_forced = self.is_forced or field.state == "returned" or nil
  end
  if not taken[1] then return end
  self.is_forced = true
  local where = not native.is_plan() and self:save()
  for _, field in ipairs(where and taken or {}) do obstacles.saved(self:what(field), where) end
  -- An apply removes only those fields that have no other owner.
  local paths = text.map(taken, function(field) return field.old == nil and field.path end)
  if not paths[1] then return end
  hand_over().send(self.item, work.now, paths, { manager = self.manager,
    take_over = text.map(work.now.metadata.managedFields or {}, function(entry) return entry.manager end) })
end

--- Lets the apply remove the `rollingUpdate` that came with the step's strategy.
function Undo:take_rolling_update()
  local earlier = { kind = self.item.kind, handle = self.item.handle, document = undo_fields.document(self.work) }
  if not strategy.is_without_rolling(earlier) then return end
  hand_over().with_retries(function()
    local now = preview.current(earlier.handle)
    local path = now and strategy.leftover(earlier, now)
    if path then hand_over().send(earlier, now, { path }, { manager = self.manager }) end
  end)
end

--- The body and the options of the apply.
---@return any
---@return table?
function Undo:request()
  local document = documents.for_server(undo_fields.document(self.work), self.item.kind)
  local more = { manager = self.manager ~= undo_apply.MANAGER and self.manager or nil, force = self.is_forced }
  return change.body(secret_values.hide(document, self.work.hidden), "the earlier state of " .. self:name()),
    next(more) and more or nil
end

--- The object after the apply, or nil and the server's rejection. Neither: it is unknown.
---@return table?
---@return table?
function Undo:dry_run()
  if self.planned then return nil, nil end
  local body, more = self:request()
  return waiting.try(function() return (preview.of(self.item.handle, "apply", body, more, true)) end, { "k8s.invalid" })
end

--- Keeps the fields that the server rejects. False: it rejects the object even without any change.
---@param rejection table
---@return boolean
function Undo:keep_rejected(rejection)
  local open = text.map(self.work.fields, function(field) return not field.is_kept and field end)
  local rejected = rejections.find(open, function() return (select(2, self:dry_run())) end)
  if not rejected then
    self:meet(nil, { reason = rejections.reason(rejection), error = rejection, is_in_effect = true })
    return false
  end
  for _, field in ipairs(open) do
    local failure = rejected[field]
    if failure and preview.is_invalid(failure) then
      self:cannot_restore(field, rejections.reason(failure))
    elseif failure then
      self:meet(field, { reason = rejections.reason(failure), error = failure, is_in_effect = true })
    end
  end
  return true
end

function Undo:put_back()
  local work = self.work
  self:settle()
  if undo_fields.is_finished(work) then return end
  self:take_rolling_update()
  local after, rejection = self:dry_run()
  if rejection then
    if not self:keep_rejected(rejection) or undo_fields.is_finished(work) then return end
    after = self:dry_run()
  end
  -- The server knows what becomes of fields without an owner. Where that is not their old value, the apply names it.
  local is_checked = after and not preview.is_planned(handles.state_of(self.item.handle))
  local wrong = is_checked and undo_fields.not_restored(work, after) or {}
  if wrong[1] then
    for _, field in ipairs(wrong) do field_paths.copy(work.document, field.path, work.old) end
    wrong = undo_fields.not_restored(work, self:dry_run() or after)
  end
  for _, field in ipairs(wrong) do
    self:meet(field, { reason = "the server would not restore it", is_in_effect = true },
      "the server would not restore " .. field.name)
  end
  change.transmit(self.item.handle, "apply", self:request())
  if not native.is_plan() then return end
  planned[self:key()] = text.append(self.planned or {},
    text.map(work.fields, function(field) return not field.is_kept and field.name end))
end

--- Why the notes are of no use for this object; nil: they are.
---@param notes k8s.UndoNote[]
---@param now table?
---@return string?
---@return boolean?  true: the old state was not recorded
local function problem_of(notes, now)
  for _, note in ipairs(notes) do
    if note.why then return note.why, true end
    if not now or now.metadata.uid ~= note.uid then return "it was deleted since" end
  end
end

---@param notes k8s.UndoNote[]
function Undo:restore(notes)
  local now = preview.current(self.item.handle)
  local problem, is_unrecorded = problem_of(notes, now)
  if problem and is_unrecorded then
    self:cannot_restore(nil, problem)
  elseif problem then
    self:meet(nil, { reason = problem })
  else
    self.planned = native.is_plan() and planned[self:key()]
      or preview.is_planned(handles.state_of(self.item.handle)) and { "" } or nil
    self.work = undo_fields.compare(self.item, self.manager, notes, now, self.planned)
    self:put_back()
    hand_over().with_retries(function() ownership.give_back(self.item, self.manager, notes) end)
  end
end

--- The notes of a step for an object; and if the step has created it, true and its uid, where that is known.
local function notes_of(item, step)
  local notes, uid = noted.of_undone(undo_note.name(item), step), nil
  for _, note in ipairs(notes) do uid = note.result or uid end
  return text.map(notes, function(note) return note.value end), notes[1] and notes[1].value.is_new, uid
end

local function undo(item, manager, kept)
  local notes, is_new, uid = notes_of(item)
  if not notes[1] then return end  -- it did not come that far, or nothing was different
  change.admit(handles.state_of(item.handle))
  local self = setmetatable({ item = item, manager = manager, kept = kept }, Undo)
  if is_new then self:delete(uid) else self:restore(notes) end
end

--- Reads whether an object is as it was before a step. What an undo keeps on purpose counts as restored.
---@param cluster any  its handle
---@param document table  with its kind, name and namespace
---@param manager string
---@param step string  its path
---@param undone_later string[]  the paths of steps. What they have changed is as it was before them instead
---@return boolean
function undo_apply.is_restored(cluster, document, manager, step, undone_later)
  -- A cluster of a test's stub has no state, and its `apply` makes no notes.
  local state = handles.state_of(cluster)
  local item = state and waiting.try(function() return manifests.prepare(state, document, {}, {}) end,
    { "k8s.no_kind" })
  if not item then return true end
  local notes, is_new, uid = notes_of(item, step)
  if not notes[1] or is_new and undo_note.KEPT[item.kind.kind] then return true end
  local now = preview.current(item.handle)
  if is_new then return not now or uid ~= nil and now.metadata.uid ~= uid or now.metadata.deletionTimestamp ~= nil end
  local work, changed = not problem_of(notes, now) and undo_fields.compare(item, manager, notes, now), {}
  if work and not work.fields[1] then return true end
  for _, other in ipairs(undone_later) do
    local other_notes, has_created = notes_of(item, other)
    if has_created and not undo_note.KEPT[item.kind.kind] then return true end
    if other_notes[1] and not has_created and not problem_of(other_notes, now) then
      text.append(changed, undo_fields.compare(item, manager, other_notes, now).changed)
    end
  end
  return work and not undo_fields.open_except(work, changed)[1]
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
    .. "except namespaces, CRDs and volumes. It restores field by field, and returns the fields to their earlier "
    .. "managers. A field that another client has changed since is an obstacle of the rollback",
  run = function(self, manifest, options)
    local cluster, items, kept = handles.state_of(self), {}, {}
    for _, document in ipairs(manifests.read(manifest)) do
      -- Nothing can have been applied of a kind that is not there.
      items[#items + 1] = waiting.try(function() return manifests.prepare(cluster, document, options, {}) end,
        { "k8s.no_kind" })
    end
    for i = #items, 1, -1 do undo(items[i], options.manager, kept) end
    -- Only for ensure.manifests: the rollback itself names what is not restored.
    return kept[1] and kept or nil
  end,
})

return undo_apply
