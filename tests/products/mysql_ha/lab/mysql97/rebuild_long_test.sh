#!/usr/bin/env bash
# The same test on MySQL 9.7.
exec bash "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/rebuild_main_test.sh"
