-- Changes that the server accepts and never takes back, so that a plan can announce them. A dry run cannot show them
-- before they are made. The undo does not depend on this list (rejections.lua).
local native = ...

local documents = native.internal("k8s/documents")
local quantity = native.internal("k8s/quantity")

local one_way = {}

---@param size any
---@return number
local function bytes(size) return tonumber(size) or quantity.parse(tostring(size)) or 0 end

---@alias k8s.OneWayTest fun(old: any, new: any): any

---@param old any
---@param new any
---@return any
local function is_first(old, new) return (old == nil or old == "") and new ~= "" end

---@param versions table[]?
---@return string?
local function stored_version(versions)
  for _, version in ipairs(versions or {}) do
    if version.storage == true then return version.name end
  end
end

---@param old any
---@param new any
---@return any
local function stores_new_version(old, new)
  for _, version in ipairs(old or {}) do
    if version.name == stored_version(new) then return false end
  end
  return stored_version(new) ~= nil
end

local SET_ONCE = "can be set only once"
local IMMUTABLE = { { ".immutable", "forbids any later change of the data", function(_, new) return new == true end } }

--- By resource and group: the field, the reason and the test.
---@type table<string, { [1]: string, [2]: string, [3]: k8s.OneWayTest }[]>
local RULES = {
  ["configmaps."] = IMMUTABLE,
  ["secrets."] = IMMUTABLE,
  ["persistentvolumeclaims."] = {
    { ".spec.resources.requests.storage", "cannot shrink again",
      function(old, new) return bytes(new) > bytes(old) end },
    { ".spec.storageClassName", SET_ONCE, is_first }, { ".spec.volumeName", SET_ONCE, is_first } },
  ["nodes."] = { { ".spec.podCIDR", SET_ONCE, is_first }, { ".spec.providerID", SET_ONCE, is_first } },
  ["pods."] = {
    { ".spec.activeDeadlineSeconds", "cannot be raised or removed again", function() return true end },
    { ".spec.tolerations", "cannot lose an entry again", function(old, new) return #new > #(old or {}) end } },
  ["customresourcedefinitions.apiextensions.k8s.io"] = {
    { ".spec.versions", "cannot lose a version that has been the storage version", stores_new_version } },
}

---@param value any
---@param field string
---@return any  nil: it is absent or unknown
local function value_at(value, field)
  for name in field:gmatch("[^.]+") do
    if type(value) ~= "table" then return nil end
    value = value[name]
    if native.is_unknown(value) or value == native.null then return nil end
  end
  return value
end

--- ".spec.resources.requests.storage cannot shrink again", for each such change.
---@param kind table
---@param before table
---@param after table
---@return string[]
function one_way.changes(kind, before, after)
  local found = {}
  for _, rule in ipairs(RULES[kind.name .. "." .. kind.group] or {}) do
    local old, new = value_at(before, rule[1]), value_at(after, rule[1])
    if new ~= nil and not documents.same(old, new) and rule[3](old, new) then
      found[#found + 1] = rule[1] .. " " .. rule[2]
    end
  end
  return found
end

return one_way
