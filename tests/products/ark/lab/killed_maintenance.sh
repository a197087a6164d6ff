# shellcheck shell=bash
# Sourced after site.sh: stops and starts a host undisturbed, as the reference for runs that are killed and resumed.
# Those must do the same to the containers, each once, ask nobody what was sent, and leave the site as it was.
source "$OPSHOST_SOURCE/tests/support/killed_runs.sh"

usual_answers
host=ark1
lasting_facts ark3 >before.txt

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

# stop_and_start COMMAND...: COMMAND gets the name of a procedure and its words, and kills and resumes it.
stop_and_start() {
  watch "$host" stop.txt
  "$@" stop "$host" --writable-side outage
  stop_is_right stop.txt
  unwatch
  watch_next "$host" start.txt
  "$@" start "$host"
  start_is_right start.txt
  unwatch
}
