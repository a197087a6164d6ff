#!/usr/bin/env bash
# mysql_ha.failover on servers with a history: seeded primaries, logs that cannot be applied, slow replicas, dead hosts.
# With an argument, only the function of that name runs.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
is_mariadb || PATH=$LAB_HA_DIR/db1/opt/mysql/current/bin:$PATH
ADMIN_INVENTORY=$LAB_HA_INVENTORY

lacks() { holds "it does not mention: $1" test -z "$(grep -hF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr")"; }
abandon() { long abandon last --reason outdated && exits 0 "abandon"; }
stop_receiving() { for host; do q "$host" 'STOP SLAVE IO_THREAD'; done; }
dies() {
  crash "$1"
  for host in "${@:2}"; do wait_until is_deaf "$host"; done
}
# seed HOST [ARGUMENT...]: it becomes the primary directly after a rebuild, so its log has none of the earlier GTIDs.
seed() {
  ha rebuild --target "$1" --method dump --yes --allow-stall "${@:2}"
  exits 0 "the rebuild of $1"
  ha switchover --to "$1" "${@:2}"
  exits 0 "the switchover to $1"
}

seeded_primary() {
  fresh
  seed db2
  insert db2 2
  wait_until has_rows db1 1,2
  wait_until has_rows db3 1,2
  ha doctor
  mentions "If db2 died now, db1 would be promoted. No acknowledged write is lost"
  mentions "If its host died too, db1 would be promoted. Semi-sync covers"
  on_replica db3 'DELETE FROM app.t'
  dies db2 db1 db3
  ha failover
  mentions "No acknowledged write is lost"
  mentions "stay on db3"
  same "writable" db1 "$(writers)"
  same "its rows" 1,2 "$(rows db1)"
}

# The only replica has written the seeded transactions, and no other server shows that they are not errant.
seeded_pair() {
  local pair=(--servers "db1,db2") errant
  for errant in no rebuilt yes purged; do
    ASYNC=yes fresh
    site "$LOGIN, service = 'mysql'"
    q db3 'STOP SLAVE; RESET SLAVE ALL'
    seed db2 "${pair[@]}"
    insert db2 2
    wait_until has_rows db1 1,2
    [[ $errant != rebuilt ]] || ha rebuild --target db1 --method dump --yes "${pair[@]}"
    [[ $errant != @(yes|purged) ]] || on_replica db1 'DELETE FROM app.t'
    [[ $errant != purged ]] || purge db1
    stop_receiving db1
    insert db2 3
    crash db2
    if [[ $errant == @(yes|purged) ]]; then
      refuses "an errant DELETE on the last replica" "would become data of the primary" failover "${pair[@]}"
    else
      ha failover "${pair[@]}"
      exits 0 "a failover without a flag"
      same "rows" 1,2,3 "$(rows db1)"
    fi
  done
}

# The log of db1 lacks the transactions of its first time as the primary. That is no lost end.
seeded_with_own_writes() {
  ASYNC=yes fresh
  site "$LOGIN, service = 'mysql'"
  ha switchover --to db2
  seed db1
  dies db1 db2 db3
  ha failover
  exits 0 "a failover without a flag"
  mentions "No acknowledged write is lost"
}

# After a plain dump, MariaDB knows only the GTIDs of the primary of that time.
forgotten_primary() {
  is_mariadb || return 0
  fresh
  ha switchover --to db2
  insert db2 2
  wait_until has_rows db3 1,2
  q db3 'STOP SLAVE; RESET MASTER; START SLAVE'
  insert db2 3
  ha switchover --to db3
  exits 0 "a switchover to the seeded server"
  insert db3 4
  wait_until has_rows db1 1,2,3,4
  wait_until has_rows db2 1,2,3,4
  ha status
  exits 0 "the old writes of db1 are not errant"
  dies db3 db1 db2
  ha failover
  exits 0 "a failover"
  lacks errant
  serves db1 1,2,3,4 db2
}

