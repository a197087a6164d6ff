-- Lists of objects, and single ones by their names.
local native = ...

local documents = native.internal("k8s/documents")
local handles = native.internal("k8s/handles")
local kinds = native.internal("k8s/kinds")
local label_selectors = native.internal("k8s/labels")
local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")

local raw_error = error

local objects = {}

-- Objects in one answer, as kubectl asks for them.
local CHUNK = 500
-- Documents that one list may hold.
local MOST = 10000
-- How often a list is begun anew because it took too long.
local RETRIES = 2
local ONLY_NAMES = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"

-- Where and which -----------------------------------------------------------------------------------------------------

function objects.selector(labels)
  if type(labels) ~= "table" then return labels end
  if type(labels.matchLabels) == "table" or type(labels.matchExpressions) == "table" then
    return label_selectors.query(labels)
  end
  local parts = {}
  for name, value in pairs(labels) do
    local text = tostring(value)
    -- The server would read what follows a comma as a further condition.
    if type(name) == "string" and (type(value) == "table" or text:find(",", 1, true)) then
      raw_error(native.new_error("usage.argument", ("labels: %s takes one value; for several write \"%s in (a,b)\"")
        :format(name, name)), 0)
    end
    parts[#parts + 1] = type(name) == "number" and text or name .. "=" .. text
  end
  table.sort(parts)
  return table.concat(parts, ",")
end

--- Refuses an empty selector of a script, for which the server would return all objects.
function objects.check_selectors(options)
  for _, name in ipairs { "labels", "fields" } do
    local selector = objects.selector(options[name])
    if selector == native.null or selector == false or type(selector) == "string" and selector:find("^[%s,]*$") then
      raw_error(native.new_error("usage.argument", ("`%s` is empty, so it would select everything. Check where its "
        .. "values come from, or omit it to select everything"):format(name)), 0)
    end
  end
end

--- The namespace for a read. The second result: nobody named it.
function objects.namespace(cluster, kind, options)
  if not kind.namespaced then return nil, false end
  local named = options and options.namespace or cluster.namespace
  return named or "default", named == nil
end

--- Raises if the namespace of an empty list does not exist: a wrong name looks like "there are none". Who may not read
--- namespaces gets the empty list.
function objects.check_namespace(cluster, kind, options)
  if options.all_namespaces or native.is_plan() and native.planned_changes() > 0 then return end
  local name = objects.namespace(cluster, kind, options)
  if not name or cluster.seen_namespaces[name] then return end
  local namespaces = kinds.named(cluster, "namespaces")
  local found, failure = waiting.try(function() return requests.show(cluster, kinds.path(namespaces, nil, name)) end,
    { "k8s.not_found", "k8s.forbidden" })
  if not found and failure.code == "k8s.not_found" then
    requests.fail(cluster, "not_found", ("%s has no namespace %q%s"):format(cluster.name, name,
      objects.hint(cluster, namespaces, nil, name)), failure.detail)
  end
  cluster.seen_namespaces[name] = true
end

-- Lists ---------------------------------------------------------------------------------------------------------------

--- The address of a list.
function objects.address(cluster, kind, options)
  local namespace = not options.all_namespaces and objects.namespace(cluster, kind, options) or nil
  return kinds.path(kind, namespace)
end

--- One part of a list. Its elements lack what the list says once.
local function part(cluster, kind, options, more)
  local parameters = { labelSelector = objects.selector(options.labels), fieldSelector = options.fields,
    limit = more.limit }
  local path = objects.address(cluster, kind, options)
  local answer = requests.read(cluster, path .. requests.query(parameters),
    { timeout = options.timeout, accept = options.accept, continue_from = more.token })
  if type(answer) ~= "table" or type(answer.kind) ~= "string" or not answer.kind:find("List$") then
    requests.fail(cluster, "protocol", ("%s answered GET %s with something other than a list"):format(cluster.server,
      path))
  end
  for _, document in ipairs(answer.items or {}) do
    document.kind, document.apiVersion = kind.kind, kinds.api_version(kind)
    documents.hide_values(document)
  end
  local token = answer.metadata and answer.metadata["continue"]
  return answer.items or {}, token ~= "" and token or nil, answer.metadata and answer.metadata.resourceVersion
end

--- Calls each(document) for all objects. All parts show the same moment; where that takes the server too long (some
--- five minutes), the list begins anew, and `begin` is called again. Returns the version of the list.
function objects.collect(cluster, kind, options, begin, each)
  local failures, limit = 0, CHUNK
  while true do
    local token, version = nil, nil
    begin()
    local expired
    repeat
      local items
      items, expired = waiting.try(function()
        local found
        found, token, version = part(cluster, kind, options, { limit = limit, token = token })
        return found
      end, { "k8s.expired" })
      for _, document in ipairs(items or {}) do each(document) end
    until expired or not token
    if not expired then return version end
    if not limit then raw_error(expired, 0) end
    failures = failures + 1
    if failures > RETRIES then limit = nil end
  end
end

--- All documents, as a list.
function objects.list(cluster, kind, options)
  local list
  objects.collect(cluster, kind, options, function() list = {} end, function(document)
    if #list == MOST then
      requests.fail(cluster, "too_many", ("%s has more than %d %s; use `walk`, or choose fewer with `labels`"):format(
        cluster.name, MOST, kind.name))
    end
    list[#list + 1] = document
  end)
  return list
end

--- An iterator over the documents. Each object comes once. Where the walk takes longer than the server keeps a moment,
--- the rest is as it is by then.
function objects.walk(cluster, kind, options)
  -- With an empty token, the second part is read ahead, too.
  local items, i, token, is_last = {}, 0, "", false
  local function fetch()
    local found, expired = waiting.try(function()
      local next_items, next_token = part(cluster, kind, options, { limit = CHUNK, token = token })
      return { items = next_items, token = next_token }
    end, { "k8s.expired" })
    if expired then
      -- The refusal has a token for the rest of a newer list.
      local go_on = expired.detail and expired.detail.go_on
      if not go_on or go_on == "" or go_on == token then raw_error(expired, 0) end
      token = go_on
      return fetch()
    end
    items, i, token = found.items, 0, found.token
    is_last = not token
  end
  return function()
    while i == #items do
      if is_last then return nil end
      fetch()
    end
    i = i + 1
    local document = items[i]
    items[i] = false  -- may be collected before its part is over
    return document
  end
end

-- Names ---------------------------------------------------------------------------------------------------------------

local function names_in(cluster, kind, namespace)
  local names = {}
  local items = part(cluster, kind, { namespace = namespace, accept = ONLY_NAMES }, { limit = CHUNK })
  for _, item in ipairs(items) do names[#names + 1] = item.metadata.name end
  return names
end

--- All names of a kind, for completion.
---@param handle any  a Cluster
---@param kind_name string
---@param namespace string?  "*": all, if the user may list them
---@return string[]
function objects.names(handle, kind_name, namespace)
  local cluster, names = handles.state_of(handle), {}
  local kind = kinds.named(cluster, kind_name)
  local function list(options)
    options.accept = ONLY_NAMES
    objects.collect(cluster, kind, options, function() names = {} end,
      function(document) names[#names + 1] = document.metadata.name end)
    return names
  end
  if namespace ~= "*" then return list { namespace = namespace } end
  return waiting.try(function() return list { all_namespaces = true } end, { "k8s.forbidden" }) or list {}
end

local function elsewhere(cluster, kind, namespace, name)
  local items = part(cluster, kind, { all_namespaces = true, fields = requests.by_name(name), accept = ONLY_NAMES },
    { limit = 5 })
  local namespaces = {}
  for _, item in ipairs(items) do
    -- It may have been created since it was missed.
    if item.metadata.namespace ~= namespace then namespaces[#namespaces + 1] = item.metadata.namespace end
  end
  return #namespaces > 0 and "; there is one in " .. table.concat(namespaces, ", ") or ""
end

--- What may be meant by a name that does not exist. The user may not be allowed to list.
function objects.hint(cluster, kind, namespace, name)
  local near = waiting.try(function() return native.nearest(name, names_in(cluster, kind, namespace)) end, { "k8s.*" })
  if near and near ~= "" or not namespace then return near or "" end
  return waiting.try(function() return elsewhere(cluster, kind, namespace, name) end, { "k8s.*" }) or ""
end

--- The handle of an object; nil: there is none. `is_plain`: as in handles.of.
function objects.find(cluster, kind, name, options, is_plain)
  local namespace, is_assumed = objects.namespace(cluster, kind, options)
  local handle = handles.of(cluster, kind, { namespace = namespace, name = name, is_assumed = is_assumed }, is_plain)
  local document = waiting.try(function() return objects.document(handle) end, { "k8s.not_found" })
  if not document then return nil end
  return handles.identify(handle, document.metadata.uid)
end

--- The same; raises k8s.not_found with what may be meant. In a plan an earlier change may create it.
function objects.get(cluster, kind, name, options, is_plain)
  local namespace, is_assumed = objects.namespace(cluster, kind, options)
  local handle = handles.of(cluster, kind, { namespace = namespace, name = name, is_assumed = is_assumed }, is_plain)
  local object = handles.state_of(handle)
  local document, failure = waiting.try(function() return requests.show(cluster, object.path, nil, handle) end,
    requests.missing())
  if document then handles.identify(handle, document.metadata.uid) end
  if document or native.is_plan() and cluster.planned[object.path] then return handle end
  local place = namespace and " in the namespace " .. namespace or ""
  requests.fail(cluster, "not_found", ("%s has no %s %q%s%s"):format(cluster.name, kind.kind:lower(), name, place,
    objects.hint(cluster, kind, namespace, name)), failure.detail)
end

-- What no controller alters. Of all others a plan takes the state as read before any change that starts or stops
-- programs.
local STILL = { configmaps = true, secrets = true, serviceaccounts = true, limitranges = true, roles = true,
  rolebindings = true, clusterroles = true, clusterrolebindings = true, storageclasses = true, networkpolicies = true }

--- The document behind a handle, as it is now. `options`: ReadOptions of bindings/k8s/object.hpp.
function objects.document(handle, options)
  local object = handles.state_of(handle)
  local read = STILL[object.kind.name] and kinds.is_own_group(object.kind.group) and requests.get or requests.read
  return documents.hide_values(read(object.cluster, object.path, options, handle))
end

--- The same for a change that only looks whether it fits. The second result: an earlier change of a plan alters it, so
--- that it may fit by then; the first one is nil where that change creates it.
function objects.glance(handle)
  local object = handles.state_of(handle)
  local document, failure = waiting.try(function()
    return documents.hide_values(requests.show(object.cluster, object.path, nil, handle))
  end, requests.missing())
  local is_planned = native.is_plan() and object.cluster.planned[object.path] ~= nil
  if not document and not is_planned then raw_error(failure, 0) end
  return document, is_planned
end

return objects
