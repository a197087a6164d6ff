#!/usr/bin/env bash
# A site's check fails after the start of a single node, which already serves. The automatic rollback must be refused: it
# would restore a config database that clients may have changed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

make_single hotdb1 hotdb2
mkdir scripts
cat >scripts/site.lua <<'END'
return { steps = { ["hotdb.upgrade.node"] = { ["start the compute node on *"] = { after = function(ctx)
  ctx:require("registered", function() return os.getenv "IS_REGISTERED" ~= nil end)
end } } } }
END
long run --scripts scripts --inventory "$LAB_HOTDB_INVENTORY" --yes hotdb.upgrade.node --target hotdb1 \
  --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)"
holds "the rollback is refused" grep -q "clients are served with version 2.5.4" "$TMPDIR/stderr"
same "the node" "MASTER ON 2.5.4" "$(node hotdb1)"
IS_REGISTERED=yes long resume last
exits 0 "the resume"
same "starts of the new version" 1 "$(starts hotdb1)"
finish
