-- Completes the names of containers, files, ZooKeeper's nodes and Kubernetes objects. Each function returns the names,
-- and the part of the text that they continue.
local native = ...

local place = native.internal("place")
local requests = native.internal("prompt/live/requests")
local text = native.internal("front/text")

local names = {}

---@param item any
---@return string?
local function name_of(item)
  if type(item) ~= "table" then return type(item) == "string" and item or nil end
  local name = rawget(item, "name")
  return type(name) == "string" and name .. (rawget(item, "type") == "directory" and "/" or "") or nil
end

--- The elements of a list: engine:containers() for engine:container("...").
---@param server live.Server
---@param method string
---@param ... string
---@return string[]
function names.list(server, method, ...)
  local arguments = { ... }
  return requests.names(text.join(" ", server.key, method, ...), function()
    return text.map(place.call(server.connect(), method, unpack(arguments)), name_of)
  end)
end

---@param server live.Server
---@param method string
---@param typed string
---@return string[], string
function names.folder(server, method, typed)
  local folder, rest = typed:match("^(.*/)([^/]*)$")
  return names.list(server, method, not folder and "." or folder == "/" and folder or folder:sub(1, -2)), rest or typed
end

---@param cluster live.Server
---@param kind string
---@param namespace string?
---@return string[]
function names.objects(cluster, kind, namespace)
  return requests.names(text.join(" ", cluster.key, kind, namespace), function()
    local handle = cluster.connect()
    return native.internal("k8s/objects").names(handle, kind, namespace)
  end)
end

--- For "KIND/NAME".
---@param cluster live.Server
---@param kinds string[]  with their slashes
---@param typed string
---@param namespace string?
---@return string[], string
function names.of_kind(cluster, kinds, typed, namespace)
  local kind, rest = typed:match("^([^/]+)/(.*)$")
  return kind and names.objects(cluster, kind, namespace) or kinds, rest or typed
end

--- For an argument or an option of a method of k8s.Cluster.
---@param cluster live.Server
---@param method string
---@param argument string
---@param typed string
---@param line string
---@return string[], string
function names.in_cluster(cluster, method, argument, typed, line)
  if argument == "namespace" then return names.objects(cluster, "namespaces"), typed end
  if argument == "kind" then return names.list(cluster, "kinds"), typed end
  if argument ~= "name" then return {}, typed end
  if method == "workload" then return names.of_kind(cluster, { "deployment/", "statefulset/", "daemonset/" }, typed) end
  local kind = method == "object" and line:match("^.*object%s*%(%s*[\"']([%w.-]+)") or method
  -- The option `namespace` is typed only after the name.
  return names.objects(cluster, kind, "*"), typed
end

return names
