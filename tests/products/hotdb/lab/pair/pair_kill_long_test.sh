#!/usr/bin/env bash
# SIGKILL in the middle of the upgrade of a pair without downtime, at a point of each kind: before and after a record's
# write, after a sync, after a change's answer (host/runtime/base/os/fault_point.hpp). Resumed, the run ends as an undisturbed one, and
# nobody has to decide what was sent.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

upgrade=(upgrade.pair --nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")

is_upgraded() {
  same "the pair" "hotdb2 BACKUP OFF 2.5.4 MASTER ON 2.5.4" "$(holder) $(node hotdb1) $(node hotdb2)"
  same "starts of the new versions" "1 1" "$(for host in hotdb1 hotdb2; do starts "$host"; done | paste -sd ' ')"
  "$LAB_COMMAND" mend hotdb >/dev/null
}

OPSHOST_KILL_LOG=$PWD/all.points procedure run "${upgrade[@]}"
exits 0 "the upgrade, undisturbed"
is_upgraded
for kind in journal.before_write journal.written journal.synced change.answered; do
  number=$(middle_point "$kind" all.points)
  { OPSHOST_KILL_AT=$number procedure run "${upgrade[@]}"; } 2>/dev/null
  exits 137 "killed at its point $number, of $kind"
  long resume --yes last
  exits 0 "resumed after it"
  is_upgraded
done
finish
