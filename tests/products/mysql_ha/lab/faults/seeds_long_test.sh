#!/usr/bin/env bash
# More seeds of the fault test, with all its incidents. FAULT_SEEDS=1-100 selects others.
exec "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/faults/run" 1-17
