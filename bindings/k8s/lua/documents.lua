-- Documents of the server: values of Secrets, which nothing may show, and the texts that people compare.
local native = ...

local hidden = native.hidden("k8s")

local documents = {}

-- kubectl's copy of the whole manifest, with the values of a Secret in it.
local COPY = "kubectl.kubernetes.io/last-applied-configuration"
documents.COPY = COPY

-- Longer values are no passwords, and searching all output for them is slow.
local LONGEST_PASSWORD = 4096

local function data() return native.globals.require("data") end

local function name_of(document)
  local metadata = document.metadata or {}
  return (metadata.namespace and metadata.namespace .. "/" or "") .. tostring(metadata.name)
end

local function is_secret(value) return type(value) == "userdata" and value ~= native.null end

--- A copy that can be changed. Secrets in it, and unknowns of a plan, are the same ones.
function documents.copy(value)
  if native.is_unknown(value) or type(value) ~= "table" then return value end
  local copy = {}
  for key, element in pairs(value) do copy[key] = documents.copy(element) end
  return native.is_list(value) and data().list(copy) or copy
end

--- A copy without the fields that are null. Lists keep theirs.
function documents.without_nulls(value)
  local copy = documents.copy(value)
  local function strip(holder)
    if native.is_unknown(holder) or type(holder) ~= "table" then return end
    for key, inner in pairs(holder) do
      if inner == native.null and type(key) == "string" then holder[key] = nil else strip(inner) end
    end
  end
  strip(copy)
  return copy
end

--- True where a null is a value, as in custom resources. For the groups without a dot it is an absent field.
function documents.has_nulls(kind) return kind.group:find(".", 1, true) ~= nil end

function documents.same(one, other)
  if type(one) ~= "table" or type(other) ~= "table" then return one == other end
  for key, value in pairs(one) do
    if not documents.same(value, other[key]) then return false end
  end
  for key in pairs(other) do
    if one[key] == nil then return false end
  end
  return true
end

--- What the server stores of an object, without what each write alters. Of the owners of fields only this one counts:
--- servers guess at others.
function documents.stored(document, manager)
  local copy, own = documents.copy(document), nil
  for _, entry in ipairs(copy.metadata.managedFields or {}) do
    if entry.manager == manager and entry.operation == "Apply" then own = entry.fieldsV1 end
  end
  copy.metadata.resourceVersion, copy.metadata.managedFields = nil, own
  return copy
end

--- The merge patch (RFC 7396) that makes one document of the other.
function documents.merge_patch(from, to)
  local patch = {}
  for name, value in pairs(to) do
    local known = from[name]
    local are_maps = type(value) == "table" and type(known) == "table" and not native.is_list(value)
      and not native.is_list(known)
    if are_maps then
      local inner = documents.merge_patch(known, value)
      if next(inner) then patch[name] = inner end
    elseif not documents.same(known, value) then
      patch[name] = value
    end
  end
  for name in pairs(from) do
    if to[name] == nil then patch[name] = native.null end
  end
  return patch
end

-- Values of Secrets ---------------------------------------------------------------------------------------------------

local function hide_copy(document, origin)
  local annotations = document.metadata and document.metadata.annotations
  if type(annotations) == "table" and type(annotations[COPY]) == "string" then
    annotations[COPY] = native.hidden_text(annotations[COPY], "the last manifest of " .. origin)
  end
end

--- Puts an ops.secret in the place of each value of a Secret. Changes and returns the document.
function documents.hide_values(document)
  if document.kind ~= "Secret" then return document end
  local origin = "the Secret " .. name_of(document)
  for name, value in pairs(document.data or {}) do
    if type(value) == "string" then
      local is_password = native.is_secret_name(name) and #value <= LONGEST_PASSWORD
      document.data[name] = hidden.open_secret(value, name .. " of " .. origin, is_password) or value
    end
  end
  hide_copy(document, origin)
  return document
end

--- Moves the values of a Secret from `stringData` to `data`, as the server does. The server gives the keys that it
--- moves no owner, so `apply` would never remove them. A value that is no text stays, for the server to refuse.
function documents.merge_string_data(document)
  local function is_map(value) return not native.is_unknown(value) and type(value) == "table" end
  local texts, values = document.stringData, document.data
  if values == nil or values == native.null then values = {} end
  if document.kind ~= "Secret" or document.apiVersion ~= "v1" or not is_map(texts) or not is_map(values) then return end
  for key, value in pairs(texts) do
    if native.is_unknown(value) or is_secret(value) then
      values[key], texts[key] = value, nil
    elseif type(value) == "string" or value == native.null then
      values[key], texts[key] = native.to_base64(value == native.null and "" or value), nil
    end
  end
  document.data, document.stringData = next(values) and values or nil, next(texts) and texts or nil
end

--- The fields of a merge patch, with each null of a Secret's `stringData` moved to `data`. The server never stores
--- `stringData`, so a null there would delete nothing.
function documents.with_deleted_keys(fields, kind)
  local function is_map(value) return not native.is_unknown(value) and type(value) == "table" end
  if kind.kind ~= "Secret" or kind.group ~= "" or not is_map(fields) or not is_map(fields.stringData) then
    return fields
  end
  local copy = documents.copy(fields)
  for key, value in pairs(copy.stringData) do
    if rawequal(value, native.null) then
      if type(copy.data) == "nil" then copy.data = {} end
      if is_map(copy.data) and type(copy.data[key]) == "nil" then copy.data[key], copy.stringData[key] = value, nil end
    end
  end
  return copy
end

