#!/usr/bin/env bash
# Lists and events of Kubernetes are tables with their names first, and Tab knows namespaces and pods.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
export OPSHOST_STATE=$PWD/state KUBECONFIG=$LAB_K8S_KUBECONFIG
k() { "$LAB_K8S_KUBECTL" --context admin -n market "$@"; }
matches() { [[ $(screen) =~ $1 ]]; }
lists() {
  enters "$1"
  holds "$1" awaits matches "$2"
}
continues() {
  prompts
  types "$1"
  awaits is_typing
  completes "$1$2"
  keys C-u
}

k create namespace market
k create service clusterip basket --tcp 80
k create deployment basket --image lab/busybox:1
k create secret generic login --from-literal password=hunter2
has_event() { [[ $(k get events) == *SuccessfulCreate* ]]; }
wait_until has_event
pod=$(k get pods -o 'jsonpath={.items[0].metadata.name}')

open_screen 130 100 repl
enters 'c = k8s.connect "admin"'
lists 'c:objects("svc", {all_namespaces = true})' 'NAMESPACE +NAME +TYPE.*market +basket +ClusterIP +[0-9.]+ +80 +app=basket'
lists 'c:walk("secrets", {namespace = "market"})' 'market +login +Opaque +1'
lists 'c:objects("deploy", {namespace = "market"})' 'DESIRED +READY.*market +basket +1 +[01]'
lists 'c:events{namespace = "market"}' 'ABOUT +AGE +TYPE.*deployment/basket +[0-9]+s +Normal +ScalingReplicaSet'
lists 'c:pods{namespace = "market"}' 'NAME +READY .*PHASE.*basket-'
continues 'c:pods{namespace = "mar' ket
continues 'c:pod("bas' "${pod#bas}"
continues 'c:objects("statefuls' ets
continues 'k8s.connect("admin"):object("svc", "bas' ket
continues ':logs admin mar' ket/
continues ':logs admin market/pod/' "$pod"
continues ':logs admin --namespace market deploy/' basket
finish
