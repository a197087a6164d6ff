#!/usr/bin/env bash
# SIGKILL at every point of the upgrade of a cluster's last node, in turn: before each record's write, after each sync,
# after each change's answer (host/runtime/base/os/fault_point.hpp). The run is resumed each time, to the next point. Nobody has to
# decide what was sent, the node is started once, and the config database has each change once.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

upgrade_secondaries

killed_all_along upgrade.cluster --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)"

same "the cluster" 3 "$(members | grep -c ' ON 2.5.4')"
same "starts of the node" 1 "$(on hotdb1 'grep -c "started$" /usr/local/hotdb/hotdb-server/logs/hotdb.log')"
same "versions of the schema" "2.4.9 2.5.1 2.5.3 2.5.4" \
  "$(config_sql hotdb2 'SELECT version FROM hotdb_schema_version ORDER BY version' | paste -sd ' ')"
finish
