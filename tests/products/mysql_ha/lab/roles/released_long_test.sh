#!/usr/bin/env bash
# Runs of a released version are killed at points from their start to their end, and resumed by this version. Copies of that
# version's procedures work with today's modules. RELEASED_OPSHOST may name its program; otherwise its scripts are used.
# The argument is its commit; the default is that of 0.3.0.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
COMMIT=${1:-119ac101}
git -C "$OPSHOST_SOURCE" cat-file -e "$COMMIT" 2>/dev/null || { echo "the history of the repository is missing" && exit 77; }
export_released() { mkdir -p released && git -C "$OPSHOST_SOURCE" archive "$COMMIT:scripts" "$@" | tar -x -C released; }

EDITED=(--edited)
[[ -z ${RELEASED_OPSHOST:-} ]] || EDITED=()

# released WORDS...: a run of that version.
released() {
  [[ -n ${RELEASED_OPSHOST:-} ]] || export_released mysql_ha
  mkdir -p released
  status=0
  { "${RELEASED_OPSHOST:-$OPSHOST}" run --yes --scripts . --scripts released --inventory "$LAB_HA_INVENTORY" "mysql_ha.$1" "${@:2}" \
    >"$TMPDIR/stdout" 2>"$TMPDIR/stderr"; } 2>/dev/null || status=$?
  rm -rf released/*
}

before_switchover() { fresh; }
before_failover() {
  fresh
  # From 0.4.0 on, the failover transfers a transaction that only the primary's log has.
  if [[ $COMMIT != 119ac101 ]]; then
    q db2 'STOP SLAVE IO_THREAD' && q db3 'STOP SLAVE IO_THREAD'
    q db1 'CREATE TABLE app.last (id INT)' &>/dev/null &
    wait_until is db1 "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for semi-sync%'" 1
  fi
  primary_dies
}
before_repair() { fresh && q db1 'SET GLOBAL read_only = ON' && q db3 'STOP SLAVE'; }
before_rejoin() { fresh && q db3 'STOP SLAVE; RESET SLAVE ALL'; }

# resumes "PROCEDURE ARGUMENT..." PRIMARY REPLICA...
resumes() {
  local words points point
  read -ra words <<<"$1"
  "before_${words[0]}"
  OPSHOST_KILL_LOG=$PWD/points released "${words[@]}"
  exits 0 "$1 of $COMMIT"
  points=$(wc -l <points) && rm points
  for point in $(seq 6 $((points / 9 + 1)) $((points - 3))); do
    "before_${words[0]}"
    OPSHOST_KILL_AT=$point released "${words[@]}"
    [[ $status != 0 ]] || continue
    long resume last --yes "${EDITED[@]}"
    [[ $status != 3 || $1 != repair ]] || long resume last --yes "${EDITED[@]}" --answer "start db3=start it"
    accept_finished_run
    exits 0 "$1, killed at point $point of $points"
    serves "$2" 1 "${@:3}"
  done

  "before_${words[0]}"
  export_released "mysql_ha/${words[0]}.lua"
  long run --yes --scripts . --scripts released --inventory "$LAB_HA_INVENTORY" "mysql_ha.${words[0]}" "${words[@]:1}"
  exits 0 "a copy of ${words[0]}.lua"
  serves "$2" 1 "${@:3}"
  rm -rf released
}

records_of_transfer() { cat "$OPSHOST_STATE"/runs/*/journal.jsonl | grep -c '"path":"binary log of db1/apply/apply"' || true; }
# The step that applies the transactions has just ended, and has recorded no value. A bisection finds that point.
resumes_after_transfer() {
  local low=1 high middle all
  before_failover
  OPSHOST_KILL_LOG=$PWD/points released failover
  high=$(wc -l <points) all=$(records_of_transfer) && rm points
  holds "the journal has that step" test "$all" -gt 0
  while ((low < high)); do
    middle=$(((low + high) / 2))
    before_failover
    OPSHOST_KILL_AT=$middle released failover
    if (($(records_of_transfer) == all)); then high=$middle; else low=$((middle + 1)); fi
  done
  before_failover
  OPSHOST_KILL_AT=$high released failover
  long resume last --yes "${EDITED[@]}"
  exits 0 "a failover, killed at point $high, after the transfer"
  serves db2 1 db3
}

[[ $COMMIT == 119ac101 ]] || resumes_after_transfer
resumes "switchover --to db2" db2 db1 db3
resumes failover db2 db3
resumes repair db1 db2 db3
resumes "rejoin --target db3" db1 db2 db3
finish
