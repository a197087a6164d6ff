-- Label selectors of documents: as text for the server, and compared here.
local labels = {}

local OPERATORS = { In = "in", NotIn = "notin" }

--- {matchLabels, matchExpressions} as the server takes it in a query.
function labels.query(selector)
  local parts = {}
  for name, value in pairs(selector.matchLabels or {}) do parts[#parts + 1] = name .. "=" .. value end
  for _, one in ipairs(selector.matchExpressions or {}) do
    if OPERATORS[one.operator] then
      parts[#parts + 1] = ("%s %s (%s)"):format(one.key, OPERATORS[one.operator], table.concat(one.values, ","))
    else
      parts[#parts + 1] = (one.operator == "DoesNotExist" and "!" or "") .. one.key
    end
  end
  table.sort(parts)
  return table.concat(parts, ",")
end

local function has(list, value)
  for _, one in ipairs(list or {}) do
    if one == value then return true end
  end
  return false
end

--- True if the selector takes an object with these labels. An empty one takes all.
function labels.match(selector, given)
  for name, value in pairs(selector.matchLabels or {}) do
    if given[name] ~= value then return false end
  end
  for _, one in ipairs(selector.matchExpressions or {}) do
    local value = given[one.key]
    if one.operator == "In" and not has(one.values, value) then return false end
    if one.operator == "NotIn" and value ~= nil and has(one.values, value) then return false end
    if one.operator == "Exists" and value == nil then return false end
    if one.operator == "DoesNotExist" and value ~= nil then return false end
  end
  return true
end

return labels
