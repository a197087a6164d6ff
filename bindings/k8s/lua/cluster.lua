-- What scripts ask of a cluster.
local native = ...

local budgets = native.internal("k8s/pods/budgets")
local events = native.internal("k8s/events")
local handles = native.internal("k8s/handles")
local identity = native.internal("k8s/connection/identity")
local kinds = native.internal("k8s/kinds")
local list_views = native.internal("list_views")
local module = native.internal("k8s/records")
local node_status = native.internal("k8s/node_status")
local objects = native.internal("k8s/objects")
local permissions = native.internal("k8s/connection/permissions")
local pod_status = native.internal("k8s/pods/pod_status")
local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")
local workload_status = native.internal("k8s/workloads/workload_status")

local raises = module.raises

table.insert(list_views.all, function(records) return native.internal("k8s/list_view")(records) end)

--- Declares a method; `run` gets the state of the connection.
local function method(spec)
  local run = spec.run
  spec.waits, spec.timeout = true, spec.timeout or "60s"
  function spec.run(self, ...) return run(handles.state_of(self), ...) end
  module.method("Cluster", spec)
end

-- The server ----------------------------------------------------------------------------------------------------------

method { "alive",
  params = {},
  returns = "boolean",
  returns_doc = "false if nothing answers; a refusal is an error",
  raises = { "k8s.tls", "k8s.unauthorized", "k8s.forbidden", "k8s.credentials" },
  doc = "Check whether the API server answers",
  run = function(cluster)
    local answer = waiting.try(function() return requests.read(cluster, "/version") end,
      { "k8s.unreachable", "k8s.connection_lost", "k8s.timeout" })
    return answer ~= nil
  end,
}

module.record("Version", "The version of a cluster", {
  { "version", "string", "\"v1.20.2\"", required = true },
  { "minor", "integer", "the minor version: 20", required = true },
  { "server", "string", "the address of the API server", required = true },
  { "context", "string", "the context or server that the connection was made with", required = true },
  { "uid", "string", "the id of the cluster, independent of the context's name; nil: the user may not read it" },
})
method { "version",
  params = {},
  returns = "Version",
  raises = raises(),
  doc = "Read the server's version, and which cluster it is",
  run = function(cluster)
    local answer = requests.read(cluster, "/version")
    return { version = answer.gitVersion, minor = tonumber(answer.minor:match("^%d+")), server = cluster.server,
      context = cluster.name, uid = identity.of(cluster).uid }
  end,
}

module.record("ToolOptions", "What a program such as helm or kubectl needs to reach the cluster of a connection", {
  { "context", "string", "the context", required = true },
  { "kubeconfig", "string", "the file; nil: KUBECONFIG, else ~/.kube/config" },
  { "namespace", "string", "the namespace of the connection; nil: it has none" },
})
method { "tool_options",
  params = {},
  returns = "ToolOptions",
  raises = raises("k8s.config", "k8s.no_context", "k8s.other_cluster"),
  doc = "Get the context for a program that changes the cluster, after the same checks as before a change. Raises for"
    .. " a connection that its context alone does not describe",
  run = function(cluster)
    if cluster.unshared then
      requests.fail(cluster, "config", ("the connection has `%s`, which a program such as helm would not use. Describe"
        .. " the access in a kubeconfig, and connect with its context"):format(cluster.unshared))
    end
    if cluster.wanted_uid then requests.make_sure(cluster) end
    native.internal("k8s/changes/change").admit { cluster = cluster }
    return { context = cluster.name, kubeconfig = cluster.kubeconfig, namespace = cluster.namespace }
  end,
}

