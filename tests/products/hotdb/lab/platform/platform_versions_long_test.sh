#!/usr/bin/env bash
# Upgrades of the platform between versions that differ in more than their files: below 2.5.3 the vendor's SQL changes its
# database, and from 2.5.6 on it runs on Java 8. If the SQL fails, the old version serves again. It cannot while another
# program has its port; then the rollback goes on later.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/programs.sh"

properties=/usr/local/hotdb/hotdb-management/conf/application.properties

schema() { on hotdb1 "mariadb -N -B hotdb_cloud_config -e 'SELECT version FROM cloud_schema_version'" | paste -sd ' '; }
# begin_with VERSION: that platform, with the database of the first version.
begin_with() {
  on hotdb4 "login=\$(grep -E '^spring.datasource.(url|username|password)=' $properties)
    /opt/lab/hotdb/component hotdb-management stop
    /opt/lab/hotdb/install-component hotdb-management $1 conf/application.properties \$login" >/dev/null
  on hotdb1 'mariadb -e "DROP DATABASE hotdb_cloud_config; CREATE DATABASE hotdb_cloud_config" &&
    mariadb hotdb_cloud_config </opt/lab/sql/hotdb_cloud_config_2.4.9.sql'
  on hotdb4 /opt/lab/hotdb/component hotdb-management start >/dev/null
  wait_until page_is "$1"
}
page_is() { [[ $(page) == "HotDB Management V$1" ]]; }

# --- by SQL ------------------------------------------------------------------------------------------------------------

begin_with 2.4.9
platform_database >database.before
upgrade=(--target hotdb4 --package "$(package 2.5.1 hotdb-management)")
mkdir sql
sed '$i ALTER TABLE cloud_node ADD COLUMN;' "$LAB_HOTDB_SQL/hotdb_cloud_config_2.5.1.sql" >sql/hotdb_cloud_config_2.5.1.sql
procedure run upgrade.platform "${upgrade[@]}" --sql sql/hotdb_cloud_config_2.5.1.sql
exits 2 "SQL that fails in the middle"
same "the platform after it" "HotDB Management V2.4.9" "$(page)"
same "its database after it" "$(cat database.before)" "$(platform_database)"

procedure run upgrade.platform "${upgrade[@]}" --sql "$LAB_HOTDB_SQL/hotdb_config_2.5.1.sql"
exits 5 "the SQL of the compute nodes"
holds "it says so" grep -qF 'the precondition "the SQL files are for hotdb_cloud_config" does not hold' "$TMPDIR/stderr"

procedure run upgrade.platform "${upgrade[@]}" --sql "$LAB_HOTDB_SQL/hotdb_cloud_config_2.5.1.sql"
exits 0 "an upgrade with SQL"
same "the platform" "HotDB Management V2.5.1" "$(page)"
same "its schema" "2.4.9 2.5.1" "$(schema)"

# --- to another Java ---------------------------------------------------------------------------------------------------

use_java_of_lab
sed -i 's/platform_stop = "2m"/platform_stop = "15s"/' scripts/hotdb/site.lua
upgrade=(--target hotdb4 --package "$(package 2.5.6 hotdb-management)")
"$LAB_COMMAND" break hotdb port-taken >/dev/null
procedure run upgrade.platform "${upgrade[@]}"
exits 2 "another program takes the port as soon as the platform leaves it"
holds "it says why the old version does not start again" grep -qF "3324): address already in use" "$TMPDIR/stderr"
"$LAB_COMMAND" mend hotdb port-taken >/dev/null
long resume last
holds "the rollback goes on when the port is free" page_is 2.5.1

procedure run upgrade.platform "${upgrade[@]}"
exits 0 "an upgrade to Java 8, over several versions"
same "the platform" "HotDB Management V2.5.6" "$(page)"
same "its schema" "2.4.9 2.5.1 2.5.3 2.5.4 2.5.6" "$(schema)"
finish
