#!/usr/bin/env bash
# From states without a working primary, the commands of mysql_ha.status lead to one that has all acknowledged rows.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
SSH="$LOGIN, lossless = true, service = 'mysql'"
MOVE='["mysql_ha.move_clients"] = function(to) require("local").write_file("moved", to.old .. " " .. to.new) end'
waits() { is "$1" "SELECT COUNT(*) > 0 FROM information_schema.PROCESSLIST WHERE STATE LIKE '$2'" 1; }

# A commit waits for a replica, and the primary dies. It is in the binary log, which MariaDB cuts at its next start.
for strict in ON OFF; do
  fresh
  is_mariadb || [[ $strict == ON ]] || continue
  ! is_mariadb || printf '[mysqld]\ngtid_strict_mode = %s\n' $strict >"$LAB_HA_DIR/db1/etc/mysql/conf.d/strict.cnf"
  q db2 'STOP SLAVE IO_THREAD'
  q db3 'STOP SLAVE IO_THREAD'
  insert db1 2 2>/dev/null &
  wait_until waits db1 'Waiting for semi-sync ACK%'
  crash db1
  wait
  follows "the primary db1 is down"
  exits 0 "a commit that no replica has"
  mentions "No acknowledged write is lost"
  insert db2 3
  follows "db1 is fenced"
  exits 0 "the old primary rejoins, with gtid_strict_mode = $strict"
  serves db2 1,2,3 db1 db3
  same "its server_id" 1 "$(q db1 'SELECT @@server_id')"
  rm -f "$LAB_HA_DIR/db1/etc/mysql/conf.d/strict.cnf"
done

# The site fences by a power-off, which must not come before the binary log is read.
ASYNC=yes fresh
site "$LOGIN, service = 'mysql'" '["mysql_ha.fence"] = function(old) require("local").run { os.getenv "LAB_COMMAND", "kill", old.server } end'
q db2 'STOP SLAVE IO_THREAD'
q db3 'STOP SLAVE IO_THREAD'
insert db1 2
ha failover --old db1
exits 0 "a fence by a hook"
mentions "No acknowledged write is lost"
same "the rows" 1,2 "$(rows db2)"
holds "the host is off" test -z "$("$LAB_HA_ON" db1 echo on 2>/dev/null)"

# A backup holds the first replica, which has a backlog.
fresh
hold db2 'FLUSH TABLES WITH READ LOCK'
insert db1 2
wait_until has_rows db3 1,2
wait_until waits db2 'Waiting for % lock'
primary_dies
follows "db2: it is blocked by a"
exits 0 "a locked replica is left behind"
same "writable" db3 "$(writers)"
release db2
follows "db2 replicates from db1, not from db3"
follows "db1 is fenced"
serves db3 1,2 db1 db2

# Only db2 has the last row, and its applier has stopped at a lock timeout. opshost has no ssh.
fresh
site "$LOGIN, lossless = true" '["mysql_ha.fence"] = function() end'
q db3 'STOP SLAVE IO_THREAD'
q db2 "STOP SLAVE; SET GLOBAL innodb_lock_wait_timeout = 1, GLOBAL $(is_mariadb || [[ $LAB_HA_VERSION == 5.7 ]] &&
  echo slave || echo replica)_transaction_retries = 0; START SLAVE"
hold db2 'BEGIN; SELECT * FROM app.t LOCK IN SHARE MODE'
insert db1 2
has_failed() { [[ $(replica_status db2 Last_SQL_Errno) == 1205 ]]; }
wait_until has_failed
release db2
primary_dies
follows "the primary db1 is down"
exits 0 "the applier starts again"
serves db2 1,2 db3

# The primary's disk is full, and the replicas still hear it.
fresh
"$LAB_COMMAND" fill db1
follows "db1 cannot commit, because its disk is full"
"$LAB_COMMAND" empty db1
holds "its fence needs no space" test "$status" = 0
serves db2 1 db3

# The same while a commit waits for room in the binary log. It has a GTID, but no acknowledgement.
if is_mariadb; then
  fresh
  "$LAB_COMMAND" fill db1
  for id in $(seq 2 500); do insert db1 "$id" 2>/dev/null || break; echo "$id" >acknowledged; done &
  needs_space() { [[ $(q db1 'SHOW PROCESSLIST') == *'Waiting for someone to free space'* ]]; }
  wait_until needs_space
  ha failover --old db1
  "$LAB_COMMAND" empty db1
  wait
  exits 0 "a commit that no log has needs no --accept-loss"
  same "the last row" "$(cat acknowledged)" "$(q db2 'SELECT MAX(id) FROM app.t')"
fi

