#!/usr/bin/env bash
# A site is stopped by the product's own scripts. A stop that did not finish is given up, and the site brought back. Then both
# are killed in the middle and resumed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/stop.sh"

# killed_once NAME: a run that is killed at its middle answer to a change, where `points` has those of an undisturbed one.
killed_once() {
  { OPSHOST_KILL_AT=$(middle_point change.answered points) procedure run "$1"; } 2>/dev/null
  exits 137 "$1, killed in the middle"
  long resume --yes last
  exits 0 "$1, resumed"
}

lab break tianqing stop-leaves-one
procedure run stop
exits 2 "a script that leaves a service running"
holds "it says which" grep -qF 'redis16380 on data1 is running' "$TMPDIR/stderr"
lab mend tianqing stop-leaves-one
long resume last --rollback
exits 0 "the stop is given up"
OPSHOST_KILL_LOG=$PWD/points procedure run start
exits 0 "the start after it"
same "what runs" "$before" "$(running)"
mv points start.points

OPSHOST_KILL_LOG=$PWD/points procedure run stop
exits 0 "a whole stop"
same "what runs after it" "$stopped" "$(running)"
same "how the database ended" "in peace" "$(on data1 cat /var/lib/port-27017.ended)"
mv points stop.points
cp start.points points
killed_once start
same "what runs after that" "$before" "$(running)"
cp stop.points points
killed_once stop
same "what runs in the end" "$stopped" "$(running)"
finish
