#!/usr/bin/env bash
# Inventory variables that look like ours and have no effect give a warning; those of Ansible's roles do not.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# connects VARIABLES: only creates the handles.
connects() {
  printf '%s\n' "db[1-2] address=10.0.0.1 $*" >hosts.ini
  run eval --inventory hosts.ini "local mysql = require 'mysql'; mysql.connect 'db1'; mysql.connect 'db2'"
}
warns() { same "the warnings" "$1" "$(seen_stderr | sed 's/^.*\(the inventory variable\|mysql_socket of\)/\1/')"; }

for pair in mysql_prot:port msyql_port:port MYSQL_PORT:port mysql_usr:user mysql_ssl:tls mysql_default_file:defaults_file \
  mysql_loginpath:login_path mysql_pasword:password; do
  connects "${pair%:*}=env:X"
  exits 0 "$pair"
  warns "the inventory variable \"${pair%:*}\" of db1 has no effect on connections; did you mean mysql_${pair#*:}?"
done

connects mysql_vip=10.0.0.9 mysql_users=a mysql_databases=b mysqlx_port=33060 mysql_port2=1 mysql_datadir=/d \
  mysql_replication_port=1 mysql_user=admin mysql_username=app mysql_host=x
says_nothing
connects mysql_socket=/run/mysqld/mysqld.sock mysql_user=root
warns "mysql_socket of db1 has no effect without a route; add mysql_via=ssh to use it"
connects mysql_via=ssh mysql_socket=/run/mysqld/mysqld.sock mysql_user=root
run eval --inventory hosts.ini "print(require('mysql').connect { host = 'db1', via = require('ssh').connect 'db2' })"
holds "another route leads to the host, not to its own end" grep -qF 'root@10.0.0.1:3306 via' "$TMPDIR/stdout"
printf '%s\n' 'return require("ops.procedure").define { summary = "x", uses = { mysql = "observe" },' \
  '  run = function() require("mysql").connect "db1" end }' >p.lua
run run --inventory hosts.ini p.lua
exits 0 "a procedure need not declare the route of the inventory"
connects mysql_via=7
holds "a route that is no name" grep -qF 'mysql_via of the host "db1" is 7; write "ssh", or the name of a host' "$TMPDIR/stderr"
run eval "require('mysql').connect { socket = '/s', socket_user = 'root' }"
holds "a user without a route" grep -qF "\`socket_user\` needs \`socket\`, and an SSH connection as \`via\`" "$TMPDIR/stderr"
finish
