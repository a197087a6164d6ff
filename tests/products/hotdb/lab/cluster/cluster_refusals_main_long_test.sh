#!/usr/bin/env bash
# What the upgrade of a cluster without downtime refuses before it changes anything, with its whole message.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

# refused WHAT MESSAGE WORDS...: an upgrade with these options ends with exit code 5 and this message, without its place.
refused() {
  procedure run upgrade.cluster --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" "${@:3}"
  exits 5 "$1"
  alike "$1: what it says" "$2" "$(sed -E '1s#^opshost: [^ ]*\.lua:[0-9]+: ##; /\]$/q' "$TMPDIR/stderr")"
  same "$1: its changes" "" "$(changes_of last)"
}

refused "two nodes of three" "$(not_met "the nodes are one cluster" \
  "2 nodes are given, and HotDB-Cluster has 3 members (clusterSize)")" --nodes hotdb1,hotdb2

"$LAB_COMMAND" break hotdb sql-forbidden >/dev/null
refused "SQL that running nodes do not survive" "these SQL files would break running nodes; upgrade with --downtime, or allow single statements with --allow FILE:LINE:
hotdb_config_2.5.4.sql:5: refused: DELETE FROM hotdb_config_info (it changes rows that the old version works with) [procedure.refused]" \
  --allow hotdb_config_2.5.4.sql:4
"$LAB_COMMAND" mend hotdb sql-forbidden >/dev/null

"$LAB_COMMAND" break hotdb split hotdb3 >/dev/null
wait_until sees hotdb1 "PRIMARY SECONDARY"
refused "a member that does not hear the others" "$(not_met "all members see each other and one primary" \
  "hotdb1 does not see hotdb3; hotdb2 does not see hotdb3; hotdb3 does not see hotdb1, hotdb2")"
"$LAB_COMMAND" mend hotdb split >/dev/null
wait_until sees hotdb3 "PRIMARY SECONDARY SECONDARY"

run_release "2.4.9 20181120" hotdb2
refused "a version that is too old" "$(not_met "hotdb2 can be upgraded (cluster without downtime)" \
  "cluster without downtime: it needs a version >= 2.5.1, and 2.4.9-20181120 runs")"
run_release "2.5.1 20190601" hotdb2
refused "a build that is too old" "$(not_met "hotdb2 can be upgraded (cluster without downtime)" \
  "cluster without downtime: it needs a build of 2.5.1 from 20190821 on, and 2.5.1-20190601 runs")"
run_release "2.5.3 20190821" hotdb2

"$LAB_COMMAND" break hotdb slow-election >/dev/null
component hotdb1 restart
wait_until sees hotdb1 "SECONDARY SECONDARY SECONDARY"
refused "a cluster without a primary" "$(not_met "all members see each other and one primary" \
  "hotdb1 sees no primary; hotdb2 sees no primary; hotdb3 sees no primary")"
"$LAB_COMMAND" mend hotdb slow-election >/dev/null

component hotdb3 stop
refused "a member that does not run" "$(not_met "the version of hotdb3 is known" \
  "the node does not run; start it first, or use hotdb.pair.rebuild for one of a pair")"
for host in hotdb1 hotdb2; do
  on "$host" "sed -i 's/\"clusterSize\">3/\"clusterSize\">2/' /usr/local/hotdb/hotdb-server/conf/server.xml"
  component "$host" restart
done
wait_until sees hotdb1 "PRIMARY SECONDARY"
refused "a cluster of two" "$(not_met "a majority is left without any one node" \
  "<*>1 of 2 members<*>")" --nodes hotdb1,hotdb2
finish
