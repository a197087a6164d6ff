#!/usr/bin/env bash
# A pair is upgraded with downtime to a version that does not start, because its licence is too small: a rollback has the old
# version serve again, with its config database as before.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

use_java_of_lab
config_state() { on hotdb1 'mariadb-dump --skip-comments --databases hotdb_config' | sha256sum; }
"$LAB_COMMAND" break hotdb licence hotdb1 >/dev/null
config_state >before.txt
procedure run upgrade.pair --nodes "hotdb1,hotdb2" --package "$(package 2.5.6)" --sql "$(sql_file 2.5.4),$(sql_file 2.5.6)" --downtime
exits 2 "an upgrade whose new version does not start"
holds "it says why" grep -qF 'the licence allows 16 data nodes, and there are 22' "$TMPDIR/stderr"
long resume last --rollback
exits 0 "its rollback"
same "the pair after it" "hotdb1 MASTER ON 2.5.3 BACKUP OFF 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"
same "the config database after it" "$(cat before.txt)" "$(config_state)"
finish
