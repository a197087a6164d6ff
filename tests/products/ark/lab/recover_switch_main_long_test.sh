#!/usr/bin/env bash
# A business database that lost its disk, and that ADHA has not switched over: its clients can write again before the data of
# any database is rebuilt.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

lab() { "$LAB_COMMAND" "$@" >/dev/null; }
faults=(database-lost dbnode-lost)
put_back() { for fault in "${faults[@]}"; do lab mend ark "$fault" || true; done; }
trap put_back EXIT

# ADHA never switches here, so nobody has to wait a minute for it.
mkdir -p own/ark/recovery
sed 's/switch = "90s"/switch = "5s"/' "$OPSHOST_SOURCE/scripts/ark/recovery/settings.lua" >own/ark/recovery/settings.lua
export OPSHOST_SCRIPTS=$PWD/own:$OPSHOST_SCRIPTS
lasting_facts ark3 >before.txt
for fault in "${faults[@]}"; do lab break ark "$fault"; done
# In the order of their ends.
by_people() { "$OPSHOST" show last | grep -oE '(force the switch|rebuild (ark3:3702|task_[^ :]*))'; }
business() { on_machine "$1" my 3702 -N -B -e 'SELECT @@read_only'; }

recover plan
exits 10 "a plan"
holds "the switch comes first" test "$(grep -E '^[a-z]+ +ark[123] .*(no server is writable|its data is gone|it is gone)' "$TMPDIR/stdout" | awk 'NR == 1 { print $1, $2 }')" = "roles ark1"
recover run
exits 0 "a business database without its disk, and another one"
cat "$TMPDIR/stdout"
same "what people did" "force the switch
rebuild $(container ark-metadb_ark_2)
rebuild ark3:3702" "$(by_people)"
same "who writes" "0 1" "$(business ark1) $(business ark3)"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
recover run
exits 0 "once more"
same "changes then" "" "$(changes_of last)"
finish
