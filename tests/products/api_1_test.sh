#!/usr/bin/env bash
# Users' procedures and older copies call the libraries' modules with api = 1. A run of version 0.6.0 keeps that api.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

for sample in ark/recovery/remake hotdb/folder_swap tianqing/unit_steps ark/replication; do
  DRIVER_API=1 long test --real --scripts "$OPSHOST_SOURCE/tests" "$OPSHOST_SOURCE/tests/products/${sample}_test.lua"
  exits 0 "$sample with api = 1"
done

mkdir copies
long scripts export copies zookeeper.lib.rolling
api_of() { "$OPSHOST" describe --json --scripts copies "$1" | jq .api; }
same "the api beside a new copy of a module" 2 "$(api_of zookeeper.restart)"
sed -i '/trust_done/d; s/, recheck = false//' copies/zookeeper/lib/rolling.lua
same "beside an older one, and in another library" "1 2" "$(api_of zookeeper.restart) $(api_of mysql_ha.restart)"

# apis: that of each attempt in the last run.
apis() { "$OPSHOST" show --json last | jq -r '[.records[] | select(.k == "attempt") | .api // 1] | join(" ")'; }

# A zookeeper.export that has ended in its step, as after a kill.
export OPSHOST_STATE=$PWD/state
mkdir -p state/runs
cp -r "$OPSHOST_SOURCE"/tests/products/run_of_41bedf83/* state/runs
long resume last
holds "the resume reaches the step" grep -q /no-backup "$TMPDIR/stderr"
same "the api of an unfinished run" "1 1" "$(apis)"
long run zookeeper.export --from /no-backup --path /app --to /no-export
same "the api of a new run" 2 "$(apis)"
finish
