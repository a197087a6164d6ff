#!/usr/bin/env bash
# mysql_ha with two servers that replicate from each other, with a source outside, and with a chain. PARTS selects some
# of the functions.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/writer.sh"

PAIR="$LOGIN, lossless = true, service = 'mysql', two_way = { 'db1', 'db2' }"
# replicate HOST SOURCE
replicate() {
  local position='MASTER_AUTO_POSITION = 1, GET_MASTER_PUBLIC_KEY = 1'
  [[ $LAB_HA_VERSION != 5.7 ]] || position='MASTER_AUTO_POSITION = 1'
  ! is_mariadb || { position='MASTER_USE_GTID = slave_pos' && q "$1" 'SET GLOBAL gtid_slave_pos = @@gtid_current_pos'; }
  q "$1" "CHANGE MASTER TO MASTER_HOST = '10.93.0.1${2#db}', MASTER_USER = 'repl',
    MASTER_PASSWORD = '$LAB_HA_REPLICATION_PASSWORD', $position; START SLAVE"
  wait_until has_received "$1" "$2"
}
# domains FIRST SECOND: those of db1 and db2 on MariaDB, also after a restart.
domains() {
  for host in db1 db2; do
    is_mariadb || return 0
    sed -i '/^gtid_domain_id/d' "$LAB_HA_DIR/$host/etc/mysql/my.cnf"
    [[ $1 == 0 ]] || sed -i "/^\[mysqld\]/a gtid_domain_id=$1" "$LAB_HA_DIR/$host/etc/mysql/my.cnf"
    q $host "SET GLOBAL gtid_domain_id = $1"
    shift
  done
}
# ring: db1 and db2 replicate from each other, and db3 from db1.
ring() {
  fresh
  # shellcheck disable=SC2086 # two words
  domains ${DOMAINS:-1 2}
  is_mariadb || [[ $LAB_HA_VERSION == 5.7 ]] || replicated 'GRANT BACKUP_ADMIN ON *.* TO repl'
  replicate db1 db2
  site "$PAIR"
}
threads() { replica_status "$1" '(Slave|Replica)_(IO|SQL)_Running' | xargs; }
# is_ring PRIMARY WHEN
is_ring() {
  is_healthy "$2"
  same "the ring $2" "$1: db2 Yes Yes, db1 Yes Yes" "$(writers): $(source_of db1) $(threads db1), $(source_of db2) $(threads db2)"
  ! is_mariadb || same "strict mode" 1 "$(q "$1" 'SELECT @@gtid_strict_mode')"
}
# as_planned PROCEDURE [ARGUMENT...]
as_planned() {
  long plan --save plan.json --scripts . --inventory "$LAB_HA_INVENTORY" "mysql_ha.$1" "${@:2}"
  exits 10 "a plan of $1"
  has_written
  long run --yes --as-planned plan.json --scripts . --inventory "$LAB_HA_INVENTORY" "mysql_ha.$1" "${@:2}"
  exits 0 "$1, as planned"
}

switches() {
  ring
  begin_writing
  is_ring db1 "at the start"
  refuses "a third server" "promoting db3 would end the ring of db1 and db2" switchover --to db3
  as_planned switchover
  is_ring db2 "after a switchover"
  site "$LOGIN, lossless = true"
  ha status
  mentions 'Add two_way = { "db1", "db2" } to settings.mysql_ha'
  ha switchover
  exits 0 "the way back, without the setting"
  site "$PAIR"
  is_ring db1 "after the way back"
  ha restart --yes
  exits 0 "a restart"
  ha status
  exits 0 "the ring is closed at once"
  is_ring db2 "after a restart"
  end_writing db1 db2 db3
}

gives_up() {
  ring
  begin_writing
  site "$PAIR, max_lag = 60"
  hold db1 'LOCK TABLES app.t WRITE'
  ha switchover --max-outage 1s
  release db1
  exits 2 "a switchover that takes too long"
  is_ring db1 "after a switchover that is given up"
  end_writing db1 db2 db3
}

