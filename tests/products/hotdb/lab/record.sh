#!/usr/bin/env bash
# Makes the recordings of examples/libraries/hotdb; tools/renew-recordings calls it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/recording.sh"

record_for hotdb "$LAB_HOTDB_INVENTORY"
cp "$LAB_HOTDB_PACKAGES"/hotdb-server-* "$(sql_file 2.5.4)" .
wait_until can_switch
record pair --yes hotdb.upgrade.pair --nodes hotdb1,hotdb2 --package hotdb-server-2.5.4-*.tar.gz --sql hotdb_config_2.5.4.sql
finish
