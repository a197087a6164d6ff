#!/usr/bin/env bash
# A check of ctx:wait that runs a program in a pod continues while the pod starts.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/kubernetes/cluster.sh"

cat >p.lua <<LUA
return require("ops.procedure").define { summary = "x", uses = { k8s = "change" }, run = function(ctx)
  local cluster = require("k8s").connect { context = "admin", namespace = "$ns" }
  ctx:step("start", function()
    cluster:wait_exists("serviceaccount", "default")
    cluster:create { apiVersion = "v1", kind = "Pod", metadata = { name = "web" }, spec = {
      terminationGracePeriodSeconds = 1, initContainers = { { name = "init", image = "$old", command = { "sleep", "2" } } },
      containers = { { name = "web", image = "$old", command = { "sleep", "1000" } } } } }
  end)
  ctx:wait("it answers", function() return cluster:pod("web"):read({ "true" }).exit_code == 0 end)
  ctx:wait("a missing program", function() return cluster:pod("web"):read({ "no-such-program" }).exit_code == 0 end)
end }
LUA
long run p.lua
exits 2 "only a missing program fails a wait at once"
mentions "Step: a missing program"
mentions "[k8s.cannot_start]"
finish