# fails_over [tail]: with `tail`, db1 dies with a write that it has sent to nobody, and its log is out of reach.
fails_over() {
  ring
  begin_writing
  if [[ -n ${1:-} ]]; then
    end_writing db2 db3
    for host in db2 db3; do q $host 'STOP SLAVE IO_THREAD'; done
    insert db1 66 2>/dev/null &
    wait_until is db1 "SELECT COUNT(*) > 0 FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%'" 1
    site "$LOGIN, lossless = true, two_way = { 'db1', 'db2' }"
  fi
  crash db1
  for host in db2 db3; do q $host 'START SLAVE IO_THREAD' && wait_until is_deaf $host; done
  echo '{ "fence": "fenced" }' >answers.json
  ha failover --answers answers.json --to db2
  exits 0 "a failover"
  same "the channel from the old primary" "" "$(source_of db2)"
  site "$PAIR"
  if [[ -n ${1:-} ]]; then resume_writing; else has_written; fi
  if [[ -n ${1:-} ]]; then
    # Without this, MariaDB's recovery would cut the tail off.
    sed -i.kept '/semi_sync_slave_enabled/d' "$LAB_HA_DIR/db1/etc/mysql/my.cnf"
    "$LAB_HA_ON" db1 service mysql start
    mv "$LAB_HA_DIR"/db1/etc/mysql/my.cnf{.kept,}
    wait_until has_rows db1 1,66
    ha rejoin --target db1
    exits 2 "a rejoin with the tail"
    same "the ring stays open" "" "$(source_of db2)"
    ha rebuild --target db1 --yes
    exits 0 "a rebuild"
  else
    ha rejoin --target db1
    exits 0 "a rejoin"
  fi
  is_ring db2 "after the return of db1"
  same "rows" "1 1" "$(rows db1) $(rows db2)"
  ha rejoin --target db1
  exits 0 "a further rejoin"
  ha switchover
  exits 0 "a switchover"
  is_ring db1 "at the end"
  end_writing db1 db2 db3
}
keeps_the_tail_out() { fails_over tail; }
fails_over_in_one_domain() { ! is_mariadb || DOMAINS="0 0" fails_over; }

both_writable() {
  ring
  begin_writing
  q db2 'SET GLOBAL read_only = OFF'
  refuses "two writable sides" "if they use db1, run \`opshost run mysql_ha.rejoin --target db2\`" switchover
  q db1 'STOP SLAVE'
  insert db2 2
  q db1 'START SLAVE'
  as_planned rejoin --target db2
  is_ring db1 "with a read-only side"
  same "the write on the passive side" 1,2 "$(rows db1)"
  end_writing db1 db2 db3
}

primary_restarts() {
  ring
  "$LAB_HA_ON" db1 service mysql restart
  refuses "a guess" "if it was db1, run \`opshost run mysql_ha.repair --primary db1\`" repair --yes
  q db2 'STOP SLAVE'
  on_replica db1 'INSERT INTO app.t VALUES (2)'
  refuses "the side that lacks a write" "db2 stays read-only: db2 lacks" repair --primary db2 --yes
  ha repair --primary db1 --yes --answer 'start db2=start it'
  exits 0 "a repair"
  is_ring db1 "after the repair"
  serves db1 1,2 db2 db3
}

passive_fails() {
  ring
  begin_writing
  crash db2
  wait_until is_deaf db1
  follows "db2 is down"
  exits 0 "the passive side is started"
  is_ring db1 "after its start"
  q db1 'STOP SLAVE'
  has_written
  purge db2
  ha status
  mentions "the ring is open: the I/O thread by which db1 replicates from db2 is stopped"
  as_planned rejoin --target db2
  is_ring db1 "after a stop of the channel"
  q db1 'STOP SLAVE'
  on_replica db2 'DELETE FROM app.t'
  follows "db2 has errant transactions"
  same "the channel is removed" "" "$(source_of db1)"
  ha rebuild --target db2 --yes
  exits 0 "a rebuild"
  is_ring db1 "after it"
  ha rebuild --target db2 --yes
  exits 0 "a rebuild in a closed ring"
  is_ring db1 "after it"
  same "rows" "1 1" "$(rows db1) $(rows db2)"
  end_writing db1 db2 db3
}

passive_with_a_replica_fails() {
  ring
  q db3 "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '$LAB_HA_DB2'; START SLAVE"
  site "$LOGIN, service = 'mysql', two_way = { 'db1', 'db2' }"
  q db1 "SET GLOBAL $(q db1 "SHOW VARIABLES LIKE 'rpl_semi_sync_%_enabled'" | grep -Eo '^\w*(master|source)_enabled') = OFF"
  begin_writing
  crash db2
  for host in db1 db3; do wait_until is_deaf $host; done
  ha status
  mentions "if it is db1, run \`opshost run mysql_ha.rejoin --target db3\`; if it was db2, run \`opshost run mysql_ha.failover --old db2"
  as_planned rejoin --target db3
  follows "db2 is down"
  exits 0 "the passive side is started"
  is_ring db1 "after its start"
  end_writing db1 db2 db3
}