least_privileges() {
  ASYNC=yes fresh
  site "$LOGIN, service = 'mysql', administrators = { 'admin', 'opshost' }"
  export MYSQL_OPSHOST_PASSWORD=$LAB_HA_ADMIN_PASSWORD
  ha prepare --account 'opshost@10.93.0.%' --yes
  exits 0 "prepare"
  sed 's/^mysql_user=admin/mysql_user=opshost/' "$ADMIN_INVENTORY" >own.ini
  local LAB_HA_INVENTORY=$PWD/own.ini
  q db1 'CREATE TABLE app.last (id INT)'
  wait_until is db2 'SELECT COUNT(*) FROM app.last' 0
  ha doctor
  lacks "could not be transferred"
  on_replica db2 "SET sql_log_bin = 0; RENAME USER root@localhost TO dba@localhost; CREATE USER root@localhost;
    GRANT RELOAD ON *.* TO root@localhost"
  ha doctor
  mentions "DDL that no replica has received could not be transferred"
  "$LAB_HA_SQL" db2 "$(is_mariadb || echo 'SET GLOBAL super_read_only = OFF;') SET sql_log_bin = 0;
    DROP USER root@localhost; RENAME USER dba@localhost TO root@localhost" --user=dba
  stop_receiving db2 db3
  q db1 'SET binlog_format = MIXED; INSERT INTO app.t VALUES (2); ALTER TABLE app.t ADD name TEXT'
  crash db1
  long plan --save plan.json --scripts . --inventory own.ini mysql_ha.failover
  mentions "--user=root"
  long run --as-planned plan.json --scripts . --inventory own.ini mysql_ha.failover
  exits 0 "statements are applied as root"
  same "rows" 1,2 "$(q db2 'SELECT GROUP_CONCAT(id ORDER BY id) FROM app.t WHERE name IS NULL')"
}

# Only the applier of a replica has a temporary table from before the gap, so no session can replay the last statement.
unreplayable_gap() {
  ASYNC=yes fresh
  site "$LOGIN, service = 'mysql'" "${1:-}"
  if is_mariadb; then
    mkfifo statements
    # shellcheck disable=SC2016 # expanded on the host
    "$LAB_HA_ON" db1 sh -c 'PATH=$PATH:/opt/mysql/current/bin; exec mysql --force --unbuffered' <statements &>/dev/null &
    exec 7>statements
    rm statements
    echo 'SET binlog_format = MIXED; CREATE TEMPORARY TABLE app.scratch (id INT); INSERT INTO app.scratch VALUES (3);
      INSERT INTO app.t VALUES (2);' >&7
  else
    insert db1 2
  fi
  wait_until has_rows db2 1,2
  wait_until has_rows db3 1,2
  stop_receiving db2 db3
  if is_mariadb; then
    echo 'INSERT INTO app.t SELECT id FROM app.scratch;' >&7
    wait_until has_rows db1 1,2,3
  else
    echo 3 >"$LAB_HA_DIR/db1/tmp/row"
    "$LAB_HA_ON" db1 sh -c "PATH=\$PATH:/opt/mysql/current/bin; mysql --local-infile -e \"SET GLOBAL local_infile = ON;
      SET binlog_format = STATEMENT; LOAD DATA LOCAL INFILE '/tmp/row' INTO TABLE app.t\""
  fi
  crash db1
  exec 7>&-
  ha failover
  exits 2 "a log that cannot be applied"
  mentions "The binary log of db1 did not help"
  mentions "\`opshost run mysql_ha.start --target db1\`"
  lacks "better choice"
  lacks "resume"
  abandon
  ha status --json
  same "the advice" "opshost run mysql_ha.failover --accept-loss" "$(jq -r '.findings[0].command' "$TMPDIR/stdout")"
  ha failover
  exits 5 "a plain failover does not try it again"
}

failed_log_and_restart() {
  # Like a power switch, these hooks do nothing to a host that runs.
  unreplayable_gap '["mysql_ha.fence"] = function() end, ["mysql_ha.unfence"] = function() end'
  ha failover --retry-logs
  exits 2 "it is tried again on request"
  mentions "The binary log of db1 did not help"
  abandon
  ha start --target db1
  exits 0 "the old primary starts"
  same "writable" "" "$(writers)"
  follows "the primary db1 is read-only"
  # MySQL's gap is refused before the failover stops an applier.
  if is_mariadb; then
    exits 3 "the abandoned failover has stopped the applier of db2"
    long resume last --yes --answer "start db2=start it"
  fi
  exits 0 "the printed repair"
  same "writable" db1 "$(writers)"
  same "its rows" 1,2,3 "$(rows db1)"
  refuses "a start beside a primary" "rejoin --target db2" start --target db2
}

failed_log_and_loss() {
  unreplayable_gap
  ha failover --accept-loss
  exits 0 "the loss is accepted"
  lacks "did not help"
  mentions "may be lost"
  same "rows" 1,2 "$(rows db2)"
}

large_unacknowledged() {
  fresh
  q db1 'CREATE TABLE app.big (body LONGBLOB)'
  wait_until has_received db2 db1
  wait_until has_received db3 db1
  stop_receiving db2 db3
  q db1 "BEGIN; $(printf "INSERT INTO app.big VALUES (REPEAT('x', 3000000)); %.0s" {1..24}) COMMIT" &>/dev/null &
  wait_until is db1 "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for semi-sync%'" 1
  crash db1
  ha failover
  exits 0 "semi-sync suffices"
  mentions "has a transaction of more than 64"
  mentions "which no replica has received"
  serves db2 1 db3
}

