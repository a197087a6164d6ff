#!/usr/bin/env bash
# `opshost runs --prune` deletes old runs that nobody needs any more, and no other.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
shopt -s nullglob

cat >touch.lua <<'LUA'
local machine, ops, procedure = require "local", require "ops", require "ops.procedure"
return procedure.define {
  summary = "x", uses = { ["local"] = "destroy" },
  params = { target = procedure.param.host { doc = "the host" }, how = procedure.param.string { default = "", doc = "x" } },
  run = function(ctx, p)
    if p.how == "owes" then ctx:cleanup("close", function() machine.write_file("no/such/folder/file", "") end) end
    ctx:step("touch", { run = function() machine.write_file(p.target, "") end })
    if p.how == "fails" then ctx:fail("on purpose") end
    if p.how == "waits" then ctx:step("wait", { run = function() machine.run({ "cat", "gate" }, { timeout = "1m" }) end }) end
    return ops.args ~= nil
  end,
}
LUA
cat >asks.lua <<'LUA'
return require("ops.procedure").define {
  summary = "x", uses = {},
  run = function(ctx) return (ctx:last("touch.lua", { target = "web1" }) or {}).state end,
}
LUA
sed -i "s|\"touch.lua\"|\"$PWD/touch.lua\"|" asks.lua
echo 'require("local").write_file("plain", "")' >plain.lua
echo 'require("local").write_file("plain", "") error("x")' >fails.lua

# began CODE WORDS...: a run that ends with this exit code; its id is in $id.
began() {
  run run "${@:2}"
  exits "$1" "run ${*:2}"
  id=$(find state/runs -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | tail -n 1)
}
left() { find state/runs -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | paste -s -d ' '; }

run runs --prune 90d --yes
exits 0 "no runs at all"
prints "no runs to delete"

began 0 touch.lua --target web1
first=$id
began 0 plain.lua
plain=$id
began 0 touch.lua --target web1
latest=$id
began 2 touch.lua --target web2 --how fails
failed=$id
began 6 touch.lua --target web3 --how owes
owes=$id
began 1 fails.lua
script=$id
mkfifo gate
"$OPSHOST" run touch.lua --target web4 --how waits >/dev/null 2>&1 &
waiting=$!
wait_until test -e web4
began 0 touch.lua --target web5
damaged=$id
sed -i '2s/{/[/' "state/runs/$damaged/journal.jsonl"
all=$(left)

run runs --prune 1h --yes
exits 0 "none is that old"
prints "no runs to delete"
run runs --prune 2200-01-01 --plan
exits 10 "the plan"
same "what it would delete" "$plain $first" "$(sed -n '2,3s/ .*//p' "$TMPDIR/stdout" | paste -s -d ' ')"
same "what stays" "Other old runs are kept: 3 are not finished, 1 has a pending clean-up, 1 is the latest of its procedure on a host, which ctx:last may need." \
  "$(tail -n 1 "$TMPDIR/stdout")"
holds "the damaged one is named" grep -qF "record 2 of $PWD/state/runs/$damaged/journal.jsonl is damaged" "$TMPDIR/stderr"
run runs --prune 2200-01-01
exits 3 "without a terminal"
holds "it says so" grep -qFx "opshost: there is no terminal to confirm this; nothing was deleted. Delete 2 runs with --yes" "$TMPDIR/stderr"
on_terminal runs --prune 2200-01-01 <<<"n"
exits 5 "a person says no"
holds "it asks" grep -qF 'Delete 2 runs for good? [y/N]' "$TMPDIR/stdout"
same "all are left" "$all" "$(left)"

on_terminal runs --procedure plain.lua --prune 2200-01-01 <<<"y"
exits 0 "a person says yes to one"
holds "it is deleted" grep -qF 'deleted 1 run' "$TMPDIR/stdout"
same "the others are left" "${all/"$plain "/}" "$(left)"

# Killed anywhere, a run is whole or gone, and the next one deletes what is left of it.
cp -a state before
for point in 1 2; do
  rm -rf state
  cp -a before state
  { OPSHOST_KILL_AT=$point run runs --prune 2200-01-01 --yes; } 2>/dev/null
  exits 137 "killed at point $point"
  run runs --json
  holds "no part of a run is listed" test "$(grep -o '"run":' "$TMPDIR/stdout" | wc -l)" = 6
  run runs --prune 2200-01-01 --yes --json
  exits 0 "once more"
  prints "[]"
done
began 0 plain.lua
run runs --prune 2200-01-01 --yes --json
exits 0 "as JSON"
holds "it names what it deleted" grep -q "^\[{\"run\":\"$id\"" "$TMPDIR/stdout"
holds "nothing is left over" test ! -e state/runs/.removed
same "all that is needed is there" "$latest $failed $owes $script" "$(left | cut -d ' ' -f 1-4)"

echo >gate
wait "$waiting"
run run asks.lua
exits 0 "a procedure that asks for the latest run"
run show last
holds "gets it" grep -qx 'result     "done"' "$TMPDIR/stdout"

run abandon "$owes" --reason "closed by hand"
exits 0 "abandoned"
run runs --procedure touch.lua --host web3 --prune 2200-01-01 --plan
holds "it stays as the latest" grep -qF "1 is the latest of its procedure" "$TMPDIR/stdout"

# A plain script changed something after the run that stays, and is deleted.
run resume "$latest" --rollback --yes
exits 5 "a rollback that cannot see what came after it"
holds "says why" grep -qE "^  runs up to [0-9-]+ were deleted" "$TMPDIR/stderr"
run runs --yes
exits 1 "--yes alone"
says <<'END'
opshost: --yes is for deleting old runs; say which ones with --prune 90d
`opshost runs --help` shows the usage.
END
run runs --prune 90
exits 1 "no unit"
run runs --prune 90d --dry-run
exits 1 "a dry run, as others call it"
says <<'END'
opshost: unknown option "--dry-run" of runs; `--plan` shows what it would do, and does nothing
`opshost runs --help` shows the usage.
END

finish
