-- The errors of `k8s`, and the records that several of its files use.
local native = ...

local module = native.internal("declare").module("k8s", "Kubernetes: objects, rollouts, pods and nodes", {
  doc = [[
Talks to the API server of a cluster, from version 1.20 on. `connect` takes a context of the kubeconfig, which is
read as kubectl reads it: `KUBECONFIG`, certificates, tokens, credential plugins, and a pod's service account.

Kinds have the names that kubectl takes: "deployment", "deploy", "widgets.example.com". Documents keep the spelling
of the server; values of Secrets are already decoded from Base64, and are `ops.secret`, so they are redacted.

After `kubectl delete pod --force` the containers of a pod run for a few more seconds. A node finds the container for
`Pod:run` by the pod's name, so a program for a new pod of that name may then start in the old container. `delete` and
`evict` never force; `drain` does only with `dead_node = "force"`.

Intended differences from kubectl:

- `apply` is server-side, and a manifest may be partial: omitting a field that `apply` has set removes it.
- A field that only `kubectl apply`, `create` or `set` has written stays; for `kubectl apply` a warning names it.
- A key that is left out of `stringData` is removed from the Secret.
- `apply` of a value that another tool owns is refused without `take_over` or `force`.
- Values of YAML are read as by kubectl (`no` is false, `0644` is 420), but keys stay as written: `on` is not "true".
- Such a value stays a string in metadata, variables, arguments, ConfigMaps and Secrets, where kubectl refuses it.
- Servers before 1.25 drop a misspelled field of `create`, `set`, `patch` and `edit` without an error.
- `drain` refuses before it cordons, also for a dead node, and always leaves the pods of DaemonSets.
- A StatefulSet is rolled out only after its `minReadySeconds`.
- `Pod:logs`, `run` and `read` need `container` for a pod with several containers and no default.
- `Pod:run`, `read` and `forward` use WebSocket: they need `get` and `create` on `pods/exec` or `pods/portforward`.
- The id-token of the auth-provider `oidc` is used until it expires, but not refreshed.
- A credential plugin gets no terminal. Its stderr is shown, and output there raises its timeout from 1m to 15m.
- A kubeconfig that is world-writable, or that another file of `KUBECONFIG` contradicts, is refused.]],
  example = [[
local k8s = require "k8s"
local cluster = k8s.connect { server = "https://127.0.0.1:1" }
if cluster:alive() then
  for _, pod in ipairs(cluster:pods { namespace = "shop" }) do print(pod.name, pod.phase, pod.problem) end
end]],
})

module.record("RefusalCause", "One cause of an API error", {
  { "reason", "string", "a machine-readable reason", required = true },
  { "message", "string", "the server's message", required = true },
  { "field", "string", "the field of the object", required = true },
})
module.record("OwnedField", "A field that belongs to another field manager", {
  { "field", "string", "\".spec.replicas\"", required = true },
  { "manager", "string", "its field manager: \"kubectl\"", required = true },
  { "operation", '"Apply"|"Update"', "how the owner set it", required = true },
})
module.record("Refusal", "The server's error response", {
  { "status", "integer", "the status code; 0: no request was sent", required = true },
  { "reason", "string", "a machine-readable reason: \"NotFound\"; empty if the response has none", required = true },
  { "message", "string", "the server's message", required = true },
  { "causes", "RefusalCause[]", "the individual causes", required = true },
  { "request", "string", "the request: \"GET /api/v1/nodes/n1\"", required = true },
  { "fields", "OwnedField[]", "for a conflict: the fields that belong to other field managers" },
})

