#!/usr/bin/env bash
# mysql_ha.declare_harmless: what it accepts and refuses, and that the cure lasts. PARTS selects some of the functions.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/writer.sh"

strict() { for host in db1 db2 db3; do ! is_mariadb || q $host "SET GLOBAL gtid_strict_mode = $1"; done; }

lasts() {
  fresh
  strict "${1:-ON}"
  begin_writing
  on_replica db2 'USE app; /* a tool */ ANALYZE TABLE t; FLUSH PRIVILEGES'
  has_written
  on_replica db2 'FLUSH LOCAL BINARY LOGS; OPTIMIZE TABLE app.t'
  ha status
  mentions "(ANALYZE TABLE t; FLUSH PRIVILEGES; OPTIMIZE TABLE app.t). They leave no difference in the data; run \`opshost run mysql_ha.declare_harmless --target db2\`"
  long plan --save plan.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.declare_harmless --target db2
  exits 10 "a plan"
  long run --yes --as-planned plan.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.declare_harmless --target db2
  exits 0 "the declaration, as planned"
  long resume --rollback last
  exits 5 "no rollback"
  is_healthy "after the declaration"
  refuses "a second run" "db2 has no errant transactions" declare_harmless --target db2 --yes
  ha switchover --to db2
  exits 0 "a switchover to that server"
  has_written
  for host in db1 db2 db3; do purge $host; done
  is_healthy "after a purge"
  crash db2
  wait_until is_deaf db1
  wait_until is_deaf db3
  ha failover --to db3
  exits 0 "a failover"
  end_writing db1 db3
}
lasts_without_strict_mode() { ! is_mariadb || lasts OFF; }

guards() {
  fresh
  strict OFF
  refuses "the primary" "db1 is the primary" declare_harmless --target db1 --yes
  on_replica db3 "DELETE FROM app.t; FLUSH LOCAL BINARY LOGS; ANALYZE TABLE app.t"
  insert db1 2
  refuses "a DELETE before an ANALYZE" "changes data (row changes in app.t)" declare_harmless --target db3 --yes
  purge db3
  refuses "a purged log" "its binary logs no longer have" declare_harmless --target db3 --yes
  on_replica db2 "CREATE DATABASE scratch"
  refuses "a database of its own" "db1 lacks the database scratch" declare_harmless --target db2 --yes
  insert db1 3
  wait_until has_rows db2 1,2,3
  follows "db2 has errant transactions"
  mentions "They are saved in"
  mentions "mysql_ha.rebuild --target db2"

  fresh
  q db2 'SET GLOBAL read_only = OFF; ANALYZE TABLE app.t'
  refuses "a writable replica" "db2 is writable, and may write more" declare_harmless --target db2 --yes
  follows "db1 and db2 are writable"
  mentions "continue with \`opshost run mysql_ha.declare_harmless --target db2\`"
  ha declare_harmless --target db2
  exits 3 "no answer"
  if is_mariadb; then
    q db2 'DELETE FROM app.t'
    long resume last --yes
    exits 5 "a DELETE before the resume"
    mentions "changes data"
    same "its log is kept" 1 "$(q db2 'SHOW BINLOG EVENTS' | grep -c 'DELETE FROM app.t')"
  fi
}

# As the official image leaves them: each server has loaded the time zones, and created the database.
first_start() {
  ! is_mariadb || return 0
  fresh
  local load
  load="USE mysql; TRUNCATE TABLE time_zone; TRUNCATE TABLE time_zone_name; TRUNCATE TABLE time_zone_transition;
    TRUNCATE TABLE time_zone_transition_type; START TRANSACTION; INSERT INTO time_zone (Use_leap_seconds) VALUES ('N');
    $(seq -f "INSERT INTO time_zone_name VALUES ('Zone/%g', 1);" 1500) COMMIT; CREATE DATABASE IF NOT EXISTS \`shop\`"
  on_replica db2 "$load"
  on_replica db3 "${load/IF NOT EXISTS/}"
  q db1 'CREATE DATABASE IF NOT EXISTS shop; TRUNCATE TABLE mysql.time_zone_name'
  on_replica db2 "INSERT INTO mysql.time_zone_name VALUES ('Other', 1)"
  refuses "other time zones" "differs from that of db1" declare_harmless --target db2 --yes
  q db1 "$load"
  wait_until is db2 "SELECT GTID_SUBSET('$(q db1 'SELECT @@gtid_executed')', @@gtid_executed)" 1
  wait_until is db3 "SELECT GTID_SUBSET('$(q db1 'SELECT @@gtid_executed')', @@gtid_executed)" 1
  purge db1
  follows "db2 has errant transactions"
  exits 0 "db2"
  follows "db3 has errant transactions"
  exits 0 "db3"
  for host in db2 db3; do purge $host; done
  ha switchover --to db3
  exits 0 "a switchover"
  serves db3 1 db1 db2
}

# db3 replicates from db2, and so has got its errant transaction. On MariaDB that is in a domain of its own.
chain() {
  fresh
  q db3 "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '$LAB_HA_DB2'; START SLAVE"
  on_replica db2 "$(! is_mariadb || echo 'SET gtid_domain_id = 2;') ANALYZE TABLE app.t"
  insert db1 2
  wait_until has_rows db3 1,2
  follows "db2 has errant transactions"
  exits 0 "a server with a replica"
  insert db1 3
  holds "its replica follows" wait_until has_rows db3 1,2,3
  same "from the same source" db2 "$(source_of db3)"
  is_healthy "as a chain"
}

analyze() { on_replica db2 'ANALYZE TABLE app.t' && insert db1 "$((++row))"; }
is_cured() {
  holds "db2 follows" wait_until has_rows db2 "$(rows db1)"
  is_healthy "after the run"
}
killed() {
  fresh
  row=1
  killed_everywhere analyze is_cured declare_harmless --target db2
}

for part in ${PARTS:-lasts lasts_without_strict_mode guards first_start chain killed}; do "$part"; done
strict ON
finish
