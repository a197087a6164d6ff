-- Compares an object with the notes of a step (undo_note.lua), field by field, and makes the document of the undo.
local native = ...

local documents = native.internal("k8s/documents")
local field_paths = native.internal("k8s/changes/field_paths")
local kept_secrets = native.internal("k8s/changes/kept_secrets")
local owned_fields = native.internal("k8s/changes/owned_fields")
local ownership = native.internal("k8s/changes/ownership")
local secret_values = native.internal("k8s/changes/secret_values")
local strategy = native.internal("k8s/changes/strategy")
local text = native.internal("front/text")
local undo_note = native.internal("k8s/changes/undo_note")

local undo_fields = {}

--- A field that the step has changed, and that lacks its old value. A list element that was added or removed is one
--- field, and so is a list or map that the server replaces as a whole.
---@class k8s.UndoField
---@field path string[]
---@field name string  ".spec.replicas"
---@field old any
---@field state "own"|"returned"|"shared"|"foreign"|"lost"|nil  the first three have the step's value. "returned": an
---  earlier attempt of the undo has given it back to its manager. "lost": the old value is an unknown secret
---@field has_secret boolean?  `old` has secrets from the object, and another client may have moved them there
---@field is_kept boolean?  the undo leaves it as it is

---@class k8s.UndoWork
---@field now table  the object
---@field old table  the values before the step
---@field document table  what the undo applies if it keeps no field
---@field applied table  the part of `now` that the manager owns
---@field own table  its set of fields
---@field known table  the set of the fields of all managers, which has the keys of lists
---@field sources table[]  the documents whose fields are compared
---@field fields k8s.UndoField[]
---@field changed string[]  the names of all fields that the step has changed, also of those with their old value
---@field untouched table<string, true?>  the names of the fields that only others have changed
---@field hidden table<string, true?>  secrets that the step has set or replaced
---@field is_back boolean?  the manager has applied the old state already, or the step has never sent its change

local get, part, subset = field_paths.get, undo_note.part, field_paths.subset
local MISSING = { [secret_values.MISSING] = true }

local function data() return native.globals.require("data") end

--- The secrets that the step has replaced, as they were before a note's change. An unknown old one is MISSING.
---@param stored k8s.UndoNote[]
---@param kept (k8s.KeptSecrets|false)[]
---@param position integer  of the note; one more for the state after it
---@param is_result boolean  the object has to do for an unknown one
---@return table<string, string?>
local function replaced_secrets(stored, kept, position, is_result)
  local values = {}
  local function take(i, side)
    for _, path in ipairs(stored[i].lost or {}) do
      values[path] = kept[i] and kept[i][side][path] or not kept[i] and not is_result and secret_values.MISSING or nil
    end
  end
  -- The last one wins: the change that is nearest on the side which the caller wants.
  for i = 1, is_result and 0 or position - 1 do take(i, "after") end
  for i = #stored, position, -1 do take(i, "before") end
  for i = 1, is_result and position - 1 or 0 do take(i, "after") end
  return values
end

--- The notes with tables in place of JSON, and with their secrets.
---@param item table
---@param stored k8s.UndoNote[]
---@param now table
---@return table[]
---@return table<string, true?>  the secrets that come from the object
---@return table<string, true?>  those that come from the run's files
local function opened(item, stored, now)
  local notes, kept, found, from_files = {}, {}, {}, {}
  for i, note in ipairs(stored) do
    kept[i] = kept_secrets.read(note.kept) or false
    for _, values in pairs(kept[i] or {}) do
      for _, value in pairs(values) do from_files[value] = value ~= "" or nil end
    end
  end
  for i, note in ipairs(stored) do
    notes[i] = { fields = data().from_json(note.fields), order = note.order }
    for _, name in ipairs(undo_note.DOCUMENTS) do
      local document, secrets = data().from_json(note[name]), (note.secrets or {})[name] or {}
      -- Older journals have the whole object in place of a document without fields.
      if document.metadata.uid then document, secrets = part(item, document, {}), {} end
      notes[i][name] = document
      local is_result = name == "is"
      secret_values.fill(document, secrets, now, replaced_secrets(stored, kept, is_result and i + 1 or i, is_result),
        found)
    end
  end
  return notes, found, from_files
