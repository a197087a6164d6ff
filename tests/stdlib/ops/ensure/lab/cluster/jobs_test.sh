#!/usr/bin/env bash
# ensure.manifests with Jobs, with Helm's hooks, and with the fields of `kubectl apply`.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/cluster/cluster.sh"

# job NAME IMAGE [HOOK]
job() {
  echo "{apiVersion: batch/v1, kind: Job, metadata: {name: $1, annotations: {${3:+helm.sh/hook: \"$3\"}}},
    spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never, containers: [{name: c, image: $2}]}}}}"
  echo ---
}

job migrate crash >m.yaml
steps "$(manifests m.yaml "patience = '30s'")"
run plan --page p.lua
holds "the plan says what remains" grep -qF "does not undo its work" <(tr -s ' \n' ' ' <"$TMPDIR/stdout")
run run p.lua
exits 2 "a Job that fails"
mentions "[k8s.job_failed]"
{ job migrate crash && job next web:1; } >m.yaml
afresh
run run p.lua
exits 2 "a Job that has failed before"
mentions "[k8s.job_failed]"
same "the Jobs" job.batch/migrate "$(kubectl get jobs -o name)"

kubectl delete job migrate >/dev/null
{ job slow bad pre-install,pre-delete && job wipe web:1 pre-delete && job smoke web:1 test; } >m.yaml
steps "$(manifests m.yaml "timeout = '1s'")"
afresh
run run --verbose p.lua
exits 2 "a Job that does not end, and hooks"
mentions "it is still running after 1s; a resume waits again"
mentions "left out, because they are not part of an installation: job/wipe (pre-delete), job/smoke (test)"
same "the Jobs" job.batch/slow "$(kubectl get jobs -o name)"

job brief web:1 | sed 's/backoffLimit: 0/ttlSecondsAfterFinished: 0/' >m.yaml
run run p.lua
exits 5 "a Job whose result would be deleted at once"
mentions "with ttlSecondsAfterFinished 0 it is deleted before its result can be read"
same "the Jobs" job.batch/slow "$(kubectl get jobs -o name)"

echo "{apiVersion: v1, kind: ConfigMap, metadata: {name: probe, annotations: {helm.sh/hook: test}}}" >m.yaml
steps "$(manifests m.yaml "wait = true")"
run run p.lua
exits 0 "a manifest that is only a hook"
holds "it is applied" kubectl get configmap probe -o name

settings() { echo "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {workers: '$1'}}"; }
settings 2 | kubectl apply -f - >/dev/null
settings 8 >m.yaml
steps "$(manifests m.yaml "take_over = { 'kubectl' }")"
run run p.lua
exits 0 "take_over of kubectl's fields"
same "the value" 8 "$(kubectl get configmap settings -o 'jsonpath={.data.workers}')"

kubectl delete configmap settings >/dev/null
settings "8', debug: 'on" | kubectl apply -f - >/dev/null
run run p.lua
exits 5 "a field that only kubectl's manifest had"
mentions "it would keep fields that \`kubectl apply\` set and this manifest lacks: .data.debug"
kubectl apply -f m.yaml >/dev/null
run run p.lua
exits 0 "after the advised command"
same "the data" '{"workers":"8"}' "$(kubectl get configmap settings -o 'jsonpath={.data}')"
finish
