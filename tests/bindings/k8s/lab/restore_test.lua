-- Objects that are restored from the output of `kubectl get`.
-- opshost: any version
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

--- Saves an object as YAML, and deletes it.
local function save_and_delete(namespace, kind, name)
  local text = support.kubectl(namespace, { "get", kind, name, "-o", "yaml" }).stdout
  support.kubectl(namespace, { "delete", kind, name })
  return text
end

test("a Service gets its address and node port back", function()
  support.in_namespace(function(cluster, namespace)
    cluster:create { apiVersion = "v1", kind = "Service", metadata = { name = "dns" },
      spec = { type = "NodePort", ports = { { port = 53 } } } }
    local before = support.stored(namespace, "service", "dns").spec
    cluster:apply(save_and_delete(namespace, "service", "dns"))
    t.equal(support.stored(namespace, "service", "dns").spec, before)
  end)
end)

test("a Job is restored without the selector of its old uid, but does not run again if it had finished", function()
  support.in_namespace(function(cluster, namespace)
    local waiting = support.job("waiting", "tool:1")
    waiting.spec.parallelism, waiting.spec.completions = 0, 1
    cluster:create(waiting)
    local saved = save_and_delete(namespace, "job", "waiting")
    t.equal({ cluster:apply(saved)[1].action, cluster:apply(saved)[1].action }, { "created", "unchanged" })
    local job = cluster:create(save_and_delete(namespace, "job", "waiting"))
    job:set { spec = { parallelism = 1 } }
    job:wait_completed()
    local finished = save_and_delete(namespace, "job", "waiting")
    t.raises("usage.argument", "the manifest has the saved Job waiting, which had finished and would run again; leave "
      .. "it out, or remove its `status` to run it", function() cluster:apply(finished) end)
    t.raises("usage.argument", nil, function() cluster:create(finished) end)
    t.equal(support.stored(namespace, "job", "waiting"), nil)
  end)
end)

test("a restore is refused if the garbage collector would delete the object, except in a dump", function()
  support.in_namespace(function(cluster, namespace)
    local owner = cluster:create(support.config_map("owner", { a = "1" }))
    local owned = support.config_map("owned", { a = "1" })
    local uid = owner:inspect().metadata.uid
    owned.metadata.ownerReferences = { { apiVersion = "v1", kind = "ConfigMap", name = "owner", uid = uid } }
    cluster:create(owned)
    local saved = save_and_delete(namespace, "configmap", "owned")
    t.equal(cluster:apply(saved)[1].action, "created")
    support.kubectl(namespace, { "delete", "configmap", "owned", "owner" })
    t.raises("usage.argument", ("the garbage collector deletes the restored configmap owned in %s at once: its owner "
      .. "configmap owner (uid %s) is gone. To keep it, remove metadata.ownerReferences from the manifest")
      :format(namespace, uid), function() cluster:apply(saved) end)
    t.raises("usage.argument", nil, function() cluster:create(saved) end)
    owned.metadata.uid, owned.metadata.ownerReferences[1].controller = uid, true
    t.equal(cluster:apply({ owned, support.config_map("other", { a = "1" }) })[2].action, "created")
  end)
end)
