-- Fields by their owners, as server-side apply notes them in `metadata.managedFields`. A set of fields is a tree of
-- their names: "f:spec" for a field, "k:{...}" for the element of a list with these keys, "v:..." for a value in a
-- list, "i:2" for the one at a position, "." for the thing itself. A field with nothing below it is owned as a whole.
local native = ...

local documents = native.internal("k8s/documents")

local owned_fields = {}

local function data() return native.globals.require("data") end

-- Sets ----------------------------------------------------------------------------------------------------------------

local function is_whole(set) return next(set) == nil end

--- The fields of both.
function owned_fields.union(one, other)
  local set = {}
  for name, inner in pairs(one) do set[name] = inner end
  for name, inner in pairs(other) do
    local known = set[name]
    if not known then
      set[name] = inner
    else
      set[name] = (is_whole(known) or is_whole(inner)) and {} or owned_fields.union(known, inner)
    end
  end
  return set
end

--- The fields that both have.
function owned_fields.common(one, other)
  local set = {}
  for name, inner in pairs(one) do
    local known = other[name]
    if known and (is_whole(known) or is_whole(inner)) then
      set[name] = is_whole(known) and inner or known
    elseif known then
      local common = owned_fields.common(inner, known)
      if next(common) then set[name] = common end
    end
  end
  return set
end

--- The fields of the first one that the other lacks. An owner of a map that has lost all members keeps only the map.
function owned_fields.without(one, other)
  local set = {}
  for name, inner in pairs(one) do
    local known = other[name]
    if not known then
      set[name] = inner
    elseif not is_whole(inner) then
      local left = owned_fields.without(inner, known)
      if next(left) then set[name] = left end
    end
  end
  return set
end

--- What this owner has applied, and what all others own.
function owned_fields.of(document, manager)
  local own, others = {}, {}
  for _, entry in ipairs(document and document.metadata.managedFields or {}) do
    local is_own = entry.manager == manager and entry.operation == "Apply" and not entry.subresource
    if is_own then
      own = entry.fieldsV1 or {}
    else
      others = owned_fields.union(others, entry.fieldsV1 or {})
    end
  end
  return own, others
end

-- Values --------------------------------------------------------------------------------------------------------------

local part

--- True if a list element has the keys of a member "k:{...}".
local function has_keys(element, name)
  if type(element) ~= "table" then return false end
  for key, value in pairs(data().from_json(name:sub(3))) do
    if element[key] ~= value then return false end
  end
  return true
end

--- The owned part of an element of a list; nil: nobody owns it.
local function element_part(element, position, set)
  for name, inner in pairs(set) do
    local kind, text = name:sub(1, 1), name:sub(3)
    if kind == "k" and has_keys(element, name) then
      local found = part(element, inner)
      for key, value in pairs(data().from_json(text)) do found[key] = value end
      return found
    elseif kind == "v" and documents.same(data().from_json(text), element) then
      return element
    elseif kind == "i" and tonumber(text) == position - 1 then
      return part(element, inner)
    end
  end
end

--- The value without what is not in the set.
function part(value, set)
  if type(value) ~= "table" or is_whole(set) then return documents.copy(value) end
  local found = {}
  if native.is_list(value) then
    for i, element in ipairs(value) do found[#found + 1] = element_part(element, i, set) end
    return data().list(found)
  end
  for name, inner in pairs(set) do
    local field = name:match("^f:(.*)$")
    local known = field and value[field]
    if known ~= nil then found[field] = part(known, inner) end
  end
  return found
end
owned_fields.part = part

--- The key under which a map or list has this member of a set; nil: it has none.
local function key_in(value, name)
  if type(value) ~= "table" then return nil end
  if name:find("^f:") then return value[name:sub(3)] ~= nil and name:sub(3) or nil end
  for i, element in ipairs(value) do
    local is_meant = name:find("^k:") and has_keys(element, name)
      or name:find("^v:") and documents.same(data().from_json(name:sub(3)), element)
    if is_meant then return i end
  end
end

--- Adds to `into` the fields of `from` that it lacks, unless one of `others` has them. `set`: the fields of `from`.
function owned_fields.add_missing(into, from, set, others)
  for name, inner in pairs(set) do
    local key, own, below = key_in(from, name), key_in(into, name), {}
    for _, other in ipairs(others) do
      local its = key_in(other, name)
      below[#below + 1] = its and other[its]
    end
    if key and own and type(from[key]) == "table" then
      owned_fields.add_missing(into[own], from[key], inner, below)
    elseif key and not own and #below == 0 then
      into[type(key) == "number" and #into + 1 or key] = documents.copy(from[key])
    end
  end
end

local function is_map(value) return value == nil or type(value) == "table" and not native.is_list(value) end
local function is_empty(value) return value == nil or type(value) == "table" and next(value) == nil end

--- The names of fields whose values differ, as ".spec.replicas", sorted.
function owned_fields.differences(one, other)
  local names = {}
  local function compare(left, right, path)
    if is_empty(left) and is_empty(right) then return end
    if not is_map(left) or not is_map(right) then
      if not documents.same(left, right) then names[#names + 1] = path end
      return
    end
    for name, value in pairs(left or {}) do compare(value, (right or {})[name], path .. "." .. name) end
    for name, value in pairs(right or {}) do
      if (left or {})[name] == nil then compare(nil, value, path .. "." .. name) end
    end
  end
  compare(one, other, "")
  table.sort(names)
  return names
end

return owned_fields
