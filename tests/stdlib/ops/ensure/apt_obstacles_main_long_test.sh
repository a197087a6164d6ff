#!/usr/bin/env bash
# The rollback of the step `package` finds out before its first change that an old version cannot come back.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/apt.sh"

# is_kept WHAT CODE: the rollback refuses before its first change, and then restores the rest.
is_kept() {
  local found
  found=$(picture)
  long resume last --rollback --yes
  exits 2 "$1"
  mentions "[$2]"
  same "the state" "$found" "$(picture)"
  long resume last --rollback --yes --obstacles keep
  exits 7 "$1, and is kept"
}
empty_machine
deb gone 1 gone
deb shop 1 shop
deb shop 2 shop
deb user 1 "Depends: shop (>= 2)" user
deb tools 1 tools
offer gone_1 shop_1 shop_2 tools_1 user_1
has gone shop=1
begins 0 "a removal" "on:package('gone', { absent = true }) on:package('tools')"
offer shop_2 tools_1 user_1
is_kept "the removed version has left the repository" ensure.no_backup
are "ii shop=1"
begins 0 "an upgrade" "on:package('shop=2') on:file(dir .. '/motd', 'new')"
has user
is_kept "another package needs the new version" ensure.changed
are "ii shop=2 ii user=1"
finish
