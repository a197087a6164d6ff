#!/usr/bin/env bash
# The way of the page "A table was dropped", across a switchover.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/support.sh"
new_cluster

ha archive_logs
exits 2 "archive_logs without a backup"
long plan mysql_ha.backup
exits 10 "the plan of a backup"
holds "the plan creates nothing" test ! -e "$REPOSITORY"
ha backup
exits 0 "backup"
mentions "of db2"

first=$(add db1 c)
ha archive_logs
exits 0 "archive_logs"
mentions "Archived 1 log."
add db1 d >/dev/null
ha switchover --to db2 --yes
exits 0 "switchover"
add db2 e >/dev/null
drop=$(commit db2 'DROP TABLE app.item')
sql db2 'CREATE TABLE app.later (id INT PRIMARY KEY)'

ha backups --table app.item
exits 0 "backups --table"
holds "it finds the DROP" grep -q "$drop .*DROP TABLE" "$TMPDIR/stdout"
mentions "4 transactions have changed app.item"
same "files that others can read" "" "$(find "$REPOSITORY" -perm /077)"

long run --yes mysql_ha.recover --target db1 --before "$drop"
exits 5 "a replica as the target"
mentions "db1 is no spare"
long run --yes mysql_ha.recover --target db3 --before "$drop"
exits 3 "--yes for a spare that has data"
long abandon last --reason "not answered"
long plan --page --save plan.json mysql_ha.recover --target db3 --before "$drop"
exits 10 "the plan of a recovery"
mentions "LEFT OUT"
same "the spare after the plan" a,b "$(items db3)"
long run --answers answers.json --as-planned plan.json
exits 0 "recover"
same "the recovered rows" a,b,c,d,e "$(items db3)"
same "the later table, read_only and the source of the spare" 1 "$(sql db3 "SHOW TABLES FROM app LIKE 'later'; SELECT @@read_only + 0; SHOW SLAVE STATUS")"
read -ra advised < <(sed -n 's/.*a new schema on the primary: opshost //p' "$TMPDIR/stdout" "$TMPDIR/stderr")
long "${advised[@]}"
exits 0 "the advised copy"
follow db2 put-in-place
follow db3 shutdown
holds "the table is back on the replica" wait_until has_items db1 a,b,c,d,e

recover --before "$first" --test
exits 0 "a restore test"
same "the spare after the test" a,b,c,d,e "$(items db3)"
same "what recoveries have left" old "$(ls "$LAB_HA_DIR"/db3/var/lib/mysql.recover-*)"
ha status --prometheus
same "the ages" 3 "$(grep -cE '^mysql_ha_(backup|archive|restore_test)_age_seconds\{.*\} [0-9]{1,3}$' "$TMPDIR/stdout")"
ha backups
exits 0 "backups"
mentions ", tested "

wrong=$(commit db2 "UPDATE app.item SET text = UPPER(text)")
sql db2 "UPDATE app.item SET text = 'later' WHERE id = 2"
ha recover --target db3 --into /var/lib --take-back "$wrong"
exits 2 "--take-back with a later write"
mentions "app.item  0 to insert, 4 to update, 0 to delete, 0 as before, 1 left (changed since: 1)"
follow db2 take-back.sql
holds "the other rows are back on the replica" wait_until has_items db1 a,later,c,d,e
finish
