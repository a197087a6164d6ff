#!/usr/bin/env bash
# A few seeds of the fault test: a switchover with an errant statement, a failover, a restart, and two crashes in a row.
exec "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/faults/run" 18-20,23
