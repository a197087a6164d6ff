#!/usr/bin/env bash
# The rebuilds that mysql_ha.verify prints end the differences, and no default donor is one that skips errors.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
fresh

for host in db2 db3; do on_replica "$host" 'SET sql_log_bin = 0; DELETE FROM app.t'; done
ha verify --json
exits 2 "both replicas lack a row"
mapfile -t cures < <(jq -r '.replicas[].rebuild' "$TMPDIR/stdout")
for cure in "${cures[@]}"; do
  read -ra words <<<"${cure#opshost run mysql_ha.}"
  ha "${words[@]}"
  exits 0 "$cure"
done
same "the rows" "1 1" "$(rows db2) $(rows db3)"

ha rebuild --target db3
mentions "db3 is seeded from db2"
mentions "The rows of db2 are not compared with those of db1"
q db2 "STOP SLAVE; SET GLOBAL slave_exec_mode = IDEMPOTENT; START SLAVE"
insert db1 2
wait_until has_rows db2 1,2
ha rebuild --target db3
mentions "db3 is seeded from db1"
finish
