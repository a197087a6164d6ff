-- Returns to other field managers what an `apply` has taken from them. The undo's own apply restores only the values,
-- and the next apply of a tool such as Helm would conflict with it.
local native = ...

local change = native.internal("k8s/changes/change")
local field_paths = native.internal("k8s/changes/field_paths")
local handles = native.internal("k8s/handles")
local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")

local ownership = {}

--- The server's default. By this query, internal/test/site/defaults.lua knows a read that needs no stub.
local QUERY = "?pretty=false"

local function data() return native.globals.require("data") end

--- The members of a set for which is_wanted(path) is true, in the form that the server stores.
---@param set table
---@param is_wanted fun(path: string[]): boolean
---@param path string[]?
---@return table
local function filter(set, is_wanted, path)
  local found = {}
  for name, inner in pairs(set) do
    local own = field_paths.below(path or {}, name)
    if name ~= "." then
      local below = filter(inner, is_wanted, own)
      local is_member = field_paths.has(set, { name }) and is_wanted(own)
      if is_member and next(below) then below["."] = {} end
      found[name] = (is_member or next(below)) and below or nil
    end
  end
  return found
end

--- The entry of managedFields with the same manager, operation and subresource. The server keeps the updates of each
--- API version apart.
---@param entries table[]?
---@param wanted table
---@return table?
local function find(entries, wanted)
  for _, entry in ipairs(entries or {}) do
    if entry.manager == wanted.manager and entry.operation == wanted.operation
      and entry.subresource == wanted.subresource
      and (entry.operation == "Apply" or entry.apiVersion == wanted.apiVersion) then
      return entry
    end
  end
end

--- What this manager has applied, and what all others own. Unlike in owned_fields.of, no member covers another one.
---@param object table
---@param manager string
---@return table
---@return table
function ownership.sets(object, manager)
  local entries, others = object.metadata.managedFields, {}
  local own = find(entries, { manager = manager, operation = "Apply" })
  for _, entry in ipairs(entries or {}) do
    if entry ~= own then field_paths.add(others, entry.fieldsV1 or {}) end
  end
  return own and own.fieldsV1 or {}, others
end

--- The entries of other managers, with only the fields that an apply takes from them.
---@param before table
---@param after table
---@param manager string
---@return table[]
function ownership.taken(before, after, manager)
  local taken, own = data().list {}, ownership.sets(after, manager)
  for _, entry in ipairs(before.metadata.managedFields or {}) do
    local left = (find(after.metadata.managedFields, entry) or {}).fieldsV1 or {}
    local lost = filter(entry.fieldsV1 or {}, function(path)
      return field_paths.has(own, path) and not field_paths.has(left, path)
    end)
    taken[#taken + 1] = next(lost) and { manager = entry.manager, operation = entry.operation, fieldsV1 = lost,
      apiVersion = entry.apiVersion, subresource = entry.subresource, fieldsType = "FieldsV1" } or nil
  end
  return taken
end

---@param notes k8s.UndoNote[]
---@return table[]
local function earlier_owners(notes)
  local entries = {}
  for _, note in ipairs(notes) do
    for _, entry in ipairs(note.owners and data().from_json(note.owners) or {}) do entries[#entries + 1] = entry end
  end
  return entries
end

--- The set of the fields that a step has taken from other managers.
---@param notes k8s.UndoNote[]
---@return table
function ownership.all_taken(notes)
  local set = {}
  for _, entry in ipairs(earlier_owners(notes)) do field_paths.add(set, entry.fieldsV1) end
  return set
end

--- Call it after the values are restored. No value changes. Raises k8s.conflict if somebody writes meanwhile.
---@param item table  from manifests.prepare
---@param manager string
---@param notes k8s.UndoNote[]
function ownership.give_back(item, manager, notes)
  local earlier, object = earlier_owners(notes), handles.state_of(item.handle)
  -- The undo of several attempts also applies the fields that the step has only shared.
  if not earlier[1] and not notes[2] or not notes[1].had then return end
  local now = waiting.try(function() return requests.get(item.cluster, object.path .. QUERY, nil, item.handle) end,
    requests.missing())
  local entries = now and now.metadata.managedFields
  local own = find(entries, { manager = manager, operation = "Apply" })
  if not own or not own.fieldsV1 then return end
  local unchanged, had = data().to_json(entries), data().from_json(notes[1].had)
  for _, owner in ipairs(earlier) do
    local fields = filter(owner.fieldsV1, function(path) return field_paths.has(own.fieldsV1, path) end)
    local entry = find(entries, owner)
    if entry then
      entry.fieldsV1 = entry.fieldsV1 or {}
      field_paths.add(entry.fieldsV1, fields)
    elseif next(fields) then
      owner.fieldsV1, entries[#entries + 1] = fields, owner
    end
  end
  local _, others = ownership.sets(now, manager)
  own.fieldsV1 = filter(own.fieldsV1, function(path)
    return field_paths.has(had, path) or not field_paths.has(others, path)
  end)
  if data().to_json(entries) == unchanged then return end
  for i = #entries, 1, -1 do
    if not next(entries[i].fieldsV1 or {}) then table.remove(entries, i) end
  end
  local patch = { metadata = { managedFields = entries, resourceVersion = now.metadata.resourceVersion } }
  change.transmit(item.handle, "set", change.body(patch, "the earlier owners of its fields"))
end

return ownership
