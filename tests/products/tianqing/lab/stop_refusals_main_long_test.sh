#!/usr/bin/env bash
# What a stop and a start refuse before they change anything.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/stop.sh"

scripts=/qaxdata/s/services/data/install_end/system-svc-tools
# live_restore true|false: what Docker on app2 does with its containers when it ends.
live_restore() {
  on app2 "sed -i -E 's/^\\{( \"live-restore\": (true|false),)?\$/{ \"live-restore\": $1,/' /etc/docker/daemon.json && systemctl reload docker"
  wait_until live_restore_is "$1"
}
live_restore_is() { [[ $(on app2 "docker info --format '{{.LiveRestoreEnabled}}'") == "$1" ]]; }
trap 'live_restore false' EXIT

sed '/^    db:$/,$d' "$LAB_TIANQING_INVENTORY" >other.yml
LAB_TIANQING_INVENTORY=other.yml procedure run stop
refusal "an inventory without databases" "the groups db and bigdata of the inventory are empty or missing, so the databases would not be stopped [procedure.refused]"
LAB_TIANQING_INVENTORY=other.yml procedure run start
refusal "a start without databases" "the groups db and bigdata of the inventory are empty or missing, so the databases would not be started [procedure.refused]"
sed 's/127\.10\.0\.3/127.10.0.9/' "$LAB_TIANQING_INVENTORY" >other.yml
LAB_TIANQING_INVENTORY=other.yml procedure run stop
exits 5 "another cluster than that of the inventory"
holds "it says so" grep -qF 'the node node3 (127.10.0.3) is not one of them' "$TMPDIR/stderr"

live_restore true
procedure run stop
refusal "containers that outlive Docker" "$(not_held "Docker ends its containers when it stops" \
  "app2: it has live-restore; switch that off in /etc/docker/daemon.json, and reload Docker")"
live_restore false

on app3 mv "$scripts/all_stop.sh" "$scripts/none"
procedure run stop --way scripts
refusal "no script" "the scripts cannot stop this site: app3 has no $scripts/all_stop.sh; use --way units [procedure.refused]"
on app3 mv "$scripts/none" "$scripts/all_stop.sh"

lab break k8s node-not-ready
on data1 systemctl stop redis16380
procedure run stop
exits 3 "not all runs"
holds "it asks" grep -qF 'Now the node node3 is not ready, redis16380 on data1 is stopped. tianqing.start will bring back only what runs now.' "$TMPDIR/stderr"
jq -n '{"what runs/not all runs": "leave it"}' >answers.json
long resume --yes --answers answers.json last
refusal "the answer is to leave it" 'a part of the site is not running, and you chose not to stop the site; seen: "the node node3 is not ready, redis16380 on data1 is stopped" [procedure.refused]'
lab mend k8s node-not-ready
long resume --yes --answers answers.json last
refusal "a resume looks again" 'a part of the site is not running, and you chose not to stop the site; seen: "redis16380 on data1 is stopped" [procedure.refused]'
on data1 systemctl start redis16380
rm answers.json

sed -i 's/db = { "mongodb27017".*/db = { "mongod", "redis" },/' own/tianqing/site.lua
procedure run stop
refusal "databases of other names" "data1 runs none of mongod, redis; start them, or name the right ones in \`units\` of tianqing.site [procedure.refused]"
same "what runs" "$before" "$(running)"
finish
