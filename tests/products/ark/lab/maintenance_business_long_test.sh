#!/usr/bin/env bash
# What happens during a maintenance: a power cycle ends the business databases, the operator opens the replica of a
# control database, or the journal of the stop is on another machine. The host comes back each time.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
trap '"$LAB_COMMAND" mend ark >/dev/null' EXIT

mkdir quick
cat >quick/site.lua <<'END'
local lab = dofile(os.getenv("OPSHOST_SOURCE") .. "/tests/lab/ark/scripts/site.lua")
lab.settings.ark.recovery = { times = { switch = "2s" } }
return lab
END
export OPSHOST_SCRIPTS=$PWD/quick:$OPSHOST_SCRIPTS
pair=hitsdb-mysql_minidbpaas

usual_answers
procedure run stop ark1 --writable-side outage
exits 0 "the stop"
on_machine ark1 myadm -P 3701 -d shutdown
on_machine ark1 myadm -P 3702 -d shutdown
on_machine ark1 myadm -P 3702 -d startup
sql ark2 ${pair}_2 "SET GLOBAL read_only = 0; REPLACE INTO lab.note VALUES (79, 'meanwhile')"

procedure run start ark1
exits 0 "a start with one server down, one that does not replicate, and a replica that was opened"
holds "it reaches its end" grep -q '^ark1 is back' "$TMPDIR/stdout"
holds "it has asked Butler" grep -q 'Butler: done' <("$OPSHOST" show last)
same "writable servers of 3701" 1 "$(for host in ark1 ark2; do
  on_machine "$host" my 3701 -N -B -e 'SELECT @@read_only'
done | grep -c 0)"
same "the old primary is a replica with the new row" $'1\n1' \
  "$(sql ark1 ${pair}_1 'SELECT @@read_only; SELECT COUNT(*) FROM lab.note WHERE id = 79')"
sql ark2 ${pair}_2 "DELETE FROM lab.note WHERE id = 79; SET GLOBAL read_only = 1"
# A recovery asks for the last primary if the replica's latest log has changes of its own.
sql ark2 ${pair}_2 "FLUSH LOCAL BINARY LOGS"
sql ark1 ${pair}_1 "SET GLOBAL read_only = 0; CREATE TABLE lab.written (id INT); DROP TABLE lab.written"

procedure run stop ark1 --writable-side outage
exits 0 "another stop"
rm answers.json
OPSHOST_STATE=$PWD/elsewhere recover run --target ark1
exits 2 "a recovery without the journal of the stop"
holds "it names the answer" grep -qF -e "--target ark1 --answer 'held back on ark1=start'" "$TMPDIR/stderr"
OPSHOST_STATE=$PWD/elsewhere recover run --target ark1 --answer 'held back on ark1=start'
exits 0 "the command that it has named"
same "healthy control databases" 5 "$(facts ark3 | grep -c ' well$')"
usual_answers
procedure run start ark1
exits 0 "the start puts the DRDS node back"
finish
