#!/usr/bin/env bash
# 2,000 hosts in 8 shards. The pod of one shard is killed three times; each host is changed once, and one journal says so.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 2000

fresh
touch "$world"/hold.h{50,125,200}
begin run "${mark[@]}" "${on[@]}" --shards 8 --parallel 4
for host in h50 h125 h200; do
  meanwhile has_marked $host
  killed=$(pod_of 1)
  kubectl delete pod --wait=false --grace-period=1 "$killed" >/dev/null
  has_moved() { [[ $(pod_of 1) != "$killed" ]]; }
  meanwhile has_moved
  rm "$world/hold.$host"
done
ends
exits 0 "the fleet is done"
same "the pods that were lost" 3 "$(grep -c 'shard 1 was cut off in the pod' "$TMPDIR/stderr")"
holds "each host is marked once" test "$(marked)" = "$(seq -f 'h%g' 2000 | paste -sd ' ')"
run show last
same "the steps that show has as done" 2000 "$(grep -c '^    mark: done' "$TMPDIR/stdout")"
finish
