#!/usr/bin/env bash
# tianqing.compare: a state of the cluster is written to a file, and differences to it are shown with exit code 10.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"

ready() { [[ $(kubectl get deployment "$1" -o 'jsonpath={.status.readyReplicas}') == "$2" ]]; }
# The reset of the site may have replaced pods, and the old ones take a moment to end.
is_settled() {
  kubectl get deployments --all-namespaces -o json | jq -e 'all(.items[]; .status.observedGeneration == .metadata.generation
    and .status.replicas == .status.updatedReplicas and .status.replicas == .status.availableReplicas)' >/dev/null
}
wait_until is_settled

run run --inventory "$LAB_TIANQING_INVENTORY" --json tianqing.compare tianqing
exits 0 "the state now"
cp "$TMPDIR/stdout" before.json
compare before.json tianqing
exits 0 "nothing has changed"
prints ""

kubectl set image deployment/web web=tianqing/web:bad >/dev/null
kubectl scale deployment/edge2 --replicas 3 >/dev/null
kubectl delete deployment proxy-pp >/dev/null
wait_until ready edge2 3
has_new_pod() {
  kubectl get deployment web -o json |
    jq -e '.status.observedGeneration == .metadata.generation and .status.updatedReplicas == 1' >/dev/null
}
wait_until has_new_pod
compare before.json tianqing
exits 10 "differences"
prints 'WORKLOAD                        CHANGE        BEFORE                    AFTER
deployment/edge2 in default     replicas      2                         3
deployment/proxy-pp in default  gone          1 of 1 ready
deployment/web in default       broke         2 of 2 ready              1 of 2 new pods are there
deployment/web in default       image of web  tianqing/web:10.6.0.2600  tianqing/web:bad'

run run --inventory "$LAB_TIANQING_INVENTORY" --json tianqing.compare tianqing
cp "$TMPDIR/stdout" broken.json
compare broken.json tianqing
exits 0 "what was broken before is no difference"
holds "it is shown all the same" grep -q 'web in default .*not ready, as before' "$TMPDIR/stdout"

compare nothing.json
exits 1 "no such file"
holds "it says so" grep -qF 'nothing.json is neither a host of the inventory nor a file' "$TMPDIR/stderr"
echo '{"a": 1}' >other.json
compare other.json tianqing
exits 1 "another file"
holds "it says so" grep -qF 'other.json has no list of workloads; write it with --json' "$TMPDIR/stderr"
finish
