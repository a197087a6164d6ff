#!/usr/bin/env bash
# A server that starts as a replica runs none of its events, although its options start the scheduler.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
# Dumps need the clients of the servers' version.
is_mariadb || PATH=$LAB_HA_DIR/db1/opt/mysql/current/bin:$PATH

options_of() { (cd "$LAB_HA_DIR/$1/etc/mysql" && find . -type f | sort | xargs tail -n +1); }
# Only super_read_only stops an event of root. The options of db2 end with no !includedir.
sed -i '/^super_read_only/d' "$LAB_HA_DIR"/db?/etc/mysql/my.cnf
printf '[mysqld]\nevent_scheduler=ON\n' | tee "$LAB_HA_DIR/db1/etc/mysql/conf.d/events.cnf" >>"$LAB_HA_DIR/db2/etc/mysql/my.cnf"
TICK='EVENT app.tick ON SCHEDULE EVERY 1 SECOND'
BODY='DO INSERT INTO app.ticks (server) VALUES (@@server_id)'

# fails_over: db1 has run an event, and db3 has replaced it.
fails_over() {
  fresh
  q db1 "CREATE TABLE app.ticks (id SERIAL, server INT); CREATE DEFINER = root@localhost $TICK $BODY; SET GLOBAL event_scheduler = ON"
  wait_until is db3 'SELECT COUNT(*) > 0 FROM app.ticks' 1
  primary_dies
  ha failover --to db3 --yes
  exits 0 "a failover"
}
has_ticked() { wait_until is "$1" "SELECT COUNT(*) > 0 FROM app.ticks WHERE server = $2" 1; }

fails_over
before=$(options_of db1)
ha rejoin --target db1
exits 0 "a rejoin"
holds "the event runs on the new primary, and reaches the old one" has_ticked db1 3
same "the options" "$before" "$(options_of db1)"

fails_over
ha rebuild --target db1 --method dump --yes
exits 0 "a rebuild of the fenced primary"
holds "the event runs on the new primary, and reaches the old one" has_ticked db1 3
same "the options" "$before" "$(options_of db1)"

# A dump has given db2 the event as enabled, and an operator has stopped its scheduler.
fresh
q db1 'CREATE TABLE app.ticks (id SERIAL, server INT)'
wait_until is db2 'SELECT COUNT(*) FROM app.ticks' 0
on_replica db2 "SET GLOBAL event_scheduler = OFF; SET sql_log_bin = 0; CREATE DEFINER = root@localhost $TICK $BODY"
before=$(options_of db2)
ha restart --only db2 --yes
exits 0 "a restart"
same "its scheduler and its rows" "OFF 0" "$(q db2 'SELECT @@event_scheduler, COUNT(*) FROM app.ticks' | xargs)"
same "the options" "$before" "$(options_of db2)"
ha status
exits 0 "no server has errant transactions"
finish
