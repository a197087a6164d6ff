#!/bin/bash
# A replay that fails, runs out of time or is killed applies nothing twice, and nothing in part.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/salvage/support.sh"

# The table has no key, so it shows a transaction that is applied twice. db2 blocks in the second transaction.
blocked() {
  begin 'CREATE TABLE app.n (id INT); CREATE TABLE app.gate (id INT)'
  q db2 "$(is_mariadb && echo 'SET GLOBAL gtid_strict_mode = OFF;') DO 0"
  q db1 'INSERT INTO app.n VALUES (1)'
  first=$(gtids db1)
  q db1 'BEGIN; INSERT INTO app.n VALUES (2); INSERT INTO app.gate VALUES (1); COMMIT; INSERT INTO app.n VALUES (3)'
  call --from db1 --wanted "$(gtids db1)" --has "$has"
  hold db2 'LOCK TABLES app.gate READ'
}
replays() { q db2 "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'admin' AND STATE LIKE '%metadata lock'"; }
is_waiting() { [[ $(replays) == 1 ]]; }
is_half_done() {
  same "rows" 1 "$(q db2 'SELECT GROUP_CONCAT(id) FROM app.n')"
  same "sessions" 0 "$(replays)"
  ! is_mariadb || same "position" "$first" "$(q db2 'SELECT @@gtid_slave_pos')"
}
is_done() {
  same "data" "$(data db1)" "$(data db2)"
  same "GTIDs" "$(gtids db1)" "$(gtids db2)"
  ! is_mariadb || same "position" "$(gtids db1)" "$(q db2 'SELECT @@gtid_slave_pos')"
}

blocked
call --to db2 --seconds 3
fails "the deadline" "caught mysql.timeout: applying saved.sql on db2 took more than 3s"
is_half_done
release db2
q db2 "$(is_mariadb || echo 'SET GLOBAL super_read_only = OFF;') SET sql_log_bin = 0; RENAME TABLE app.gate TO app.away"
call --to db2
fails "an error" "caught mysql.restore: mysql ended with exit code 1: ERROR 1146"
is_half_done
q db2 'SET sql_log_bin = 0; RENAME TABLE app.away TO app.gate'
call --to db2
exits 0 "the rest"
is_done

# The client of a killed run continues.
killed() {
  blocked
  rm -rf "$OPSHOST_STATE"
  "$OPSHOST" run "${CALL[@]}" --to db2 &>killed.log &
  wait_until is_waiting
  kill -KILL $!
  wait $! 2>/dev/null
}
killed
"$OPSHOST" resume last &>resumed.log &
running=$!
release db2
holds "a resume finishes" wait "$running"
is_done

killed
session() { q db2 "SELECT IS_USED_LOCK('opshost_salvage')"; }
old=$(session)
OPSHOST_STATE=$TMPDIR/other "$OPSHOST" run "${CALL[@]}" --to db2 &>again.log &
running=$!
is_replaced() { [[ $(session) != @("$old"|NULL) ]] && is_waiting; }
holds "a new run ends the session of the killed one" wait_until is_replaced
release db2
holds "it finishes" wait "$running"
is_done

truncate --size=-3 saved.sql.binlog
call --to db2
fails "a truncated file" "saved.sql.binlog is truncated; save the transactions again"
finish
