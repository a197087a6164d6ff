-- Single fields of a document. A path is a list of the names that sets of fields have (owned_fields.lua).
local native = ...

local documents = native.internal("k8s/documents")

local field_paths = {}

local function data() return native.globals.require("data") end

---@param path string[]
---@param name string
---@return string[]
function field_paths.below(path, name)
  local longer = { unpack(path) }
  longer[#longer + 1] = name
  return longer
end

--- The key under which a value has this member; nil: it has none. A manifest may leave out a key of a list element
--- that has a default, such as the protocol of a port.
---@param value any
---@param name string
---@return string|integer|nil
function field_paths.key_of(value, name)
  if type(value) ~= "table" then return nil end
  local kind, text = name:sub(1, 1), name:sub(3)
  if kind == "f" then return value[text] ~= nil and text or nil end
  local wanted = data().from_json(text)
  if kind == "i" then return value[wanted + 1] ~= nil and wanted + 1 or nil end
  for i, element in ipairs(value) do
    local matches = native.is_unknown(element) or kind == "v" and documents.same(element, wanted)
    if not matches and kind == "k" and type(element) == "table" then
      matches = true
      for key, given in pairs(wanted) do
        local own = element[key]
        if own == nil and key == "protocol" then own = "TCP" end
        matches = matches and (own == nil or native.is_unknown(own) or own == given)
      end
    end
    if matches then return i end
  end
end

--- The table that holds the value at a path, and its key; nil: there is no such value.
---@param document table
---@param path string[]
---@return any
---@return any
function field_paths.locate(document, path)
  local holder, key = { document }, 1 ---@type any, any
  for _, name in ipairs(path) do
    holder = holder[key]
    key = field_paths.key_of(holder, name)
    if not key then return nil, nil end
  end
  return holder, key
end

---@param set table?
---@param path string[]
---@return table?
function field_paths.subset(set, path)
  for _, name in ipairs(path) do set = set and set[name] end
  return set
end

--- True if a set has the value at a path itself, and not only fields below it.
---@param set table
---@param path string[]
---@return boolean
function field_paths.has(set, path)
  local found = field_paths.subset(set, path)
  return found ~= nil and (found["."] ~= nil or next(found) == nil)
end

--- ".spec.containers[name=side]"
---@param path string[]
---@return string
function field_paths.text_of(path)
  local parts = {}
  for i, name in ipairs(path) do
    parts[i] = name:find("^f:") and "." .. name:sub(3) or "[" .. name:sub(3):gsub('[{}"]', ""):gsub(":", "=") .. "]"
  end
  return table.concat(parts)
end

--- Adds the members of `more`. Unlike in owned_fields.union, a member with nothing below it does not cover others.
---@param set table
---@param more table
function field_paths.add(set, more)
  for name, inner in pairs(more) do
    local known = set[name]
    if not known then
      set[name] = documents.copy(inner)
    else
      if (next(known) == nil) ~= (next(inner) == nil) then known["."] = {} end
      field_paths.add(known, inner)
    end
  end
end

---@param document table
---@param path string[]
---@return any  nil: there is no such value
function field_paths.get(document, path)
  local holder, key = field_paths.locate(document, path)
  if holder then return holder[key] end
end

--- Gives a document the value that `source` has at a path, or removes it there. Maps and list elements above it are
--- created as needed, and removed if they become empty and `source` lacks them.
---@param document table
---@param path string[]
---@param source table?
---@param depth integer?
function field_paths.copy(document, path, source, depth)
  depth = depth or 1
  local name, rest = path[depth], { unpack(path, depth) }
  local key, source_key = field_paths.key_of(document, name), field_paths.key_of(source, name)
  local value, is_field = nil, name:find("^f:") ~= nil
  if source and source_key then value = source[source_key] end
  if not key then
    if not source or field_paths.get(source, rest) == nil then return end
    local empty = name:find("^k:") and data().from_json(name:sub(3)) or native.is_list(value) and data().list {} or {}
    key = is_field and name:sub(3) or math.min(source_key --[[@as integer]], #document + 1)
    if is_field then document[key] = empty else table.insert(document, key --[[@as integer]], empty) end
  end
  if depth < #path then
    if type(document[key]) ~= "table" then return end
    field_paths.copy(document[key], path, value, depth + 1)
    if value ~= nil or next(document[key]) then return end
  end
  if value == nil and not is_field then
    table.remove(document, key --[[@as integer]])
  else
    document[key] = documents.copy(value)
  end
end

return field_paths
