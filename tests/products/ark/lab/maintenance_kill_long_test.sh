#!/usr/bin/env bash
# SIGKILL at every point of the stop of a host and of its start, in turn: before and after each record's write, after each
# sync, after each change's answer (host/runtime/base/os/fault_point.hpp). The run is resumed each time, to the next point. Then one
# kill in mid-run at a point of each kind. What happened to the containers is what an undisturbed run does to them, each
# once, nobody had to decide what was sent, and the site ends as it was.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

usual_answers
host=ark1
lasting_facts ark3 >before.txt

# killed_all_along NAME WORDS...: until the run is through. `points` has the points at which it was killed.
killed_all_along() {
  local name=$1 session
  shift
  : >points
  # In braces, so that the shell does not report each kill. The first point is before the run exists: it is begun again.
  for session in first second; do
    { OPSHOST_KILL_NEW=$PWD/points procedure run "$name" "$host" "$@"; } 2>/dev/null
    exits 137 "$name, killed in its $session session"
  done
  while ((status == 137)); do
    { OPSHOST_KILL_NEW=$PWD/points long resume --answers answers.json last; } 2>/dev/null
    # Killed behind its last record it was done already.
    ((status != 5)) || ! grep -q 'is done, there is nothing to resume' "$TMPDIR/stderr" || status=0
  done
  exits 0 "$name, killed all along"
  echo "$name: killed at $(wc -l <points) points"
  cut -d ' ' -f 1 points | sort | uniq -c
  holds "$name: at points of every kind" test "$(cut -d ' ' -f 1 points | sort -u | wc -l)" = 4
}
# killed_once KIND NAME WORDS...: amid the points of that kind that an undisturbed run passes, NAME.points.
killed_once() {
  local kind=$1 name=$2 number
  shift 2
  number=$(grep -n "^$kind\$" "$name.points" | cut -d : -f 1 | awk '{ at[NR] = $1 } END { print at[int((NR + 1) / 2)] }')
  { OPSHOST_KILL_AT=$number procedure run "$name" "$host" "$@"; } 2>/dev/null
  exits 137 "$name, killed once at its point $number, of $kind"
  long resume --answers answers.json last
  exits 0 "$name, resumed after it"
}
# each_once FILE ACTION: the containers to which it happened, and how often where that is not once.
each_once() {
  seen "$1" | awk -v action="$2" '$1 == action { print $2 }' | sort | uniq -c | awk '$1 != 1'
}

# begun_and_ended FILE: what was started and what ended, in no order: Docker starts what its policy says all at once.
begun_and_ended() { seen "$1" | awk '$1 == "start" || $1 == "die" { print $1, $2 }' | sort; }
policy_of() { engine "$host" inspect -f '{{.HostConfig.RestartPolicy.Name}}' "$@"; }

# stop_is_right FILE, start_is_right FILE: what happened to the containers.
stop_is_right() {
  same "containers that ended" 16 "$(ends "$1" | wc -l)"
  same "containers that ended more than once" "" "$(each_once "$1" die)"
  same "killed containers" "" "$(killed "$1")"
  holds "in the order of the guide" in_stop_order "$1"
  echo "stops that were sent again: $(each_once "$1" kill | wc -l)"
}
start_is_right() {
  same "what was started and what ended" "$(cat undisturbed.txt)" "$(begun_and_ended "$1")"
  lasting_facts ark3 >after.txt
  same "the site" "$(cat before.txt)" "$(cat after.txt)"
  for database in hitsdb-mysql_minidbpaas_1 ark-metadb_ark_2 dbpaas-metadb_minidbpaas_1 dbpaas-metadb_dbpaas_2; do
    same "restart policy of $database" always "$(policy_of "$(container "$database")")"
  done
}

OPSHOST_KILL_LOG=$PWD/stop.points procedure run stop "$host" --writable-side outage
exits 0 "the stop, undisturbed"
watch_next "$host" start.txt
OPSHOST_KILL_LOG=$PWD/start.points procedure run start "$host"
exits 0 "the start, undisturbed"
begun_and_ended start.txt >undisturbed.txt
unwatch
holds "it started each container once" test "$(sort -u undisturbed.txt | grep -c '^start ')" = 16
same "what was started more than once" "" "$(uniq -d undisturbed.txt)"

for how in killed_all_along "killed_once journal.before_write" "killed_once journal.written" \
  "killed_once journal.synced" "killed_once change.answered"; do
  watch "$host" stop.txt
  # shellcheck disable=SC2086  # a command and its first argument
  $how stop --writable-side outage
  stop_is_right stop.txt
  unwatch
  watch_next "$host" start.txt
  # shellcheck disable=SC2086
  $how start
  start_is_right start.txt
  unwatch
done
finish
