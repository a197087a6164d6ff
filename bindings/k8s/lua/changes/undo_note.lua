-- What `apply` notes in a step for Cluster:undo_apply, by the rules of server-side apply. A field that its owner
-- applies no more goes; one that nobody else owns falls to its default. So before `apply` sends a change, the step
-- notes what the owner had applied until then, and the values that it takes from others.
local native = ...

local handles = native.internal("k8s/handles")
local kept_secrets = native.internal("k8s/changes/kept_secrets")
local noted = native.internal("k8s/changes/noted")
local one_way = native.internal("k8s/changes/one_way")
local owned_fields = native.internal("k8s/changes/owned_fields")
local ownership = native.internal("k8s/changes/ownership")
local preview = native.internal("k8s/changes/preview")
local procedure = native.internal("process/run")
local secret_values = native.internal("k8s/changes/secret_values")

local undo_note = {}

--- One change of one object. The documents and `fields` are JSON.
---@class k8s.UndoNote
---@field is_new boolean?  the change creates the object
---@field why string?  why the old state cannot be kept
---@field uid string?
---@field fields string?  what the owner applies now
---@field start string?  what it had applied
---@field back string?  the same, with what it takes from others
---@field was string?  the values of `fields` before the change
---@field is string?  and after it
---@field order string?  the paths of the named list elements in the object, in their order; older journals
---  lack it
---@field secrets table<string, string[]>?  for each document, the paths whose values are only in the object
---@field lost string[]?  those of them that the change replaces or removes. Older journals have `why` instead
---@field kept string?  the file with the values of `lost` (kept_secrets.lua); older journals lack it
---@field had string?  the set of fields of `start`; older journals lack it
---@field owners string?  the entries of managedFields, reduced to the fields that the change takes from them

undo_note.DOCUMENTS = { "start", "back", "was", "is" }
undo_note.SECRETS = "journals do not store its secrets"
--- Ends a reason that concerns only some fields of an object.
undo_note.REST = ". Its other fields are restored"
local HOLDS_DATA = "it may hold data of others by then"
--- Kinds that an undo does not delete, with the reason.
undo_note.KEPT = { Namespace = HOLDS_DATA, CustomResourceDefinition = HOLDS_DATA, PersistentVolumeClaim = HOLDS_DATA,
  PersistentVolume = HOLDS_DATA }

local function data() return native.globals.require("data") end

---@param item table  from manifests.prepare
---@return string
function undo_note.name(item)
  return ("the state before apply of %s in %s"):format(handles.name_of(handles.state_of(item.handle)),
    item.cluster.name)
end

--- These fields of an object, as a manifest has them. An empty set has no fields: only below the top does it stand for
--- a whole value.
---@param item table
---@param document table
---@param fields table
---@return table
function undo_note.part(item, document, fields)
  local found = next(fields) and owned_fields.part(document, fields) or {}
  found.metadata = found.metadata or {}
  found.metadata.name, found.metadata.namespace = item.name, item.namespace
  return found
end

--- Calls fn(list, path) for each list of several named elements, such as containers and their variables.
---@param value table
---@param path string
---@param fn fun(list: table[], path: string)
local function each_named_list(value, path, fn)
  local named = 0
  for key, inner in pairs(value) do
    if type(inner) == "table" then
      local name = type(key) == "number" and type(inner.name) == "string" and inner.name
      named = named + (name and 1 or 0)
      each_named_list(inner, path .. "/" .. (name or key), fn)
    end
  end
  if named > 1 and named == #value then fn(value, path) end
end

