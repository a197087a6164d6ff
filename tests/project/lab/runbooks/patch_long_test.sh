#!/usr/bin/env bash
# The runbook patch with reboots, a broken web server, signals, a killed dpkg and a reload of HAProxy. No host
# changes while it has traffic, and no request fails.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/patch.sh"

start_client "http://$LAB_DK1/"
long plan --save plan.json "${PATCH[@]}"
exits 10 "the plan"
long run --as-planned plan.json
exits 0 "the planned run, with reboots"
is_in_service "ii 2 ii 2"
for name in node1 node2; do same "the events of $name" "$UPGRADE,$BOOT" "$(events $name)"; done
long plan "${PATCH[@]}"
exits 0 "the second plan has no change"
stop_client

# The first host is killed in dpkg, with opshost. Its silence has expired before the resume.
upgrades() { [[ -n $(events node1) ]]; }
afresh
fault node1 upgrade-hangs
start_client "http://$LAB_DK1/"
interrupted KILL upgrades run "${PATCH[@]}" --no-reboot
same "the pool while dpkg runs" "node1=DRAIN node2=UP" "$(pool)"
same "the silences while dpkg runs" node1 "$(silences)"
# shellcheck disable=SC2016  # for the host's shell
on node1 'kill -KILL $(pidof dpkg apt-get) $(pgrep -f "^/bin/sh /var/lib/dpkg/info/shop-base")'
get -X DELETE "http://$LAB_DK1:9093/api/v2/silence/$(get "http://$LAB_DK1:9093/api/v2/silences" | jq -r '.[0].id')"
repair node1 upgrade-hangs
long resume last
exits 0 "the resume after dpkg was killed"
is_in_service "ii 2 ii 2"
same "the events" "$UPGRADE,$UPGRADE;$UPGRADE" "$(events node1);$(events node2)"
stop_client

# Only opshost is killed, and HAProxy forgets the drain before the resume.
afresh
fault node1 upgrade-hangs
start_client "http://$LAB_DK1/"
long plan --save plan.json "${PATCH[@]}" --no-reboot
interrupted KILL upgrades run --as-planned plan.json
on dk1 'systemctl reload haproxy'
holds "the reload ends the drain" wait_until has_pool "node1=UP node2=UP"
repair node1 upgrade-hangs
long resume last
exits 0 "the resume asks nothing"
is_in_service "ii 2 ii 2"
same "the events" "$UPGRADE;$UPGRADE" "$(events node1);$(events node2)"
stop_client

afresh
fault node1 upgrade-breaks
start_client "http://$LAB_DK1/"
sed -i 's/{ server = name,/& timeout = "10s",/' patch.lua
long run "${PATCH[@]}" --no-reboot
exits 2 "the upgrade breaks the web server"
mentions "web/node1 on dk1 is DOWN"
same "the silences" "" "$(silences)"
long resume last --rollback --yes
exits 2 "a rollback that does not repair it"
on node1 'hostname >/srv/www/index.html'
holds "the host has stayed out of the pool" wait_until has_pool "node1=DRAIN node2=UP"
long resume last --rollback --yes
mentions "It has left out the steps without an \`undo\`"
is_in_service "ii 2 ii 1"
stop_client
finish
