#!/usr/bin/env bash
# Both nodes of the lab's pair are upgraded with downtime; a failure brings the old version back. After a refusal because a
# node is down, the run goes on when it is up again. When clients are served, there is a way back only with the nodes
# stopped.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

serves_clients() { (exec 3<>"/dev/tcp/$LAB_HOTDB_VIP/3323") 2>/dev/null; }
upgrade=(--nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime)
"$LAB_COMMAND" break hotdb sql-fails >/dev/null
procedure run upgrade.pair "${upgrade[@]}"
exits 2 "an upgrade whose SQL fails in the middle"
long resume last --rollback
exits 0 "its rollback"
same "the pair after it" "hotdb1 MASTER ON 2.5.3 BACKUP OFF 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"
same "the schema after it" 2.5.3 "$(config_sql hotdb1 'SELECT MAX(version) FROM hotdb_schema_version')"
"$LAB_COMMAND" mend hotdb sql-fails >/dev/null

component() { on hotdb2 "/opt/lab/hotdb/component hotdb-server $1" >/dev/null; }
runs() { node hotdb2 >/dev/null 2>&1; }
component stop
procedure run upgrade.pair "${upgrade[@]}"
exits 5 "a node is down"
holds "it says which" grep -qF '"the version of hotdb2 is known" does not hold' "$TMPDIR/stderr"
component start
wait_until runs
long resume --yes last
exits 0 "the upgrade, resumed when it is up"
same "the pair" "hotdb1 MASTER ON 2.5.4 BACKUP OFF 2.5.4" "$(holder) $(node hotdb1) $(node hotdb2)"

long resume last --rollback
exits 5 "a rollback while clients are served"
for host in hotdb1 hotdb2; do on "$host" '/opt/lab/hotdb/component hotdb-server stop' >/dev/null; done
long resume last --rollback
exits 0 "when both are stopped"
same "the pair after it" "hotdb1 MASTER ON 2.5.3 BACKUP OFF 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"
holds "clients are served" serves_clients
finish
