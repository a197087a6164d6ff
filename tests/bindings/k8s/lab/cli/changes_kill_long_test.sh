#!/usr/bin/env bash
# SIGKILL at every point of a run that changes a cluster. In the end all is as after a run nobody disturbed, and no pod
# was replaced, no job begun and no text written more often.
# opshost: 2 parts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

procedure=$OPSHOST_SOURCE/tests/bindings/k8s/lab/cli/procedures/every_change.lua
answers=$PWD/answers.json
# The journal stores no handle, so this step looks for its object again, and asks if it is gone.
echo '{"tidy up (unfinished)@1": "continue"}' >"$answers"
source "$OPSHOST_SOURCE/tests/support/kill_points.sh"
export KUBECONFIG=$LAB_K8S_KUBECONFIG
kubectl() { "$LAB_K8S_KUBECTL" --cache-dir "$TMPDIR/kubectl" "$@"; }
trap 'kubectl get ns -o name | grep /kill- | xargs -r "$LAB_K8S_KUBECTL" delete --wait=false >/dev/null; rm -rf "$worlds"' EXIT

pods_of() {
  cat <<END
  selector: {matchLabels: {app: $1}}
  template: {metadata: {labels: {app: $1}}, spec: {containers: [{name: $1, image: "$1:1"}]}}
END
}
worlds_made=0
world() {
  empty_world "$1"
  worlds_made=$((worlds_made + 1))
  local namespace=kill-$$-$worlds_made
  printf %s "$namespace" >"$worlds/$1/dir/namespace"
  kubectl create namespace "$namespace" >/dev/null
  kubectl -n "$namespace" apply -f - >/dev/null <<END
apiVersion: v1
kind: ConfigMap
metadata: {name: log}
data: {text: ""}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: old}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
$(pods_of web)
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 1
  serviceName: db
$(pods_of db)
END
  kubectl -n "$namespace" rollout status deployment/web >/dev/null
  kubectl -n "$namespace" rollout status statefulset/db >/dev/null
}

# Counts in the API server's audit log, because a busy controller sends its events late or drops them.
# Two evictions with the same UID concern one pod.
evicted_pods() {
  grep -F "/namespaces/$1/pods/db-0/eviction" "$LAB_K8S_AUDIT_LOG" | jq -s '
    map(select(.responseStatus.code == 201) | .requestObject.deleteOptions.preconditions.uid // .auditID) | unique | length'
}

picture() {
  local namespace
  namespace=$(cat "$worlds/$1/dir/namespace")
  kubectl -n "$namespace" get deployment,statefulset -o \
    jsonpath='{range .items[*]}{.metadata.name} {.metadata.generation} {.spec.template.spec.containers[0].image}{"\n"}{end}'
  echo "revisions $(kubectl -n "$namespace" get rs -o name | wc -l)"
  kubectl -n "$namespace" get job -o name | sed 's/-[^-]*$//'
  kubectl -n "$namespace" get cm -o jsonpath='{range .items[*]}{.metadata.name} {.data.text}{.data.a}{"\n"}{end}' | grep -v root
  echo "evicted pods $(evicted_pods "$namespace")"
}

world whole
in_world whole "$OPSHOST" run "$procedure" --dir "$worlds/whole/dir"
picture whole >done.txt
cat done.txt
same "the undisturbed run evicts one pod" "evicted pods 1" "$(tail -n 1 done.txt)"
every_point run done.txt world -- "$OPSHOST" run "$procedure" --dir "$worlds/killed/dir"

echo "$points kill points"
finish
