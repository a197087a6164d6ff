#!/usr/bin/env bash
# mysql_ha on machines with systemd: Debian's MariaDB, replication over TLS, keepalived and a ZooKeeper lock.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

export MYSQL_REPLICATION_PASSWORD="it's-for-replicas" ADMIN_PASSWORD=for-the-operator
printf '%s\n' mysql_user=operator mysql_password=env:ADMIN_PASSWORD '[mysql]' node1 node2 >>hosts.ini
echo "return { settings = { mysql_ha = { service = 'mariadb', keepalived = true, zookeeper = '$LAB_ZK_CONNECT' } } }" >site.lua
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout key.pem -out cert.pem 2>/dev/null
sql() { on "$1" 'mariadb -N' <<<"$2"; }
for id in 1 2; do
  on "node$id" 'cat >/etc/mysql/both.pem' < <(cat cert.pem key.pem)
  on "node$id" "printf '%s\n' '[mariadbd]' server_id=$id log_bin=binlog log_slave_updates skip_name_resolve read_only \
      ssl_cert=/etc/mysql/both.pem ssl_key=/etc/mysql/both.pem >/etc/mysql/conf.d/pair.cnf
    sed -i '/nopreempt/d; s/state BACKUP/&\n  nopreempt/; s/advert_int .*/advert_int 1/' /etc/keepalived/keepalived.conf
    systemctl restart mariadb; systemctl stop keepalived"
  sql "node$id" "STOP SLAVE; RESET SLAVE ALL; CREATE OR REPLACE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY);
    GRANT ALL ON *.* TO operator IDENTIFIED BY '$ADMIN_PASSWORD'; CREATE OR REPLACE USER writer; GRANT INSERT ON shop.* TO writer;
    GRANT REPLICATION SLAVE ON *.* TO repl IDENTIFIED BY \"$MYSQL_REPLICATION_PASSWORD\" REQUIRE SSL;
    RESET MASTER; SET GLOBAL gtid_slave_pos = ''"
done
sql node1 'SET GLOBAL read_only = OFF'
sql node2 "CHANGE MASTER TO MASTER_HOST = '$LAB_NODE1', MASTER_USER = 'repl', MASTER_PASSWORD = \"$MYSQL_REPLICATION_PASSWORD\",
  MASTER_USE_GTID = slave_pos, MASTER_SSL = 1, MASTER_SSL_CA = '/etc/mysql/both.pem'; START SLAVE"
has_address() { on "$1" "ip -4 address | grep -q $LAB_NODES_VIP/"; }
on node1 'systemctl start keepalived'
wait_until has_address node1
on node2 'systemctl start keepalived'

ha() { long run --scripts . --inventory hosts.ini "mysql_ha.$1" "${@:2}"; }
write() { mariadb --no-defaults --connect-timeout=5 -h "$LAB_NODES_VIP" -u writer -e "INSERT INTO shop.orders VALUES ($1)"; }
has_rows() { [[ $(sql "$1" 'SELECT GROUP_CONCAT(id ORDER BY id) FROM shop.orders') == "$2" ]]; }
write 1
wait_until has_rows node2 1

ha doctor
exits 0 "the doctor"
ha switchover
exits 0 "a switchover"
holds "the client writes to the same address" write 2
holds "and the old primary replicates it" wait_until has_rows node1 1,2
holds "with the same CA" grep -q 'Master_SSL_CA_File: /etc/mysql/both.pem' <(on node1 "mariadb -e 'SHOW SLAVE STATUS\G'")

sql node1 'STOP SLAVE IO_THREAD'
on node2 'systemctl kill --signal=STOP mariadb'
ha failover --accept-loss
exits 0 "a failover from a frozen primary"
holds "the client writes again" write 3
same "the fenced unit" refused "$(on node2 'systemctl start mariadb 2>/dev/null || echo refused')"

ha rejoin --target node2
exits 0 "a rejoin"
holds "it replicates" has_rows node2 1,2,3
same "keepalived" active "$(on node2 'systemctl is-active keepalived')"
same "records with the password" 0 "$(records for-replicas)"
finish
