#!/usr/bin/env bash
# An upgrade of a pair fails behind its switch: a rollback is refused, because it would start a second primary, and clients
# are served throughout. With the cause repaired, hotdb.pair.rebuild makes the pair whole.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

"$LAB_COMMAND" break hotdb start-fails hotdb1 >/dev/null
procedure run upgrade.pair --nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)"
exits 2 "an upgrade whose old primary does not start again"
same "who serves" "hotdb2 MASTER ON 2.5.4" "$(holder) $(node hotdb2)"

long resume last --rollback
exits 5 "its rollback"
holds "it says why" grep -qF 'hotdb2 serves clients, and hotdb1 would come back as a second primary' "$TMPDIR/stderr"
same "who serves after it" "hotdb2 MASTER ON 2.5.4" "$(holder) $(node hotdb2)"
"$LAB_COMMAND" mend hotdb start-fails >/dev/null

"$OPSHOST" abandon last --reason "the pair is rebuilt" >/dev/null
procedure run pair.rebuild --nodes "hotdb1,hotdb2"
exits 0 "the rebuild"
same "the pair" "hotdb2 BACKUP OFF 2.5.4 MASTER ON 2.5.4" "$(holder) $(node hotdb1) $(node hotdb2)"
finish