# db1 fetches the errant write of db2 when it starts, so each side needs a rebuild and has the other as a replica.
both_sides_are_replaced() {
  ring
  crash db1
  for host in db2 db3; do wait_until is_deaf $host; done
  on_replica db2 'INSERT INTO app.t VALUES (66)'
  ha failover --to db3 --allow-async --accept-loss --yes
  exits 0 "a failover to the third server"
  insert db3 2
  ha rejoin --target db1
  mentions "continue with \`opshost run mysql_ha.rejoin --target db2\`"
  ha rejoin --target db2
  mentions "continue with \`opshost run mysql_ha.rebuild --target db2\`"
  ha rebuild --target db2 --yes
  exits 0 "a rebuild of db2"
  follows "db1 has errant transactions"
  mentions "continue with \`opshost run mysql_ha.rebuild --target db1\`"
  ha rebuild --target db1 --yes
  exits 0 "a rebuild of db1"
  is_healthy "after both rebuilds"
  serves db3 1,2 db1 db2
}

# On MariaDB, the ANALYZE and the INSERT have one number, which stops both appliers.
analyzed() {
  DOMAINS="0 0" ring
  q db1 'STOP SLAVE'
  on_replica db2 'ANALYZE TABLE app.t'
  insert db1 2
  ! is_mariadb || q db1 'START SLAVE'
  follows "They leave no difference"
  exits 0 "the declaration"
  wait_until has_rows db2 1,2
  begin_writing
  as_planned rejoin --target db2
  is_ring db1 "after it"
  end_writing db1 db2 db3
}

outside() {
  fresh
  q db3 'STOP SLAVE; RESET SLAVE ALL'
  replicate db1 db3
  refuses "a source outside" "which is not one of the servers. opshost would not move that channel" switchover --servers db1,db2
  site "$PAIR"
  ha rejoin --target db2 --servers db1,db2
  mentions "the ring stays open"
  same "the channel of the primary" db3 "$(source_of db1)"
}

chain() {
  fresh
  domains 1 2
  q db3 "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '$LAB_HA_DB2'; START SLAVE"
  begin_writing
  sed 's/^db3 /&mysql_source=db2 /' "$LAB_HA_INVENTORY" >chain.ini
  for host in db2 db1; do
    LAB_HA_INVENTORY=$PWD/chain.ini ha switchover --to $host
    exits 0 "a switchover to $host"
    same "the source of db3" db2 "$(source_of db3)"
  done
  is_healthy "as a chain"
  end_writing db1 db2 db3
}

open_ring() { q "$(writers)" 'STOP SLAVE; RESET SLAVE ALL'; }
is_closed() { is_ring "$(writers)" "after the run"; }
killed() {
  local point before
  ring
  begin_writing
  killed_everywhere open_ring is_closed rejoin --target db2
  killed_everywhere true is_closed switchover
  for point in $(seq 20 $((90 / ${KILLS:-9})) 200); do
    before=$(writers)
    OPSHOST_KILL_AT=$point ha switchover 2>/dev/null
    [[ $status != 0 ]] || break
    long resume --rollback last --yes
    [[ $status != 5 ]] || { long resume last --yes && break; }
    is_ring "$before" "after a rollback from point $point"
  done
  end_writing db1 db2 db3
}

# As the guides build it: both sides are writable, and only keepalived shows which has the clients.
with_keepalived() {
  is_mariadb || return 0
  source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/adopt/sites.sh"
  site_4 ''
  site "$LOGIN, service = 'mysql', keepalived = true, two_way = { 'db1', 'db2' }"
  refuses "the side with the address" "db1 is the primary" rejoin --target db1 --servers db1,db2
  mentions "opshost run mysql_ha.rejoin --target db2"
  ha rejoin --target db2 --servers db1,db2
  exits 0 "the other side"
  for host in db2 db1; do
    ha switchover --servers db1,db2
    exits 0 "a switchover to $host"
    holds "it has the address" holds_address $host
    ha status --servers db1,db2
    exits 0 "the ring is closed"
  done
  "$LAB_COMMAND" mend
}

for part in ${PARTS:-switches gives_up fails_over keeps_the_tail_out fails_over_in_one_domain both_writable \
  primary_restarts passive_fails passive_with_a_replica_fails both_sides_are_replaced analyzed outside chain killed \
  with_keepalived}; do
  echo "-- $part"
  "$part"
done
domains 0 0
finish