---@param object table
---@return string
local function order_of(object)
  local order = data().list {}
  each_named_list(type(object.spec) == "table" and object.spec or {}, "", function(list, path)
    for _, element in ipairs(list) do order[#order + 1] = path .. "/" .. element.name end
  end)
  return data().to_json(order)
end

--- Gives the lists of a document that is merged from several notes their old order, which an apply would change.
---@param document table
---@param order string  of the first note
function undo_note.restore_order(document, order)
  local old = {}
  for i, path in ipairs(data().from_json(order)) do old[path] = i end
  each_named_list(document.spec or {}, "", function(list, path)
    local rank = {}
    for i, element in ipairs(list) do rank[element] = (old[path .. "/" .. element.name] or 0) * #list + i end
    table.sort(list, function(one, other) return rank[one] < rank[other] end)
  end)
end

---@param item table
---@param manager string
---@param states { before: table?, after: table?, reason: string? }
---@return k8s.UndoNote
local function note_of(item, manager, states)
  local before, after = states.before, states.after
  if not before then return { is_new = true } end
  if not after then return { why = "the server could not say what it would change: " .. states.reason } end
  local had, of_others = owned_fields.of(before, manager)
  local has, left_to_others = owned_fields.of(after, manager)
  local gained = owned_fields.without(has, had)
  -- An object whose fields have no owners is older than these.
  local taken = not before.metadata.managedFields and gained
    or owned_fields.common(gained, owned_fields.without(of_others, left_to_others))
  local note, secrets, part = { uid = before.metadata.uid, fields = data().to_json(has) }, {}, undo_note.part
  for name, found in pairs {
    start = part(item, before, had), back = part(item, before, owned_fields.union(had, taken)),
    was = part(item, before, has), is = part(item, after, has),
  } do
    local paths = secret_values.remove(item.document, found)
    note[name], secrets[name] = secret_values.to_json(found), paths[1] and paths or nil
  end
  local lost, owners = secret_values.lost(item.document, before, after), ownership.taken(before, after, manager)
  note.order, note.had = order_of(before), data().to_json(had)
  note.lost, note.owners = lost[1] and lost or nil, owners[1] and data().to_json(owners) or nil
  note.secrets = next(secrets) and secrets or nil
  return native.blanked_place(note) and { why = undo_note.SECRETS } or note
end

--- Why an undo would not restore the state before this change; nil: it would.
---@param item table
---@param manager string
---@param states { before: table?, after: table?, reason: string? }
---@return string?
function undo_note.obstacle(item, manager, states)
  local before = states.before
  if not before then return undo_note.KEPT[item.kind.kind] end
  local lost
  if states.after or preview.is_refused_dry_run(states.reason) then
    local note = note_of(item, manager, states)
    if note.why then return note.why end
    lost = note.lost or {}
  else
    -- Only the run will have the server's preview. Until then the manifest stands for it.
    lost = secret_values.lost(item.document, before, item.document,
      undo_note.part(item, before, (owned_fields.of(before, manager))))
  end
  local reasons = one_way.changes(item.kind, before, states.after or item.document)
  reasons[#reasons + 1] = lost[1] and not kept_secrets.is_possible()
    and ("%s (%s)"):format(kept_secrets.NOT_IN_FLEET, (table.concat(lost, ", "):gsub("/", "."))) or nil
  return reasons[1] and table.concat(reasons, "; ") .. undo_note.REST
end

--- Call it before each change is sent, because a later attempt may have another manifest.
---@param item table
---@param manager string
---@param states { before: table?, after: table?, reason: string? }
---@return string?  for undo_note.finish
function undo_note.add(item, manager, states)
  local step = not native.is_plan() and native.step_path()
  if not step or not procedure.undos[step] then return nil end
  local note = note_of(item, manager, states)
  if note.lost and kept_secrets.is_possible() then
    note.kept = kept_secrets.write(handles.name_of(handles.state_of(item.handle)),
      { before = secret_values.at(states.before, note.lost), after = secret_values.at(states.after, note.lost) })
  end
  return noted.append(undo_note.name(item), note)
end

--- Call it after the change.
---@param note notes.Entry?
---@param written table
function undo_note.finish(note, written)
  if written.created then noted.finish(note, written.uid) end
end

return undo_note
