#!/usr/bin/env bash
# The fault test can fail: it catches a copy of the library without the fence, and one without the wait for the relay log.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

export MYSQL_HA_SCRIPTS=$PWD/scripts

# without WHAT SED_SCRIPT SCENARIO VIOLATION: changes failover.lua, and runs the scenario without a further fault.
without() {
  local original=$OPSHOST_SOURCE/scripts/mysql_ha/failover.lua
  mkdir -p scripts/mysql_ha
  sed -E "$2" "$original" >scripts/mysql_ha/failover.lua
  holds "the copy lacks $1" test "$(diff "$original" scripts/mysql_ha/failover.lua)"
  status=0
  "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/faults/run" 0 "$3" >"$TMPDIR/stderr" 2>&1 || status=$?
  exits 1 "without $1"
  holds "without $1: $4" grep "^VIOLATION: $4" "$TMPDIR/stderr"
}

without "the fence" '/fence\.raise\(/d' partition "two servers acknowledged writes"
# The binding and a later comparison would notice the unapplied transactions, and the old primary's log would bring them
# back, so the copy overrides all three.
without "the wait for the relay log" \
  's/new\.db:apply_relay_log \{[^}]*\}/new.db:reset_replica { discard_relay_log = true }/
   s/return roles\.sources and .*/return {}/
   s/if not \(roles\.sources .*/do return roles end/
   s/mysql\.gtid_subtract\(roles\.received, new:executed\(\)\)/""/' \
  backlog "an acknowledged write was lost"
finish
