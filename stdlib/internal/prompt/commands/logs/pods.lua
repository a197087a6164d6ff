-- The logs of the pods that :logs names: [NAMESPACE/]pod/NAME, a workload in the same form, or a selector of labels.
local native = ...

local readers = native.internal("prompt/commands/logs/readers")
local text = native.internal("front/text")

local pods = {}

local MOST_PODS = 50
local KINDS = { pod = "pod", pods = "pod", po = "pod", deployment = "deployment", deploy = "deployment",
  statefulset = "statefulset", sts = "statefulset", daemonset = "daemonset", ds = "daemonset", job = "job" }
pods.KINDS = KINDS

---@param name string
---@return string? kind  nil: it is no name of Kubernetes; "selector"
---@return string? name
---@return string? namespace
local function parse(name)
  if name:find("^/") then return nil end
  if name:find("=") then return "selector", name end
  local namespace, kind, own = name:match("^([^/]+)/([^/]+)/([^/]+)$")
  if not namespace then kind, own = name:match("^(.-)/(.+)") end
  return KINDS[kind], own, namespace
end

--- Whether a command is about pods. The name of a container in a Swarm has a slash too.
---@param query prompt.LogQuery
---@return boolean
function pods.are_named(query)
  local options = query.options
  return not options["-c"] and (options["--namespace"] or options["--container"] or parse(query.names[1])) ~= nil
end

---@param cluster k8s.Cluster
---@param name string  a bare name is that of a pod
---@param query prompt.LogQuery
---@return k8s.PodStatus[]
local function find(cluster, name, query)
  local kind, own, namespace = parse(name)
  if not kind and name:find("/") then
    text.fail("usage.command", "%s names no pods. Write [NAMESPACE/]KIND/NAME with the kind pod, deployment,"
      .. " statefulset, daemonset or job, or a selector such as app=web", name)
  end
  local place = { namespace = namespace or query.options["--namespace"] }
  if not kind or kind == "pod" then return { cluster:pod(kind and own or name, place):status() } end
  if kind ~= "selector" and kind ~= "job" then return cluster:workload(kind .. "/" .. own, place):pods() end
  place.labels = kind == "job" and "job-name=" .. own or own
  return cluster:pods(place)
end

--- The containers of a pod that have a log. One that has restarted also has the log of its previous run.
---@param pod k8s.Pod
---@param label string
---@param query prompt.LogQuery
---@return prompt.LogSource[]
local function sources_of(pod, label, query)
  local status, chosen, names, sources = pod:inspect().status or {}, {}, {}, {}
  local wanted = query.options["--container"]
  for _, field in ipairs { "initContainerStatuses", "containerStatuses" } do
    for _, container in ipairs(status[field] or {}) do
      local is_done = field == "initContainerStatuses" and ((container.state or {}).terminated or {}).exitCode == 0
      names[#names + 1] = container.name
      chosen[#chosen + 1] = (container.name == wanted or not wanted and not is_done) and container or nil
    end
  end
  for _, container in ipairs(chosen) do
    local state, name = container.state or {}, chosen[2] and label .. "/" .. container.name or label
    local has_run = state.running or state.terminated
    for _, previous in ipairs { true, false } do
      -- An ended container that waits for its restart is its own previous one.
      if previous and (container.lastState or {}).terminated and not state.terminated or not previous and has_run then
        sources[#sources + 1] = { name = name .. (previous and " (previous)" or ""), has_ended = previous,
          read = function()
            return readers.stream(function(options)
              options.container, options.previous = container.name, previous
              return pod:logs(options)
            end, query)
          end }
      end
    end
  end
  local problem = wanted and names[1] and not chosen[1]
    and ("it has no container %s, only: %s"):format(wanted, table.concat(names, ", ")) or "no container has started yet"
  return sources[1] and sources
    or { { name = label, read = function() error(native.new_error("k8s.invalid", problem), 0) end } }
end

---@param context string  a context of the kubeconfig, or a host of the inventory with k8s_context
---@param query prompt.LogQuery
---@return prompt.LogSource[]
---@return string? remark
function pods.sources(context, query)
  local cluster, found, sources, is_known = native.globals.require("k8s").connect(context), {}, {}, {}
  for _, name in ipairs(query.names) do
    local matching = find(cluster, name, query)
    if not matching[1] then
      text.fail("usage.command", "%s has no pods in %s; name another namespace with --namespace", name, context)
    end
    for _, pod in ipairs(matching) do
      local key = pod.namespace .. "/" .. pod.name
      found[#found + 1], is_known[key] = not is_known[key] and pod or nil, true
    end
  end
  for index = 1, math.min(#found, MOST_PODS) do
    local name, place = found[index].name, { namespace = found[index].namespace }
    local ok, own = native.pcall(function()
      return sources_of(cluster:pod(name, place), name, query)
    end)
    if not ok and native.is_stop(own) then error(own, 0) end
    text.append(sources, ok and own or { { name = name, read = function() error(own, 0) end } })
  end
  return sources, found[MOST_PODS + 1] and ("only the first %d of %d pods"):format(MOST_PODS, #found)
end

return pods
