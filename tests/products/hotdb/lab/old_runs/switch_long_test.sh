#!/usr/bin/env bash
# Journals and a saved plan of commit 8b391838: a switch and a rebuild, cut in every third step; STRIDE=1 takes all.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"

# Each switch swaps the roles for the next one.
primary=hotdb1 backup=hotdb2
is_healthy() { [[ $("$OPSHOST" run --inventory "$LAB_HOTDB_INVENTORY" hotdb.facts) == *"$backup can take over"* ]]; }
swap_roles() {
  read -r primary backup <<<"$backup $primary"
  wait_until is_healthy
}
upgrade=(hotdb.pair.switch --nodes "hotdb1,hotdb2")
state() { echo "$(node "$primary") $(node "$backup")"; }
reset() { swap_roles; }
wait_until is_healthy
follows_old_plan "BACKUP OFF 2.5.3 MASTER ON 2.5.3"
swap_roles
resumes "BACKUP OFF 2.5.3 MASTER ON 2.5.3" 1 "${STRIDE:-3}"

[[ $(holder) == "$primary" ]] || swap_roles
upgrade=(hotdb.pair.rebuild --nodes "hotdb1,hotdb2")
state() { echo "$(node "$primary") $(node "$backup") $(on "$backup" systemctl is-active keepalived)"; }
reset() { on "$backup" systemctl stop keepalived; }
reset
follows_old_plan "MASTER ON 2.5.3 BACKUP OFF 2.5.3 active"
reset
resumes "MASTER ON 2.5.3 BACKUP OFF 2.5.3 active" 1 "${STRIDE:-3}"
finish
