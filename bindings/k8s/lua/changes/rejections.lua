-- Finds the fields for which the server rejects an undo, with dry runs. Its messages do not name them reliably: a
-- webhook writes any text, and the rule for an immutable field often names only `spec`.
local native = ...

local text = native.internal("front/text")

local rejections = {}

---@param fields k8s.UndoField[]
---@param is_kept boolean
local function mark(fields, is_kept)
  for _, field in ipairs(fields) do field.is_kept = is_kept end
end

--- Splits sorted fields at the first name in which their paths differ.
---@param fields k8s.UndoField[]
---@return k8s.UndoField[][]
local function branches(fields)
  local depth, groups = 1, {}
  while fields[1].path[depth] == fields[#fields].path[depth] do depth = depth + 1 end
  for i, field in ipairs(fields) do
    if i == 1 or field.path[depth] ~= fields[i - 1].path[depth] then groups[#groups + 1] = {} end
    table.insert(groups[#groups], field)
  end
  return groups
end

--- Sets `is_kept` for as few fields as it can, and returns the rejection of each. nil: keeping all does not help.
---@param fields k8s.UndoField[]
---@param dry_run fun(): table?  the rejection of an undo of the fields without `is_kept`
---@return table<k8s.UndoField, table>?
function rejections.find(fields, dry_run)
  local rejected = {}
  local function try(some)
    mark(some, false)
    local failure = dry_run()
    if failure then mark(some, true) end
    for _, field in ipairs(some) do rejected[field] = failure end
    return not failure
  end
  local function search(some)
    if try(some) or not some[2] then return end
    local groups = branches(some)
    -- Some fields are valid only together, such as the type of a Service and its ports.
    for _, group in ipairs(groups[3] and groups or {}) do
      if try(text.map(some, function(field) return not text.find(group, field) and field end)) then
        return search(group)
      end
    end
    for _, group in ipairs(groups) do search(group) end
  end
  mark(fields, true)
  if not fields[1] or dry_run() then return nil end
  -- A field may be valid once another one is restored, such as a limit after its request.
  local rest = fields
  repeat
    local count = #rest
    search(rest)
    rest = text.map(rest, function(field) return field.is_kept and field end)
  until #rest == count or not rest[1]
  return rejected
end

---@param failure table
---@return string
function rejections.reason(failure)
  local cause = ((failure.detail or {}).causes or {})[1]
  local said = (cause and cause.message or failure.message):match("[^\n]*")
  if #said > 200 then said = said:sub(1, 200):gsub("%s+%S*$", "") .. " ..." end
  return "the server rejects the old value: " .. said
end

return rejections
