#!/usr/bin/env bash
# examples/procedures/mysql_switchover.lua with MariaDB, keepalived and ZooKeeper, while a client writes.
# shellcheck disable=SC2016  # lines for the shells of the machines
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

export REPLICATION_PASSWORD="it's-for-replicas" ADMIN_PASSWORD=for-the-operator
printf '%s\n' mysql_user=operator mysql_password=env:ADMIN_PASSWORD >>hosts.ini
sql() { on "$1" 'mariadb -N' <<<"$2"; }
for id in 1 2; do
  on "node$id" "printf '[mariadbd]\nserver_id=$id\nlog_bin=binlog\nlog_slave_updates\nskip_name_resolve\n' >/etc/mysql/conf.d/pair.cnf
    sed -i '/nopreempt/d; s/state BACKUP/&\n  nopreempt/; s/advert_int .*/advert_int 1/' /etc/keepalived/keepalived.conf
    systemctl restart mariadb; systemctl stop keepalived"
  sql "node$id" "STOP SLAVE; RESET SLAVE ALL; CREATE OR REPLACE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY);
    GRANT ALL ON *.* TO operator IDENTIFIED BY '$ADMIN_PASSWORD'; CREATE OR REPLACE USER writer; GRANT INSERT ON shop.* TO writer;
    GRANT REPLICATION SLAVE ON *.* TO repl IDENTIFIED BY \"$REPLICATION_PASSWORD\"; RESET MASTER; SET GLOBAL gtid_slave_pos = ''"
done
sql node2 "SET GLOBAL read_only = 1; CHANGE MASTER TO MASTER_HOST = '$LAB_NODE1', MASTER_USER = 'repl',
  MASTER_PASSWORD = \"$REPLICATION_PASSWORD\", MASTER_USE_GTID = slave_pos; START SLAVE"
has_address() { on "$1" "ip -4 address | grep -q $LAB_NODES_VIP/"; }
on node1 'systemctl start keepalived'
wait_until has_address node1
on node2 'systemctl start keepalived'

touch acknowledged
for ((id = 1; ; id++)); do
  if timeout 5 mariadb --no-defaults -h "$LAB_NODES_VIP" -u writer -e "INSERT INTO shop.orders VALUES ($id)" 2>/dev/null; then
    echo "$id" >>acknowledged
  fi
  sleep 0.05
done &
writer=$!
trap 'kill "$writer"; wait "$writer" || true' EXIT
has_written() { (($(wc -l <acknowledged) > $1)); }
has_all_rows() { [[ -z $(comm -23 expected <(sql "$1" 'SELECT id FROM shop.orders' | sort)) ]]; }
# roles PRIMARY REPLICA
roles() {
  holds "the client writes" wait_until has_written "$(($(wc -l <acknowledged) + 5))"
  sort acknowledged >expected
  holds "$1 has the address" has_address "$1"
  holds "and all $(wc -l <expected) acknowledged rows" has_all_rows "$1"
  holds "$2 replicates them" wait_until has_all_rows "$2"
  same "its state" "1 active" "$(sql "$2" 'SELECT @@read_only') $(on "$2" 'systemctl is-active keepalived')"
}
switch=(--inventory hosts.ini "$OPSHOST_SOURCE/examples/procedures/mysql_switchover.lua" --old node1 --new node2
  --zk "$LAB_ZK_CONNECT")

sql node1 "CREATE PROCEDURE shop.add_order(id INT) INSERT INTO shop.orders VALUES (id); GRANT EXECUTE ON shop.* TO writer"
long run "${switch[@]}"
holds "a routine that writes in spite of read_only is refused" grep -q "shop.add_order (as root@localhost)" "$TMPDIR/stderr"
roles node1 node2
sql node1 "ALTER PROCEDURE shop.add_order SQL SECURITY INVOKER"

long plan --page --save plan.json "${switch[@]}"
exits 10 "a plan"
cp "$TMPDIR/stdout" page
roles node1 node2
killed_after '"k":"intent".*detach the replica' run --as-planned plan.json "${switch[@]}"
killed_after '"k":"intent".*move the address.*"start"' resume last
long resume last
exits 0 "resumed"
roles node2 node1
killed_after '"k":"intent".*undo: allow writes' resume --rollback last
long resume --rollback last
exits 0 "rolled back"
roles node1 node2

killed_after '"k":"intent".*move the address.*"stop"' run "${switch[@]}"
long resume --rollback last
exits 0 "rolled back from the middle"
roles node1 node2
# root can write to a read-only server.
killed_after '"k":"intent".*move the address.*"start"' run "${switch[@]}"
sql node1 "INSERT INTO shop.orders VALUES (0)"
echo 0 >>acknowledged
long resume last
holds "a replica that lacks a write is not opened" grep -q "the new primary has every write" "$TMPDIR/stderr"
long resume --rollback last
exits 0 "rolled back with that write"
roles node1 node2
same "records with the password" 0 "$(records for-replicas)"
finish
