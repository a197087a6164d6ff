#!/usr/bin/env bash
# An old access point is removed: its containers, its folder, and nothing of others.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"

remove() { long "$1" --inventory "$LAB_TIANQING_INVENTORY" "${@:2}" tianqing.access_point.remove --target app3 --version "${version:-10.3.0.3000}"; }
containers() { on app3 "docker ps -a --format '{{.Names}}'" | sort | paste -sd ' '; }
start() { on app3 "mkdir -p /data01/s/services/$1 && docker run -d --name $1 -v /data01/s/services/$1:/data lab/busybox:1 sleep 10000 >/dev/null"; }

version=10.3.0.3201 remove run
refusal "one that can be upgraded" "access points of version 10.3.0.3201 run in a cluster, and can be upgraded [procedure.refused]"
remove run
refusal "a node of the cluster" "$(not_held "app3 is no node of a cluster" "a kubelet runs there")"
on app3 systemctl stop kubelet
nothing="app3 has no containers. If a folder of an access point is left there, delete it by hand"
remove run
exits 0 "no containers"
prints "$nothing"

start proxy
start edge
on app3 "docker run -d --name other -v /srv:/srv lab/busybox:1 sleep 10000 >/dev/null"
remove run
refusal "a container of others" "app3 has containers that are not the access point's: other (lab/busybox:1); delete them first, or name their images in tianqing.site [procedure.refused]"
on app3 docker rm -f other >/dev/null
long resume last
exits 3 "a resume sees that it is gone, and asks"
holds "it says what is removed" grep -qF 'the containers edge, proxy, and /data01/s/services with all that is in it' "$TMPDIR/stderr"
start k8s_web
remove run
refusal "a node whose kubelet is down" "app3 is a node of a cluster: a kubelet has made its container k8s_web [procedure.refused]"
on app3 docker rm -f k8s_web >/dev/null
remove plan
exits 10 "a plan"
same "containers after it" "edge proxy" "$(containers)"
remove run
exits 3 "nobody has typed the name"
echo '{ "remove it": "app3" }' >answers.json
remove run --answers answers.json
exits 0 "it is removed"
same "containers" "" "$(containers)"
holds "the folder is gone" on app3 '! test -e /data01/s/services && test -d /data01/s'
remove run
exits 0 "once more"
prints "$nothing"
on app3 systemctl start kubelet
finish
