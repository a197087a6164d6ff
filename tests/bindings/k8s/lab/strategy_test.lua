-- `apply` changes the update strategy, although the server has filled in `rollingUpdate`.
-- opshost: any version
local data = require "data"
local ops = require "ops"
local support = require "bindings.k8s.lab.support"
local t = require "testing"
local test = t.test

local function deployment(name, strategy, image)
  return support.workload("Deployment", name, { replicas = 0, image = image, spec = { strategy = strategy } })
end

local function strategy_of(namespace, name) return support.stored(namespace, "deployment", name).spec.strategy end

local REVISION = "deployment.kubernetes.io/revision"
local CUSTOM = { type = "RollingUpdate", rollingUpdate = { maxSurge = 3 } }

test("to Recreate, whoever wrote the Deployment before, and as the diff says", function()
  support.in_namespace(function(cluster, namespace)
    local function by_kubectl(...)
      local arguments = { "-f", "-", ... }
      return function(manifest) support.kubectl(namespace, arguments, { stdin = data.to_json(manifest) }) end
    end
    local function by_apply(manifest) cluster:apply(manifest) end
    for name, case in pairs {
      defaults = { by_apply },
      custom = { by_apply, before = CUSTOM },
      null = { by_apply, null = ops.null },
      created = { function(manifest) cluster:create(manifest) end },
      client = { by_kubectl "apply", options = { take_over = { "kubectl-client-side-apply" } } },
      server = { by_kubectl("apply", "--server-side"), before = CUSTOM, options = { force = true } },
    } do
      case[1](deployment(name, case.before))
      -- Its controller adds an annotation, which would move the lines of the diff.
      ops.wait_until(function()
        return (cluster:object("deployment", name):inspect().metadata.annotations or {})[REVISION] ~= nil
      end, { every = "20ms" })
      local wanted = deployment(name, { type = "Recreate", rollingUpdate = case.null }, "web:2")
      if case.options then t.raises("k8s.conflict", nil, function() cluster:apply(wanted) end) end
      local diff = cluster:diff(wanted, case.options)[1].diff
      t.equal({ name, strategy_of(namespace, name).type }, { name, "RollingUpdate" })
      t.equal({ name, cluster:apply(wanted, case.options)[1].diff }, { name, diff })
      t.equal({ name, strategy_of(namespace, name) }, { name, { type = "Recreate" } })
      t.equal({ name, cluster:apply(wanted)[1].action }, { name, "unchanged" })
    end
  end)
end)

test("a manifest with another mistake changes nothing, not even owners", function()
  support.in_namespace(function(cluster)
    cluster:apply(deployment("web"))
    local wrong = deployment("web", { type = "Recreate" })
    wrong.spec.replicas = -1
    t.raises("k8s.invalid", nil, function() cluster:apply(wrong) end)
    t.equal(cluster:apply(deployment("web"))[1].action, "unchanged")
  end)
end)

test("to OnDelete", function()
  support.in_namespace(function(cluster, namespace)
    for _, kind in ipairs { "StatefulSet", "DaemonSet" } do
      cluster:apply(support.workload(kind, "a"))
      cluster:apply(support.workload(kind, "a", { spec = { updateStrategy = { type = "OnDelete" } } }))
      t.equal(support.stored(namespace, kind, "a").spec.updateStrategy, { type = "OnDelete" })
    end
  end)
end)

test("undo_apply restores the strategy, in both directions", function()
  support.in_namespace(function(cluster, namespace)
    for name, case in pairs {
      defaults = { nil, { type = "Recreate" } },
      custom = { CUSTOM, { type = "Recreate" } },
      back = { { type = "Recreate" }, { type = "RollingUpdate" } },
      partial = { { type = "Recreate" }, CUSTOM },
    } do
      cluster:apply(deployment(name, case[1]))
      local before = strategy_of(namespace, name)
      local result = support.script(namespace, ([[local manifest = %q
        return require("ops.procedure").define { summary = "undo", uses = { k8s = "destroy" },
          on_failure = "rollback", run = function(ctx)
            ctx:step("apply", { run = function() print(cluster:apply(manifest)[1].action) end,
              undo = function() cluster:undo_apply(manifest) end })
            ctx:fail "it does not work"
          end }]]):format(data.to_json(deployment(name, case[2]))))
      t.truthy((result.stdout .. result.stderr):find("configured", 1, true), result.stderr)
      t.truthy(not result.stderr:find("[k8s.", 1, true), result.stderr)
      t.equal({ name, strategy_of(namespace, name) }, { name, before })
    end
  end)
end)