# The comparison reads the log in parts. The gap begins in the last part, and then in an earlier one.
large_log() {
  local rows
  for rows in 2 60; do
    ASYNC=yes fresh
    site "$LOGIN, service = 'mysql'"
    q db1 'CREATE TABLE app.big (id INT AUTO_INCREMENT PRIMARY KEY, body LONGBLOB)'
    add_rows $((400 - rows))
    wait_until is db2 'SELECT COUNT(*) FROM app.big' $((400 - rows))
    wait_until is db3 'SELECT COUNT(*) FROM app.big' $((400 - rows))
    stop_receiving db2 db3
    add_rows "$rows"
    crash db1
    ha failover
    exits 0 "a gap of $rows transactions in a log of 40 MB"
    same "rows" "400 400" "$(q db2 'SELECT COUNT(*), MAX(id) FROM app.big' | xargs)"
    holds "the replica follows" wait_until is db3 'SELECT COUNT(*) FROM app.big' 400
  done
}
add_rows() { q db1 "$(for _ in $(seq "$1"); do echo "INSERT INTO app.big (body) VALUES (REPEAT('x', 100000));"; done)"; }

# db3 has a backlog of 40 s, and one transaction more than db2.
soonest_candidate() {
  local host
  fresh
  for host in db2 db3; do q "$host" 'STOP SLAVE; SET GLOBAL binlog_format = MIXED; START SLAVE'; done
  q db1 "CREATE TABLE app.slow (n INT); SET binlog_format = STATEMENT;
    $(printf 'INSERT INTO app.slow VALUES (SLEEP(IF(@@GLOBAL.server_id = 3, %s, 0))); ' 20 20)"
  wait_until is db2 'SELECT COUNT(*) FROM app.slow' 2
  stop_receiving db2
  insert db1 2
  wait_until has_received db3 db1
  dies db1 db3
  ha failover
  mentions "No acknowledged write is lost"
  same "writable" db2 "$(writers)"
  same "its rows" 1,2 "$(rows db2)"
}

# db2 is preferred, but cannot apply what it lacks. db3 has that already.
other_candidate() {
  fresh
  sed 's/^db2 /db2 mysql_promotion=prefer /' "$ADMIN_INVENTORY" >preferring.ini
  local LAB_HA_INVENTORY=$PWD/preferring.ini
  stop_receiving db2
  insert db1 2
  wait_until has_rows db3 1,2
  on_replica db2 'SET sql_log_bin = 0; INSERT INTO app.t VALUES (2)'
  dies db1 db3
  ha failover
  mentions "db3 is the best choice now"
  mentions "No acknowledged write is lost"
  same "writable" db3 "$(writers)"
}

# Only the old primary's log has the row. It conflicts with a stray row on db2, which is no reason to keep it from db3.
stray_row() {
  ASYNC=yes fresh
  site "$LOGIN, service = 'mysql'"
  stop_receiving db2 db3
  insert db1 2
  on_replica db2 'SET sql_log_bin = 0; INSERT INTO app.t VALUES (2)'
  crash db1
  ha failover
  mentions "The binary log of db1 did not help db2"
  mentions "No acknowledged write is lost"
  same "writable" db3 "$(writers)"
  same "its rows" 1,2 "$(rows db3)"
}

stopped_replicas() {
  ASYNC=yes fresh
  site "$LOGIN, service = 'mysql'"
  stop_receiving db2 db3
  "$LAB_COMMAND" cut "$LAB_HA_DB1:3306"
  refuses "a primary that only opshost cannot reach" "Try it from a client" failover
  "$LAB_COMMAND" join "$LAB_HA_DB1:3306"
  same "writable" db1 "$(writers)"
}

harmless_settings() {
  ASYNC=yes fresh
  site "$LOGIN, service = 'mysql'"
  printf '[mysqld]\nbinlog_ignore_db = %s\nbinlog_ignore_db = information_schema\n' app \
    >"$LAB_HA_DIR/db1/etc/mysql/conf.d/filter.cnf"
  is_mariadb || q db2 'SET GLOBAL offline_mode = ON'
  dies db1 db2 db3
  refuses "a filter of an application's database" "binlog_ignore_db" failover
  sed -i 's/= app/= sys/' "$LAB_HA_DIR/db1/etc/mysql/conf.d/filter.cnf"
  ha failover
  exits 0 "filters of system databases, and a replica in offline_mode"
  same "writable" "$(is_mariadb && echo db2 || echo db3)" "$(writers)"
  rm "$LAB_HA_DIR/db1/etc/mysql/conf.d/filter.cnf"
  is_mariadb || q db2 'SET GLOBAL offline_mode = OFF'
}

for name in ${1:-seeded_primary seeded_pair seeded_with_own_writes forgotten_primary least_privileges \
  failed_log_and_restart failed_log_and_loss large_unacknowledged large_log other_candidate stray_row \
  stopped_replicas harmless_settings soonest_candidate}; do
  echo "== $name"
  "$name"
done
finish
