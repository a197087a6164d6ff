#!/usr/bin/env bash
# A rollback takes back what `apply` did: values of others come back, new fields and objects go. What somebody has changed
# since is left alone, and named.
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

# The first time the owner has applied nothing, the second time it has, and is the owner of what it gave back.
for time in first second; do
  run run "$procedure" --namespace "$namespace" --manifest "$PWD/manifest.yaml" --meanwhile "'$LAB_K8S_KUBECTL' --cache-dir '$TMPDIR/kubectl' -n $namespace get cm fresh"
  exits 2 "the $time run fails, and is rolled back"
  holds "all is as before" diff before.txt <(picture)
done

run run "$procedure" --namespace "$namespace" --manifest "$PWD/manifest.yaml" --meanwhile "'$LAB_K8S_KUBECTL' --cache-dir '$TMPDIR/kubectl' -n $namespace scale deployment web --replicas 7"
exits 2 "a rollback where somebody has changed the same field"
holds "says which" grep -F "deployment web in $namespace cannot be restored: another client has changed it since, in .spec.replicas. Revert the step's change by hand (on admin) [k8s.conflict]" "$TMPDIR/stderr"
holds "and leaves it" [ "$(kubectl -n "$namespace" get deployment web -o 'jsonpath={.spec.replicas} {.spec.template.spec.containers[0].image}')" = "7 web:2" ]
finish
