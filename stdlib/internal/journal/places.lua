-- How a later process finds an object of the script again: by the keys that lead to it from a step's functions. A list
-- may have other elements by then, if the script has read it from a server, so an element is known by its texts.
local native = ...

local digest = native.internal("inputs/digest")
local script_state = native.internal("journal/script_state")

local next, type = native.raw_next, native.raw_type

local places = {}

--- The keys; `digests` has those of the list elements on the way.
---@alias procedure.Place { digests: table<integer, string?>, [integer]: any }

---@type table<table, string?>
local first_digests = setmetatable({}, { __mode = "k" })

--- An ops.int64 from 2^53 on is not part of the digests that journals have.
---@param value any
---@return boolean
local function is_number(value)
  return type(value) == "number" or native.is_int64(value) and math.abs(value) < 2 ^ 53
end

--- Leaves out the numbers in named fields, because sizes and times vary.
---@param content table
---@return string
function places.digest(content)
  local kept = {}
  for key, value in next, content do
    local is_plain = type(value) == "string" or is_number(value) and is_number(key)
    if is_number(key) or type(key) == "string" and is_plain then kept[key] = is_plain and value end
  end
  return digest.of(kept) or ""
end

--- The digest from before any step has written to the table.
---@param object any
---@param copy table?  of its content then; default: the present one
---@return string
function places.first_digest(object, copy)
  if type(object) ~= "table" then return "" end
  first_digests[object] = first_digests[object] or places.digest(copy or object)
  return first_digests[object]
end

---@param snapshot procedure.Snapshot
---@param object any
---@return procedure.Place?  nil: the snapshot does not have it
function places.of(snapshot, object)
  if snapshot.key_of[object] == nil then return nil end
  local holder, key = snapshot.holder_of[object], snapshot.key_of[object]
  local place = holder and places.of(snapshot, holder) or { digests = {} }
  place[#place + 1] = key
  -- A write by another way must not come before the first digest.
  local first = snapshot.tables[object] and places.first_digest(object, snapshot.tables[object])
  place.digests[#place] = is_number(key) and first or nil
  return place
end

---@param list any
---@param wanted string
---@return table?  nil: none has this digest, or several
local function element_with(list, wanted)
  local found = {}
  for _, element in next, type(list) == "table" and list or {} do
    if places.first_digest(element) == wanted then found[#found + 1] = element end
  end
  return not found[2] and found[1] or nil
end

---@param roots table<string, function>
---@param place procedure.Place
---@return any  nil: the script has no such object
function places.find(roots, place)
  ---@type any
  local object = roots
  for position = 1, #place do
    local holder, wanted = object, place.digests[position]
    object = script_state.get(holder, place[position])
    if places.first_digest(object) ~= wanted and wanted then object = element_with(holder, wanted) end
  end
  return object
end

return places