for _, entry in ipairs {
  { "config", "the kubeconfig cannot be used", "edit the kubeconfig file or entry that the message names" },
  { "no_context", "no cluster was chosen, or the kubeconfig has no such context",
    "name a context of k8s.contexts(): k8s.connect { context = \"...\" }" },
  { "other_cluster", "a context or server points to a different cluster than expected",
    "select the right context; if the cluster was recreated, give its new `uid`, or follow the message" },
  { "credentials", "the credentials cannot be obtained",
    "fix the cause in the message; for example, log in again with the credential plugin" },
  { "no_kind", "the cluster has no such kind of object",
    "check the spelling, or use the version that the message names; cluster:kinds() lists all" },
  { "too_many", "the list exceeds the limit on the number of objects", "use `walk`, or choose fewer with `labels`" },
  { "unreachable", "no connection to the API server", "check that it runs, its address, and the proxy in between" },
  { "connection_lost", "the connection was lost before the answer was complete",
    "retry a read; for a change check err.maybe_applied first" },
  { "permission", "the operating system does not allow the connection", "run opshost as a user with that permission" },
  { "tls_file", "a certificate or key cannot be used", "replace the certificate or key that the message names" },
  { "protocol", "the response is not from a Kubernetes API server", "check which program listens there" },
  { "local_port", "the local port is not available", "use another one, or leave out local_port to get a free one" },
  { "too_large", "the answer is too large to be held in memory", "request less data, for example with `labels`" },
  { "timeout", "no answer within `timeout`",
    "set a longer `timeout` on the call (or on the step, for a command without its own), or check why the server or "
    .. "the program is slow" },
} do
  module.error("k8s." .. entry[1], entry[2], entry[3])
end
-- A record of C++ that other bindings have too.
module.record("TlsRefusal", "Why a TLS connection failed", {
  { "problem", "string", "\"expired\", \"not_yet_valid\", \"name_mismatch\", \"unknown_ca\", \"revoked\", \"invalid\", "
    .. "\"client_wanted\", \"client_refused\", \"no_tls\" or \"protocol\"", required = true },
})
module.error("k8s.tls", "the TLS connection failed",
  "renew or replace the certificate that the message names; err.detail.problem has the kind of problem", "TlsRefusal")

--- Codes whose errors have a Refusal.
module.refusals = {}
for _, entry in ipairs {
  { "unauthorized", "the server does not accept the credentials",
    "log in again, or update the credentials of the context's user" },
  -- RBAC and admission checks answer with the same status and reason.
  { "forbidden", "the user's roles or a rule of the cluster, such as a quota, do not allow this",
    "if the server's message says that the user lacks a permission, use another user or grant that role; otherwise "
    .. "change the request, or the rule that the message names" },
  { "not_found", "the object does not exist", "check the spelling" },
  { "exists", "an object of that name exists already", "use `apply` to change it, or another name" },
  { "conflict", "the object was changed by another client, or a field belongs to another field manager",
    "read the object again, and repeat the change if it still applies" },
  { "invalid", "the server refuses the object or the request",
    "change the field that the message names to a valid value" },
  { "budget", "a disruption budget does not allow the eviction now", "see cluster:budgets()" },
  { "expired", "the resource version of a list or watch has expired", "restart the list or watch" },
  { "busy", "the server is overloaded", "try again later" },
  { "server", "the server failed while it handled the request",
    "see its log; for a change check err.maybe_applied before you repeat it" },
} do
  module.error("k8s." .. entry[1], entry[2], entry[3], "Refusal")
  module.refusals[entry[1]] = true
end

module.record("ListOptions", "Options for listing objects", {
  { "namespace", "string", "default: the connection's, else \"default\"" },
  { "all_namespaces", "boolean", "true: those of all namespaces", default = false },
  { "labels", "any", "\"app=web,tier!=db\", a table { app = \"web\" }, or the `spec.selector` of a workload. An "
    .. "empty selector is refused" },
  { "fields", "string", "field selector: \"status.phase=Running\"; the server supports only a few fields" },
  { "timeout", "duration", "timeout of one request; default: the connection's" },
})
module.record("ObjectOptions", "The namespace of an object", {
  { "namespace", "string", "default: the connection's, else \"default\"" },
})

-- What every request may raise.
module.reaches = { "k8s.unreachable", "k8s.connection_lost", "k8s.timeout", "k8s.tls", "k8s.tls_file", "k8s.permission",
  "k8s.unauthorized", "k8s.forbidden", "k8s.credentials", "k8s.busy", "k8s.server", "k8s.protocol", "k8s.too_large" }

--- The same with further codes.
function module.raises(...)
  local codes = { ... }
  for _, code in ipairs(module.reaches) do codes[#codes + 1] = code end
  return codes
end

return module
