-- Manifests as people write them: YAML with several documents, tables, lists.
local native = ...

local change = native.internal("k8s/changes/change")
local documents = native.internal("k8s/documents")
local handles = native.internal("k8s/handles")
local kinds = native.internal("k8s/kinds")
local requests = native.internal("k8s/connection/requests")
local strategy = native.internal("k8s/changes/strategy")
local yaml = native.internal("k8s/yaml")

local manifests = {}

local function refuse(problem)
  error(native.new_error("usage.argument", "the manifest " .. problem), 0)
end

local function is_list(value) return native.is_list(value) or #value > 0 end

--- True for a List, RoleList and so on. A custom kind may end in "List" too, but its objects have names.
local function is_object_list(document)
  if type(document.kind) ~= "string" or not document.kind:find("List$") then return false end
  local metadata = type(document.metadata) == "table" and document.metadata or {}
  return document.kind == "List" or document.items ~= nil and not metadata.name and not metadata.generateName
end

--- The server leaves kind and apiVersion out of the items of a typed list.
local function items_of(document)
  local items = type(document.items) == "table" and documents.copy(document.items) or {}
  for _, item in ipairs(document.kind ~= "List" and items or {}) do
    if type(item) == "table" and not item.kind and not item.apiVersion then
      item.kind, item.apiVersion = document.kind:sub(1, -#"List" - 1), document.apiVersion
    end
  end
  return items
end

local function add(list, document)
  if document == native.null then return end  -- nothing between two "---"
  if type(document) ~= "table" then refuse("has " .. native.describe(document) .. " instead of an object") end
  if is_object_list(document) or is_list(document) then
    for _, item in ipairs(is_object_list(document) and items_of(document) or document) do add(list, item) end
    return
  end
  if type(document.apiVersion) ~= "string" or type(document.kind) ~= "string" then
    refuse("has an object without apiVersion or kind")
  end
  local metadata = type(document.metadata) == "table" and document.metadata or {}
  if type(metadata.name) == "number" or native.is_int64(metadata.name) then
    refuse(("has a %s whose name is the number %s; write it in quotes"):format(document.kind, metadata.name))
  end
  if type(metadata.name) ~= "string" and type(metadata.generateName) ~= "string" then
    refuse("has a " .. document.kind .. " without a name")
  end
  list[#list + 1] = document
end

local OWN_GROUPS = { [""] = true, apps = true, batch = true }
-- Fields that are texts, and fields that hold only texts, in these groups. kubectl refuses an unquoted `yes` there.
local TEXTS = { name = true, namespace = true, value = true, key = true }
local HOLD_TEXTS = { labels = true, annotations = true, matchLabels = true, nodeSelector = true, selector = true,
  data = true, stringData = true, args = true, command = true, values = true }

local function stays_text(document, key, parent_key)
  -- The pod template of a fleet needs no apiVersion.
  local group = type(document.apiVersion) == "string" and document.apiVersion:match("^(.*)/") or ""
  return OWN_GROUPS[group] and (TEXTS[key] or HOLD_TEXTS[parent_key]) or false
end

--- The documents of a YAML text, with the values that kubectl reads. `file` is for messages.
function manifests.from_yaml(text, file) return yaml.read_all(text, file or "", stays_text) end

--- The objects of a manifest, in their order.
function manifests.read(manifest)
  local list = {}
  if type(manifest) == "string" then
    for _, document in ipairs(manifests.from_yaml(manifest)) do add(list, document) end
  elseif type(manifest) == "table" then
    add(list, manifest)
  else
    refuse("is " .. type(manifest) .. ", not YAML or a table")
  end
  if #list == 0 then refuse("has no object") end
  return list
end

-- File modes ----------------------------------------------------------------------------------------------------------

-- A manifest that the script has read with `data` has the mode 0644 as a text.
local function octal(holder, name)
  local digits = type(holder) == "table" and type(holder[name]) == "string" and holder[name]:match("^0o?([0-7]+)$")
  if digits then holder[name] = tonumber(digits, 8) end
end

local function volume_modes(volume)
  for _, kind in ipairs { "configMap", "secret", "projected", "downwardAPI" } do
    local source = type(volume) == "table" and volume[kind]
    octal(source, "defaultMode")
    if type(source) == "table" then
      for _, item in ipairs(type(source.items) == "table" and source.items or {}) do octal(item, "mode") end
      for _, inner in ipairs(type(source.sources) == "table" and source.sources or {}) do volume_modes(inner) end
    end
  end
end

local function file_modes(value)
  if type(value) ~= "table" then return end
  for name, inner in pairs(value) do
    if name == "volumes" and type(inner) == "table" then
      for _, volume in ipairs(inner) do volume_modes(volume) end
    else
      file_modes(inner)
    end
  end
end

--- Corrects what YAML reads otherwise than kubectl, and drops what only the server writes.
local function normalize(document, kind)
  if OWN_GROUPS[kind.group] and kind.kind ~= "ConfigMap" and kind.kind ~= "Secret" then file_modes(document.spec) end
  document.metadata.managedFields = nil
  if document.metadata.creationTimestamp == native.null then document.metadata.creationTimestamp = nil end
end

-- Kinds that a manifest brings itself ---------------------------------------------------------------------------------

--- The kinds of a CustomResourceDefinition, which the server will have after it.
function manifests.kinds_of(document)
  local list, spec = {}, document.spec
  if document.kind ~= "CustomResourceDefinition" or type(spec) ~= "table" or type(spec.names) ~= "table" then
    return list
  end
  for _, version in ipairs(spec.versions or { { name = spec.version } }) do
    if version.served ~= false then
      list[#list + 1] = { group = spec.group, version = version.name, name = spec.names.plural, kind = spec.names.kind,
        namespaced = spec.scope == "Namespaced", short_names = {} }
    end
  end
  return list
end

--- The kind of a document; `coming` has those of the manifest itself.
local function kind_of(cluster, document, coming)
  for _, kind in ipairs(coming) do
    if kind.kind == document.kind and kinds.api_version(kind) == document.apiVersion then return kind end
  end
  return kinds.of_document(cluster, document)
end

-- Objects that are to be sent -----------------------------------------------------------------------------------------

-- Where an object goes. `default` is never assumed.
local function place_of(cluster, kind, document, wanted)
  if not kind.namespaced then return nil end
  local own = document.metadata.namespace
  own = type(own) == "string" and own ~= "" and own or nil
  local name = document.kind:lower() .. " " .. (document.metadata.name or document.metadata.generateName .. "*")
  if own and wanted and own ~= wanted then
    refuse(("has %s in the namespace %s, and the call names %s"):format(name, own, wanted))
  end
  local namespace = own or wanted or cluster.namespace
  if not namespace then
    requests.fail(cluster, "no_namespace", ("no namespace was given for %s: set it in the manifest, the call, "
      .. "k8s.connect or the context"):format(name))
  end
  return namespace
end

--- An object of a manifest with its place: {cluster, kind, namespace, name, handle, document, body}. `coming`: kinds
--- that the cluster will have by then. One with generateName has no name and no handle.
function manifests.prepare(cluster, given, options, coming)
  local kind = kind_of(cluster, given, coming)
  local document = documents.copy(given)
  normalize(document, kind)
  document.metadata.namespace = place_of(cluster, kind, document, options.namespace)
  local name, namespace = document.metadata.name, document.metadata.namespace
  local written = documents.for_server(document, kind)
  documents.merge_string_data(document)
  strategy.drop_null(kind, document)
  return {
    cluster = cluster, document = document, kind = kind, namespace = namespace, name = name,
    handle = name and handles.of(cluster, kind, { namespace = namespace, name = name }, true),
    body = change.body(documents.for_server(document, kind), "the manifest of " .. kind.kind:lower() .. " "
      .. (name or document.metadata.generateName .. "*"), written),
  }
end

return manifests