module.record("Permission", "The result of a permission check", {
  { "allowed", "boolean", "true: the user may do it", required = true },
  { "reason", "string", "the server's reason, if it gives one" },
})
module.record("CanOptions", "The scope of a permission check", {
  { "namespace", "string", "default: the connection's, else \"default\"" },
  { "name", "string", "only this object" },
})
method { "can",
  params = {
    { "verb", "string", "\"get\", \"list\", \"watch\", \"create\", \"patch\", \"update\", \"delete\"" },
    { "kind", "string", "\"deployment\", \"pods/exec\"" },
    { "options", "CanOptions?", "namespace and name" },
  },
  returns = "Permission",
  raises = raises("k8s.no_kind"),
  doc = "Check whether the connection's user has a permission",
  run = function(cluster, verb, name, options)
    local whole, part = name:match("^([^/]+)/(.+)$")
    local kind = kinds.named(cluster, whole or name)
    return permissions.ask(cluster, verb, kind, { part = part, name = options.name,
      namespace = (objects.namespace(cluster, kind, options)) })
  end,
}

module.record("Kind", "A kind of object", {
  { "kind", "string", "\"Deployment\"", required = true },
  { "name", "string", "its plural: \"deployments\"", required = true },
  { "group", "string", "\"apps\"; empty for the core API group", required = true },
  { "version", "string", "\"v1\"", required = true },
  { "namespaced", "boolean", "false: the kind is cluster-scoped", required = true },
  { "short_names", "string[]", "\"deploy\"", required = true },
})
method { "kinds",
  params = {},
  returns = "Kind[]",
  raises = raises(),
  doc = "List the cluster's kinds in all their versions",
  run = function(cluster)
    local list = {}
    for i, kind in ipairs(kinds.all(cluster)) do
      list[i] = { kind = kind.kind, name = kind.name, group = kind.group, version = kind.version,
        namespaced = kind.namespaced, short_names = kind.short_names }
    end
    return list
  end,
}

-- Documents -----------------------------------------------------------------------------------------------------------

local KIND = { "kind", "string", "\"deployment\", \"deploy\" or \"widgets.example.com\"" }
local LIST = { "options", "ListOptions?", "namespace and selectors" }

method { "objects",
  params = { KIND, LIST },
  returns = "any[]",
  returns_doc = "the server's documents, at most 10,000",
  raises = raises("k8s.not_found", "k8s.no_kind", "k8s.too_many", "k8s.expired"),
  doc = "List objects",
  run = function(cluster, name, options)
    objects.check_selectors(options)
    local kind = kinds.named(cluster, name)
    local list = objects.list(cluster, kind, options)
    if #list == 0 then objects.check_namespace(cluster, kind, options) end
    return list
  end,
}
method { "walk",
  params = { KIND, LIST },
  returns = "function",
  returns_doc = "an iterator of the server's documents",
  raises = raises("k8s.not_found", "k8s.no_kind", "k8s.expired"),
  doc = "Iterate over any number of objects, in constant memory",
  run = function(cluster, name, options)
    objects.check_selectors(options)
    local kind = kinds.named(cluster, name)
    local iterator, is_begun = objects.walk(cluster, kind, options), false
    local function next_document()
      local document = iterator()
      if not document and not is_begun then objects.check_namespace(cluster, kind, options) end
      is_begun = true
      return document
    end
    list_views.is_finite[next_document] = true
    return next_document
  end,
}

-- Handles -------------------------------------------------------------------------------------------------------------

local NAME = { "name", "string", "its name" }
local WHERE = { "options", "ObjectOptions?", "its namespace" }

--- A method that raises where there is no such object, and find_NAME, which gives nil. `read` returns the kind, the
--- name and the options from the arguments.
local function lookup(name, returns, params, what, read)
  method { name,
    params = params,
    returns = returns,
    raises = raises("k8s.not_found", "k8s.no_kind"),
    doc = "Get " .. what,
    run = function(cluster, ...)
      return objects.get(cluster, read(cluster, ...))
    end,
  }
  method { "find_" .. name,
    params = params,
    returns = returns .. "?",
    returns_doc = "nil if it does not exist",
    raises = raises("k8s.no_kind"),
    doc = "Find " .. what .. " that may not exist",
    run = function(cluster, ...)
      return objects.find(cluster, read(cluster, ...))
    end,
  }
end

lookup("object", "Object", { KIND, NAME, WHERE }, "an object of any kind", function(cluster, kind, name, options)
  return kinds.named(cluster, kind), name, options, true
end)

