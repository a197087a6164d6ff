#!/usr/bin/env bash
# The main path on the other versions of the servers.
exec bash "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/dropped_table_main_test.sh"
