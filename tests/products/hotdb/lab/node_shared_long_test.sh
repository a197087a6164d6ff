#!/usr/bin/env bash
# Two single compute nodes work with one config database. An upgrade of one of them is refused while the other one runs,
# whether the inventory has it or not. Told to, it upgrades both in one run. When one of them serves, there is no way back to
# the old config database, unless it is stopped for that.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

component() { on "$1" "/opt/lab/hotdb/component hotdb-server $2" >/dev/null; }
serves() { [[ $(node "$1" 2>/dev/null) == "MASTER ON 2.5.3" ]]; }
switch_on quick-start
make_single hotdb1 hotdb2
component hotdb3 start
wait_until serves hotdb3
upgrade=(--package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --target hotdb1)
database="hotdb_config on $LAB_HOTDB1:3306"

procedure run upgrade.node "${upgrade[@]}"
refusal "the other node runs" "$(not_met "no other compute node works with $database" \
  "hotdb3 runs; upgrade it in the same run (--together HOST), or stop it first")"

grep -vE '^ +hotdb3:' "$LAB_HOTDB_INVENTORY" >inventory.yml
LAB_HOTDB_INVENTORY=$PWD/inventory.yml procedure run upgrade.node "${upgrade[@]}"
exits 3 "a node that the inventory does not have"
holds "it is named" grep -qF "$database is also used by hosts that this run does not know from the inventory: $LAB_HOTDB3 (as config)." "$TMPDIR/stderr"
echo '{ "clients of the config database": "node" }' >answers.json
LAB_HOTDB_INVENTORY=$PWD/inventory.yml procedure run upgrade.node "${upgrade[@]}"
refusal "it is a compute node" "another compute node is using $database; stop it, abandon this run, and begin again [procedure.refused]"
rm answers.json

# --- the second node does not start while the first one serves ----------------------------------------------------------

"$LAB_COMMAND" break hotdb start-fails hotdb3 >/dev/null
procedure run upgrade.node "${upgrade[@]}" --together hotdb3
copy=/var/tmp/hotdb-upgrade/hotdb_config-2.5.3-1.sql.rolled-back
exits 5 "there is no way back by itself"
same "what is said of the rollback" "The rollback was refused: clients are served with version 2.5.4-20200320-linux, and the backup of the config database lacks their later changes; so nothing is rolled back. Resume this run to finish it, or abandon it to leave it so. To return to the old version anyway, stop the compute nodes, then roll back again; the current database is then saved in $copy on hotdb1; seen: \"hotdb1\" [procedure.refused]" \
  "$(grep -m 1 '^The rollback was refused: ' "$TMPDIR/stderr" | sed -E 's#: [^ ]*\.lua:[0-9]+: #: #')"
holds "the first failure comes before it" grep -q 'the data directory of the node is damaged' "$TMPDIR/stderr"
same "offers of the refused rollback" "" "$(grep -e --rollback "$TMPDIR/stderr")"
same "the first node" "MASTER ON 2.5.4" "$(node hotdb1)"
"$LAB_COMMAND" mend hotdb start-fails >/dev/null

config_sql hotdb1 'CREATE TABLE defined_since (a INT)'
component hotdb1 stop
long resume last --rollback
exits 0 "its rollback when the first node is stopped"
same "both nodes after it" "MASTER ON 2.5.3, MASTER ON 2.5.3" "$(node hotdb1), $(node hotdb3)"
same "the schema after it" 2.5.3 "$(config_sql hotdb1 'SELECT MAX(version) FROM hotdb_schema_version')"
same "what was defined since is in the copy" 1 "$(on hotdb1 "grep -c 'CREATE TABLE .defined_since' $copy")"

# --- both ---------------------------------------------------------------------------------------------------------------

procedure run upgrade.node "${upgrade[@]}" --together hotdb3
exits 0 "both in one run"
same "both nodes" "MASTER ON 2.5.4, MASTER ON 2.5.4" "$(node hotdb1), $(node hotdb3)"
same "starts of the new versions" "1 1" "$(starts hotdb1) $(starts hotdb3)"
same "the schema" 2.5.4 "$(config_sql hotdb1 'SELECT MAX(version) FROM hotdb_schema_version')"
finish
