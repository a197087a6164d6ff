#!/usr/bin/env bash
# Runs of version 0.3.0 are killed at points from their start to their end, and resumed by this version. Copies of that
# version's procedures work with today's modules. RELEASED_OPSHOST may name its program; otherwise its scripts are used.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
git -C "$OPSHOST_SOURCE" cat-file -e 119ac101 2>/dev/null || { echo "the history of the repository is missing" && exit 77; }
export_released() { mkdir -p released && git -C "$OPSHOST_SOURCE" archive 119ac101:scripts "$@" | tar -x -C released; }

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
before_failover() { fresh && primary_dies; }
before_repair() { fresh && q db1 'SET GLOBAL read_only = ON' && q db3 'STOP SLAVE'; }
before_rejoin() { fresh && q db3 'STOP SLAVE; RESET SLAVE ALL'; }

# resumes "PROCEDURE ARGUMENT..." PRIMARY REPLICA...
resumes() {
  local words points point edited=(--edited)
  read -ra words <<<"$1"
  [[ -z ${RELEASED_OPSHOST:-} ]] || edited=()
  "before_${words[0]}"
  OPSHOST_KILL_LOG=$PWD/points released "${words[@]}"
  exits 0 "$1 of 0.3.0"
  points=$(wc -l <points) && rm points
  for point in $(seq 6 $((points / 9 + 1)) $((points - 3))); do
    "before_${words[0]}"
    OPSHOST_KILL_AT=$point released "${words[@]}"
    [[ $status != 0 ]] || continue
    long resume last --yes "${edited[@]}"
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

resumes "switchover --to db2" db2 db1 db3
resumes failover db2 db3
resumes repair db1 db2 db3
resumes "rejoin --target db3" db1 db2 db3
finish
