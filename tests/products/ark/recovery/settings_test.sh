#!/usr/bin/env bash
# A site's `recoveries` replaces the whole list. What it hides by mistake is refused.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# check LUA [EXIT_CODE]: the statement edits `list`, which has the built-in entries.
check() {
  {
    sed -n '/^settings.recoveries = {/,/^}/p' "$OPSHOST_SOURCE/scripts/ark/recovery/settings.lua" |
      sed 's/^settings.recoveries/local list/'
    echo "$1"
    echo 'return { settings = { ark = { recovery = { recoveries = list } } } }'
  } >site.lua
  run check site.lua
  exits "${2:-1}" "$1"
}
hidden() { sed -n 's/.*hides built-in recoveries: \(.*\)\. The list is replaced.*/\1/p' "$TMPDIR/stderr"; }

check 'table.insert(list, 1, { procedure = "container", components = { "orders", "csb-broker" } })' 0
same "an entry that names its components" "" "$(hidden)"
check 'table.remove(list, 2)'
same "a missing entry" "database (container instead of control_database)" "$(hidden)"
check 'table.insert(list, 11, { procedure = "csb" })'
same "an entry for all containers" "drds-manager (csb instead of container), drds_server (csb instead of drds_server)" "$(hidden)"
finish
