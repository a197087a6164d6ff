-- Kinds of objects: which a name means, and where the server has them.
local native = ...

local fan_out = native.internal("fan_out")
local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")

local kinds = {}

-- What every server from 1.20 on has, so that nothing has to be asked: group, version, plural, kind, short names. A
-- name behind "-" is not in a namespace.
local KNOWN = [[
- v1 pods Pod po
- v1 services Service svc
- v1 configmaps ConfigMap cm
- v1 secrets Secret
- v1 endpoints Endpoints ep
- v1 events Event ev
- v1 serviceaccounts ServiceAccount sa
- v1 persistentvolumeclaims PersistentVolumeClaim pvc
- v1 replicationcontrollers ReplicationController rc
- v1 resourcequotas ResourceQuota quota
- v1 limitranges LimitRange limits
- v1 -nodes Node no
- v1 -namespaces Namespace ns
- v1 -persistentvolumes PersistentVolume pv
apps v1 deployments Deployment deploy
apps v1 statefulsets StatefulSet sts
apps v1 daemonsets DaemonSet ds
apps v1 replicasets ReplicaSet rs
apps v1 controllerrevisions ControllerRevision
batch v1 jobs Job
networking.k8s.io v1 ingresses Ingress ing
networking.k8s.io v1 networkpolicies NetworkPolicy netpol
rbac.authorization.k8s.io v1 roles Role
rbac.authorization.k8s.io v1 rolebindings RoleBinding
rbac.authorization.k8s.io v1 -clusterroles ClusterRole
rbac.authorization.k8s.io v1 -clusterrolebindings ClusterRoleBinding
storage.k8s.io v1 -storageclasses StorageClass sc
coordination.k8s.io v1 leases Lease
apiextensions.k8s.io v1 -customresourcedefinitions CustomResourceDefinition crd crds
]]

