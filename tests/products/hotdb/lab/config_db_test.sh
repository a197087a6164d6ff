#!/usr/bin/env bash
# The config database of the lab's HotDB site is upgraded alone, while the pair serves; SQL that running nodes do not
# survive is refused.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

version() { config_sql "$1" 'SELECT MAX(version) FROM hotdb_schema_version'; }
upgrade=(--target hotdb1 --to 2.5.4 --sql "$(sql_file 2.5.4)")

"$LAB_COMMAND" break hotdb sql-forbidden >/dev/null
procedure run upgrade.config_db "${upgrade[@]}"
exits 5 "SQL that running nodes do not survive"
holds "it names the statement" grep -q 'hotdb_config_2.5.4.sql:[0-9]*: refused: DELETE FROM hotdb_config_info' "$TMPDIR/stderr"
same "the schema after it" 2.5.3 "$(version hotdb1)"
"$LAB_COMMAND" mend hotdb sql-forbidden >/dev/null

sed '1i USE hotdb_cloud_config;' "$(sql_file 2.5.4)" >hotdb_config_2.5.4.sql
procedure run upgrade.pair --nodes hotdb1,hotdb2 --package "$(package 2.5.4)" --sql hotdb_config_2.5.4.sql --downtime
exits 5 "SQL for another database, also with downtime"
holds "it names the database" grep -qF 'sql:1 uses the database hotdb_cloud_config' "$TMPDIR/stderr"

procedure plan upgrade.config_db "${upgrade[@]}"
exits 10 "a plan"
holds "it shows the page to sign" grep -q 'Upgrade of hotdb_config from 2.5.3 to 2.5.4' "$TMPDIR/stdout"
same "the schema after the plan" 2.5.3 "$(version hotdb1)"

procedure run upgrade.config_db "${upgrade[@]}"
exits 0 "the upgrade"
same "the schema on both servers" "2.5.4 2.5.4" "$(version hotdb1) $(version hotdb2)"
same "the nodes" "MASTER ON 2.5.3, BACKUP OFF 2.5.3" "$(node hotdb1), $(node hotdb2)"

procedure run upgrade.config_db "${upgrade[@]}"
exits 5 "the same SQL once more"
holds "it ran before" grep -q 'no SQL file has run before' "$TMPDIR/stderr"
finish
