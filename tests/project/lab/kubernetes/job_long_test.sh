#!/usr/bin/env bash
# everyday.job: failures, second attempts, kills, and a Job that its time to live deletes.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/kubernetes/cluster.sh"

cat >p.lua <<LUA
return require("ops.procedure").define { summary = "x", uses = { k8s = "destroy", ["local"] = "observe" },
  run = function(ctx)
    require("everyday.job").run(ctx, require("k8s").connect { context = "admin", namespace = "$ns" },
      { manifest = require("local").read_file "job.yaml", patience = "2s" })
  end }
LUA
# job IMAGE SCRIPT [FIELD]
job() {
  echo "{apiVersion: batch/v1, kind: Job, metadata: {name: migrate}, spec: {backoffLimit: 0, ${3:+$3,} template: {spec: {
    restartPolicy: Never, containers: [{name: c, image: '$1', command: [sh, -c, '$2']}]}}}}" >job.yaml
}
field() { kubectl get job migrate --ignore-not-found -o "jsonpath={$1}"; }
is_running() { [[ -n $(kubectl get pods --field-selector status.phase=Running -o name) ]]; }
finish_job() { kubectl exec job/migrate -- touch /tmp/end; }
waits='until test -e /tmp/end; do sleep 0.2; done; sleep 1'

job "$old" 'echo the table is locked; exit 3'
long run p.lua
exits 2 "a Job that fails"
mentions "the table is locked"
first=$(field .metadata.uid)
long resume last
exits 2 "a resume with the same manifest"
holds "has recreated the Job" test "$(field .metadata.uid)" != "$first"
job shop:bad true
long resume last
exits 2 "an image that cannot be pulled"
mentions "ImagePullBackOff"
same "the Job is suspended, and cannot start later" true "$(field .spec.suspend)"
job "$old" true
long resume last
exits 0 "a corrected manifest"
first=$(field .metadata.uid)
run run p.lua
exits 0 "a second run"
same "the Job" "$first" "$(field .metadata.uid)"

job "$new" "$waits"
run plan --page --save plan.json p.lua
exits 10 "a new image is a new run"
shows "the work of the Job migrate"
killed is_running run --as-planned plan.json
first=$(field .metadata.uid)
finish_job
long resume last
exits 0 "a resume waits for the Job"
same "the Job" "$first 1" "$(field .metadata.uid) $(field .status.succeeded)"

job "$new" "$waits" "ttlSecondsAfterFinished: 0"
killed is_running run p.lua
finish_job
kubectl wait --for delete job/migrate --timeout 60s >/dev/null
long resume --yes last
holds "a resume does not guess what a deleted Job has done" test "$status" != 0
mentions "Has it completed, or should it run again?"
long resume last --answer "job migrate/attempt 1=completed"
exits 0 "the operator knows"
same "the Job" "" "$(field .metadata.uid)"
finish
