#!/usr/bin/env bash
# Faults with the watcher on, and no operator: one seed for each turn. FAULT_SEEDS=1-60 selects others.
FAULT_TEST=unattended exec "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/faults/run" 1-19
