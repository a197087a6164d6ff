#!/usr/bin/env bash
# A fleet loses a shard's process, its pod, and the coordinator, each in the middle of a host's command.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 5

fresh
touch "$world"/hold.h{1,2,3,4}
begin run "${mark[@]}" "${on[@]}" --shards 1 --parallel 1
meanwhile has_marked h1
first=$(pod_of 1)
# The newest is the shard, and not the process that speaks for it.
kubectl exec "$first" -- /usr/bin/pkill -KILL -n -f 'shard [s]erve'
meanwhile sessions_are 1
rm "$world/hold.h1"
meanwhile has_marked h2
same "a killed shard goes on in its pod" "$first" "$(pod_of 1)"

kubectl delete pod --wait=false "$first" >/dev/null
meanwhile kubectl exec "$first" -- test -e /opshost-shard/deleted 2>/dev/null
rm "$world/hold.h2"
meanwhile has_marked h3
holds "a deleted pod is replaced" test "$first" != "$(pod_of 1)"
kill -KILL "$coordinator"
ends
hide
says <<'END'
HH:MM:SS warning: shard 1 was cut off in the pod POD, and is resumed: opshost was killed there by signal 9
HH:MM:SS warning: shard 1 was cut off in the pod POD, and is resumed: the pod is being deleted
END

begin resume last
meanwhile sessions_are 3
rm "$world/hold.h3"
meanwhile has_marked h4
kill -INT "$coordinator"
meanwhile is_told_to_stop 1
rm "$world/hold.h4"
ends
exits 130 "Ctrl-C"
hide
# The state of h4 depends on when its command ends.
sed -i '/^Step: h4/d; /^  /d' "$TMPDIR/stderr"
says <<'END'

opshost: interrupted; <*>
opshost: interrupted while waiting for the shards [interrupted]
Hosts:
The run RUN is not finished. To continue: opshost resume RUN
Or roll back with: opshost resume RUN --rollback
END
holds "the Jobs of both coordinators are gone" has_no_job

run resume last
exits 0 "the last resume"
says_nothing
are_marked "h1 h2 h3 h4 h5"
finish
