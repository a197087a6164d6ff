#!/usr/bin/env bash
# After mysql_ha.switchover, the old primary commits nothing more: accounts, procedures, XA and temporary tables.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/checks.sh"

fresh
site "$LOGIN, lossless = true, max_lag = 1"
if is_mariadb; then
  replicated "CREATE USER shop, 'on call'@'10.%', deploy; GRANT ALL ON *.* TO shop, 'on call'@'10.%';
    CREATE USER owner ACCOUNT LOCK; GRANT ALL ON *.* TO owner;
    CREATE OR REPLACE ROLE inside; CREATE OR REPLACE ROLE outside; GRANT READ_ONLY ADMIN ON *.* TO inside;
    GRANT inside TO outside; GRANT outside TO deploy;
    CREATE PROCEDURE app.report() SELECT REPLACE(id, 1, 2) AS role FROM app.t; CREATE DEFINER = app PROCEDURE app.own() DELETE FROM app.t;
    CREATE PROCEDURE app.\`add one\`() READS SQL DATA INSERT INTO app.t VALUES (7);
    CREATE DEFINER = owner PROCEDURE app.clean() DELETE FROM app.t"
  refuses "accounts that bypass read_only" "deploy@%, on call@10.%, shop@% could write to db1" switchover
  mentions "app.add one (as root@localhost), app.clean (as owner@%) may write to db1"
  site "$LOGIN, lossless = true, max_lag = 1, administrators = { 'on call@10.%' }, accepted_routines = { 'app.clean' }"
  doctor_finds "bypass on db2 differs: deploy@%, shop@% could" "routines on db3 differs: app.add one (as root@localhost) may"
  # shellcheck disable=SC2016 # quotes of SQL
  replicated "$(printed 'REVOKE READ_ONLY ADMIN ON [^ ]+ FROM `[^`]*`(@`[^`]*`)?|ALTER PROCEDURE [^;]* INVOKER')"
fi

begin_session
send "XA START 'x'; INSERT INTO t VALUES (2); XA END 'x'; XA PREPARE 'x'"
refuses "a prepared transaction" "db1 has the prepared XA transaction 'x','',1" switchover
send "XA COMMIT 'x'"

# The checks pass, and then read_only waits for a lock. The application prepares its transaction meanwhile.
site "$LOGIN, lossless = true, max_lag = 60, administrators = { 'on call' }, accepted_routines = { 'app.*' }"
replicated 'CREATE TABLE app.locked (id INT)'
send "XA START 'y'; INSERT INTO t VALUES (3); XA END 'y'"
hold db1 'LOCK TABLES app.locked WRITE'
begin_switchover --to db2 --max-outage 3s
send "XA PREPARE 'y'"
release db1
end_switchover
exits 2 "a transaction that is prepared after the checks"
mentions "takes writes again: $(is_mariadb || echo 'after 3s, ')db1 has the prepared XA transaction 'y','',1"
send "XA COMMIT 'y'"
same "errors of the application" "" "$(grep ERROR session || true)"
serves db1 1,2,3 db2 db3

long plan --save plan.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.switchover --to db2
exits 10 "a plan"
end_session
q db1 'SET GLOBAL binlog_format = STATEMENT'
begin_session
send 'CREATE TEMPORARY TABLE scratch (id INT)'
q db1 'SET GLOBAL binlog_format = ROW'
send "XA START 'z'; INSERT INTO t VALUES (4); XA END 'z'"
long run --as-planned plan.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.switchover --to db2
exits 0 "a switchover with a session that its plan has not seen"
send "XA PREPARE 'z'; XA COMMIT 'z'"
end_session
holds "the session was ended" grep -qE 'ERROR (2006|2013|1927)' session
serves db2 1,2,3 db1 db3
ha status
exits 0 "the drop of the temporary table is no errant transaction"
! is_mariadb || replicated 'DROP ROLE inside, outside' db2
finish
