-- What stdlib knows of the handles of `k8s`. Scripts hold the C++ objects; their states are here.
--
-- The state of an object, `object` in the other files: {cluster, kind, namespace, name, path}; `uid`: which object of
-- that name; `is_assumed`: nobody named its namespace.
local native = ...

local kinds = native.internal("k8s/kinds")

local hidden = native.hidden("k8s")

local handles = {}

-- handle -> state. A state must not refer to its handle, or both would stay for ever.
local states = setmetatable({}, { __mode = "k" })

function handles.remember(handle, state)
  states[handle] = state
  return handle
end

function handles.state_of(handle) return states[handle] end

--- Notes which object of its name a handle is for. Another one that has the name later gets no change through it.
function handles.identify(handle, uid)
  states[handle].uid = uid
  if uid then hidden.identify(handle, uid) end
  return handle
end

--- What plans call an object: "cluster prod-a > namespace shop in prod-a > deployment web". A call's text shows what
--- is behind the first ">", so that has to name the cluster too.
function handles.subject(cluster, kind, namespace, name)
  local object = kind.kind:lower() .. " " .. name
  if not namespace then return ("cluster %s > %s in %s"):format(cluster.name, object, cluster.name) end
  return ("cluster %s > namespace %s in %s > %s"):format(cluster.name, namespace, cluster.name, object)
end

-- Which handle a kind has, by its plural.
local TYPES = { pods = "pod", nodes = "node", deployments = "workload", statefulsets = "workload",
  daemonsets = "workload" }
local OWN_GROUPS = { [""] = true, apps = true }

--- A handle for an object. `at` has namespace, name and is_assumed. `is_plain`: an Object, whatever its kind.
function handles.of(cluster, kind, at, is_plain)
  local make = not is_plain and OWN_GROUPS[kind.group] and TYPES[kind.name] or "object"
  local path = kinds.path(kind, at.namespace, at.name)
  local handle = hidden[make](cluster.wire, handles.subject(cluster, kind, at.namespace, at.name), path)
  return handles.remember(handle, { cluster = cluster, kind = kind, namespace = at.namespace, name = at.name,
    path = path, is_assumed = at.is_assumed })
end

--- A handle for a subresource, such as "scale". Plans show it as the object itself.
function handles.part(handle, name)
  local object, state = states[handle], {}
  for key, value in pairs(object) do state[key] = value end
  state.path, state.whole_path = object.path .. "/" .. name, object.path
  local subject = handles.subject(object.cluster, object.kind, object.namespace, object.name)
  return handles.identify(handles.remember(hidden.object(object.cluster.wire, subject, state.path), state), object.uid)
end

--- "deployment web in shop", for messages.
function handles.name_of(object)
  return object.kind.kind:lower() .. " " .. object.name .. (object.namespace and " in " .. object.namespace or "")
end

return handles
