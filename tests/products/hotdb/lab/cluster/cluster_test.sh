#!/usr/bin/env bash
# A cluster of three is upgraded node by node: planned first, then run, and run again without a change. Its rollback
# is refused while a member is down.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

before="hotdb1 MASTER ON 2.5.3
hotdb2 BACKUP ON 2.5.3
hotdb3 BACKUP ON 2.5.3"
same "the cluster" "$before" "$(members)"

upgrade=(--package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
procedure plan upgrade.cluster "${upgrade[@]}"
exits 10 "a plan"
same "the page to sign" "$(cat "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster/cluster_page.txt")" "$(page_of "$TMPDIR/stdout")"
same "the cluster after the plan" "$before" "$(members)"
same "the balancer after the plan" "" "$(balancer)"

procedure run upgrade.cluster "${upgrade[@]}"
exits 0 "the upgrade"
upgraded=$(basename state/runs/*)
same "the cluster after it" "hotdb1 BACKUP ON 2.5.4
hotdb2 MASTER ON 2.5.4
hotdb3 BACKUP ON 2.5.4" "$(members)"
same "the balancer" "out hotdb2 $LAB_HOTDB2:3323
back hotdb2 $LAB_HOTDB2:3323
out hotdb3 $LAB_HOTDB3:3323
back hotdb3 $LAB_HOTDB3:3323
out hotdb1 $LAB_HOTDB1:3323
back hotdb1 $LAB_HOTDB1:3323" "$(balancer)"

procedure run upgrade.cluster "${upgrade[@]}"
exits 0 "the upgrade once more"
prints "all nodes have version 2.5.4-20200320-linux already"
same "its changes" "" "$(changes_of last)"

long plan --rollback --page "$upgraded"
exits 10 "the page of its rollback"
holds "it has the undos in words" grep -qF 'undo: rename hotdb-server' "$TMPDIR/stdout"
same "shell commands and gaps on it" "" "$(grep -E 'sh -|mv -T|rm -|not planned|^Unchanged' "$TMPDIR/stdout")"
component hotdb3 stop
long resume "$upgraded" --rollback
exits 5 "a rollback without hotdb3"
holds "it says why" grep -qF 'hotdb1 is not stopped, because the cluster could lose its majority' "$TMPDIR/stderr"
same "the balancer then" "" "$(balancer)"
finish
