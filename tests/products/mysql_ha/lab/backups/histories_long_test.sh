#!/usr/bin/env bash
# Failovers, rebuilds and resets: a recovery follows the history that the cluster has kept.
# shellcheck disable=SC2317  # run_cases calls the functions
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/traps.sh"

without_semi_sync() {
  sql db1 "SET GLOBAL $(sql db1 "SHOW VARIABLES WHERE variable_name RLIKE 'semi_sync_(master|source)_enabled'" | cut -f 1) = OFF"
}

abandoned_history() {
  local lost
  allow_dumps_on db1
  succeeds backup
  add db1 c >/dev/null
  wait_until has_items db2 a,b,c
  sql db2 'STOP SLAVE IO_THREAD'
  without_semi_sync
  add db1 lost1 >/dev/null
  succeeds backup
  lost=$(add db1 lost2)
  for item in lost3 lost4 lost5 lost6; do add db1 $item >/dev/null; done
  succeeds archive_logs
  "$LAB_COMMAND" kill db1
  sql db2 'START SLAVE IO_THREAD'
  echo '{"fence": "fenced"}' >fence.json
  long run --yes --answers fence.json mysql_ha.failover --accept-loss --allow-async
  holds "db2 is the primary" test "$(sql db2 'SELECT @@read_only + 0')" = 0
  # MariaDB gives them the numbers of the lost ones.
  for item in d e; do add db2 $item >/dev/null; done

  # A new server takes the place of db1. It begins the file names again, and its logs do not list what the seed has.
  rm -f "$LAB_HA_DIR/db1/var/lib/mysql/auto.cnf"
  "$LAB_COMMAND" start db1
  wait_until answers db1
  long run --yes mysql_ha.rebuild --target db1 --method dump
  exits 0 "rebuild"
  sql db1 'STOP SLAVE; SET GLOBAL server_id = 41; START SLAVE'
  succeeds switchover --to db1 --yes
  add db1 f >/dev/null
  succeeds archive_logs
  succeeds backups
  mentions "it has transactions that the cluster has given up"
  mentions "Given up by the cluster"
  recovers a,b,c,d,e,f --until latest
  recovers a,b,c,lost1 --before "$lost"
  sql db1 'SET GLOBAL server_id = 1'
}
allow_dumps_on() { sql "$1" "GRANT ALL ON *.* TO opshost@'10.93.0.%' WITH GRANT OPTION"; }

torn_log() {
  local file
  succeeds backup
  add db1 c >/dev/null
  wait_until has_items db2 a,b,c
  file=$(sql db1 'SELECT @@log_bin_basename').$(sql db1 'SHOW BINARY LOGS' | tail -n 1 | cut -f 1 | sed 's/.*\.//')
  on db1 cp "$file" /root/whole
  "$LAB_COMMAND" kill db1
  # The power fails while the next transaction is written.
  tail -c 200 "$LAB_HA_DIR/db1/root/whole" | head -c 11 >>"$LAB_HA_DIR/db1$file"
  "$LAB_COMMAND" start db1
  wait_until answers db1
  sql db1 'SET GLOBAL read_only = OFF'
  add db1 d >/dev/null
  succeeds archive_logs
  recovers a,b,c,d --until latest
}

needed_logs() {
  allow_dumps_on db1
  succeeds backup
  add db1 c >/dev/null
  wait_until has_items db2 a,b,c
  purge db1
  long run --yes mysql_ha.rebuild --target db2 --method dump
  exits 5 "a rebuild of the only server that has the logs"
  mentions "which the archive needs"
  if is_mariadb; then
    sql db2 'FLUSH PRIVILEGES'
    long run --yes mysql_ha.declare_harmless --target db2
    exits 5 "declare_harmless for it"
    mentions "which the archive needs"
  fi
  succeeds archive_logs
  if is_mariadb; then
    long run --yes mysql_ha.declare_harmless --target db2
    exits 0 "declare_harmless afterwards"
  fi
  add db1 d >/dev/null
  succeeds switchover --to db2 --yes
  add db2 e >/dev/null
  recovers a,b,c,d,e --until latest
}

seeded_domain() {
  is_mariadb || return 0
  allow_dumps_on db1
  succeeds backup
  sql db1 "SET gtid_domain_id = 7; INSERT INTO app.item (text) VALUES ('c')"
  long run --yes mysql_ha.rebuild --target db2 --method dump --allow-stall
  exits 0 "rebuild"
  succeeds switchover --to db2 --yes
  add db2 d >/dev/null
  recovers a,b,c,d --before "$(add db2 e)"
  for method in dump mariadb-backup; do
    [[ $method == dump || $LAB_HA_VERSION == 10.11 ]] || continue
    succeeds backup --from db2 --method $method
    succeeds archive_logs
    recovers a,b,c,d,e --until latest --backup "$(backup_names | tail -n 1)"
  done
}

reused_gtids() {
  local c stored
  succeeds backup
  c=$(add db1 c)
  add db1 d >/dev/null
  succeeds archive_logs
  recovers a,b --before "$c"
  # The spare takes the place of the lost cluster.
  stored=$(ls "$REPOSITORY/logs")
  sql db3 'SET GLOBAL read_only = OFF; DROP DATABASE opshost_rebuilding'
  for item in x y z; do add db3 $item >/dev/null; done
  ha archive_logs --servers db3
  exits 2 "archive_logs from the recovered server"
  same "the logs" "$stored" "$(ls "$REPOSITORY/logs")"

  # After a reset the primary gives out its numbers again.
  sql db2 'STOP SLAVE'
  without_semi_sync
  if [[ $LAB_HA_VERSION == 8.4 ]]; then sql db1 'RESET BINARY LOGS AND GTIDS'; else sql db1 'RESET MASTER'; fi
  wait_until is_after $(($(date +%s) + 1))
  sql db1 "$(for i in {1..100}; do echo "INSERT INTO app.item (text) VALUES ('$i');"; done)"
  ha archive_logs
  exits 2 "archive_logs after a reset"
  mentions "Name a new directory"
  same "the logs" "$stored" "$(ls "$REPOSITORY/logs")"
}

run_cases needed_logs torn_log abandoned_history seeded_domain reused_gtids
