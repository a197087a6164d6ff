#!/usr/bin/env bash
# SIGKILL at every point of the upgrade of a compute node, in turn: before and after each record's write, after each sync,
# after each change's answer (host/runtime/base/os/fault_point.hpp). The run is resumed each time, to the next point. Nobody has to
# decide what was sent, nothing happens twice, and the node ends as after an undisturbed run.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

make_single hotdb1 hotdb2
killed_all_along upgrade.node --target hotdb1 --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)"
same "the node" "MASTER ON 2.5.4" "$(node hotdb1)"
same "the schema" "2.5.4" "$(config_sql hotdb1 'SELECT MAX(version) FROM hotdb_schema_version')"
same "starts of the new version" 1 "$(starts hotdb1)"
same "dumps" 1 "$(on hotdb1 'ls /var/tmp/hotdb-upgrade | grep -c -- -1.sql')"
same "the folders" "hotdb-server hotdb-server_2.5.3" "$(on hotdb1 'ls /usr/local/hotdb' | paste -sd ' ')"
finish
