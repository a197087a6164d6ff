-- Compares the objects of Helm releases. A release is the JSON of `helm status`, or of a dry run.
local data, ops, text = require "data", require "ops", require "ops.text"

local manifests = {}

-- Stands for a value that differs between two renderings of a chart.
local RANDOM = "(random)"

--- The objects of a release, with its hooks. Tests are left out, because an upgrade does not run them.
---@param release table?
---@return table[]
function manifests.of(release)
  local objects, sources = {}, { release and release.manifest or "" }
  for _, hook in ipairs(release and release.hooks or {}) do
    if table.concat(hook.events or {}) ~= "test" then sources[#sources + 1] = hook.manifest end
  end
  for _, source in ipairs(sources) do
    for _, object in ipairs(data.from_yaml_all(source)) do
      if type(object) == "table" and object.kind then objects[#objects + 1] = object end
    end
  end
  return objects
end

---@param one any
---@param other any  a second rendering
---@return any  `one`, with RANDOM where the two differ
function manifests.without_random(one, other)
  if type(one) ~= "table" or type(other) ~= "table" then return one ~= other and RANDOM or one end
  for key, value in pairs(one) do one[key] = manifests.without_random(value, other[key]) end
  return one
end

---@param old any
---@param new any  its RANDOM matches every value
---@return boolean
function manifests.same(old, new)
  if type(old) ~= "table" or type(new) ~= "table" then return old == new or new == RANDOM and old ~= nil end
  for key in pairs(old) do
    if new[key] == nil then return false end
  end
  for key, value in pairs(new) do
    if not manifests.same(old[key], value) then return false end
  end
  return true
end

--- Replaces the values of a Secret in both versions, and marks those that change.
---@param old table
---@param new table
local function mask_secret(old, new)
  for _, field in ipairs { "data", "stringData" } do
    local before = type(old[field]) == "table" and old[field] or {}
    local after = type(new[field]) == "table" and new[field] or {}
    for key, value in pairs(after) do
      after[key] = value == RANDOM and "*** (random)" or value == before[key] and "***" or "*** (new)"
    end
    for key in pairs(before) do before[key] = "***" end
  end
end

---@param objects table[]
---@param names table  a list and a set; gets the names that it lacks
---@return table<string, table>  copies
local function by_name(objects, names)
  local found = {}
  local function add(object)
    for _, item in ipairs(object.kind:find("List$") and type(object.items) == "table" and object.items or {}) do
      item.kind = item.kind or object.kind:sub(1, -5)
      add(item)
    end
    if object.kind:find("List$") and object.items then return end
    local metadata = type(object.metadata) == "table" and object.metadata or {}
    local namespace = metadata.namespace ~= ops.null and metadata.namespace
    local name = ("%s/%s%s"):format(object.kind:lower(), metadata.name, namespace and " in " .. namespace or "")
    while found[name] do name = name .. "'" end
    found[name] = object
    if not names[name] then names[#names + 1], names[name] = name, true end
  end
  for _, object in ipairs(objects) do add(data.from_json(data.to_json(object))) end
  return found
end

--- Masks whole documents, because a hunk may lack the line that shows a value to be a password.
---@param name string
---@param old string
---@param new string
---@param is_masked boolean
---@return string
local function diff_of(name, old, new, is_masked)
  if old == new then return "" end
  if not is_masked then old, new = ops.secret.mask(old), ops.secret.mask(new) end
  local diff = text.diff(old, new, { before_name = name, after_name = name .. " (new)" })
  return name .. (diff == "" and ": only secrets differ\n" or ":\n" .. diff)
end

---@param old table[]
---@param new table[]
---@return string diff  without the values of Secrets
---@return string[] losses  what `helm rollback` or `helm uninstall` does not undo
function manifests.compare(old, new)
  local names, diffs, losses = {}, {}, {}
  local after, before = by_name(new, names), by_name(old, names)
  for _, name in ipairs(names) do
    local was, will = before[name], after[name]
    local object = will or was
    if object.kind == "Secret" then mask_secret(was or {}, will or {}) end
    diffs[#diffs + 1] = diff_of(name, was and data.to_yaml(was) or "", will and data.to_yaml(will) or "",
      object.kind == "Secret")
    local annotations = type(object.metadata) == "table" and object.metadata.annotations or {}
    if type(annotations) ~= "table" then annotations = {} end
    local hook, is_kept = annotations["helm.sh/hook"], annotations["helm.sh/resource-policy"] == "keep"
    local has_data = object.kind == "PersistentVolumeClaim" or object.kind == "CustomResourceDefinition"
      or object.kind == "Namespace"
    if hook then
      losses[#losses + 1] = will and ("the work of the hook %s (%s)"):format(name, hook) or nil
    elseif is_kept then
      losses[#losses + 1] = not was and name .. ", which Helm keeps" or nil
    elseif has_data and not (was and will) then
      losses[#losses + 1] = ("the data of %s, which the %s deletes"):format(name, will and "rollback" or "upgrade")
    end
  end
  return table.concat(diffs), losses
end

return manifests
