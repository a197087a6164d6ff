#!/usr/bin/env bash
# mysql_ha.rebuild from the states that incidents leave, and the refusals for MEMORY tables.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/rebuild.sh"
rebuild() { long run --yes mysql_ha.rebuild "$@"; }
prepare() { echo "XA START '$1'; INSERT INTO app.item (id, text) VALUES ($2, '$1'); XA END '$1'; XA PREPARE '$1'"; }
has_prepared() { [[ $(sql "$1" 'XA RECOVER') == *"$2" ]]; }
logged() {
  if is_mariadb; then sql "$1" "$2"; else sql "$1" "SET GLOBAL super_read_only = OFF; $2"; fi
  is_mariadb || sql "$1" 'SET GLOBAL super_read_only = ON'
}
semi_sync() { sql "$1" "SHOW GLOBAL STATUS WHERE Variable_name RLIKE 'semi_sync_(master|source)_status'" | cut -f2; }

for method in $(printf '%s\n' dump $METHOD | sort -u); do
  diverge
  logged db3 "INSERT INTO app.item VALUES (50, 'errant')"
  sql db1 "INSERT INTO app.item VALUES (50, 'duplicate')"
  wait_until has_field db3 Slave_SQL_Running No
  rebuild --target db3 --method "$method"
  exits 0 "$method: errant, with a broken applier"
  is_rebuilt "$method: errant"

  sql db3 'STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 3600; START SLAVE'
  sql db1 "INSERT INTO app.item (text) VALUES ('delayed')"
  rebuild --target db3 --method "$method"
  exits 0 "$method: delayed"
  same "the delay" 3600 "$(replica_field db3 SQL_Delay)"
  holds "it has the rows" have_same_rows db1 db3
  # What a kill just after the first statement of the step "delay" leaves.
  journals=(state/runs/*/journal.jsonl)
  sed -i '/"k":"intent".*"step":"delay"/q' "${journals[-1]}"
  sql db3 'STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 0'
  long resume last
  exits 0 "$method: resumed while the replica is stopped for its delay"
  same "the delay and the applier" "3600 Yes" "$(replica_field db3 SQL_Delay) $(replica_field db3 Slave_SQL_Running)"

  diverge
  sql db1 "SET GLOBAL rpl_semi_sync_$(is_mysql8 && echo source || echo master)_enabled = OFF"
  sql db2 'STOP SLAVE; RESET SLAVE ALL'
  rebuild --servers db1,db3 --target db3 --method "$method"
  exits 0 "$method: the only replica of a primary without semi-sync"
  same "semi-sync" ON "$(semi_sync db1)"
  holds "a commit is acknowledged" timeout 20 "$LAB_HA_SQL" db1 "INSERT INTO app.item (text) VALUES ('acknowledged')"
  if [[ $method != dump ]]; then
    long resume last --rollback --yes
    exits 0 "its rollback"
    same "semi-sync" OFF "$(semi_sync db1)"
  fi
done

diverge
settings "times = { attach = '5s' }"
sql db1 "$(prepare pending 60)"
wait_until has_prepared db2 pending
wait_until has_prepared db3 pending
if [[ $METHOD != dump ]]; then
  rebuild --target db3
  exits 0 "a copy of files with a prepared XA transaction"
  holds "the copy has it" has_prepared db3 pending
fi
rebuild --target db3 --method dump
exits 2 "a dump of a donor with a prepared XA transaction"
mentions "db2 has the prepared XA transaction X'70656e64696e67',X'',1, which a dump would lack"
sql db3 'STOP SLAVE'
sql db1 "XA COMMIT 'pending'"
long resume last --yes
exits 0 "a target that still has the prepared transaction"
is_rebuilt "after the commit"
settings ""

logged db3 "$(prepare own 70)"
rebuild --target db3 --method dump
exits 5 "a prepared transaction that only the target has"
mentions "only db3 has the prepared XA transaction X'6f776e',X'',1"
logged db3 "XA ROLLBACK X'6f776e',X'',1"

new_data
sql db1 "CREATE TABLE app.cache (id INT) ENGINE = MEMORY; INSERT INTO app.cache VALUES (1)"
is_healthy "a MEMORY table" db1
run run --yes mysql_ha.restart
exits 5 "a restart with a MEMORY table"
mentions "a restart would empty the MEMORY tables of db1 (app.cache), and give it errant transactions. Drop them, or \
convert each on db1 with \`ALTER TABLE app.cache ENGINE = InnoDB\`"
rebuild --target db3
exits 0 "a rebuild with a MEMORY table"
same "its rows" 1 "$(sql db3 'SELECT COUNT(*) FROM app.cache')"
is_rebuilt "with a MEMORY table"

new_data
sql db1 "CREATE EVENT app.sweep ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM app.item"
is_healthy "an event" db1
# shellcheck disable=SC2016 # expanded on the host
on db1 sh -c 'kill -KILL "$(cat /run/mysqld/child)"'
wait_until has_field db2 Slave_IO_Running Connecting
wait_until has_field db3 Slave_IO_Running Connecting
long run --yes mysql_ha.failover --to db2
exits 0 "a failover"
run plan --yes mysql_ha.rebuild --target db1
mentions "fence/start db1"
rebuild --target db1
exits 0 "a fenced target"
same "the event on the new primary" ENABLED "$(sql db2 'SELECT status FROM information_schema.events')"
same "the marker" "" "$(marker db1)"
run run mysql_ha.status
exits 0 "the status"
finish
