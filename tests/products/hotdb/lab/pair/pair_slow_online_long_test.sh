#!/usr/bin/env bash
# A switch waits for a node that opens its storage slowly, whether "online" answers at once or at the end. It does not begin
# before the platform's configuration check has passed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

switch_on quick-start slow-online reports-build
procedure plan pair.switch --nodes hotdb1,hotdb2
holds "the confirmation names the check" grep -q '^begin: question.*Configuration check' "$TMPDIR/stdout"

mkdir own
echo 'return { hooks = { ["hotdb.config.check"] = function(args) return args.host == os.getenv("PASSES") end } }' >own/site.lua
export OPSHOST_SCRIPTS=$PWD/own
procedure run pair.switch --nodes hotdb1,hotdb2
exits 2 "the hook says that the check failed"
same "its changes" "" "$(changes_of last)"

PASSES=hotdb1 procedure run pair.switch --nodes hotdb1,hotdb2
exits 0 "online answers at the end"
same "the pair" "hotdb2 BACKUP OFF 2.5.3 MASTER ON 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"

switch_on online-returns-early
PASSES=hotdb2 procedure run pair.switch --nodes hotdb1,hotdb2
exits 0 "online answers at once"
same "the pair" "hotdb1 MASTER ON 2.5.3 BACKUP OFF 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"
finish
