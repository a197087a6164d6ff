#!/usr/bin/env bash
# A site with a cluster in the center and a pair in the recovery room. What its upgrade refuses; a failure in the center, which
# is rolled back with the config database; and one in the recovery room, which is repaired and resumed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
"$LAB_HOTDB_FORM" rooms-cluster >form.log 2>&1 || { cat form.log && exit 1; }

# versions: service and version of each node. The roles in the center are those of an election.
versions() { for host in hotdb1 hotdb2 hotdb3 hotdb4; do node "$host" | cut -d ' ' -f 2-; done | paste -sd ,; }
schema_of() { config_sql "$1" 'SELECT MAX(version) FROM hotdb_schema_version'; }
is_level() { [[ $(schema_of hotdb3) == "$1" ]]; }
upgrade=(--package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
component() { on "$1" "/opt/lab/hotdb/component hotdb-server $2" >/dev/null; }
answers() { node "$1" >/dev/null 2>&1; }

# refused WHAT MESSAGE WORDS...: an upgrade with these options ends with exit code 5 and this message, without its place.
refused() {
  procedure run upgrade.rooms "${upgrade[@]}" "${@:3}"
  exits 5 "$1"
  alike "$1: what it says" "$2" "$(sed -E '1s#^opshost: [^ ]*\.lua:[0-9]+: ##; /\]$/q' "$TMPDIR/stderr")"
  same "$1: its changes" "" "$(changes_of last)"
}

refused "no node of the center" "$(not_met "nodes of both rooms are given" \
  "<*>center: 0<*>recovery room: 2")" --nodes hotdb3,hotdb4 --downtime
refused "two members without downtime" "$(not_met "a majority is left without any one node" \
  "<*>1 of 2 members<*>")"
on hotdb3 'mariadb -e "STOP SLAVE SQL_THREAD"'
refused "a recovery room that does not replicate" "$(not_met "the config database of the recovery room is that of the center" \
  "$LAB_HOTDB3:3306 has its SQL thread stopped")" --downtime
on hotdb3 'mariadb -e "START SLAVE SQL_THREAD"'

component hotdb4 stop
on hotdb4 systemd-run --quiet --uid=hotdb --unit=other-program nc -lk 3325
wait_until on hotdb4 nc -z 127.0.0.1 3325
refused "another program has the port of a node that is switched off" "$(not_met \
  "the site is as the library assumes" \
  "processes on hotdb4 differs: compute node: <*>manager port 3325 answers<*> (change programs.NAME.process in \
hotdb.site); hotdb.doctor shows all assumptions")" --downtime
on hotdb4 systemctl stop other-program
component hotdb4 start
wait_until answers hotdb4

"$LAB_COMMAND" break hotdb start-fails hotdb2 >/dev/null
long resume --yes last
exits 2 "resumed when it runs; then a node of the center does not start"
# Both nodes start at the same time. The run ends when hotdb2 fails, so hotdb1 may still be starting.
wait_until answers hotdb1
same "the other one" 2.5.4 "$(node hotdb1 | cut -d ' ' -f 3)"
"$LAB_COMMAND" mend hotdb start-fails >/dev/null
long resume last --rollback
exits 0 "its rollback"
serve() { [[ $(versions) == "ON $1,ON $1,OFF $2,OFF $2" ]]; }
wait_until serve 2.5.3 2.5.3
same "the schema after it" 2.5.3 "$(schema_of hotdb1)"
wait_until is_level 2.5.3

"$LAB_COMMAND" break hotdb start-fails hotdb3 >/dev/null
procedure run upgrade.rooms "${upgrade[@]}" --downtime
exits 2 "the primary of the recovery room does not start"
"$LAB_COMMAND" mend hotdb start-fails >/dev/null
# Its start was sent, and the node does not run.
long resume --yes last
exits 0 "resumed when it is repaired"
holds "the site" serve 2.5.4 2.5.4
same "starts of the new versions" "1 1 1 1" "$(for host in hotdb1 hotdb2 hotdb3 hotdb4; do starts "$host"; done | paste -sd ' ')"

long resume last --rollback
exits 5 "a rollback of the whole upgrade"
holds "it says why" grep -qF 'and the recovery room needs the same version' "$TMPDIR/stderr"
holds "the site after it" serve 2.5.4 2.5.4
finish
