#!/usr/bin/env bash
# The recovery of each fault of a database, on MySQL 5.7.
export FAULTS="replication-stopped duplicate-key mysqld-dead dbnode-dead"
exec bash "$OPSHOST_SOURCE/tests/products/ark/lab/recover_faults_long_test.sh"
