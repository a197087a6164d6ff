#!/usr/bin/env bash
# patch.lua with reboots, a broken web server and signals. No host changes while it has traffic, and no request fails.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/patch.sh"

start_client "http://$LAB_DK1/"
long plan --save plan.json patch.lua
exits 10 "the plan"
long run --as-planned plan.json
exits 0 "the planned run, with reboots"
is_in_service "ii 2 ii 2"
for name in node1 node2; do same "the events of $name" "$UPGRADE,$BOOT" "$(events $name)"; done
stop_client

broken_by_upgrade() {
  afresh
  without_reboots
  fault node1 upgrade-breaks
  start_client "http://$LAB_DK1/"
  long run patch.lua
  exits 2 "the upgrade breaks the web server"
  same "the silences" "" "$(silences)"
  same "the versions" "ii 2 ii 1" "$(versions)"
}
# Once it is healthy again, HAProxy shows whether it may get traffic.
stays_drained() {
  on node1 'hostname >/srv/www/index.html'
  holds "the host has stayed out of the pool" wait_until has_pool "node1=DRAIN node2=UP"
}

broken_by_upgrade
long resume last
exits 2 "a resume without a repair"
stays_drained
long resume last
exits 0 "a resume after the repair"
is_in_service "ii 2 ii 2"
same "the events of node1" "$UPGRADE" "$(events node1)"
stop_client

broken_by_upgrade
long resume last --rollback --yes
exits 2 "a rollback that does not repair it"
stays_drained
long resume last --rollback --yes
exits 0 "the rollback after the repair"
is_in_service "ii 1 ii 1"
same "the events" "$UPGRADE,${DOWNGRADE/DRAIN/DOWN};" "$(events node1);$(events node2)"
stop_client

upgrades() { [[ -n $(events node1) ]]; }
for signal in TERM KILL; do
  afresh
  without_reboots
  fault node1 upgrade-hangs
  start_client "http://$LAB_DK1/"
  interrupted $signal upgrades run patch.lua
  holds "SIG$signal ends the run" test "$status" != 0
  same "the pool while dpkg runs" "node1=DRAIN node2=UP" "$(pool)"
  same "the silences while dpkg runs" node1 "$(silences)"
  repair node1 upgrade-hangs
  long resume last
  exits 0 "the resume after SIG$signal asks nothing"
  is_in_service "ii 2 ii 2"
  same "the events" "$UPGRADE;$UPGRADE" "$(events node1);$(events node2)"
  stop_client
done
finish