--- Calls fn(entry) for each {name, value} with the name of a secret, such as variables of a container.
local function each_password(value, fn)
  if native.is_unknown(value) or type(value) ~= "table" then return end
  local is_pair = type(value.name) == "string" and type(value.value) == "string"
  if is_pair and native.is_secret_name(value.name) then fn(value) end
  for _, inner in pairs(value) do each_password(inner, fn) end
end

--- The same document for the server, as a copy. In `data` of a Secret a text is base64, as the API has it, and an
--- ops.secret is the value itself. Neither plans nor journals show any of them. `name`: if it is only some fields.
function documents.for_server(document, kind, name)
  local copy = documents.copy(document)
  each_password(copy, function(entry) entry.value = native.hidden_text(entry.value, entry.name) end)
  if kind.kind ~= "Secret" or kind.group ~= "" then return copy end
  local origin = "the Secret " .. (name or name_of(document))
  for _, field in ipairs { "data", "stringData" } do
    local values = copy[field]
    for key, value in pairs(not native.is_unknown(values) and type(values) == "table" and values or {}) do
      if native.is_unknown(value) then  -- of a plan, which sends nothing
        values[key] = value
      elseif is_secret(value) then
        values[key] = field == "data" and hidden.to_base64(value) or value
      elseif type(value) == "string" then
        values[key] = native.hidden_text(value, key .. " of " .. origin)
      end
    end
  end
  hide_copy(copy, origin)
  return copy
end

--- The value of one operation of a JSON patch, as it is sent. `path` begins with a field of the Secret.
local function patch_value(path, value, kind, name)
  local field, key = path:match("^/([^/]+)/?(.*)$")
  if not field then return type(value) == "table" and documents.for_server(value, kind, name) or value end
  local ready = documents.for_server({ [field] = key ~= "" and { [key] = value } or value }, kind, name)[field]
  if key ~= "" then ready = ready[key] end
  return type(ready) == "string" and native.hidden_text(ready, "a value of the Secret " .. name) or ready
end

--- The same for the operations of a JSON patch.
function documents.operations_for_server(operations, kind, name)
  local list = documents.copy(operations)
  if kind.kind ~= "Secret" then
    each_password(list, function(entry) entry.value = native.hidden_text(entry.value, entry.name) end)
  end
  for _, operation in ipairs(kind.kind == "Secret" and kind.group == "" and list or {}) do
    if operation.value ~= nil then
      operation.value = patch_value(tostring(operation.path), operation.value, kind, name)
    end
  end
  return list
end

-- Texts ---------------------------------------------------------------------------------------------------------------

-- What the server writes itself.
local OF_SERVER = { "managedFields", "resourceVersion", "generation", "uid", "creationTimestamp", "selfLink" }

-- What it chooses for a new object; a dry run makes these up.
local function without_choices(document, manifest)
  if not manifest then return end
  if manifest.metadata.generateName then document.metadata.name = nil end
  if document.kind ~= "Service" or type(document.spec) ~= "table" then return end
  local given = documents.without_nulls(manifest).spec or {}
  for _, name in ipairs { "clusterIP", "clusterIPs", "healthCheckNodePort" } do
    if given[name] == nil then document.spec[name] = nil end
  end
  for i, port in ipairs(type(document.spec.ports) == "table" and document.spec.ports or {}) do
    if not (given.ports and given.ports[i] and given.ports[i].nodePort) then port.nodePort = nil end
  end
end

--- What people compare: without what the server writes, and without the state. `manifest`: for a new object, what the
--- script gave.
local function visible(document, manifest)
  local copy = documents.copy(document)
  copy.status = nil
  for _, name in ipairs(OF_SERVER) do copy.metadata[name] = nil end
  copy.metadata = documents.without_nulls(copy.metadata)
  if copy.metadata.annotations then copy.metadata.annotations[COPY] = nil end
  if copy.metadata.annotations and next(copy.metadata.annotations) == nil then copy.metadata.annotations = nil end
  without_choices(copy, manifest)
  return copy
end

--- The values of passwords by their names, as "NAME=VALUE" -> true.
local function passwords_of(document)
  local known = {}
  local values = document and document.kind == "Secret" and document.data
  for name, value in pairs(type(values) == "table" and values or {}) do
    known[name .. "=" .. tostring(value)] = true
  end
  each_password(document, function(entry) known[entry.name .. "=" .. entry.value] = true end)
  return known
end

--- The document as YAML. `other` is what it is compared with: of passwords only differences are shown.
local function text_of(document, other, mark, manifest)
  if not document then return "" end
  local copy, known = visible(document, manifest), passwords_of(other)
  for _, field in ipairs(copy.kind == "Secret" and { "data", "stringData" } or {}) do
    local values = type(copy[field]) == "table" and copy[field] or {}
    for name, value in pairs(values) do
      values[name] = known[name .. "=" .. tostring(value)] and "***" or mark
    end
  end
  each_password(copy, function(entry) entry.value = known[entry.name .. "=" .. entry.value] and "***" or mark end)
  return data().to_yaml(copy)
end

--- The difference of two documents with plain values, in the format of `diff -u`; empty if there is none. nil: there is
--- no object.
function documents.difference(before, after, name, manifest)
  local diff = native.internal("diff")
  local old = text_of(before, after, "*** (before)")
  local new = text_of(after, before, "*** (new)", not before and manifest or nil)
  local script = diff.compare(old, new)
  if old ~= new and native.internal("secrets/file_diff").mask(script, old, new, false) then
    return diff.text(script, name, name .. " (new)", 3)
  end
  if not before or not after or documents.same(visible(before), visible(after)) then return "" end
  return name .. ": only secrets differ\n"
end

return documents
