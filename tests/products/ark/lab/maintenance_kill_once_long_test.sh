#!/usr/bin/env bash
# One SIGKILL in the middle of the stop of a host and of its start, at a point of each kind.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/killed_maintenance.sh"

# killed_once KIND NAME WORDS...: amid the points of that kind that an undisturbed run passes, NAME.points.
killed_once() {
  local kind=$1 name=$2 number
  shift 2
  number=$(middle_point "$kind" "$name.points")
  { OPSHOST_KILL_AT=$number procedure run "$name" "$@"; } 2>/dev/null
  exits 137 "$name, killed once at its point $number, of $kind"
  long resume --answers answers.json last
  exits 0 "$name, resumed after it"
}

for kind in journal.before_write journal.written journal.synced change.answered; do
  stop_and_start killed_once "$kind"
done
finish
