#!/usr/bin/env bash
# mysql_ha.start and mysql_ha.heal bring back a primary that has crashed. ../heal has the other refusals of heal.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

fresh
refuses "a start beside a primary" "rejoin --target db2" start --target db2
rm -r "$OPSHOST_STATE"
crash db1
ha heal
exits 5 "heal does not start a dead primary"
mentions "db1 does not answer"

ha start --target db1
exits 0 "the primary starts"
same "its read_only" 1 "$(q db1 'SELECT @@read_only + 0')"
ha heal
if [[ $LAB_HA_VERSION == 5.7 ]]; then
  exits 5 "heal cannot see there whether an operator has set read_only"
  mentions "its version does not record"
  ha repair --yes
  exits 0 "repair reopens it"
  serves db1 1 db2 db3
  finish
  exit
fi
exits 0 "heal reopens it"
mentions "db1 has restarted read-only, and has all transactions of its replicas"
serves db1 1 db2 db3

q db1 'SET GLOBAL read_only = ON'
ha heal
exits 5 "heal leaves a deliberate read_only"
same "writable" "" "$(writers)"
finish
