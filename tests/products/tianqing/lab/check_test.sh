#!/usr/bin/env bash
# The checks before an upgrade: a site that is ready, and each reason why one is not. Then the old sabre is deleted, and a
# rollback makes it again.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"

answers() {
  jq -n --arg name "${1:-clients}" --arg answer "${2:-none}" \
    '{clients: "none", Xinghai: "yes", route: "direct"} + {($name): $answer} | with_entries(select(.key | IN("clients", "Xinghai", "route")) .key |= "tianqing.route/" + .)' >answers.json
}
check() { procedure run check --first 10.5.0.1000 "$@"; }
resume() { long resume --yes --answers answers.json last; }
answers

check
exits 0 "a site that is ready"
prints 'tianqing can be upgraded from 10.6.0.2600 to 10.7.0.2800
the old sabre is still there (deployment, service), and its ports clash with those of the new one; tianqing.upgrade deletes it, and so does tianqing.remove_old_sabre
tianqing is ready for the upgrade to 10.7.0.2800'

# --- machines ----------------------------------------------------------------------------------------------------------

room="the application servers have room for the new images"
on app2 mount -o remount,size=80g /qaxdata
check
refusal "a small disk" "$(not_held "$room" "app2: /qaxdata would be 88 % full with 70GiB more, and from 80 % on the kubelet deletes images")"
on app2 mount -o remount,size=400g /qaxdata
on app1 mount -o remount,size=130g /qaxdata
check
refusal "no room for the package" "$(not_held "$room" "app1: /qaxdata would be 85 % full with 110GiB more, and from 80 % on the kubelet deletes images")"
on app1 mount -o remount,size=400g /qaxdata
on app3 "mkdir -p /var/lib/kubelet && echo 'imageGCHighThresholdPercent: 15' >/var/lib/kubelet/config.yaml"
check
refusal "a kubelet that deletes earlier" "$(not_held "$room" "app3: /qaxdata would be 18 % full with 70GiB more, and from 15 % on the kubelet deletes images")"
on app3 rm /var/lib/kubelet/config.yaml

on data1 "mkdir /backup && mount -t tmpfs -o size=64k none /backup"
check --backup /backup
exits 5 "no room for the backup"
holds "it says so" grep -qE 'data1: /qaxdata/s/services/mongo/data has [0-9.KiB]+, and /backup only [0-9.KiB]+ free' "$TMPDIR/stderr"
check --backup none
exits 0 "without a backup"
check --backup backup
refusal "a folder without its place" '--backup takes an absolute path; seen: "backup" [procedure.refused]'
on data1 "umount /backup && rmdir /backup"
on data1 mv /qaxdata/s/services/mongo/data /qaxdata/s/services/mongo/elsewhere
check
refusal "data in an unknown place" "$(not_held "there is room for the backup" "no machine of the inventory has /qaxdata/s/services/mongo/data; correct the inventory, or mongo_data in tianqing.site")"
on data1 mv /qaxdata/s/services/mongo/elsewhere /qaxdata/s/services/mongo/data

on app2 "printf '%s\n' '#!/bin/sh' 'exec /bin/date -d \"10 seconds ago\" \"\$@\"' >/usr/local/bin/date && chmod +x /usr/local/bin/date"
check
exits 5 "a clock that is behind"
holds "it says so" grep -qE 'app2: its clock is (9|10|11)\.[0-9] s behind that of this machine' "$TMPDIR/stderr"
on app2 "printf '%s\n' '#!/bin/sh' 'TZ=XST-8 exec /bin/date \"\$@\"' >/usr/local/bin/date"
check
refusal "another time zone" "$(not_held "all machines have the same time" "different time zones: +0000 on app1, +0800 on app2")"
on app2 rm /usr/local/bin/date

# --- the cluster -------------------------------------------------------------------------------------------------------

kubectl cordon node2 >/dev/null
check
refusal "a node that takes no pods" "$(not_held "all nodes take pods" "node2: it takes no new pods (cordoned)")"
kubectl uncordon node2 >/dev/null
kubectl set image deployment/web web=tianqing/web:bad >/dev/null
check
exits 3 "a workload that is broken already"
holds "it asks" grep -qF 'deployment/web in default is not healthy before the upgrade: ' "$TMPDIR/stderr"
answers "workloads before/deployment/web in default" stop
check
exits 5 "the answer is to stop"
kubectl set image deployment/web web=tianqing/web:10.6.0.2600 >/dev/null
kubectl rollout status deployment/web --timeout 20s >/dev/null
resume
exits 0 "a resume sees that it is well"

# --- the platform ------------------------------------------------------------------------------------------------------

lab() { "$LAB_COMMAND" "$1" tianqing "$2" >/dev/null; }
lab break mongo-fails
check
exits 5 "a component that everybody needs fails"
holds "it says so" grep -qF 'the platform is not healthy: the check says that mongo fails; repair it, or ask the vendor' "$TMPDIR/stderr"
lab mend mongo-fails
resume
exits 0 "a resume sees that it is repaired"
lab break es-fails
answers "platform check/EDR" used
check
refusal "es fails, and EDR needs it" "es fails, and the module EDR needs it; repair it, or ask the vendor [procedure.refused]"
answers "platform check/EDR" "not used"
check
exits 0 "es fails without EDR"
holds "it says what that means" grep -qx "the upgrade leaves the installer's own check of the platform out" "$TMPDIR/stdout"
lab mend es-fails
lab break unclear-check
check
exits 3 "a check that says something unknown"
holds "a person reads it" grep -qx 'consul leader ?' "$TMPDIR/stderr"
answers "platform check/what it says" "all well"
check
exits 0 "a person says that all is well"

# --- the old sabre -----------------------------------------------------------------------------------------------------

sabre() { kubectl -n default-sabre-server get deployment,service -o json | jq -S '[.items[] | {kind, name: .metadata.name, spec: (.spec | del(.clusterIP, .clusterIPs))}]'; }
before=$(sabre)
procedure run remove_old_sabre
exits 0 "it is deleted"
same "what is left" "[]" "$(sabre)"
holds "no password of it is here" test -z "$(grep -rlF lab-sabre-password "$TMPDIR/stdout" "$TMPDIR/stderr" "$OPSHOST_STATE")"
run_id=$(last_run)
procedure run remove_old_sabre
exits 0 "once more"
same "its changes" "" "$(changes_of last)"
long resume "$run_id" --rollback
exits 0 "its rollback"
same "what is there again" "$before" "$(sabre)"
finish
