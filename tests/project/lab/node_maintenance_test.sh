#!/usr/bin/env bash
# examples/procedures/node_maintenance.lua with a real API server and a machine that reboots. The test is its kubelet.
# shellcheck disable=SC2016  # lines for the shells of the machines
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

export KUBECONFIG=$LAB_K8S_KUBECONFIG
kube() { "$LAB_K8S_KUBECTL" --context admin -n default "$@"; }
reports_boot() {
  kube get node node2 -o json | sed -E "s/(\"bootID\": )\"[^\"]*\"/\1\"$1\"/; /resourceVersion/d" |
    kube replace --raw /api/v1/nodes/node2/status -f - >/dev/null
}
cordoned() { same "cordoned" "$1" "$(kube get node node2 -o 'jsonpath={.spec.unschedulable}')"; }
pods() { kube get pods --field-selector spec.nodeName=node2 -o name | wc -l; }
boot=$(on node2 'cat /proc/sys/kernel/random/boot_id')
reports_boot "$boot"
kube create deployment web --image web --replicas 6 >/dev/null
kube rollout status deployment web >/dev/null
holds "the node has pods" test "$(pods)" -gt 0
maintain=(--inventory hosts.ini "$OPSHOST_SOURCE/examples/procedures/node_maintenance.lua" --context admin --nodes node2)

kube create poddisruptionbudget strict --selector app=web --max-unavailable 0 >/dev/null
kube wait --for 'jsonpath={.status.expectedPods}=6' poddisruptionbudget/strict >/dev/null
long run "${maintain[@]}"
exits 5 "a budget that allows no eviction"
holds "the budget is named" grep -q 'budget strict' "$TMPDIR/stderr"
cordoned ""
kube delete poddisruptionbudget strict >/dev/null

# Replacements take a while to get ready.
kube patch deployment web -p '{"spec": {"template": {"metadata": {"annotations": {"lab.test/ready-after": "8"}}}}}' >/dev/null
kube rollout status deployment web >/dev/null
long plan --page --save plan.json "${maintain[@]}"
exits 10 "a plan"
holds "the plan lists the evictions" grep -q 'evict.*web-' "$TMPDIR/stdout"
cordoned ""
"$OPSHOST" run --as-planned plan.json "${maintain[@]}" &
# A container that reboots has to be started from outside.
timeout 300 docker -H "unix://$LAB_DOCKER_SOCKET" wait node2 >/dev/null
{ kill -KILL $! && wait $!; } 2>/dev/null || true
same "pods during the reboot" 0 "$(pods)"
reports_boot earlier
engine start node2 >/dev/null &
killed_after '"k":"step".*wait for the kubelet' resume last
cordoned true
reports_boot "$boot"
long resume last
exits 0 "resumed"
cordoned ""
same "ready pods" 6 "$(kube get deployment web -o 'jsonpath={.status.readyReplicas}')"
same "reboots" 1 "$(records '"k":"intent".*rebooted')"

on node2 'printf "#!/bin/sh\necho inhibited >&2; exit 1\n" >/usr/local/sbin/reboot; chmod +x /usr/local/sbin/reboot'
long run "${maintain[@]}"
exits 2 "a machine that refuses to reboot"
on node2 'rm /usr/local/sbin/reboot'
cordoned ""
long resume --rollback last
exits 7 "rolled back"
cordoned ""
finish