# A replica's disk is full.
fresh
"$LAB_COMMAND" fill db2
insert db1 2
ha status
mentions "the disk of db2 is full"
refuses "a switchover to it" "the disk of db2 is full" switchover --to db2
primary_dies
follows "the primary db1 is down"
exits 0 "a full replica is left behind"
same "writable" db3 "$(writers)"
ha rejoin --target db1
exits 0 "and does not keep the old primary out"
"$LAB_COMMAND" empty db2
serves db3 1,2 db1
"$LAB_COMMAND" mend

# An I/O thread that waits for room in its relay log is no full disk, and does not notice that the primary has died.
fresh
printf '[mysqld]\nrelay_log_space_limit = 4096\n' >"$LAB_HA_DIR/db3/etc/mysql/conf.d/limit.cnf"
"$LAB_HA_ON" db3 service mysql restart
rm "$LAB_HA_DIR/db3/etc/mysql/conf.d/limit.cnf"
q db3 'STOP SLAVE SQL_THREAD'
q db1 'CREATE TABLE app.big (text LONGTEXT)'
is_paused() { q db1 "INSERT INTO app.big VALUES (REPEAT('x', 9000))" && waits db3 '%relay log space'; }
wait_until is_paused
ha status
mentions "the applier of db3 is stopped"
crash db1
wait_until is_deaf db2
follows "the primary db1 is down"
serves db2 1 db3
"$LAB_HA_ON" db3 service mysql restart

# A backup holds the first replica, which has applied everything.
fresh
hold db2 'FLUSH TABLES WITH READ LOCK'
primary_dies
follows "the primary db1 is down"
same "the free replica is promoted" db3 "$(writers)"
release db2

# The primary's log has lost its end, although its options promise otherwise.
ASYNC=yes fresh
site "$LOGIN, service = 'mysql'"
size=$(binlog_end db1)
insert db1 2
wait_until has_rows db2 1,2
primary_dies
truncate --size="$size" "$LAB_HA_DIR/db1/var/lib/mysql/bin.000001"
refuses "a log that a replica contradicts" "it has lost its end: db2 has" failover
"$LAB_COMMAND" mend

primary_dies_with_a_conflict() {
  for host in db2 db3; do
    q $host 'STOP SLAVE IO_THREAD'
    on_replica $host 'SET sql_log_bin = 0; INSERT INTO app.t VALUES (2)'
  done
  insert db1 2
  crash db1
}

# The transactions of the old primary cannot be saved, or not applied.
ASYNC=yes fresh
site "$LOGIN, service = 'mysql', keepalived = true"
primary_dies_with_a_conflict
touch file
refuses "a directory that cannot be written" "name another directory with --save-to" failover --save-to file/saved
refuses "an address that cannot move" "\`opshost run mysql_ha.failover --leave-address\`" failover
site "$LOGIN, service = 'mysql'"
ha failover
exits 2 "a transaction that cannot be applied"
mentions "no server is promoted. End this run with \`opshost abandon $("$OPSHOST" show --json last | jq -r .run) --reason outdated\`"
mentions "The binary log of db1 did not help"
mentions "\`opshost run mysql_ha.failover --old db1 --accept-loss\`"
long abandon last --reason outdated
ha failover --old db1 --accept-loss
exits 0 "--accept-loss leads on"
same "writable" db2 "$(writers)"

# The replicas die after the fence, so only the fenced primary can serve.
ASYNC=yes fresh
site "$LOGIN, service = 'mysql'"
primary_dies_with_a_conflict
ha failover
exits 2 "a failover that stops after the fence"
long abandon last --reason outdated
crash db2
crash db3
ha status
mentions "Start the servers (to remove the fence of db1, use \`opshost run mysql_ha.start --target db1\`)"
ha failover --old db1
exits 5 "no replica is left"
mentions "Or start db1 (to remove the fence of db1, "
by_hand=$(sed -n 's/^| init script | [^|]* | .\(.*\). |$/\1/p' "$OPSHOST_SOURCE/docs/reference/libraries/mysql_ha.md")
"$LAB_HA_ON" db1 sh -c "$by_hand && service mysql start"
wait_until has_rows db1 1,2
follows "db1"
same "the manual's steps lead to a primary" db1 "$(writers)"

# The last replica has a harmless errant transaction. On MariaDB that has the number of the primary's next one.
ASYNC=yes fresh
site "$LOGIN, service = 'mysql'"
q db2 'STOP SLAVE IO_THREAD'
on_replica db2 'CREATE DATABASE scratch'
insert db1 2
insert db1 3
crash db1
ha failover --servers db1,db2 --to db2 --accept-loss
exits 0 "an errant replica is promoted on request"
same "it has all rows" 1,2,3 "$(rows db2)"
! is_mariadb || same "gtid_strict_mode" 1 "$(q db2 'SELECT @@gtid_strict_mode')"

