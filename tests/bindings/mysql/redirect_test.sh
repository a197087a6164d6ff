#!/usr/bin/env bash
# An inherited mysql_host must not send the change of one database host to another one. Plans show it without a server.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# plans HOST CALL [OPTION...]
plans() {
  printf '%s\n' "local mysql = require 'mysql'; local db = mysql.connect '$1'; $2" >script.lua
  run plan -i hosts.ini "${@:3}" script.lua
}
change='db:execute "SET GLOBAL read_only = 1"'
said() { cat "$TMPDIR/stdout" "$TMPDIR/stderr"; }
mentions() { holds "it says: $1" grep -qF -- "$1" <(said); }
is_refused() { holds "$1 is refused" grep -qF 'the change was not sent' <(said); }
reaches() { holds "$1" grep -qF -- "@$2:3306 via" <(said) && exits 10 "$1"; }
# site GROUP FIRST SECOND VARIABLE...
site() {
  printf '%s\n' "[$1]" "$2 ansible_host=10.0.0.1" "$3 ansible_host=10.0.0.2" '[web]' 'web1 ansible_host=10.0.0.3' \
    '[all:vars]' mysql_via=ssh "${@:4}" >hosts.ini
}

site cluster node1 node2 mysql_host=10.0.0.1
plans node2 "$change"
is_refused "a statement"
mentions "node2 inherits mysql_host=10.0.0.1 from hosts.ini:8, so its connection leads to node1"
plans node2 "$change" --limit node2
is_refused "a statement with --limit"
plans node2 'mysql.restore(db, "dump.sql")'
is_refused "a restore"
plans node2 'mysql.replay(db, "log.sql")'
is_refused "a replay"
plans node2 'mysql.topology { node2 = db }'
exits 5 "a topology, which would show one server as several"
plans node1 "$change"
reaches "the named server itself" 10.0.0.1
plans web1 "$change"
is_refused "a host whose name shows no database"
mentions "if node1 is meant, set mysql_host on web1 itself"
sed -i 's/^web1 .*/& mysql_host=10.0.0.1/' hosts.ini
plans web1 "$change"
reaches "through that host, as advised" 10.0.0.1

site cluster alpha beta mysql_host=alpha.example.org
plans beta "$change"
is_refused "a member of the same groups"
site mariadb_servers alpha beta mysql_host=10.0.0.100
plans beta "$change"
is_refused "a virtual address"
plans web1 "$change"
reaches "a database outside of the inventory, through an application's host" 10.0.0.100
site production db1 app1 mysql_host=db1
plans app1 "$change"
is_refused "an application in the group of its database"
site db db1 db2 mysql_host=localhost mysql_via=db1
plans db2 "$change"
is_refused "the loopback address of another member"
for own in 127.0.0.1 0.0.0.0 '{{ansible_host}}'; do
  site db db1 db2 "mysql_host=$own"
  plans db2 "$change"
  reaches "its own address $own" "${own/\{*/10.0.0.2}"
done
site db db1 'db2 mysql_host=10.0.0.1' mysql_host=10.0.0.1
plans db2 "$change"
reaches "a mysql_host of the host itself" 10.0.0.1
site db 'db1 mysql_port=3307' db2 mysql_host=127.0.0.1 mysql_via=web1
plans db2 "$change"
reaches "a port for each member at one address" 127.0.0.1
site db 'db1 mysql_port=3306' 'db2 mysql_port=3306' mysql_host=127.0.0.1 mysql_via=web1
plans db2 "$change"
is_refused "the same port for all"
site db db1 db2 mysql_host=10.0.0.1
printf '[defaults]\ninventory = hosts.ini\n' >ansible.cfg
run eval -i ansible.cfg 'local mysql = require "mysql"; mysql.topology { db2 = mysql.connect "db2" }'
mentions "Set opshost_mysql_host=127.0.0.1 for the database hosts"
printf '%s\n' '[db:vars]' opshost_mysql_host=127.0.0.1 >>hosts.ini
plans db2 "$change" -i ansible.cfg
reaches "in a project, the advised variable" 127.0.0.1
finish
