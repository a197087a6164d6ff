#!/usr/bin/env bash
# SIGKILL at every point of the upgrade of a site with two rooms, in turn: before each record's write, after each sync,
# after each change's answer (host/runtime/base/os/fault_point.hpp). The run is resumed each time, to the next point. One node of the
# recovery room is switched off. Nobody has to decide what was sent, each node that runs is started once, the one that is
# switched off never, and the config database has each change once.
# opshost: 4 parts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
"$LAB_HOTDB_FORM" rooms-single >form.log 2>&1 || { cat form.log && exit 1; }
on hotdb3 /opt/lab/hotdb/component hotdb-server stop >/dev/null

killed_all_along upgrade.rooms --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)"

same "the center" "MASTER ON 2.5.4" "$(node hotdb1)"
same "the node of the recovery room that runs" "MASTER OFF 2.5.4" "$(node hotdb2)"
same "starts of the new version" "1 1" "$(starts hotdb1) $(starts hotdb2)"
same "the version of the other one" "2.5.4" "$(on hotdb3 'cut -d " " -f 1 /usr/local/hotdb/hotdb-server/release')"
holds "it was never started" on hotdb3 'test ! -e /usr/local/hotdb/hotdb-server/logs/hotdb.log'
same "versions of the schema" "2.4.9 2.5.1 2.5.3 2.5.4" \
  "$(config_sql hotdb1 'SELECT version FROM hotdb_schema_version ORDER BY version' | paste -sd ' ')"
procedure run upgrade.rooms --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)"
exits 0 "the upgrade once more"
same "its changes" "" "$(changes_of last)"
finish
