#!/usr/bin/env bash
# A node of a cluster does not start after an upgrade with downtime, and the others serve: a rollback brings the old version
# and its config database back, but only when nobody is served any more.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

serve() { [[ $(members 2>/dev/null | grep -c " ON $1") == "$2" ]]; }

"$LAB_COMMAND" break hotdb start-fails hotdb3 >/dev/null
procedure run upgrade.cluster --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime
exits 2 "an upgrade whose third node does not start"
holds "it says why" grep -qF 'the data directory of the node is damaged' "$TMPDIR/stderr"
same "the schema" 2.5.4 "$(schema_of hotdb2)"
"$LAB_COMMAND" mend hotdb start-fails >/dev/null
wait_until serve 2.5.4 2
long resume last --rollback
exits 5 "its rollback while the others serve"
holds "it says what to do" grep -qF 'Resume this run to finish it, or abandon it, and start the nodes that do not run. To return to the old version anyway, stop the compute nodes, then roll back again; the current database is then saved in /var/tmp/hotdb-upgrade/hotdb_config-2.5.3-1.sql.rolled-back on hotdb1; seen: "hotdb1, hotdb2"' "$TMPDIR/stderr"
for host in hotdb1 hotdb2; do component "$host" stop; done
long resume last --rollback
exits 0 "its rollback when they are stopped"
wait_until serve 2.5.3 3
same "the schema after it" 2.5.3 "$(schema_of hotdb2)"
finish
