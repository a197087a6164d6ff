#!/usr/bin/env bash
# A few seeds of the fault test: a switchover, a failover and a rejoin.
exec "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/faults/run" 1-3
