#!/usr/bin/env bash
# A run is killed before it creates its Job. A resume cannot distinguish that from a Job that has ended and was removed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export KUBECONFIG=$LAB_K8S_KUBECONFIG OPSHOST_STATE=$PWD/state
kubectl() { "$LAB_K8S_KUBECTL" --cache-dir "$TMPDIR/kubectl" --namespace "vanished-$$" "$@"; }
kubectl create namespace "vanished-$$" >/dev/null
trap 'kubectl delete namespace "vanished-$$" --wait=false >/dev/null' EXIT

cat >p.lua <<END
return require("ops.procedure").define { summary = "Create a Job", uses = { k8s = "change", ["local"] = "change" }, run = function(ctx)
  -- A run without any change would simply begin again.
  ctx:step("note", function() require("local").write_file("note", "") end)
  ctx:step("job", function()
    require("k8s").connect { context = "admin", namespace = "vanished-$$" }:create {
      apiVersion = "batch/v1", kind = "Job", metadata = { generateName = "move-" },
      spec = { template = { spec = { restartPolicy = "Never", containers = { { name = "a", image = "a:1" } } } } } }
  end)
end }
END
for answer in skip retry; do
  for point in $(seq 40); do
    rm -rf state
    OPSHOST_KILL_AT=$point run run p.lua 2>/dev/null
    ! grep -rqs '"k":"fact".*the new job' state || break
  done
  run resume last
  exits 3 "the resume asks"
  run resume last --answer "$(grep -oE "job .vanished.@[0-9]+=$answer" "$TMPDIR/stderr" | head -n 1)"
  exits 0 "the printed answer $answer"
  same "the Jobs" "$([[ $answer == skip ]] && echo 0 || echo 1)" "$(kubectl get jobs -o name | wc -l)"
done
finish
