-- Finds failed items of a fan-out that the script never checks, which would otherwise end as if all was well. The
-- fields `ok`, `error` and `value` of a failed item are hidden until the script reads one of them; reading counts as
-- checking. Printing the item or writing it as JSON does not.
local native = ...

local shapes = native.internal("shapes")

local raw_next = next

local overlooked = { ITEM = shapes.new("ItemResult", { "item", "ok", "value", "error", "skipped" }) }

-- The hidden fields of unchecked items: { ok, error, key }.
local kept = setmetatable({}, { __mode = "k" })

-- "position\0name" -> the same fields. The key limits the memory of a script that loops forever without checking.
local failures, count = {}, 0

local HIDDEN = { ok = true, error = true, value = true }

local function look_at(result)
  local hidden = kept[result]
  if not hidden then return end
  kept[result] = nil
  if failures[hidden.key] == hidden then failures[hidden.key] = nil end
  shapes.set(setmetatable(result, nil), overlooked.ITEM)
  if rawget(result, "ok") == nil then result.ok = hidden.ok end
  if rawget(result, "error") == nil then result.error = hidden.error end
end
overlooked.look_at = look_at

local failed_metatable = {
  __index = function(result, field)
    if not HIDDEN[field] then return shapes.metatable(overlooked.ITEM).__index(result, field) end
    look_at(result)
    return rawget(result, field)
  end,
  __pairs = function(result)
    look_at(result)
    return raw_next, result, nil
  end,
  -- For readers that bypass metamethods: documents, facts.
  __lay_open = look_at,
}

--- Adds a failed item whose error was not raised.
function overlooked.add(result, name)
  count = count + 1
  local hidden = { ok = false, error = result.error, item = name, number = count, at = native.position() }
  hidden.key = hidden.at .. "\0" .. name
  result.ok, result.error = nil, nil
  kept[setmetatable(result, failed_metatable)] = hidden
  failures[hidden.key] = hidden
end

--- The item with all its fields, for printing.
function overlooked.shown(result)
  local hidden = kept[result]
  if not hidden then return result end
  local copy = { ok = hidden.ok, error = hidden.error }
  for field, value in raw_next, result do copy[field] = value end
  return copy
end

--- Returns and clears the unchecked items, in the order of failure: { item, ok, error, at }.
function overlooked.take()
  local list = {}
  for _, hidden in raw_next, failures do list[#list + 1] = hidden end
  table.sort(list, function(one, other) return one.number < other.number end)
  failures = {}
  return list
end

return overlooked
