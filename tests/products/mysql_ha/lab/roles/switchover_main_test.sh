#!/usr/bin/env bash
# mysql_ha.switchover: what it moves, what it refuses, and how it gives up.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/checks.sh"

fresh
q db1 "CREATE DEFINER = app EVENT app.\`pur'ge\` ON SCHEDULE EVERY 1 DAY DO DO 1; SET GLOBAL event_scheduler = ON;
  CREATE EVENT app.unused ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1"
wait_until is db2 'SELECT COUNT(*) FROM information_schema.EVENTS' 2
q db2 "STOP SLAVE; CHANGE MASTER TO MASTER_CONNECT_RETRY = 7, MASTER_SSL_CIPHER = 'AES256-SHA'; START SLAVE"
wait_until has_received db2 db1
long plan --save plan.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.switchover --to db2
exits 10 "a plan"
insert db1 2
if is_mariadb; then hold db1 'DO 1'; fi
long run --as-planned plan.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.switchover --to db2
exits 0 "a switchover, as planned"
if is_mariadb; then
  holds "the session that bypasses read_only is ended" wait_until is db1 \
    "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'SELECT SLEEP%'" 0
  release db1
fi
serves db2 1,2 db1 db3
enabled="SELECT EVENT_NAME, DEFINER, @@event_scheduler FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'"
same "events of the new primary" $'pur\'ge\tapp@%\tON' "$(q db2 "$enabled")"
same "events of the old primary" "" "$(q db1 "$enabled")"
same "its connection" "7 AES256-SHA" "$(replica_status db1 'Connect_Retry|(Master|Source)_SSL_Cipher' | xargs)"
long resume --rollback last
exits 5 "no rollback after the promotion"

fresh
refuses "the primary as target" "db1 is the primary already" switchover --to db1
LAB_HA_REPLICATION_PASSWORD=not-this refuses "a wrong replication password" "Access denied for user 'repl'" switchover
site "$LOGIN, max_lag = 1"
hold db1 'BEGIN; INSERT INTO app.t VALUES (5)'
wait_until is db1 'SELECT SLEEP(0.2) + COUNT(*) FROM information_schema.INNODB_TRX WHERE trx_started < NOW() - INTERVAL 1 SECOND' 1
refuses "a long write" "has been writing for" switchover
q db1 "SET GLOBAL time_zone = '+12:59'"
ha status
holds "its age, in any time zone" grep -qE 'of root has been writing for [0-9]{1,3} s' "$TMPDIR/stdout" "$TMPDIR/stderr"
q db1 'SET GLOBAL time_zone = SYSTEM'
release db1
site "$LOGIN"
q db2 'STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 60; START SLAVE'
wait_until has_received db2 db1
refuses "a delayed replica" "db2 is a delayed replica" switchover --to db2
if is_mariadb; then
  q db3 "STOP SLAVE; SET GLOBAL replicate_ignore_db = 'app'; START SLAVE"
else
  q db3 'STOP SLAVE SQL_THREAD; CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = (app); START SLAVE'
fi
wait_until has_received db3 db1
refuses "a filter" "db3 has the filter Replicate_Ignore_DB = app" switchover --to db3
is_mariadb || q db3 'STOP SLAVE SQL_THREAD; CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = (); START SLAVE'

fresh
# read_only would wait behind these commits.
q db2 'STOP SLAVE IO_THREAD'
q db3 'STOP SLAVE IO_THREAD'
for id in 2 3; do insert db1 "$id" & done
wait_until is db1 "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'INSERT%' AND TIME > 0" 2
refuses "no acknowledging replica" "the I/O thread of db2 is stopped; run \`opshost run mysql_ha.repair\`" switchover
q db2 'START SLAVE'
q db3 'START SLAVE'
wait
wait_until has_rows db3 1,2,3
on_replica db3 'INSERT INTO app.t VALUES (7)'
refuses "an errant transaction on a third server" "db3 has errant transactions" switchover --to db2

fresh
hold db1 'LOCK TABLES app.t WRITE'
ha switchover --to db2 --max-outage 1s
exits 2 "read_only waits for a lock"
mentions "the switchover was given up, and db1 takes writes again"
release db1
serves db1 1 db2 db3

site "$LOGIN, lossless = true, max_lag = 600"
hold db2 'LOCK TABLES app.t READ'
# The write that meets this lock comes after the checks, while read_only waits.
begin_session
send 'LOCK TABLES t WRITE'
begin_switchover --to db2 --max-outage 3s --resumable
send 'INSERT INTO t VALUES (2); UNLOCK TABLES'
end_switchover
end_session
exits 2 "the new primary does not catch up"
mentions 'the applier of db2 is in the state "Waiting for table'
same "writable" db1 "$(writers)"
release db2
serves db1 1,2 db2 db3
long resume last
exits 0 "a resume tries again"
serves db2 1,2 db1 db3

fresh
on_replica db2 "SET sql_log_bin = 0; CREATE USER repl@'$LAB_HA_DB1' IDENTIFIED BY 'other'"
site "$LOGIN, lossless = true, service = 'mysql'"
refuses "an account that differs for one replica" "Access denied for user 'repl'@'$LAB_HA_DB1'" switchover --to db2
site "$LOGIN, lossless = true"
ha switchover --to db2 --max-outage 2s
exits 2 "without ssh, only the outage shows that"
same "the old primary's source" "" "$(replica_status db1 '(Master|Source)_Host')"
serves db1 1 db2 db3

fresh
site "$LOGIN, lossless = true" '["mysql_ha.move_clients"] = function(args)
  local machine = require "local"
  if not machine.exists("ready") then return false end
  machine.write_file("moved", ("%s %s %s:%d"):format(args.old, args.new, args.address, args.port))
end'
ha switchover --to db3
exits 2 "the hook fails"
same "writable" db3 "$(writers)"
touch ready
long resume last
exits 0 "resumed"
same "the hook's arguments" "db1 db3 $LAB_HA_DB3:3306" "$(cat moved)"
serves db3 1 db1 db2
finish
