#!/usr/bin/env bash
# The sample on MySQL 8.4. It has its own folder, because a long test runs only in the first lab of its lab_groups.
exec bash "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/states/sample_long_test.sh"
