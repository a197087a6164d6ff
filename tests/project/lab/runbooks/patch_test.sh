#!/usr/bin/env bash
# An upgrade behind HAProxy, with silences in Alertmanager, fails, is resumed and is rolled back. No request fails.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/patch.sh"

without_reboots
start_client "http://$LAB_DK1/"
fault node2 upgrade-fails
long run patch.lua
exits 2 "the upgrade of the second host fails"
mentions "no space left in /boot"
same "the pool" "node1=UP node2=DRAIN" "$(pool)"
same "the silences" "" "$(silences)"

repair node2 upgrade-fails
long resume last --in-doubt continue
exits 0 "the resume"
is_in_service "ii 2 ii 2"

long resume last --rollback --yes
exits 0 "the rollback"
is_in_service "ii 1 ii 1"
same "the events of node1" "$UPGRADE,$DOWNGRADE" "$(events node1)"
same "the events of node2" "$UPGRADE,$UPGRADE,$DOWNGRADE" "$(events node2)"
stop_client
finish
