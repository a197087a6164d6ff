#!/usr/bin/env bash
# An inventory names a route to the server, and a socket that another user of that host opens.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/bindings/mysql/lab/logins.sh"

fill "$LAB_MYSQL_TLS_SOCKET"
as_root "$LAB_MYSQL_TLS_SOCKET" "CREATE OR REPLACE USER mon@localhost IDENTIFIED VIA unix_socket;
  CREATE OR REPLACE USER keyonly@localhost IDENTIFIED VIA unix_socket;
  GRANT ALL ON logins.* TO mon@localhost, keyonly@localhost, $LAB_MYSQL_TLS_USER@'%'"
SSH="address=127.9.0.1 port=$LAB_SSH_PORT user=keyonly key=$LAB_SSH_KEY known_hosts=$LAB_SSH_KNOWN_HOSTS"
SOCKET="mysql_socket=$LAB_MYSQL_TLS_SOCKET"
TCP="mysql_port=$LAB_MYSQL_TLS_PORT mysql_user=$LAB_MYSQL_TLS_USER mysql_password=env:LAB_MYSQL_PASSWORD"
(umask 077 && printf '[client]\nssl-ca=%s\n' "$PWD/ca.pem" >tls.cnf && cp "$LAB_MYSQL_CA" ca.pem)
cat >hosts.ini <<END
other_user $SSH mysql_via=ssh $SOCKET mysql_user=mon
login $SSH mysql_via=ssh $SOCKET mysql_user=keyonly
wrong_user $SSH mysql_via=ssh $SOCKET mysql_user=mon mysql_socket_user=lab
tunnel address=127.0.0.1 mysql_via=login $TCP mysql_defaults_file=$PWD/tls.cnf
ansible address=127.0.0.1 mysql_socket=/var/run/mysqld/none.sock mysql_host=nowhere.invalid $TCP
END
HERE=("local_file = true" --inventory hosts.ini)

same "the mysql client over ssh" mon@localhost "$(ssh -F none -p "$LAB_SSH_PORT" -i "$LAB_SSH_KEY" -o "UserKnownHostsFile=$LAB_SSH_KNOWN_HOSTS" \
  keyonly@127.9.0.1 "sudo -u mon mariadb --no-defaults -NB -S $LAB_MYSQL_TLS_SOCKET -e 'SELECT CURRENT_USER()'")"
gets_in "the socket, as the account's user" "mon@localhost plain 7" "host = 'other_user'" "${HERE[@]}"
holds "the dump is on this machine" gzip --test dump.sql.gz
gets_in "the socket, as the login" "keyonly@localhost plain 7" "host = 'login'" "${HERE[@]}"
is_refused "mysql_socket_user decides" "Access denied for user 'mon'@'localhost'" "host = 'wrong_user'" "${HERE[@]}"
gets_in "another host as the route, with a CA file that its login cannot read" "$LAB_MYSQL_TLS_USER@% tls 7" "host = 'tunnel'" "${HERE[@]}"
as_root "$LAB_MYSQL_TLS_SOCKET" "CREATE OR REPLACE USER certified@'%' REQUIRE X509; GRANT ALL ON logins.* TO certified@'%'"
install -m 0600 "${LAB_MYSQL_CA%/*}"/client{,-key}.pem .
CERTIFIED="host = 'tunnel', user = 'certified', password = '', tls = { cert = 'client.pem', key = 'client-key.pem'"
gets_in "a client certificate of this machine" "certified@% tls 7" "$CERTIFIED }" "${HERE[@]}"
gets_in "the same with server_name" "certified@% tls 7" "$CERTIFIED, server_name = 'localhost' }" "${HERE[@]}"
cp "$LAB_MYSQL_OTHER_CA" ca.pem
run eval --inventory hosts.ini "require('mysql').restore(require('mysql').connect 'tunnel', 'dump.sql.gz', { local_file = true })"
mentions "ERROR 2026"
gets_in "a socket without a route has no effect" "$LAB_MYSQL_TLS_USER@% tls 7" "host = 'ansible'" "${HERE[@]}"

mkdir home
(umask 077 && printf '[client]\nuser=%s\npassword="%s"\nssl-ca=~/ca.pem\n' "$LAB_MYSQL_TLS_USER" "$LAB_MYSQL_PASSWORD" >home/.my.cnf)
cp "$LAB_MYSQL_CA" home/ca.pem
cat >own.ini <<END
[db]
db1 address=127.0.0.1 mysql_user=$LAB_MYSQL_TLS_USER
open address=127.0.0.1
db2 address=127.0.0.1 mysql_defaults_file=~/.my.cnf
db3 $SSH mysql_defaults_file=/etc/mysql/none.cnf mysql_via=ssh
[all:vars]
mysql_port=$LAB_MYSQL_TLS_PORT
END
for host in db1 db2; do
  HOME=$PWD/home run sql -i own.ini --csv "$host" 'SELECT CURRENT_USER() AS who'
  mentions "$host,$LAB_MYSQL_TLS_USER@%"
done
HOME=$PWD/home run sql -i own.ini --csv open 'SELECT CURRENT_USER() AS who'
mentions "open,root@"
HOME=$PWD/home run eval -i own.ini "require('mysql').connect('db1'):query 'SELECT 1'"
mentions "or an option file such as ~/.my.cnf"
run sql -i own.ini db3 'SELECT 1'
mentions "opshost reads it on this machine, not on"

printf '%s\n' '[db]' "db1 $SSH" 'db2 address=127.9.0.2' '[web]' 'web1 address=127.9.0.3 mysql_host=localhost' \
  '[all:vars]' mysql_via=db1 mysql_host=localhost mysql_database=logins "${TCP// /$'\n'}" >members.ini
run sql --yes -i members.ini db2 'UPDATE t SET id = 8'
mentions "so its connection leads to db1, and not to its own server; the change was not sent"
for call in 'transaction(function(tx) tx:execute "UPDATE t SET id = 8" end)' 'script("UPDATE t SET id = 8;")'; do
  run eval -i members.ini "require('mysql').connect('db2'):$call"
  exits 5 "${call%%(*} for another member"
done
same "the row" 7 "$(as_root "$LAB_MYSQL_TLS_SOCKET" 'SELECT id FROM logins.t')"
run sql --yes -i members.ini web1 'UPDATE t SET id = 9'
prints "db1 (for web1): OK, 1 row affected"
run sql -i members.ini web1 'SELECT id FROM t'
mentions "the server is db1"
same "copies that are left on the host" "" "$(find /var/tmp -maxdepth 1 -name 'opshost-*' \( -user mon -o -user keyonly \))"
as_root "$LAB_MYSQL_TLS_SOCKET" "DROP USER mon@localhost, keyonly@localhost, certified@'%'; REVOKE ALL ON logins.* FROM $LAB_MYSQL_TLS_USER@'%'"
finish
