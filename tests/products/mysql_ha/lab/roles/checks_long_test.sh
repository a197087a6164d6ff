#!/usr/bin/env bash
# Each check of a switchover and of the doctor fails on a site that deserves it. A switchover that is given up says why.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/checks.sh"

fresh
site "$LOGIN, lossless = true"
ha doctor
exits 0 "the doctor on a sound site"

q db1 "SET sql_log_bin = 0; CREATE USER shop, backup@localhost; GRANT ALL ON app.* TO shop;
  GRANT SELECT, RELOAD ON *.* TO backup@localhost"
replicated "CREATE USER clerk, visitor; GRANT SELECT ON app.* TO visitor"
q db1 'SET sql_log_bin = 0; GRANT SELECT (id), DELETE ON app.t TO clerk'
on_replica db2 'SET sql_log_bin = 0; ALTER USER visitor ACCOUNT LOCK'
refuses "accounts that differ" "shop@% is missing" switchover --to db2
mentions "visitor@% is locked"
# shellcheck disable=SC2016 # quotes of SQL
cure=$(printed 'GRANT [^;]* TO `clerk`@`%`')
on_replica db2 "SET sql_log_bin = 0; $cure ALTER USER visitor ACCOUNT UNLOCK; CREATE USER shop; GRANT ALL ON *.* TO shop"
doctor_finds "accounts on db3 differs"
same "accounts on db2" "" "$(grep 'accounts on db2' "$TMPDIR/stdout" || true)"
if is_mariadb || [[ $LAB_HA_VERSION == 5.7 ]]; then
  q db1 "SET sql_log_bin = 0; ALTER USER app IDENTIFIED BY 'other'"
  refuses "another password" "app@% has another password" switchover --to db2
fi

fresh
replicated 'CREATE TABLE app.cache (id INT) ENGINE = MEMORY'
q db1 'SET sql_log_bin = 0; CREATE EVENT app.unlogged ON SCHEDULE EVERY 1 DAY DO DO 1'
refuses "an event that was not replicated" "db2 lacks the event app.unlogged" switchover --to db2
printf '[mysqld]\nevent_scheduler = DISABLED\n' >"$LAB_HA_DIR/db3/etc/mysql/conf.d/events.cnf"
"$LAB_HA_ON" db3 service mysql restart
rm "$LAB_HA_DIR/db3/etc/mysql/conf.d/events.cnf"
wait_until has_received db3 db1
refuses "a scheduler that cannot start" "db3 cannot run app.unlogged, because its event_scheduler is DISABLED" switchover --to db3
site "$LOGIN, lossless = true, max_lag = 1"
begin_session
send "XA START 'x'; INSERT INTO t VALUES (2); XA END 'x'; XA PREPARE 'x'"
q db2 'SET GLOBAL sync_binlog = 0, GLOBAL rpl_semi_sync_master_timeout = 1000'
LAB_HA_REPLICATION_PASSWORD=not-this doctor_finds "events on db2 differs" "events on db3 differs" "prepared on db1 differs" \
  "memory tables on db2 differs: a restart empties app.cache" "durable on db2 differs" "lossless on db2 differs" \
  "login on db1 differs"
send "XA ROLLBACK 'x'; BEGIN; INSERT INTO t VALUES (2); DO SLEEP(2)"
if is_mariadb; then
  q db2 "STOP SLAVE; SET GLOBAL replicate_ignore_db = 'app'; CHANGE MASTER TO MASTER_USE_GTID = no"
else
  q db2 'STOP SLAVE; CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = (app); CHANGE MASTER TO MASTER_AUTO_POSITION = 0'
fi
q db2 "SET GLOBAL server_id = $(q db3 'SELECT @@server_id')"
doctor_finds "long writes on db1 differs" "filters on db2 differs" "gtid on db2 differs" "identity differs" "health differs"
end_session
is_mariadb || q db2 'CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = ()'
"$LAB_HA_ON" db3 service mysql restart

if is_mariadb; then
  fresh
  replicated "GRANT READ_ONLY ADMIN ON *.* TO PUBLIC"
  refuses "a grant to all accounts" "REVOKE READ_ONLY ADMIN ON *.* FROM PUBLIC" switchover
  replicated "REVOKE READ_ONLY ADMIN ON *.* FROM PUBLIC;
DELIMITER //
    CREATE FUNCTION app.f() RETURNS INT DETERMINISTIC BEGIN INSERT INTO app.t VALUES (8); RETURN 1; END //
    CREATE VIEW app.v AS SELECT app.f() AS one // CREATE VIEW app.all_rows AS SELECT * FROM app.t //
    CREATE TABLE app.log (id INT) // CREATE TRIGGER app.copy BEFORE INSERT ON app.log FOR EACH ROW DELETE FROM app.t //
    CREATE PROCEDURE app.report() SELECT * FROM app.v // SET sql_mode = ORACLE //
    CREATE PACKAGE app.box AS PROCEDURE put; END // CREATE PACKAGE BODY app.box AS PROCEDURE put AS BEGIN
    INSERT INTO app.t VALUES (9); END; END //"
  refuses "a package, and a procedure that writes through a view" "app.box (as root@localhost), app.report (as" switchover
  replicated 'DROP PROCEDURE app.report; SET sql_mode = ORACLE; DROP PACKAGE app.box'
  q db1 'SET GLOBAL sql_mode = ORACLE'
  ha switchover --to db2
  exits 0 "functions, views and triggers of root, with sql_mode = ORACLE"
  q db1 "SET GLOBAL sql_mode = ''"
  for statement in 'SELECT f()' 'DO f()' 'SET @a = f()' 'SELECT * FROM v' 'DELETE FROM all_rows' 'INSERT INTO log VALUES (1)'; do
    holds "the old primary refuses $statement" grep -q 'ERROR 1290' <(as_app db1 -e "$statement" 2>&1)
  done
  serves db2 1 db1 db3
fi

holder_of() { q "$1" "SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE 'SELECT SLEEP%'"; }
fresh
hold db1 'LOCK TABLES app.t WRITE'
ha switchover --to db2 --max-outage 1s
exits 2 "a lock on the primary"
mentions "after 1s, read_only on db1 has waited for a lock or a running write; look at the session $(holder_of db1) of root"
release db1
site "$LOGIN, lossless = true, max_lag = 600"
hold db2 'BEGIN; SELECT * FROM app.t LOCK IN SHARE MODE'
# The write that meets this lock comes after the checks, while read_only waits.
begin_session
send 'LOCK TABLES t WRITE'
begin_switchover --to db2 --max-outage 5s
send 'UPDATE t SET id = 2; UNLOCK TABLES'
end_switchover
end_session
exits 2 "a row lock on the candidate"
mentions "db2 has not applied"
mentions "look at the session $(holder_of db2) of root"
release db2
serves db1 2 db2 db3

# The replicas know db1 by its name, and only the outage shows that db1 cannot log in to db2.
for host in db2 db3; do q "$host" "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = 'db1'; START SLAVE"; done
on_replica db2 "SET sql_log_bin = 0; CREATE USER repl@'$LAB_HA_DB1' IDENTIFIED BY 'other'"
for host in db2 db3; do wait_until has_received "$host" db1; done
ha switchover --to db2 --max-outage 2s
exits 2 "a login that fails"
mentions "db1 could not replicate from the new primary"
for host in db2 db3; do same "the source of $host" db1 "$(replica_status "$host" '(Master|Source)_Host')"; done
finish