local WORKLOADS = { "deployments", "statefulsets", "daemonsets" }
local IS_WORKLOAD = { deployments = true, statefulsets = true, daemonsets = true }

lookup("workload", "Workload", { { "name", "string", "\"deployment/web\", \"statefulset/db\", \"ds/agent\"" }, WHERE },
  "a workload", function(cluster, name, options)
    local kind, object = name:match("^([^/]+)/(.+)$")
    kind = kind and kinds.named(cluster, kind)
    if not kind or not IS_WORKLOAD[kind.name] then
      error(native.new_error("usage.argument", native.describe(name) .. " is not a workload; write for example "
        .. '"deployment/web", "statefulset/db" or "daemonset/agent"'), 0)
    end
    return kind, object, options
  end)
lookup("pod", "Pod", { NAME, WHERE }, "a pod", function(cluster, name, options)
  return kinds.named(cluster, "pods"), name, options
end)
lookup("node", "Node", { NAME }, "a node", function(cluster, name)
  return kinds.named(cluster, "nodes"), name, {}
end)

-- Summaries -----------------------------------------------------------------------------------------------------------

--- One record for each object of a kind. The documents are not kept.
local function summarize(cluster, kind, options, summary, list)
  objects.check_selectors(options)
  local before, of_kind = #list, kinds.named(cluster, kind)
  objects.collect(cluster, of_kind, options, function()
    for i = #list, before + 1, -1 do list[i] = nil end
  end, function(document) list[#list + 1] = summary(document) end)
  if #list == 0 then objects.check_namespace(cluster, of_kind, options) end
  return list
end

method { "pods",
  params = { LIST },
  returns = "PodStatus[]",
  raises = raises("k8s.not_found"),
  doc = "List pods, with their problems",
  run = function(cluster, options) return summarize(cluster, "pods", options, pod_status.of, {}) end,
}
method { "nodes",
  params = { LIST },
  returns = "NodeStatus[]",
  raises = raises(),
  doc = "List the nodes of the cluster",
  run = function(cluster, options) return summarize(cluster, "nodes", options, node_status.of, {}) end,
}
method { "workloads",
  params = { LIST },
  returns = "WorkloadStatus[]",
  raises = raises("k8s.not_found"),
  doc = "List Deployments, StatefulSets and DaemonSets, with their problems",
  run = function(cluster, options)
    local list = {}
    for _, kind in ipairs(WORKLOADS) do summarize(cluster, kind, options, workload_status.of, list) end
    return list
  end,
}
method { "budgets",
  params = { LIST },
  returns = "Budget[]",
  raises = raises("k8s.not_found", "k8s.no_kind"),
  doc = "List disruption budgets, and mark those that can never allow an eviction",
  run = function(cluster, options)
    return summarize(cluster, "poddisruptionbudgets", options, budgets.of, {})
  end,
}
method { "events",
  params = { { "options", "EventOptions?", "filters by object and age" } },
  returns = "function",
  returns_doc = "an iterator of events, oldest first: time, type, reason, about, text, count; with all_namespaces "
    .. "also namespace",
  raises = raises("k8s.not_found", "k8s.no_kind"),
  doc = "Read recent events; the cluster keeps them for an hour",
  run = events.of,
}

-- Objects -------------------------------------------------------------------------------------------------------------

for _, type_name in ipairs { "Object", "Workload", "Pod", "Node" } do
  module.method(type_name, { "inspect",
    params = {},
    returns = "any",
    returns_doc = "the server's document",
    waits = true,
    timeout = "60s",
    raises = raises("k8s.not_found"),
    doc = "Read the whole document",
    run = objects.document,
  })
end

for _, entry in ipairs {
  { "Workload", "WorkloadStatus", workload_status.of },
  { "Pod", "PodStatus", pod_status.of },
  { "Node", "NodeStatus", node_status.of },
} do
  local summary = entry[3]
  module.method(entry[1], { "status",
    params = {},
    returns = entry[2],
    waits = true,
    timeout = "60s",
    raises = raises("k8s.not_found"),
    doc = "Read a summary of its status",
    run = function(self) return summary(objects.document(self)) end,
  })
end

return {}
