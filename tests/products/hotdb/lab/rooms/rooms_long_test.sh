#!/usr/bin/env bash
# A site with two rooms is upgraded: the pair in the center first, then the node of the recovery room, which serves nobody
# and gets its tables by replication. Run again, nothing changes.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
"$LAB_HOTDB_FORM" rooms >form.log 2>&1 || { cat form.log && exit 1; }

site() { for host in hotdb1 hotdb2 hotdb3; do echo "$host $(node "$host")"; done; }
schema_of() { config_sql "$1" 'SELECT MAX(version) FROM hotdb_schema_version'; }
upgrade=(--package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime)

procedure run upgrade.rooms "${upgrade[@]}" --nodes hotdb1,hotdb2
exits 5 "the nodes of one room"
holds "it says so" grep -q 'center: 2.*recovery room: 0' "$TMPDIR/stderr"
on hotdb3 'mariadb -e "STOP SLAVE SQL_THREAD"'
procedure run upgrade.rooms "${upgrade[@]}"
exits 5 "a recovery room that does not replicate"
holds "it says what" grep -qF "$LAB_HOTDB3:3306 has its SQL thread stopped" "$TMPDIR/stderr"
on hotdb3 'mariadb -e "START SLAVE SQL_THREAD"'

procedure plan upgrade.rooms "${upgrade[@]}"
exits 10 "a plan"
same "the site after it" "hotdb1 MASTER ON 2.5.3
hotdb2 BACKUP OFF 2.5.3
hotdb3 MASTER OFF 2.5.3" "$(site)"

procedure run upgrade.rooms "${upgrade[@]}"
exits 0 "the upgrade"
same "the site" "hotdb1 MASTER ON 2.5.4
hotdb2 BACKUP OFF 2.5.4
hotdb3 MASTER OFF 2.5.4" "$(site)"
same "the schema in the recovery room" 2.5.4 "$(schema_of hotdb3)"

procedure run upgrade.rooms "${upgrade[@]}"
exits 0 "the upgrade once more"
same "its changes" "" "$(changes_of last)"
finish
