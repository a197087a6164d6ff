-- The examples in the reference of `k8s`.
local data = require "data"
local machine = require "local"
local support = require "bindings.k8s.lab.support"
local run_examples = require "bindings.examples"
local t = require "testing"

t.test("the examples run", function()
  support.in_namespace(function(cluster)
    local db = support.workload("StatefulSet", "db", { replicas = 1, image = os.getenv "LAB_K8S_IMAGE" })
    db.spec.template.spec.containers[1].command = { "sh", "-c", "echo ready; sleep 1000" }
    db.spec.template.spec.terminationGracePeriodSeconds = 1
    local tool = { restartPolicy = "Never", containers = { { name = "tool", image = "tool:1" } } }
    cluster:apply {
      db,
      { apiVersion = "batch/v1", kind = "Job", metadata = { name = "migrate" }, spec = { template = { spec = tool } } },
      { apiVersion = "v1", kind = "Pod", metadata = { name = "debug" }, spec = tool },
    }
    cluster:create { apiVersion = "v1", kind = "Node", metadata = { name = "n9", labels = { pool = "retired" } },
      spec = { unschedulable = true }, status = { conditions = { { type = "Ready", status = "False" } } } }
    machine.write_file("shop.yaml", data.to_yaml(support.workload("Deployment", "web")))
    run_examples("k8s", {
      connect = { k8s = function() return cluster end },
      replace = { ['"n1"'] = '"node3"', ["contexts()"] = ("contexts { kubeconfig = %q }"):format(support.kubeconfig) },
      after = { ["Cluster:apply"] = "web created", ["Cluster:object"] = "8", ["Pod:read_file"] = "maintenance\n" },
    })
  end)
end)
