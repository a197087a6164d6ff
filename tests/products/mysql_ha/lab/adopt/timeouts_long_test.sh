#!/usr/bin/env bash
# prepare --replica-timeout on servers with the vendor's timeouts, and that the values outlast each change of roles.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/adopt/operator.sh"

servers db1 db2 db3
with_gtids
options db3 slave-net-timeout=30
start
each replication_account
for host in db2 db3; do attach $host "$LAB_HA_DB1"; done
first_row
discover
start_client
satisfy_doctor

# pace HOST: its timeout, heartbeat period and connect retry.
pace() {
  local heartbeat='SELECT HEARTBEAT_INTERVAL FROM performance_schema.replication_connection_configuration'
  ! is_mariadb || heartbeat="SHOW GLOBAL STATUS LIKE 'Slave_heartbeat_period'"
  { q "$1" 'SELECT @@slave_net_timeout' && q "$1" "$heartbeat" | awk '{ print $NF + 0 }' && replica_status "$1" Connect_Retry; } | xargs
}
are_short() { for host in "${@:2}"; do same "$host $1" "8 4 4" "$(pace "$host")"; done; }
everything() { picture "$1" && pace "$1" && replica_status "$1" Source_Retry_Count; }

exits 0 "long timeouts do not fail the doctor"
same "its advice" "run mysql_ha.prepare --replica-timeout 8s" "$(printed_command 'replica timeout')"
before=$(each everything)
prepare
exits 0 "a plain prepare"
mentions "To shorten it, run \`opshost run mysql_ha.prepare --replica-timeout 8s\`"
same "it only offers them" "$before" "$(each everything)"
refused "half a second" "use whole seconds from 2s to 1h" --replica-timeout 2500ms

long plan --save plan.json mysql_ha.prepare --replica-timeout 8s
exits 10 "the plan"
long run --as-planned plan.json
exits 0 "the run keeps to its plan"
are_short "after prepare" db2 db3
long resume last --rollback --yes
exits 0 "a rollback"
same "the servers" "$before" "$(each everything)"

prepare --replica-timeout 8s
exits 0 "the run again"
is_mariadb || same "MySQL retries for as long as before" 150 "$(replica_status db2 Source_Retry_Count)"
long plan mysql_ha.prepare --replica-timeout 8s
exits 0 "nothing is left to change"
long run mysql_ha.doctor
same "the doctor's advice now" "" "$(grep -e --replica-timeout "$TMPDIR/stdout" || true)"

q db3 'STOP SLAVE; CHANGE MASTER TO MASTER_HEARTBEAT_PERIOD = 30; START SLAVE'
catches_up db3
long run mysql_ha.doctor
exits 0 "a long heartbeat does not fail the doctor"
mentions "db3 reconnects whenever its source is idle for 8 s, because its heartbeat period is 30 s"
obey "$(printed_command 'db3 reconnects')"
are_short "after the doctor's command" db3

client_tries_all
switch_over run mysql_ha.restart --to db2
are_short "after a restart and a switchover" db1 db3
stop_client db1 db2 db3

# A frozen server closes no connection, so only the timeout ends that of a replica.
"$LAB_COMMAND" freeze db2
holds "the replicas notice a frozen primary" timeout 30 bash -c "$(declare -f); until is_deaf db1 && is_deaf db3; do sleep 0.2; done"
"$LAB_COMMAND" thaw db2
crash db2
wait_until is_deaf db1 && wait_until is_deaf db3
long run mysql_ha.failover --to db1 --accept-loss --yes
exits 0 "a failover"
long run mysql_ha.rejoin --target db2 --yes
exits 0 "a rejoin"
are_short "after a failover and a rejoin" db2 db3

# No replica is left to copy the settings from.
q db2 'STOP SLAVE; RESET SLAVE ALL'
rm -rf "$OPSHOST_STATE"
long run mysql_ha.rebuild --servers db1,db2 --target db2 --yes
exits 0 "a rebuild"
are_short "after a rebuild" db2
finish
