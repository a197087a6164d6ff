#!/usr/bin/env bash
# The connection to a shard is cut, goes silent, and outlives its pod: no host is changed twice, and none without a record.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 3
trap ': >"$LAB_K8S_FRONT_RULES"; leave_world' EXIT

for fault in cut stall; do
  fresh
  echo "1 GET command=serve $fault 4000" >"$LAB_K8S_FRONT_RULES"
  run run "${mark[@]}" "${on[@]}" --on k8s:front --shards 1 --parallel 1
  exits 0 "the front lets the connection $fault"
  holds "which is told" grep -q 'shard 1 was cut off in the pod' "$TMPDIR/stderr"
  are_marked "h1 h2 h3"
done

fresh
touch "$world"/hold.h{1,2}
begin run "${mark[@]}" "${on[@]}" --shards 1 --parallel 1
meanwhile has_marked h1
kill -STOP "$coordinator"
rm "$world/hold.h1"
holds "a shard ends when its coordinator is silent" kubectl exec "$(pod_of 1)" -- /program/opshost shard idle
are_marked "h1"
kill -CONT "$coordinator"
meanwhile has_marked h2

# The pod is gone from the cluster at once, while its shard runs on.
kubectl delete pod --force --grace-period=0 "$(pod_of 1)" >/dev/null 2>&1
rm "$world/hold.h2"
ends
exits 0 "the coordinator goes on, also after a pod was deleted by force"
are_marked "h1 h2 h3"
finish
