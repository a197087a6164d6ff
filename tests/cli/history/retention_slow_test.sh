#!/usr/bin/env bash
# The [retention] of a project deletes its own old runs, and pruning can be repeated after a failure.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

mkdir ours theirs tools
cat >ours/status.lua <<'LUA'
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "observe" },
  run = function() assert(not os.getenv "FAILS") end }
LUA
cat >ours/deploy.lua <<LUA
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" },
  run = function(ctx)
    require("ops.ensure").on(ctx, require "local", { backups = "$PWD/backups" }):file("$PWD/motd", os.getenv "TEXT")
    assert(not os.getenv "FAILS")
  end }
LUA
cp ours/status.lua theirs
touch {ours,theirs}/opshost.toml motd
# With this in the PATH, no backup can be deleted.
printf '#!/bin/sh\necho "Read-only file system" >&2; exit 1\n' >tools/rm
chmod +x tools/rm

left() { find "$OPSHOST_STATE/runs" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | paste -s -d ' '; }
began() {
  run run "$2"
  exits "$1" "run $2"
  id=$(left)
  id=${id##* }
}
# Ages count in whole seconds.
is_after() { (($(date +%s) > $1)); }
grow_old() { wait_until is_after $(($(date +%s) + 1)); }
retention() { printf '[retention]\n%s\n' "$1" >opshost.toml; }

cd theirs
began 0 status.lua
theirs=$id
cd ../ours
TEXT=a FAILS=yes began 1 deploy.lua
run abandon "$id" --reason x
first=$id
TEXT=b began 0 deploy.lua
second=$id
TEXT=c began 0 deploy.lua
third=$id
TEXT=d began 0 deploy.lua
latest=$id
TEXT=e FAILS=yes began 1 deploy.lua
unfinished=$id
began 0 status.lua
for number in $(seq 1000 1509); do
  mkdir "../state/runs/$id-$number"
  ln "../state/runs/$id/journal.jsonl" "../state/runs/$id-$number"
done
grow_old

PATH=$PWD/../tools:$PATH run runs --prune 2200-01-01 --state abandoned --yes
exits 1 "a backup cannot be deleted"
says <<END
HH:MM:SS warning: the backup ${PWD%/*}/backups/$first on this machine remains: cannot delete it: Read-only file system
opshost: 1 run could not be deleted. Correct the errors above, and repeat this command. If a host is gone for good, add --leave-behind
END
holds "so its journal stays" test -d "../state/runs/$first"
PATH=$PWD/../tools:$PATH run runs --prune 2200-01-01 --state abandoned --yes --leave-behind
exits 0 "--leave-behind"
holds "deletes the run" test ! -e "../state/runs/$first" -a -d "../backups/$first"

retention 'runs = "90d"'
began 0 status.lua
same "young runs stay" 517 "$(left | wc -w)"
retention $'runs = "90d"\nread_only_runs = "1s"'
FAILS=yes began 1 status.lua
same "a run that fails deletes nothing" 518 "$(left | wc -w)"
began 0 status.lua
says_nothing
same "one command deletes only so many" 19 "$(left | wc -w)"
grow_old
began 0 status.lua
same "the next one continues; changes and other projects stay" "$theirs $second $third $latest $unfinished $id" "$(left)"

retention 'runs = "1s"'
PATH=$PWD/../tools:$PATH began 0 status.lua
holds "a failure is a warning" grep -qF "could not delete 2 old runs, and will try again" "$TMPDIR/stderr"
began 0 status.lua
says_nothing
same "the latest and the unfinished run stay" "$theirs $latest $unfinished" "$(left | cut -d ' ' -f 1-3)"
same "with their backups" "$first $latest $unfinished" "$(find ../backups -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | xargs)"

ambiguous='"3m" could mean months or minutes, and a deleted run has no rollback. Write "90d" for months, or "180s" for minutes'
run runs --prune 3m
exits 1 "--prune 3m"
holds "it says why" grep -qF -- "--prune $ambiguous" "$TMPDIR/stderr"

for wrong in "runs = \"3m\"|retention.runs = $ambiguous" \
  'runs = 90|retention.runs must be an age such as "90d" or "12h", got 90; without the key, runs are kept' \
  'runs = "0s"|must be an age' 'run = "1d"|the key "run" of [retention] is unknown' 'containers = "yes"|true or false'; do
  retention "${wrong%|*}"
  run run status.lua
  exits 1 "${wrong%|*}"
  holds "it says why" grep -qF "${wrong#*|}" "$TMPDIR/stderr"
done
finish
