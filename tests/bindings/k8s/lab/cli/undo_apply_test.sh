#!/usr/bin/env bash
# A rollback takes back what `apply` did: values of others come back, new fields and objects go. What somebody has changed
# since is left alone, and named.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

procedure=$OPSHOST_SOURCE/tests/bindings/k8s/lab/cli/procedures/undo_apply.lua
export KUBECONFIG=$LAB_K8S_KUBECONFIG OPSHOST_STATE=$PWD/state
kubectl() { "$LAB_K8S_KUBECTL" --cache-dir "$TMPDIR/kubectl" "$@"; }
namespace=undo-$$
kubectl create namespace "$namespace" >/dev/null
trap 'kubectl delete --wait=false namespace "$namespace" >/dev/null' EXIT
kubectl -n "$namespace" apply -f - >/dev/null <<'END'
apiVersion: v1
kind: ConfigMap
metadata: {name: conf}
data: {a: "1", b: "2"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}, {name: side, image: "side:1"}]}
END
cat >manifest.yaml <<'END'
apiVersion: v1
kind: ConfigMap
metadata: {name: conf}
data: {a: "9", c: "3"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: fresh}
data: {a: "1"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 5
  template:
    spec: {containers: [{name: web, image: "web:2", env: [{name: LEVEL, value: info}]}]}
END
picture() {
  kubectl -n "$namespace" get deployment web -o json | jq -S .spec
  kubectl -n "$namespace" get configmap conf -o json | jq -S .data
  kubectl -n "$namespace" get configmap -o name
}
# A controller puts this ConfigMap into every new namespace.
wait_until kubectl -n "$namespace" get configmap kube-root-ca.crt >/dev/null
picture >before.txt

# The first time the owner has applied nothing, and the rollback returns the fields, so the second time is the same.
for time in first second; do
  run run "$procedure" --namespace "$namespace" --manifest "$PWD/manifest.yaml" --meanwhile "'$LAB_K8S_KUBECTL' --cache-dir '$TMPDIR/kubectl' -n $namespace get cm fresh"
  exits 2 "the $time run fails, and is rolled back"
  holds "all is as before" diff before.txt <(picture)
  holds "the report says so" grep -q 'rolled back' "$TMPDIR/stderr"
done

run run "$procedure" --namespace "$namespace" --manifest "$PWD/manifest.yaml" --meanwhile "'$LAB_K8S_KUBECTL' --cache-dir '$TMPDIR/kubectl' -n $namespace scale deployment web --replicas 7"
exits 2 "a rollback where somebody has changed the same field"
holds "says which" grep -F "deployment web in $namespace cannot be restored: another client has changed it since, in .spec.replicas (on admin) [k8s.conflict]" "$TMPDIR/stderr"
holds "and restores the other fields" [ "$(kubectl -n "$namespace" get deployment web -o 'jsonpath={.spec.replicas} {.spec.template.spec.containers[0].image}')" = "7 web:1" ]

spec() { kubectl -n "$namespace" get deployment "$1" -o json | jq -cS "${2:-.spec}"; }
others() { echo "'$LAB_K8S_KUBECTL' --cache-dir '$TMPDIR/kubectl' -n $namespace $*"; }
# created NAME SPEC: a deployment of kubectl, and a manifest with only this part of its spec.
created() {
  kubectl -n "$namespace" create deployment "$1" --image web:1 --dry-run=client -o json |
    jq '.spec.strategy = {rollingUpdate: {maxSurge: 2, maxUnavailable: 3}}' | kubectl -n "$namespace" create -f - >/dev/null
  before=$(spec "$1")
  printf '%s\n' "apiVersion: apps/v1" "kind: Deployment" "metadata: {name: $1}" "spec: $2" >manifest.yaml
}
applies() { run run "$procedure" --namespace "$namespace" --manifest "$PWD/manifest.yaml" "$@"; }
is_rolled_back() { same "the state of the run" rolled_back "$("$OPSHOST" show --json last | jq -r .state)"; }

created added '{template: {spec: {containers: [{name: web, env: [{name: A, value: b}], resources: {limits: {cpu: 1}}}]}}}'
applies
exits 2 "a first apply that only adds fields"
is_rolled_back
same "the deployment" "$before" "$(spec added)"

# As the controller of a large deployment does with its status, a client writes the object without a pause for a while.
created busy '{template: {spec: {containers: [{name: web, image: "web:2"}]}}}'
cat >writer.lua <<LUA
local machine, ops = require "local", require "ops"
local object = require("k8s").connect { context = "admin", namespace = "$namespace" }:object("deployment", "busy")
local until_time = ops.now() + 3
ops.each({ "a", "b", "c", "d" }, { parallel = 4 }, function(name)
  while ops.now() < until_time do
    object:set { metadata = { labels = { [name] = ("%.6f"):format(ops.now()) } } }
    if not machine.exists "writes" then machine.write_file("writes", "") end
  end
end)
LUA
(wait_until test -e applied && OPSHOST_STATE=$PWD/writer "$OPSHOST" run writer.lua) &
writer=$!
applies --meanwhile "touch applied; until [ -e writes ]; do sleep 0.05; done"
exits 2 "a rollback beside a busy writer"
is_rolled_back
wait "$writer"
same "the deployment" "$before" "$(spec busy)"

created surge '{strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}'
applies
exits 2 "a first apply that takes all members of a map"
# The limit of old servers in docs/reference/limits.md.
if [[ $LAB_K8S_VERSION == *1.20* ]]; then
  holds "the server has returned them to their first owner" grep -qF "another client also manages" "$TMPDIR/stderr"
  run resume last --rollback --obstacles restore
fi
is_rolled_back
same "the deployment" "$before" "$(spec surge)"

created beside '{minReadySeconds: 5}'
applies --meanwhile "$(others set image deployment/beside web=web:3)"
exits 2 "an added field, and somebody has changed another field"
is_rolled_back
same "the deployment" "${before/web:1/web:3}" "$(spec beside)"

created lost '{minReadySeconds: 5}'
applies --meanwhile "$(others "patch deployment lost -p '{\"spec\": {\"minReadySeconds\": 7}}'")"
exits 2 "somebody has changed the only field of the apply"
holds "says which" grep -qF "another client has changed it since, in .spec.minReadySeconds" "$TMPDIR/stderr"
same "the field" 7 "$(spec lost .spec.minReadySeconds)"

# Each resume is killed at the first point that is new, and must still get further than the one before.
created killed '{minReadySeconds: 5}'
touch points
{ OPSHOST_KILL_NEW=$PWD/points applies; } 2>/dev/null
{ OPSHOST_KILL_NEW=$PWD/points applies; } 2>/dev/null
for _ in $(seq 60); do
  grep -q '^journal.synced intent' points && break
  { OPSHOST_KILL_NEW=$PWD/points run resume last; } 2>/dev/null
done
run resume last --rollback
exits 0 "attempts that are killed before their change"
holds "one of them has reached it" grep -q '^journal.synced intent' points
same "the deployment" "$before" "$(spec killed)"
finish
