#!/usr/bin/env bash
# One table of broken replication states, against everything that judges replication: mysql_ha.status, triage,
# mysql_ha.switchover, the example switchover, Ark and HotDB. STATES=PATTERN selects rows.
set -euo pipefail
HERE=$OPSHOST_SOURCE/tests/products/shared/lab/replication
source "$OPSHOST_SOURCE/tests/products/shared/lab/replication/pair.sh"
export REPLICATION_PASSWORD=$LAB_HA_REPLICATION_PASSWORD
grep -v '^db3 ' "$LAB_HA_INVENTORY" >hosts.ini
export OPSHOST_INVENTORY=$PWD/hosts.ini

# A cell is a pattern of the complaint, or "-" if there must be none. Triage must report the findings of the status.
# - The status and triage accept filters and delays, because a replica may have them on purpose. They rely on the
#   reported lag, so they notice a deaf replica only after its slave_net_timeout. A switchover to it is given up.
# - Ark needs both directions. HotDB allows one, and two writable servers, and checks only its own database.
TABLE='
state             | status            | switchover        | example          | ark             | hotdb
healthy           | -                 | -                 | -                | -               | -
rotated_logs      | -                 | -                 | -                | -               | -
receiver_stopped  | I/O thread of db2 | I/O thread of db2 | I/O thread       | I/O thread      | I/O thread
unapplied         | applier of db2    | applier of db2    | applier thread   | SQL thread      | SQL thread
conflict          | Duplicate entry   | Duplicate entry   | Duplicate entry  | error 1062      | error 1062
wrong_password    | Access denied     | Access denied     | 1045             | error 1045      | error 1045
way_back_stopped  | ring is open      | -                 | db1: the         | I/O thread      | I/O thread
no_source         | from no server    | db2               | not a replica    | no .* source    | no .* source
wrong_source      | db2 replicates    | only a ring       | not from the     | its partner     | not from another
lagging           | s behind          | s behind          | s behind         | s behind        | s behind
deaf              | -                 | -                 | waited 10s       | reports no lag  | reports no lag
delayed           | -                 | delayed replica   | delayed by 3600  | s behind        | s behind
filter            | -                 | has the filter    | filters what     | with the filter | with the filter
filter_elsewhere  | -                 | has the filter    | filters what     | with the filter | -
filter_of_system  | -                 | -                 | -                | -               | -
one_way           | -                 | -                 | -                | no .* source    | -
errant            | db2 has           | db2 has           | has transactions | no .* source    | -
wrong_direction   | writable          | writable          | are writable     | both servers    | has transactions
both_writable     | writable          | writable          | are writable     | both servers    | -
dead_passive_side | rejoin.*db2       | db2 is down       | does not answer  | does not answer | does not answer
'

