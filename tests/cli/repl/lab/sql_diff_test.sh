#!/usr/bin/env bash
# --diff shows the rows that differ between servers, and never takes a failed server for an equal one.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=dumb OPSHOST_STATE=$PWD/state OPSHOST_INVENTORY=$PWD/hosts.ini
cat >hosts.ini <<END
[db]
db1 mysql_port=$LAB_MYSQL_PRIMARY_PORT
again mysql_port=$LAB_MYSQL_PRIMARY_PORT
db2 mysql_port=$LAB_MYSQL_REPLICA_PORT
[db:vars]
address=$LAB_MYSQL_HOST
mysql_user=$LAB_MYSQL_USER
mysql_password=env:LAB_MYSQL_PASSWORD
END
chmod 600 hosts.ini
is_primary="@@port = $LAB_MYSQL_PRIMARY_PORT"

run sql @db --diff "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('port', 'read_only', 'version')"
exits 0 "variables"
prints "host       Variable_name  Value
db1,again  port           $LAB_MYSQL_PRIMARY_PORT
db2        port           $LAB_MYSQL_REPLICA_PORT
db1,again  read_only      OFF
db2        read_only      ON
(4 different rows; 1 row equal on db1, again, db2)"
run sql db1,db2 --diff "SELECT 1 AS n UNION ALL SELECT 1 FROM DUAL WHERE $is_primary"
holds "the number of equal rows counts" grep -qF '(1 different row; 1 row equal' "$TMPDIR/stdout"
run sql db1,db2 --masked --diff "SELECT IF($is_primary, 'hunter2', 'hunter3') AS password"
same "secrets are compared, and masked" 2 "$(grep -cF '***' "$TMPDIR/stdout")"
run sql @db --diff "SELECT (SELECT 1 UNION ALL SELECT 2 FROM DUAL WHERE NOT $is_primary) AS n"
exits 2 "a statement that fails on one server"
holds "it is named" grep -qxF '(no difference; 1 row equal on db1, again; not compared: db2)' "$TMPDIR/stdout"
run sql db1,db2 --diff --max-rows 1 'SELECT 1 UNION SELECT @@port'
holds "cut results are not equal" grep -qF 'not compared: db1, db2' "$TMPDIR/stdout"
for wrong in "db1" "@db --json"; do
  read -ra words <<<"$wrong"
  run sql "${words[@]}" --diff 'SELECT 1'
  exits 1 "--diff with $wrong"
done
on_terminal repl <<<':sql db1,again --diff SELECT @@port'
holds "the prompt" grep -qF '(no difference; 1 row equal on db1, again)' "$TMPDIR/stdout"

on_terminal repl <<END
:sql db1
USE $LAB_MYSQL_DATABASE;
SET @n = 1;
SELECT @n;
:save reads.lua
DROP TABLE IF EXISTS never_created;
\q
:save changes.lua
END
run run reads.lua
exits 0 "a saved SQL mode that has only read"
run run changes.lua
holds "a script stops at a change of the SQL mode" grep -qF 'the change above was not saved' "$TMPDIR/stderr"
finish
