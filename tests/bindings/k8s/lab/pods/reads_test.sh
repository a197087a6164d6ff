#!/usr/bin/env bash
# A plan calls every function of k8s that is declared as reading. The cluster and the pod are the same afterwards.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/reads.sh"
kubectl() { "$LAB_K8S_KUBECTL" --kubeconfig "$LAB_K8S_KUBECONFIG" --cache-dir "$TMPDIR/cache" --namespace reads "$@"; }
mkdir work && cd work

kubectl create namespace reads >/dev/null
trap 'kubectl delete namespace reads --wait=false >/dev/null 2>&1' EXIT
wait_until kubectl get serviceaccount default >/dev/null 2>&1
kubectl create configmap settings --from-literal a=1 >/dev/null
kubectl create job ended --image "$LAB_K8S_IMAGE" -- true >/dev/null
kubectl create deployment web --image "$LAB_K8S_IMAGE" -- sh -c 'trap exit TERM; echo up | tee /tmp/file; sleep 1000 & wait' >/dev/null
kubectl wait --for condition=Complete job/ended --timeout "${LIMIT}s" >/dev/null
kubectl rollout status deployment/web --timeout "${LIMIT}s" >/dev/null
wait_until kubectl exec deployment/web -- test -s /tmp/file

# Controllers write the status of an object at any time.
picture() {
  find . -mindepth 1 -printf '%p %i %s %T@\n' | sort
  kubectl get configmaps,secrets,jobs,deployments,replicasets,pods,nodes -o json |
    jq '.items[] | del(.status, .metadata.resourceVersion, .metadata.managedFields, .metadata.finalizers)'
  kubectl exec deployment/web -- sh -c 'stat -c "%n %i %s %Y" /tmp/*'
}
before=$(picture)
run plan --scripts "$OPSHOST_SOURCE/tests" "$OPSHOST_SOURCE/tests/bindings/k8s/lab/pods/reads.lua"
exits 0 "the plan"
same "this machine and the cluster" "$before" "$(picture)"
all_reads_were_called k8s
finish