healthy() { :; }
rotated_logs() { for host in db1 db2; do q "$host" 'FLUSH LOCAL BINARY LOGS; STOP SLAVE; START SLAVE' && wait_until is_connected "$host"; done; }
receiver_stopped() { q db2 'STOP SLAVE IO_THREAD'; }
is_refused() { [[ $(replica_status db2 Last_IO_Errno) == 1045 ]]; }
wrong_password() { q db2 "STOP SLAVE; CHANGE MASTER TO MASTER_PASSWORD = 'wrong'; START SLAVE" && wait_until is_refused; }
way_back_stopped() { q db1 'STOP SLAVE'; }
no_source() { detach db2 && insert db1 2; }
wrong_source() { follow db2 "$LAB_HA_DB3"; }
# The old timestamp gives a large lag without a wait.
write_long_ago() { q db1 'SET timestamp = UNIX_TIMESTAMP() - 100; INSERT INTO app.t VALUES (2)' && wait_until has_received db2 db1; }
lagging() { hold db2 'LOCK TABLES app.t READ' && write_long_ago; }
drop_packets() { nsenter --net=/run/netns/db2 iptables "$1" INPUT -s "$LAB_HA_DB1" -p tcp --sport 3306 -j DROP; }
deaf() {
  q db2 'STOP SLAVE; SET GLOBAL slave_net_timeout = 3600; START SLAVE'
  wait_until is_connected db2
  drop_packets -A
  insert db1 2
}
delayed() { q db2 'STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 3600; START SLAVE' && write_long_ago; }
ignore() {
  local statement="CHANGE REPLICATION FILTER REPLICATE_WILD_IGNORE_TABLE = (${1:+"'$1'"})"
  ! is_mariadb || statement="SET GLOBAL replicate_wild_ignore_table = '$1'"
  q db2 "STOP SLAVE; $statement; START SLAVE"
  wait_until is_connected db2
}
filter() { ignore 'ap_.t' && insert db1 2; }
filter_elsewhere() { ignore 'logs.%'; }
filter_of_system() { ignore 'sys.%'; }
one_way() { detach db1 && settings ''; }
errant() { one_way && on_replica db2 'INSERT INTO app.t VALUES (2)'; }
both_writable() { q db2 'SET GLOBAL read_only = 0'; }
wrong_direction() { detach db2 && both_writable && insert db1 2; }
dead_passive_side() { crash db2; }
# repair STATE: what fresh_pair would not.
repair() {
  case $1 in
    lagging) release db2 ;;
    deaf) drop_packets -D ;;
    filter*) ignore '' ;;
    dead_passive_side) "$LAB_COMMAND" mend ;;
  esac
}

settings() {
  echo "return { settings = { mysql_ha = { $LOGIN, times = { query = '10s' }, two_way = { $1 } },
    ark = { times = { in_sync = '3s' } }, hotdb = { times = { lag = '3s' } }, triage = { timeout = '2m' } } }" >site.lua
}
# judged WHO CELL CODE_IF_ACCEPTED CODE_IF_NOT
judged() {
  cat "$TMPDIR/stdout" >>"$TMPDIR/stderr"
  if [[ $2 == - ]]; then
    exits "$3" "$state: $1 accepts"
  else
    exits "$4" "$state: $1 objects"
    holds "  with: $2" grep -qE -- "$2" "$TMPDIR/stderr"
  fi
}
example() {
  long plan --scripts . "$OPSHOST_SOURCE/examples/procedures/mysql_switchover.lua" --old db1 --new db2 --zk "$LAB_ZK_CONNECT"
  # These hosts have no keepalived, which it checks directly after the replication.
  if [[ $1 == - ]]; then
    holds "$state: the example accepts" grep -q keepalived.conf "$TMPDIR/stderr"
  else
    holds "$state: the example objects with: $1" grep -qE -- "$1" "$TMPDIR/stderr"
  fi
}
only_findings() {
  jq -c '{ findings }' "$TMPDIR/stdout" >findings.json
  mv findings.json "$TMPDIR/stdout"
}
commands() { jq -r '.findings[].command // empty' "$TMPDIR/stdout" | grep -oP 'mysql_ha[.](?!status).*' | sort || true; }

while IFS='|' read -ru 3 state of_status of_switchover of_example of_ark of_hotdb; do
  [[ $state =~ ${STATES:-.} ]] || continue
  fresh_pair
  settings '"db1", "db2"'
  "$state"
  long run --scripts . mysql_ha.status --json
  only_findings
  judged mysql_ha.status "$of_status" 0 2
  advice=$(commands)
  long run --scripts . triage.site --only mysql.status --json
  only_findings
  judged triage "${of_status/#db2 /db2.*}" 0 2
  same "the commands that triage advises" "$advice" "$(commands)"
  long plan --scripts . mysql_ha.switchover --to db2
  judged mysql_ha.switchover "$of_switchover" 10 5
  example "$of_example"
  long run --scripts . "$HERE/vendors.lua" ark
  judged Ark "$of_ark" 0 2
  long run --scripts . "$HERE/vendors.lua" hotdb
  judged HotDB "$of_hotdb" 0 2
  repair "$state"
done 3< <(sed -E '1,2d; /^$/d; s/ *[|] */|/g' <<<"$TABLE")
finish