end

--- The values before the step of all fields that it has applied or removed.
---@param notes table[]
---@return table
local function old_values(notes)
  local old, earlier = documents.copy(notes[1].back), {}
  for i, note in ipairs(notes) do
    owned_fields.add_missing(old, note.was, note.fields, earlier)
    earlier[i] = note.is
  end
  if notes[1].order then undo_note.restore_order(old, notes[1].order) end
  return old
end

---@param one any
---@param other any
---@return boolean
local function is_equal(one, other) return not owned_fields.differences(one, other)[1] end

--- The name of a list element in the set of its list; nil: the list has no keys.
---@param element any
---@param set table
---@return string?
local function name_in(element, set)
  local example
  for name in pairs(set) do
    if name:find("^[kv]:") and field_paths.key_of({ element }, name) then return name end
    example = name:find("^[kv]:") and name or example
  end
  if not example or example:find("^v:") then return example and "v:" .. data().to_json(element) end
  local keys = {}
  for key in pairs(data().from_json(example:sub(3))) do keys[key] = element[key] end
  return "k:" .. data().to_json(keys)
end

--- The names of the members that the documents have at a path; nil: the value there is one field.
---@param work k8s.UndoWork
---@param path string[]
---@return string[]?
local function members(work, path)
  local set, names, last = subset(work.known, path), {}, path[#path] or ""
  local keys = last:find("^k:") and data().from_json(last:sub(3)) or {}
  if path[1] and set and not next(set) then return nil end
  for _, source in ipairs(work.sources) do
    local value = get(source, path)
    if value ~= nil and type(value) ~= "table" then return nil end
    for key, inner in pairs(value or {}) do
      local name = type(key) == "string" and "f:" .. key or name_in(inner, set or {})
      if not name then return nil end
      names[name] = keys[key] == nil or nil
    end
  end
  return text.keys(names)
end

--- Calls fn(field) for each field, in the order of their paths.
---@param work k8s.UndoWork
---@param object table
---@param path string[]
---@param fn fun(field: k8s.UndoField)
local function each_field(work, object, path, fn)
  local old, is_element = get(work.old, path), (path[#path] or "f:"):find("^f:") == nil
  -- A variable whose old value is lost also needs the `valueFrom` that has replaced that value.
  local is_whole = is_element and (type(old) ~= "table" or get(object, path) == nil or MISSING[old.value])
  local names = not is_whole and members(work, path)
  if not names then fn { path = path, name = field_paths.text_of(path), old = old } end
  for _, name in ipairs(names or {}) do each_field(work, object, field_paths.below(path, name), fn) end
end

---@param work k8s.UndoWork
---@param field k8s.UndoField
---@param notes table[]  each with `seen`: the present values of its fields
---@param sets { others: table, taken: table }  the fields of other managers, and those that the step took from them
---@return string
local function state_of(work, field, notes, sets)
  local path = field.path
  if secret_values.has_any(field.old, MISSING) then return "lost" end
  local of_others, is_owned = field_paths.has(sets.others, path), subset(work.own, path) ~= nil
  -- The last attempts may have ended before they sent their change.
  for _, note in ipairs(notes) do
    local value = get(note.is, path)
    -- A field that the step has left out is gone, or has the server's default.
    if value == nil and (get(work.now, path) == nil or not of_others and not is_owned) then return "own" end
    if value ~= nil and is_equal(value, get(note.seen, path)) then
      return not of_others and "own" or not is_owned and subset(sets.taken, path) and "returned" or "shared"
    end
  end
  return "foreign"
end

--- Leaves a field as it is: the manager applies it only if it owns it now.
---@param work k8s.UndoWork
---@param document table
---@param path string[]
local function keep(work, document, path)
  field_paths.copy(document, path, subset(work.own, path) and work.applied or nil)
end

--- What the undo applies.
---@param work k8s.UndoWork
---@return table
function undo_fields.document(work)
  local document = documents.copy(work.document)
  for _, field in ipairs(work.fields) do
    if field.is_kept then keep(work, document, field.path) end
  end
  return document
end

--- True if an apply would change neither a value nor an owner.
---@param work k8s.UndoWork
---@return boolean
function undo_fields.is_finished(work)
  for _, field in ipairs(work.fields) do
    if not field.is_kept then return false end
  end
  local document = undo_fields.document(work)
  document.apiVersion, document.kind = nil, nil
  return work.is_back or is_equal(document, work.applied)
end

--- True if one of these fields is the named one, a part of it, or contains it.
---@param names string[]
---@param name string
---@return boolean
local function overlaps(names, name)
  for _, other in ipairs(names) do
    local long, short = name, other
    if #long < #short then long, short = short, long end
    if text.starts(long .. ".", short .. ".") or text.starts(long, short .. "[") then return true end
  end
  return false
end

--- The fields that lack their old value, except for those in `names`.
---@param work k8s.UndoWork
---@param names string[]
---@return k8s.UndoField[]
function undo_fields.open_except(work, names)
  return text.map(work.fields, function(field) return not overlaps(names, field.name) and field end)
end

--- The fields that lack their old value in the result of a dry run, although they are not kept.
---@param work k8s.UndoWork
---@param after table
---@return k8s.UndoField[]
function undo_fields.not_restored(work, after)
  local kept, wrong = text.keys(work.untouched), {}
  text.append(kept, text.map(work.fields, function(field) return field.is_kept and field.name end))
  each_field(work, after, {}, function(field)
    if not is_equal(field.old, get(after, field.path)) and not overlaps(kept, field.name) then
      table.insert(wrong, field)
    end
  end)
  return wrong
end

---@param item table  from manifests.prepare
---@param manager string
---@param stored k8s.UndoNote[]
---@param now table  the object
---@param planned string[]?  the fields in which earlier changes of the plan may bring back what the step has left
---@return k8s.UndoWork
function undo_fields.compare(item, manager, stored, now, planned)
  local notes, secrets, hidden = opened(item, stored, now)
  local own, others = ownership.sets(now, manager)
  local old, sets = old_values(notes), { others = others, taken = ownership.all_taken(stored) }
  -- A later attempt may have removed a field that the first one shared with its earlier owner.
  local document = documents.copy(notes[2] and notes[1].order and old or notes[1].back)
  local applied = part(item, now, own)
  local work = { now = now, old = old, document = document, applied = applied, own = own, known = {}, fields = {},
    changed = {}, untouched = {}, hidden = hidden, sources = { old },
    is_back = not notes[2] and is_equal(notes[1].start, applied) or is_equal(document, applied) }
  for _, note in ipairs(notes) do
    note.seen = part(item, now, note.fields)
    table.insert(work.sources, note.is)
    table.insert(work.sources, strategy.without_defaults({ kind = item.kind, document = document },
      documents.copy(applied), note.is))
    field_paths.add(work.known, note.fields)
  end
  field_paths.add(work.known, own)
  field_paths.add(work.known, others)
  each_field(work, now, {}, function(field)
    local path = field.path
    local is_old = is_equal(field.old, get(now, path))
    if not text.map(notes, function(note) return not documents.same(field.old, get(note.is, path)) end)[1] then
      if is_old and (subset(own, path) or not subset(others, path)) then return end
      work.untouched[field.name] = true
      return keep(work, document, path)
    end
    table.insert(work.changed, field.name)
    local is_planned = overlaps(planned or {}, field.name)
    if is_old and not is_planned then return end
    field.state = state_of(work, field, notes, sets)
    if is_planned and field.state ~= "lost" then field.state = "own" end
    field.has_secret = type(field.old) == "table" and secret_values.has_any(field.old, secrets)
    for secret in pairs(field.state == "lost" and secrets or {}) do hidden[secret] = true end
    table.insert(work.fields, field)
  end)
  document.apiVersion, document.kind = item.document.apiVersion, item.document.kind
  return work
end

return undo_fields
