-- Changes from the strategy RollingUpdate to Recreate or OnDelete. The server has filled in `rollingUpdate`, keeps it
-- in a server-side apply because the manifest never had it, and then refuses it beside the new type. hand_over.lua
-- makes the manager its only owner first, so that the apply removes it.
local native = ...

local documents = native.internal("k8s/documents")

local strategy = {}

local FIELDS = { deployments = "strategy", statefulsets = "updateStrategy", daemonsets = "updateStrategy" }

---@param value any
---@return boolean
local function is_table(value) return not native.is_unknown(value) and type(value) == "table" end

--- The field with the strategy, if the manifest has one that takes no `rollingUpdate`.
---@param kind table
---@param document table
---@return string?
local function field_without_rolling(kind, document)
  local field = kind.group == "apps" and FIELDS[kind.name]
  local wanted = field and is_table(document.spec) and document.spec[field] ---@type any
  if not is_table(wanted) or type(wanted.type) ~= "string" or wanted.type == "RollingUpdate" then return nil end
  if native.is_unknown(wanted.rollingUpdate) then return nil end
  return (wanted.rollingUpdate == nil or wanted.rollingUpdate == native.null) and field or nil
end

---@param item { kind: table, document: table }
---@return boolean
function strategy.is_without_rolling(item) return field_without_rolling(item.kind, item.document) ~= nil end

--- Removes from the applied fields `now` those of `rollingUpdate` that `applied` lacks: an interrupted undo towards
--- `item` has taken them over. Returns `now`.
---@param item { kind: table, document: table }
---@param now table
---@param applied table
---@return table
function strategy.without_defaults(item, now, applied)
  local field = field_without_rolling(item.kind, item.document)
  local rolling = field and ((now.spec or {})[field] or {}).rollingUpdate
  local own = rolling and ((applied.spec or {})[field] or {}).rollingUpdate or {}
  for name in pairs(rolling or {}) do
    if own[name] == nil then rolling[name] = nil end
  end
  return now
end

--- Drops `rollingUpdate: null`, which removes the field only in a client-side apply.
---@param kind table
---@param document table
function strategy.drop_null(kind, document)
  local field = field_without_rolling(kind, document)
  if field then document.spec[field].rollingUpdate = nil end
end

--- The path of the `rollingUpdate` that has to go, and its set of fields (owned_fields.lua); nil: there is none.
---@param item table from manifests.prepare
---@param before table the object
---@return string[]?
---@return table?
function strategy.leftover(item, before)
  local field = field_without_rolling(item.kind, item.document)
  local now = field and before.spec[field]
  if not now or not now.rollingUpdate or now.type ~= "RollingUpdate" then return nil end
  local members = { ["."] = {} }
  for name in pairs(now.rollingUpdate) do members["f:" .. name] = {} end
  return { "f:spec", "f:" .. field, "f:rollingUpdate" },
    { ["f:spec"] = { ["f:" .. field] = { ["f:rollingUpdate"] = members } } }
end

--- For a dry run while the object has its `rollingUpdate`: the manifest with the old type, and a function that puts the
--- new type into the result. nil: the manifest changes no strategy.
---@param item table
---@param before table
---@return table?
---@return fun(after: table)?
function strategy.stand_in(item, before)
  local field = strategy.leftover(item, before) and FIELDS[item.kind.name]
  if not field then return nil end
  local document = documents.copy(item.document)
  document.spec[field].type = "RollingUpdate"
  return document, function(after) after.spec[field].type = item.document.spec[field].type end
end

return strategy
