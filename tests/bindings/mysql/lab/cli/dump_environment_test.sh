#!/usr/bin/env bash
# A dump and its restore go to the server of their connection, whatever the environment of MySQL's clients names.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >copy.lua <<'END'
local mysql, ops = require "mysql", require "ops"
local options = { user = "root", database = "environment" }
if ops.args[1] == "socket" then
  options.socket = os.getenv "LAB_MYSQL_PRIMARY_SOCKET"
else
  options.host, options.port = os.getenv "LAB_MYSQL_HOST", tonumber(os.getenv "LAB_MYSQL_PRIMARY_PORT")
  options.user, options.password, options.get_server_public_key = "environment", "lab-environment", true
end
local db = mysql.connect(options)
mysql.dump(db, "dump.sql")
db:execute "DROP TABLE t"
mysql.restore(db, "dump.sql")
print(db:one("SELECT COUNT(*) AS n FROM t").n)
END

# On both servers, so that what goes to the wrong one is not refused there. The client of MariaDB 11.8 insists on TLS, which
# the primary has not; that of MySQL does not know the option.
on() { MYSQL_TEST_LOGIN_FILE=/dev/null mysql --no-defaults --loose-skip-ssl --socket "$1" --user root --batch --skip-column-names --execute "$2"; }
for socket in "$LAB_MYSQL_PRIMARY_SOCKET" "$LAB_MYSQL_TLS_SOCKET"; do
  on "$socket" "DROP DATABASE IF EXISTS environment; CREATE DATABASE environment;
    CREATE TABLE environment.t (server INT); INSERT INTO environment.t VALUES (@@port);
    DROP USER IF EXISTS environment@'%'; CREATE USER environment@'%' IDENTIFIED BY 'lab-environment';
    GRANT ALL ON environment.* TO environment@'%'"
done

# The login file is MySQL's own; only its tool writes it.
if editor=$(command -v mysql_config_editor); then
  "$editor" set --host="$LAB_MYSQL_HOST" --port="$LAB_MYSQL_TLS_PORT"
  holds "MySQL's clients follow the login file" test "$(mysql --user=environment --password=lab-environment -N -e 'SELECT @@port' 2>/dev/null)" = "$LAB_MYSQL_TLS_PORT"
fi
export MYSQL_HOST=$LAB_MYSQL_HOST MYSQL_TCP_PORT=$LAB_MYSQL_TLS_PORT
for way in socket tcp; do
  run run copy.lua "$way"
  exits 0 "by $way"
  prints 1
done
unset MYSQL_HOST MYSQL_TCP_PORT
holds "the dump is the server's own" grep -q "($LAB_MYSQL_PRIMARY_PORT)" dump.sql
holds "and the other one was left alone" test "$(on "$LAB_MYSQL_TLS_SOCKET" 'SELECT server FROM environment.t')" = "$LAB_MYSQL_TLS_PORT"

# The mysqldump of early MySQL 8.0 asks for column statistics unless it is told not to. Older servers and MariaDB have none.
mkdir early
cat >early/mysqldump <<'END'
#!/bin/sh
if [ "$2" = --help ]; then echo '  --column-statistics Add an ANALYZE TABLE statement'; exec "$REAL" "$@"; fi
asks=yes
for word; do
  shift
  if [ "$word" = --skip-column-statistics ]; then asks=; else set -- "$@" "$word"; fi
done
[ -z "$asks" ] || { echo "mysqldump: Unknown table 'COLUMN_STATISTICS' in information_schema (1109)" >&2; exit 2; }
touch dumped-by-early
exec "$REAL" "$@"
END
chmod +x early/mysqldump
REAL=$(command -v mysqldump || command -v mariadb-dump) PATH=$PWD/early:$PATH run run copy.lua socket
exits 0 "a mysqldump that wants column statistics"
prints 1
holds "it made the dump" test -e dumped-by-early
finish