# The hook fails after writes have begun, and the run is abandoned.
fresh
site "$SSH" '["mysql_ha.move_clients"] = function() return false end'
primary_dies
ha failover
exits 2 "the clients have not moved"
long abandon last --reason lost
site "$SSH" "$MOVE"
rm -f moved
follows "db1 is fenced"
same "the next command moves them" "db1 db2" "$(cat moved)"
rm moved

# A replica that is behind is writable by mistake.
fresh
q db3 'STOP SLAVE IO_THREAD; SET GLOBAL read_only = OFF'
insert db1 2
primary_dies
follows "the primary db1 is down"
exits 0 "it is not taken for the primary"
serves db2 1,2 db3

# The only server that is left restarts.
fresh
crash db3
primary_dies 2>/dev/null
follows "too few replicas are left"
exits 0 "one server is left"
insert db2 2
"$LAB_HA_ON" db2 service mysql restart
follows "too few replicas can acknowledge"
same "it serves again" db2 "$(writers)"

# A failover is abandoned before writes begin, so the clients have not moved.
fresh
site "$SSH, times = { attach = '3s' }" "$MOVE"
primary_dies
"$LAB_HA_ON" db2 iptables -A INPUT -s "$LAB_HA_DB3" -p tcp --dport 3306 -j DROP
site "replication = { password = 'env:LAB_HA_REPLICATION_PASSWORD', check_login = false }, lossless = true, service = 'mysql',
  times = { attach = '3s' }" "$MOVE"
ha failover --to db2
exits 2 "no replica connects"
"$LAB_HA_ON" db2 iptables -F INPUT
long abandon last --reason lost
follows "no server is writable"
same "the clients" "db1 db2" "$(cat moved)"
serves db2 1 db3

# The primary restarts, and a replica has a harmless errant transaction. A replica of a replica is stopped.
fresh
on_replica db2 'CREATE DATABASE scratch'
"$LAB_HA_ON" db1 service mysql restart
follows "the primary db1 is read-only"
same "it serves again" db1 "$(writers)"
fresh
q db3 "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '$LAB_HA_DB2'"
follows "the applier of db3 is stopped"
exits 3 "--yes starts no applier that somebody has stopped"
long resume last --answer "start db3=start it"
exits 0 "a replica of a replica is started"

# The replicas name the primary in a way that the inventory does not have.
fresh
for host in db2 db3; do
  echo "$LAB_HA_DB1 writer" >>"$LAB_HA_DIR/$host/etc/hosts"
  q $host "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = 'writer'; START SLAVE"
  wait_until has_received $host db1
done
"$LAB_HA_ON" db1 iptables -A INPUT -s 10.93.0.1 -p tcp --dport 3306 -j REJECT
refuses "a primary that only opshost cannot reach" "db2 still hears the primary db1" failover --accept-loss
site "$LOGIN, lossless = true" '["mysql_ha.fence"] = function() end'
refuses "and without ssh" "db2 still hears writer:3306, which opshost cannot identify" failover --accept-loss
"$LAB_HA_ON" db1 iptables -F INPUT
primary_dies
follows "the primary db1 is down"
exits 0 "a dead one needs no flag"

# Writers wait for an idle transaction.
fresh
site "$SSH, max_lag = 1"
hold db1 'BEGIN; DELETE FROM app.t'
q db1 'UPDATE app.t SET id = 1' &
is_unhealthy() { ha status && ((status == 2)); }
wait_until is_unhealthy
mentions "for a row lock of the session"
release db1
wait

# Without gtid_strict_mode, a replica that has a discarded transaction skips those of the next primary.
if is_mariadb; then
  ASYNC=yes fresh
  site "$LOGIN"
  for host in db1 db2 db3; do q $host 'SET GLOBAL gtid_strict_mode = OFF'; done
  q db3 "STOP SLAVE; SET sql_log_bin = 1; SET server_id = 1; INSERT INTO app.t VALUES (666); SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos"
  q db1 'SET server_id = 2; INSERT INTO app.t VALUES (2); INSERT INTO app.t VALUES (3); SET server_id = 1; INSERT INTO app.t VALUES (4)'
  ha rejoin --target db3
  exits 2 "a replica that has skipped transactions"
  same "what it has" 1,4,666 "$(rows db3)"
  mentions "it has skipped transactions up to 0-2-4, so its data differs; run \`opshost run mysql_ha.rebuild --target db3\`"
  refuses "it cannot be promoted" "skipped" switchover --to db3
fi
finish
