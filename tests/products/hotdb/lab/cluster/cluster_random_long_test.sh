#!/usr/bin/env bash
# A random member is killed after a random change of an upgrade, or of its rollback. A client watches the manager ports:
# opshost must never stop a node so that less than a majority runs. With the member back, the rollback must finish.
# SEEDS="1 2 3" selects the cases.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

mkdir own
echo 'local lab = dofile("hooks/site.lua")
lab.settings = { hotdb = { times = { election = "20s", node_start = "60s" } } }
return lab' >own/site.lua
export OPSHOST_SCRIPTS=$PWD/own:$OPSHOST_SCRIPTS
NODES=(hotdb1 hotdb2 hotdb3)
upgrade=(run --inventory "$LAB_HOTDB_INVENTORY" --yes hotdb.upgrade.cluster --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
rollback=(resume last --rollback --yes --in-doubt retry)

runs() { (: <>"/dev/tcp/$(address "$1")/3325") 2>/dev/null; }
running() { for host in "${NODES[@]}"; do ! runs "$host" || echo "$host"; done | paste -sd ' '; }
# watch_nodes BEFORE: prints a line for each stop that leaves no majority, until the file `end` exists.
watch_nodes() {
  local before=$1 now host
  until [[ -e end ]]; do
    now=$(running)
    for host in $before; do
      [[ $now == *$host* || $now == *' '* ]] || echo "$host was stopped, and these ran afterwards: $now"
    done
    before=$now
    sleep 0.3 # the sampling interval of this observer; nothing waits for it
  done
}
# kill_during NUMBER HOST WORDS...: opshost is suspended after that many changes, while the node of HOST is killed.
kill_during() {
  local pid
  : >points
  OPSHOST_KILL_LOG=$PWD/points "$OPSHOST" "${@:3}" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  pid=$!
  if grep -cxm "$1" change.answered <(tail -n +1 -f --pid "$pid" points) >/dev/null; then kill -STOP "$pid" 2>/dev/null || true; fi
  on "$2" 'pkill -KILL -f "[h]otdb_server.py"' || true
  wait_until is_down "$2"
  watch_nodes "$(running)" >violations &
  watcher=$!
  kill -CONT "$pid" 2>/dev/null || true
  wait "$pid" || true
}
is_down() { ! runs "$1"; }
is_restored() { [[ $(members 2>/dev/null | grep -c ' ON 2.5.3') == 3 ]]; }

refused=0 seeds=0
for seed in ${SEEDS:-1 2 3 4}; do
  RANDOM=$seed
  victim=${NODES[RANDOM % 3]} in_rollback=$((RANDOM % 2))
  number=$((1 + RANDOM % (in_rollback ? 21 : 42)))
  name="seed $seed, $victim is killed after change $number of the $( ((in_rollback)) && echo rollback || echo upgrade)"
  rm -rf state end
  if ((in_rollback)); then
    long "${upgrade[@]}"
    exits 0 "$name: the upgrade"
    kill_during "$number" "$victim" "${rollback[@]}"
  else
    kill_during "$number" "$victim" "${upgrade[@]}"
    long "${rollback[@]}"
  fi
  touch end
  wait "$watcher"
  what=$name
  same "stops without a majority" "" "$(cat violations)"
  runs "$victim" || component "$victim" start || true
  if ! "$OPSHOST" runs --json | jq -ne 'input | any(.state == "rolled_back")' >/dev/null; then
    refused=$((refused + 1))
    wait_until runs "$victim"
    long "${rollback[@]}"
    exits 0 "$name: the rollback with all members"
  fi
  wait_until is_restored
  config_sql hotdb1 'DELETE FROM hotdb_schema_version WHERE version = "2.5.4"; ALTER TABLE hotdb_config_info DROP IF EXISTS changed_at'
  seeds=$((seeds + 1))
  echo "$name: done"
done
echo "$seeds seeds; in $refused the rollback waited for the dead member"
finish
