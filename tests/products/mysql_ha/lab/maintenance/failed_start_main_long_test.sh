#!/usr/bin/env bash
# A start that fails shows the server's own error, and the run continues or rolls back after the correction.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"

lacks() { same "mentions of $1" 0 "$(grep -cF -- "$1" "$TMPDIR/stderr" || true)"; }

new_data
options innodb_bufer_pool_size=1G
long run mysql_ha.restart --only db3 --yes
exits 2 "a misspelt option"
mentions "unknown variable 'innodb_bufer_pool_size=1G'"
options
long resume last --yes
exits 0 "the resume"
is_healthy "after the resume" db1

# Like mysqld_safe in the background, this command returns before the server has opened its files.
settings "commands = { start = 'setsid --fork sh /run/start >/dev/null 2>&1', stop = 'service mysql stop' }"
data=$(sql db3 'SELECT @@datadir')
on db3 sh -c "echo 'chown -R root: $data; service mysql start' >/run/start"
long run mysql_ha.restart --only db3 --yes
exits 2 "files of root"
mentions "db3 has exited after its start. Its last error in /var/log/mysql/error.log"
lacks innodb_bufer_pool_size
on db3 sh -c "chown -R mysql: $data; echo 'service mysql start' >/run/start"
long resume last --rollback --yes
exits 0 "the rollback"
is_healthy "after the rollback" db1

on db3 service mysql stop
settings ""
on db3 sh -c 'setsid python3 -c "import socket, time
s = socket.create_server((\"\", 3306))
while True: s.accept()[0].close()" >/dev/null 2>&1 & echo $! >/run/squatter'
long run mysql_ha.rejoin --target db3 --yes
exits 2 "a port in use"
mentions "Address already in use"
on db3 kill "$(on db3 cat /run/squatter)"
long resume last --yes
exits 0 "the resumed rejoin"
is_healthy "after the rejoin" db1
finish
