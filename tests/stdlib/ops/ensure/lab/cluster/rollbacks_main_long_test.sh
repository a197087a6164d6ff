#!/usr/bin/env bash
# The rollback of ensure.manifests after a second attempt, beside other clients, and with passwords in the objects.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/cluster/cluster.sh"

picture() { kubectl get deployment web -o json | jq -S .spec; }
# web IMAGE ENV [SPEC]: a Deployment
web() {
  workload Deployment "$1" | sed "s|image: \"$1\"|&, env: [$2]|; s|^  replicas: 1|  ${3-replicas: 1}|"
}
# starts_as OPTION...: kubectl applies stdin to an empty namespace.
starts_as() {
  kubectl delete deployment,hpa --all >/dev/null
  kubectl apply "$@" -f - >/dev/null
  kubectl rollout status deployment/web >/dev/null
}
as_opshost=(--server-side --field-manager opshost)
A='{name: A, value: a}' B='{name: B, value: b}' C='{name: C, value: c}'
steps "$(manifests m.yaml "force = true")"

# The second attempt takes B from kubectl, and removes A, which the first one has shared with it.
web web:1 "$A, $B" | starts_as
# With kubectl's copy of its manifest, the step would refuse to leave B.
kubectl annotate deployment web kubectl.kubernetes.io/last-applied-configuration- >/dev/null
kubectl rollout status deployment/web >/dev/null
before=$(picture)
web web:bad "$A" >m.yaml
long run p.lua
mentions "[k8s.rollout_failed]"
web web:2 "{name: B, value: new}, $C" >m.yaml
long resume --edited last
exits 0 "the corrected manifest"
generation=$(kubectl get deployment web -o 'jsonpath={.metadata.generation}')
rolls_back "two attempts"
same "changes of the rollback" "$((generation + 1))" "$(kubectl get deployment web -o 'jsonpath={.metadata.generation}')"

web web:1 "$A" | starts_as "${as_opshost[@]}"
before=$(picture)
web web:2 "$B" "replicas: 2" >m.yaml
long run p.lua
kubectl set image deployment/web web=web:3 >/dev/null
long resume --rollback last
mentions "another client has changed it since, in .spec.template.spec.containers"
kubectl rollout undo deployment/web --to-revision 1 >/dev/null
rolls_back "after kubectl rollout undo"

password() { echo "{name: DB_PASSWORD, value: $1}, {name: DSN, value: 'mysql://shop:$1@db/shop'}"; }
web web:1 "$(password first-word)" | starts_as "${as_opshost[@]}"
before=$(picture)
web web:2 "$(password first-word), {name: API_TOKEN, value: added-word}" >m.yaml
run plan --page p.lua
shows "A rollback undoes all of them"
long run p.lua
rolls_back "a password that stays, and a new one"
web web:2 "$(password second-word)" >m.yaml
run plan --page p.lua
shows "A rollback undoes all of them"
long run p.lua
rolls_back "a password that is replaced"
holds "the journals have no password" test -z "$(grep -rlE --exclude='secrets-*' '(first|second|added)-word' "$OPSHOST_STATE")"

replicas() { kubectl get deployment web -o 'jsonpath={.spec.replicas}'; }
AUTOSCALER='{apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, metadata: {name: web},
  spec: {minReplicas: 3, maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}}'
web web:1 "$A" "replicas: 3" | starts_as "${as_opshost[@]}"
before=$(picture)
web web:2 "$A" "" >m.yaml
long run p.lua
same "the count without an autoscaler" 3 "$(replicas)"
rolls_back "a count without an autoscaler"
{ web web:2 "$A" ""; echo "$AUTOSCALER"; } >m.yaml
run plan --save plan.json p.lua
long run --as-planned plan.json p.lua
exits 0 "an autoscaler in the same manifest"
holds "the count stays" test "$(replicas)" = 3 -a -z "$(grep -F 'replicas: 1' "$TMPDIR/stderr")"
first=$(latest_run)
web web:2 "$A" "" >m.yaml
run plan p.lua
exits 0 "an autoscaler in the cluster: no change"
kubectl patch hpa web -p '{"spec": {"minReplicas": 4}}' >/dev/null
has_four() { [[ $(replicas) == 4 ]]; }
wait_until has_four
long resume --rollback "$first"
exits 0 "a rollback after the autoscaler has scaled"
same "the state" "$(jq -S '.replicas = 4' <<<"$before")" "$(picture)"

echo '{apiVersion: v1, kind: Namespace, metadata: {name: kept}}' >m.yaml
run plan --page p.lua
shows "a rollback does not delete namespace/kept"
finish
