# shellcheck shell=bash disable=SC2034,SC2154  # the variables of tests/support/ready_steps.sh
# The namespace `steps` with version 1 of a workload. kubectl judges the results.
export KUBECONFIG=$LAB_K8S_KUBECONFIG
kubectl() { "$LAB_K8S_KUBECTL" --context admin -n steps "$@"; }
kubectl create namespace steps >/dev/null

# workload KIND IMAGE
workload() {
  cat <<END
apiVersion: apps/v1
kind: $1
metadata: {name: web}
spec:
  $([[ $1 == Deployment ]] || echo 'serviceName: web')
  replicas: 1
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec: {terminationGracePeriodSeconds: 0, containers: [{name: web, image: "$2"}]}
---
END
}
# manifests FILE [OPTIONS]
manifests() {
  echo "require('ops.ensure').manifests(ctx, require('k8s').connect { context = 'admin' }, '$1', machine.read_file '$1',
    { namespace = 'steps', patience = '1s', ${2-} })"
}
# starts_with KIND
starts_with() {
  workload "$1" web:1 | kubectl apply --server-side --field-manager opshost -f - >/dev/null
  kubectl rollout status "$1/web" >/dev/null
}
reset() { :; }
picture() {
  kubectl get pods -o 'jsonpath={range .items[*]}{.spec.containers[0].image} {.status.containerStatuses[0].ready} {end}'
  kubectl get configmaps --field-selector metadata.name=settings -o 'jsonpath={.items[*].data.workers}'
}
starts_with Deployment
{ workload Deployment web:2; echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {workers: "8"}}'; } >new.yaml
is_rolled_out() { same "the pods and the settings" "web:2 true 8" "$after"; }
