#!/usr/bin/env bash
# A question without an answer, or with a wrong one: only what it is about is left, the report says why, and a resume with the
# answer ends it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

lab() { "$LAB_COMMAND" "$@" >/dev/null; }
faults=(duplicate-key container-dead)
put_back() { for fault in "${faults[@]}"; do lab mend ark "$fault" || true; done; }
trap put_back EXIT

lasting_facts ark3 >before.txt
csb=$(container csb-broker_csb_1) duplicate=$(container hitsdb-mysql_dbpaas_2)
question="ark3 $duplicate/recovery/ark.recovery.control_database/replication of $duplicate, 1/the refused row"
csb_runs() { [[ $(engine ark1 inspect -f '{{.State.Running}}' "$csb") == true ]]; }
for fault in "${faults[@]}"; do lab break ark "$fault"; done

echo "{ \"$question\": \"no\" }" >answers.json
recover run
exits 5 "an answer that is none"
holds "the rest went on" csb_runs
holds "it says that parts were left" grep -qF "these parts were skipped" "$TMPDIR/stderr"
holds "which, and why" grep -qF "  ark3 $duplicate: the answer \"no\" given for \"$question\" is not valid" "$TMPDIR/stderr"

long resume --yes last
exits 3 "no answer"
holds "it says which one is missing" grep -qF "  ark3 $duplicate: the question \"$question\" needs an answer: $duplicate stopped at a duplicate key" "$TMPDIR/stderr"

echo "{ \"$question\": \"replace\" }" >answers.json
long resume --yes --answers answers.json last
exits 0 "the answer"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
recover run
exits 0 "once more"
same "changes then" "" "$(changes_of last)"
finish
