#!/usr/bin/env bash
# SIGKILL at every point of a recovery, in turn (host/runtime/base/os/fault_point.hpp): a container that has to be restarted, a server
# that has to get its role back, and a refused row whose settings have to be put back. Each time the run is resumed. Nobody has
# to decide what was sent, each container was restarted once, and the site ends as it was.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/support/killed_runs.sh"

faults=(probe-failing mysqld-dead duplicate-key)
lab() { "$LAB_COMMAND" "$@" >/dev/null; }
put_back() {
  unwatch
  for fault in "${faults[@]}"; do lab mend ark "$fault" || true; done
}
trap put_back EXIT

duplicate=$(container hitsdb-mysql_dbpaas_2)
txc=$(container txc-server_txc_2)
cat >answers.json <<END
{ "ark3 $duplicate/recovery/ark.recovery.control_database/replication of $duplicate, 1/the refused row": "replace" }
END
settings() { sql ark3 hitsdb-mysql_dbpaas_2 "SELECT @@slave_exec_mode, @@slave_parallel_threads"; }
lasting_facts ark3 >before.txt
settings >settings.before

for fault in "${faults[@]}"; do lab break ark "$fault"; done
watch ark2 events.txt
: >points
# In braces, so that the shell does not report each kill. The first points are before the run exists: it is begun again.
status=137
while ((status == 137)) && ! grep -q '"k":"start".*"crc"' state/runs/*/journal.jsonl 2>/dev/null; do
  { OPSHOST_KILL_NEW=$PWD/points recover run; } 2>/dev/null
done
resumed_all_along
exits 0 "a recovery, killed all along"
holds "at points of every kind" test "$(cut -d ' ' -f 1 points | sort -u | wc -l)" = 4
same "what ended and was started" "die $txc
start $txc" "$(seen events.txt | grep -E '^(die|start) ' | sed 's/ [0-9]*$//')"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
same "the settings of the database" "$(cat settings.before)" "$(settings)"
same "the row" "written on the primary" "$(sql ark3 hitsdb-mysql_dbpaas_2 'SELECT text FROM lab.note WHERE id = 900')"
recover run
exits 0 "once more"
same "changes then" "" "$(changes_of last)"
finish
