#!/usr/bin/env bash
# All nodes of a cluster are upgraded at once.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

procedure run upgrade.cluster --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime
exits 0 "the upgrade"
same "the cluster" 3 "$(members | grep -c ' ON 2.5.4')"
same "its primaries" 1 "$(members | grep -c MASTER)"
same "the schema on the other config database" 2.5.4 "$(schema_of hotdb2)"
same "the balancer" "" "$(balancer)"
finish
