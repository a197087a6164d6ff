-- Nulls in a document that `edit` changes. The function gets the document as `inspect` returns it, where a null is an
-- absent field. In a custom resource a null has a meaning, so the nulls are put back before the document is sent.
local native = ...

local documents = native.internal("k8s/documents")

local nulls = {}

---@param value any
---@return boolean
local function is_table(value) return not native.is_unknown(value) and type(value) == "table" end

---@param value any
---@return boolean
local function is_list(value) return native.is_list(value) or #value > 0 end

---@class k8s.Origin
---@field table table the table of the server's document
---@field assigned table<string, true> the absent fields that the function has assigned, also with nil

--- Removes the nulls from a copy, and notes the original of each of its tables.
---@param copy table
---@param original table
---@param origins table<table, k8s.Origin>
local function hide(copy, original, origins)
  local assigned, has_null = {}, false
  origins[copy] = { table = original, assigned = assigned }
  for key, value in pairs(original) do
    if value == native.null and type(key) == "string" then
      copy[key], has_null = nil, true
    elseif is_table(value) then
      hide(copy[key], value, origins)
    end
  end
  if not has_null then return end
  -- `field = nil` deletes a null, though the function does not see it.
  setmetatable(copy, { __newindex = function(holder, key, value)
    assigned[key] = true
    rawset(holder, key, value)
  end })
end

--- The original of a list element that the function has rebuilt: one with the same content, else that at its position.
---@param element table
---@param position integer
---@param list table
---@param original table
---@return any
local function original_element(element, position, list, original)
  if documents.same(element, documents.without_nulls(original[position])) then return original[position] end
  for _, candidate in ipairs(original) do
    if documents.same(element, documents.without_nulls(candidate)) then return candidate end
  end
  return #list == #original and original[position] or nil
end

--- A copy of `value` with the nulls of its original. A table that the function has moved keeps its own nulls; one that
--- it has rebuilt gets those of the table at its path.
---@param value any
---@param at_path any what the server's document has at the same path
---@param origins table<table, k8s.Origin>
---@return any
local function restore(value, at_path, origins)
  if not is_table(value) then return value end
  local origin, copy = origins[value], {}
  local original = origin and origin.table or is_table(at_path) and at_path or {}
  for key, inner in pairs(value) do
    local before = original[key]
    if type(key) == "number" and is_table(inner) and not origins[inner] then
      before = original_element(inner, key, value, original)
    end
    copy[key] = restore(inner, before, origins)
  end
  if is_list(value) then return native.is_list(value) and native.globals.require("data").list(copy) or copy end
  for key, before in pairs(original) do
    local is_untouched = type(key) == "string" and copy[key] == nil and not (origin and origin.assigned[key])
    if before == native.null and is_untouched then copy[key] = native.null end
  end
  return copy
end

--- Returns a copy of the document without nulls, and a function that puts them back into the edited copy.
---@param document table
---@return table
---@return fun(edited: table): table
function nulls.hide(document)
  local copy, origins = documents.copy(document), {}
  hide(copy, document, origins)
  return copy, function(edited) return restore(edited, document, origins) end
end

return nulls
