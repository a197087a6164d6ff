#!/usr/bin/env bash
# mysql_ha with servers in Docker containers: restart, the fence of a failover, and rejoin.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

start_docker() { "$OPSHOST_SOURCE/tests/lab/lib/small-host-docker.sh" "$1"; }
docker_on() { "$LAB_HA_ON" "$1" docker "${@:2}"; }
show() { docker_on "$1" inspect --format "$2" "${3:-db}"; }
answers() { ! is_down "$1"; }
fresh
# Only the container of db2 has read_only on its command line.
for host in db1 db2 db3; do
  "$LAB_HA_ON" $host sh -c 'service mysql stop && rm /etc/init.d/mysql'
  start_docker $host
  policy=always options=()
  [[ $host != db2 ]] || policy=on-failure:7 options=(--read-only)
  docker_on $host run --detach --name db --restart $policy -p 3306:3306 -v /usr:/usr:ro -v /etc/mysql:/etc/mysql:ro \
    -v /var/lib/mysql:/var/lib/mysql -v /var/log/mysql:/var/log/mysql -v /run/mysqld:/run/mysqld lab/host:1 mariadbd "${options[@]}"
done
for host in db1 db2 db3; do wait_until answers $host; done
q db1 'SET GLOBAL read_only = OFF, GLOBAL rpl_semi_sync_master_enabled = ON'
for host in db2 db3; do
  q $host 'STOP SLAVE; START SLAVE'
  wait_until has_received $host db1
done
site "$LOGIN, lossless = true, container = 'db', heal = { failover = true }" '["mysql_ha.move_clients"] = function() end'

ha heal
ha doctor
exits 0 "the doctor"
mentions "An unattended failover would start if db1 died now. If its host died too, none would"
site "$LOGIN, lossless = true, container = 'db'"
refuses "an upgrade" "whose version comes from its image" upgrade --version 11.8.2 --packages mariadb-server
started=$(show db3 '{{.State.StartedAt}}')
ha restart --only db3
exits 0 "a restart"
holds "the container has started again" test "$(show db3 '{{.State.StartedAt}}')" != "$started"
serves db1 1 db2 db3

# This commit waits for a replica. A clean shutdown would acknowledge it.
q db2 'STOP SLAVE IO_THREAD'
q db3 'STOP SLAVE IO_THREAD'
insert db1 2 2>/dev/null &
waiting=$!
wait_until is db1 "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%'" 1
ha failover --old db1 --to db2 --accept-loss
exits 0 "a failover"
commit=acknowledged
wait $waiting || commit=refused
same "the waiting commit" refused $commit
same "the end of the container" 137 "$(show db1 '{{.State.ExitCode}}' db-opshost-fence-always)"
serves db2 1 db3
same "a start by its name" refused "$(docker_on db1 start db 2>/dev/null || echo refused)"
"$LAB_COMMAND" kill db1
"$LAB_COMMAND" start db1
"$LAB_HA_ON" db1 install -d -o mysql /run/mysqld
start_docker db1
same "containers after a reboot" "" "$(docker_on db1 ps --quiet)"
ha status
mentions "db1 is fenced"

ha rejoin --target db1 --yes
exits 3 "--yes does not vouch for options that cannot be read"
echo '{ "read_only of db1": "read-only" }' >answers.json
long resume last --answers answers.json
exits 2 "the old primary starts, with the commit that no replica has"
same "its restart policy" always "$(show db1 '{{.HostConfig.RestartPolicy.Name}}')"
ha rebuild --target db1 --yes
exits 0 "a rebuild"
mentions "by dump"
serves db2 1 db1 db3

q db1 'STOP SLAVE IO_THREAD'
q db3 'STOP SLAVE IO_THREAD'
docker_on db2 pause db
# Stopped replicas are no witnesses of a failure.
refuses "a failover without --old" "no replica tries to connect to it" failover --to db3
ha failover --old db2 --to db3
exits 0 "a failover from a frozen container"
ha rejoin --target db2
exits 0 "a rejoin of a container with --read-only"
same "its restart policy" "on-failure 7" "$(show db2 '{{.HostConfig.RestartPolicy.Name}} {{.HostConfig.RestartPolicy.MaximumRetryCount}}')"
serves db3 1 db1 db2
finish
