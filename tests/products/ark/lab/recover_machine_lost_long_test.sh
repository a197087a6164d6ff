#!/usr/bin/env bash
# A host that was lost with its disk and replaced by an empty one: all that ran there is made anew, databases are rebuilt from
# their partners, and no row is lost.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

lab() { "$LAB_COMMAND" "$@" >/dev/null; }
put_back() { lab mend ark machine-lost || true; }
trap put_back EXIT
sql ark3 ark-metadb_ark_1 "INSERT INTO lab.note VALUES (3000, 'written before the loss')"
arrived() { [[ $(sql ark1 ark-metadb_ark_2 "SELECT COUNT(*) FROM lab.note WHERE id = 3000") == 1 ]]; }
wait_until arrived
# A released DRDS node does not come back, and another one has taken its place.
without_drds() { lasting_facts ark1 | grep -v drds-server | sed -E '/^ark[123] +10/s/ +/ /g; s/^(ark[123] [^ ]+ [^ ]+ [^ ]+ [^ ]+ [^ ]+) [^ ]+/\1/'; }
without_drds >before.txt

lab break ark machine-lost
name() { echo "$1 $(container "$2")/recovery/ark.recovery"; }
cat >answers.json <<END
{
  "$(name ark3 middleware-mq-deploy-broker_mq_2).broker/anew/messages": "go on",
  "$(name ark1 ark-metadb_ark_2).control_database/the role of $(container ark-metadb_ark_2)": "read-only",
  "$(name ark3 ark-metadb_ark_1).control_database/the writable side": "ark3"
}
END
recover run --target "$LAB_ARK3"
exits 0 "a host that was lost with its disk"
cat "$TMPDIR/stdout"
same "the site" "$(cat before.txt)" "$(without_drds)"
same "a row from before" "written before the loss" "$(sql ark3 ark-metadb_ark_1 "SELECT text FROM lab.note WHERE id = 3000")"
recover run
exits 0 "once more"
same "changes then" "" "$(changes_of last)"
sql ark3 ark-metadb_ark_1 "DELETE FROM lab.note WHERE id = 3000"
finish