local function known_kinds()
  local list = {}
  for line in KNOWN:gmatch("[^\n]+") do
    local words = {}
    for word in line:gmatch("%S+") do words[#words + 1] = word end
    local everywhere, plural = words[3]:match("^(%-?)(.*)$")
    list[#list + 1] = {
      group = words[1] == "-" and "" or words[1], version = words[2], name = plural, kind = words[4],
      namespaced = everywhere == "", short_names = { unpack(words, 5) },
    }
  end
  return list
end
local BUILT_IN = known_kinds()

--- "/apis/apps/v1"
local function root_of(group, version)
  return group == "" and "/api/" .. version or "/apis/" .. group .. "/" .. version
end

--- The address of the objects of a kind, or of one of them.
function kinds.path(kind, namespace, name)
  return root_of(kind.group, kind.version) .. (namespace and "/namespaces/" .. requests.segment(namespace) or "")
    .. "/" .. kind.name .. (name and "/" .. requests.segment(name) or "")
end

--- "apps/v1", "v1"
function kinds.api_version(kind) return kind.group == "" and kind.version or kind.group .. "/" .. kind.version end

-- Discovery -----------------------------------------------------------------------------------------------------------

-- From 1.27 on the server tells all kinds in one answer.
local ALL_AT_ONCE = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,"
  .. "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json"

local function add_whole(list, document)
  for _, group in ipairs(document.items or {}) do
    for _, version in ipairs(group.versions or {}) do
      if version.freshness == "Stale" then
        list.broken[#list.broken + 1] = group.metadata.name .. "/" .. version.version
      end
      for _, resource in ipairs(version.resources or {}) do
        if resource.responseKind then
          list[#list + 1] = {
            group = group.metadata and group.metadata.name or "", version = version.version, name = resource.resource,
            kind = resource.responseKind.kind, namespaced = resource.scope == "Namespaced",
            short_names = resource.shortNames or {}, singular = resource.singularResource,
          }
          for _, part in ipairs(resource.subresources or {}) do
            list.parts[resource.resource .. "/" .. part.subresource] = part.responseKind
          end
        end
      end
    end
  end
end

local function add_resources(list, group, version, document)
  for _, resource in ipairs(document.resources or {}) do
    if resource.name:find("/", 1, true) then
      list.parts[resource.name] = { group = resource.group, version = resource.version, kind = resource.kind }
    else
      list[#list + 1] = {
        group = group, version = version, name = resource.name, kind = resource.kind,
        namespaced = resource.namespaced, short_names = resource.shortNames or {}, singular = resource.singularName,
      }
    end
  end
end

-- Seconds for a group that another server provides.
local OF_OTHERS = 10

--- Such a group (metrics) may be broken, and the others still work.
local function add_version(cluster, list, group, version)
  local document = waiting.try(function()
    return requests.show(cluster, root_of(group, version), { timeout = OF_OTHERS })
  end, { "k8s.server", "k8s.not_found", "k8s.protocol", "k8s.busy", "k8s.timeout", "k8s.connection_lost" })
  if document then
    add_resources(list, group, version, document)
  else
    list.broken[#list.broken + 1] = group .. "/" .. version
  end
end

local function look(cluster)
  local list = { parts = {}, broken = {} }
  local versions = {}
  for _, root in ipairs { "/api", "/apis" } do
    local answer = requests.ask(cluster, "show", root, { accept = ALL_AT_ONCE })
    if answer.type:find("APIGroupDiscoveryList", 1, true) then
      add_whole(list, answer.content)
    else
      for _, version in ipairs(answer.content.versions or {}) do
        versions[#versions + 1] = { name = version, group = "", version = version }
      end
      for _, group in ipairs(answer.content.groups or {}) do
        for _, version in ipairs(group.versions) do
          versions[#versions + 1] = { name = version.groupVersion, group = group.name, version = version.version }
        end
      end
    end
  end
  local found = {}
  fan_out.each(versions, { parallel = 8, on_error = "stop" }, function(version, i)
    found[i] = { parts = list.parts, broken = list.broken }
    add_version(cluster, found[i], version.group, version.version)
  end)
  for i = 1, #versions do
    for _, kind in ipairs(found[i]) do list[#list + 1] = kind end
  end
  return list
end

--- All kinds, in the server's order: the preferred version of a group comes first. Kept for the connection; `again`
--- asks anew, for kinds that may have come since.
function kinds.all(cluster, again)
  if again or not cluster.kinds then cluster.kinds = look(cluster) end
  return cluster.kinds
end

--- True if discovery lists the kind in its version.
function kinds.is_served(cluster, kind)
  local list = waiting.try(function() return requests.get(cluster, root_of(kind.group, kind.version)) end,
    { "k8s.not_found", "k8s.protocol" })
  for _, resource in ipairs(list and list.resources or {}) do
    if resource.name == kind.name then return true end
  end
  return false
end

-- Names ---------------------------------------------------------------------------------------------------------------

local function has_name(kind, name)
  if kind.name == name or kind.kind:lower() == name or kind.singular == name and name ~= "" then return true end
  for _, short in ipairs(kind.short_names) do
    if short == name then return true end
  end
  return false
end

--- The kinds that a name means, one for each group. "deployments.apps" and "deployments.v1.apps" name the group too.
local function find(list, name)
  local found, groups = {}, {}
  local function add(kind)
    if groups[kind.group] then return end
    found[#found + 1], groups[kind.group] = kind, true
  end
  for _, kind in ipairs(list) do
    if has_name(kind, name) then add(kind) end
  end
  local plain, group = name:match("^([^.]+)%.(.+)$")
  for _, kind in ipairs(plain and list or {}) do
    if has_name(kind, plain) and (kind.group == group or kind.version .. "." .. kind.group == group) then add(kind) end
  end
  return found
end

--- True for the groups of Kubernetes itself.
function kinds.is_own_group(group) return not group:find(".", 1, true) or group:find("%.k8s%.io$") ~= nil end

local function all_names(list)
  local names = {}
  for _, kind in ipairs(list) do
    names[#names + 1] = kind.name
    names[#names + 1] = kind.kind:lower()
  end
  return names
end

--- The kind with that name, as kubectl takes it: "deployment", "deploy", "widgets.example.com". Raises k8s.no_kind.
function kinds.named(cluster, name)
  local wanted = name:lower()
  local known = find(BUILT_IN, wanted)[1]
  if known then return known end
  local is_old = cluster.kinds ~= nil
  local found = find(kinds.all(cluster), wanted)
  if #found == 0 and is_old then found = find(kinds.all(cluster, true), wanted) end
  if #found == 0 then found = find(cluster.planned_kinds, wanted) end
  if #found == 0 then
    local broken = cluster.kinds.broken
    requests.fail(cluster, "no_kind", ("%s has no kind %q%s%s"):format(cluster.name, name,
      native.nearest(wanted, all_names(cluster.kinds)),
      #broken > 0 and "; these groups do not answer: " .. table.concat(broken, ", ") or ""))
  end
  -- kubectl takes the first one without a word.
  if #found > 1 and not kinds.is_own_group(found[1].group) then
    local names = {}
    for i, kind in ipairs(found) do names[i] = kind.name .. "." .. kind.group end
    requests.fail(cluster, "no_kind", ("%q may be %s; write one of them"):format(name, table.concat(names, " or ")))
  end
  return found[1]
end

-- Documents -----------------------------------------------------------------------------------------------------------

local function find_exact(list, document)
  for _, kind in ipairs(list) do
    if kind.kind == document.kind and kinds.api_version(kind) == document.apiVersion then return kind end
  end
end

--- Other versions in which the cluster has the kind: a manifest may be older than the cluster.
local function served_versions(cluster, name)
  local versions = {}
  for _, kind in ipairs(kinds.all(cluster)) do
    if kind.kind == name then versions[#versions + 1] = kinds.api_version(kind) end
  end
  return versions
end

--- The kind of a document by its apiVersion. Raises k8s.no_kind.
function kinds.of_document(cluster, document)
  local known = find_exact(BUILT_IN, document) or find_exact(kinds.all(cluster), document)
    or find_exact(kinds.all(cluster, true), document)
  if known then return known end
  local versions = served_versions(cluster, document.kind)
  requests.fail(cluster, "no_kind", ("%s has no %s of the version %s%s"):format(cluster.name, document.kind,
    document.apiVersion, #versions > 0 and "; it has " .. table.concat(versions, ", ") or ""))
end

return kinds
