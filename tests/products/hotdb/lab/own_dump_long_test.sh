#!/usr/bin/env bash
# A site puts the handbook's mysqldump into the setting commands.dump. A rollback restores that dump, and a dump that it
# could not restore fails before the first SQL statement.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

config_state() { on hotdb1 'mariadb-dump --skip-comments --databases hotdb_config' | sha256sum; }
export OPSHOST_SCRIPTS=$PWD/own
# upgrade_with COMMAND: an upgrade whose dump is the output of this shell line.
upgrade_with() {
  rm -rf own && mkdir own
  echo "return { settings = { hotdb = { commands = { dump = { 'sh', '-c', '$1' } } } } }" >own/site.lua
  procedure run upgrade.node --target hotdb1 --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)"
}
switch_on quick-start
make_single hotdb1 hotdb2
switch_on new-version-fails
before=$(config_state)

upgrade_with 'mysqldump --single-transaction --master-data=1 --databases DATABASE -uroot'
exits 2 "the new version does not start"
holds "it says why" grep -qF 'the data directory of the node is damaged' "$TMPDIR/stderr"
same "the site after the rollback" "MASTER ON 2.5.3 $before" "$(node hotdb1) $(config_state)"

upgrade_with 'mysqldump hotdb_config | head -n 30'
exits 2 "an incomplete dump"
holds "it says why" grep -qF '[mysql.incomplete_dump]' "$TMPDIR/stderr"
same "SQL that was sent" "" "$(changes_of last | grep -F hotdb_config_2.5.4.sql)"
same "the site after the rollback" "MASTER ON 2.5.3 $before" "$(node hotdb1) $(config_state)"
finish
