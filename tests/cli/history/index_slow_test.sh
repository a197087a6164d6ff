#!/usr/bin/env bash
# The index of runs follows the journals, whatever happens to it or behind its back. A finished run keeps no reserve.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

cat >status.lua <<'LUA'
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "observe" }, run = function() end }
LUA
cat >set.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { target = procedure.param.host { doc = "x" } },
  run = function(ctx, p)
    ctx:step("write", { run = function() machine.write_file(p.target, "new") end,
      undo = function() machine.write_file(p.target, "old") assert(not machine.exists "broken") end })
    ctx:step("check", { run = function() assert(not machine.exists "broken") end })
  end }
LUA
latest() { find state/runs -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | tail -n 1; }
began() {
  run run "${@:2}"
  exits "$1" "run ${*:2}"
  id=$(latest)
}
# last_on HOST: the id and the state of the run that ctx:last finds.
last_on() {
  "$OPSHOST" eval "local r = require('ops.procedure').last('$PWD/set.lua', { target = '$1' }) print(r and r.run .. ' ' .. r.state)"
}
locking() { "$OPSHOST" eval "for _, r in ipairs(require('ops.procedure').unfinished { '$1' }) do print(r.run) end"; }
lists_all() {
  run runs --json
  exits 0 "$1"
  same "$1: the runs" "$(find state/runs -name journal.jsonl -printf '%h\n' | sed 's|.*/||' | LC_ALL=C sort -r)" \
    "$(jq -r '.[].run' "$TMPDIR/stdout")"
}
# An older opshost writes the journals, and leaves the index as it is.
as_older() {
  cp state/index index.before
  run "$@"
  cat index.before >state/index
}
is_small() { (($(du -sk "state/runs/$1" | cut -f1) < 64)); }

began 0 set.lua --target web1
finished=$id
holds "a finished run keeps no reserve" is_small "$finished"
touch broken
began 1 set.lua --target web2
failed=$id
began 1 set.lua --target web3
abandoned=$id
rm broken
run abandon "$abandoned" --reason x
holds "nor does an abandoned one" is_small "$abandoned"
began 0 status.lua
status_run=$id
# More than the latest runs, which every query compares with their journals.
for number in $(seq 100 169); do cp -r "state/runs/$status_run" "state/runs/$status_run-$number"; done
began 0 status.lua
holds "there is an index" test -s state/index
lists_all "copied runs"
same "ctx:last" "$finished done" "$(last_on web1)"

# A journal that is changed with its size and time intact shows that it is not read.
journal=state/runs/$status_run/journal.jsonl
cp -p "$journal" intact
sed -i '1s/{/[/' "$journal"
touch -r intact "$journal"
same "old read-only runs are not read" "$finished done" "$(last_on web1 2>&1)"
rm state/index
holds "without the index they are" grep -qF "$journal is damaged" <(last_on web1 2>&1)
cp -p intact "$journal"
same "a repaired journal is noticed" "$finished done" "$(last_on web1 2>&1)"

cp state/index good
size=$(stat -c %s good)
for offset in 0 8 40 48 64 94 110 $((size / 2)) $((size - 1)); do
  cp good state/index
  printf '\377' | dd of=state/index bs=1 seek="$offset" conv=notrunc status=none
  lists_all "a wrong byte at $offset"
done
for length in 0 10 64 100 $((size - 64)); do
  cp good state/index
  truncate -s "$length" state/index
  lists_all "a length of $length"
  same "the index is whole again" "$size" "$(stat -c %s state/index)"
done
rm state/index
mkdir state/index
lists_all "an index that cannot be written"
began 0 status.lua
rmdir state/index
lists_all "a lost index"

mv "state/runs/$finished" moved
same "a deleted run" nil "$(last_on web1)"
long_name=$finished.copy-from-before-the-upgrade
cp -r moved "state/runs/$long_name"
same "a copy with a long name" "$long_name done" "$(last_on web1)"
lists_all "with that copy"
rm -r "state/runs/$long_name"
mv moved "state/runs/$finished"
same "the unfinished run" "$failed" "$(locking web2)"

as_older resume "$failed"
exits 0 "an older opshost resumes an old run"
run runs --state unfinished
prints 'no runs match; none has the state "unfinished"'
as_older run set.lua --target web4
same "a run of an older opshost" "$(latest) done" "$(last_on web4)"

touch broken
run resume "$failed" --rollback
exits 1 "the rollback of an old run fails"
same "so it is unfinished again" "$failed" "$(locking web2)"
rm broken
on_terminal runs </dev/null
same "a terminal gets a page" 20 "$(grep -c "${finished:0:2}[0-9]*-[0-9]*-.* done" "$TMPDIR/stdout")"
same "and what it lacks" "These are the latest 20 runs. Add --all to list all, or a filter such as --since 7d.
The older run $failed is not finished; \`opshost runs --state unfinished\` lists such runs." "$(tail -n 2 "$TMPDIR/stdout")"
on_terminal runs --all </dev/null
holds "--all" grep -qF "$finished" "$TMPDIR/stdout"
run resume "$failed" --rollback
exits 0 "the rollback ends"
holds "a rolled-back run keeps no reserve" is_small "$failed"

if fallocate --keep-size -l 512K "state/runs/$finished/journal.jsonl" 2>/dev/null; then
  cp "state/runs/$finished/journal.jsonl" intact
  rm state/index
  began 0 status.lua
  holds "the reserve of an earlier release is given back" is_small "$finished"
  holds "and its journal is the same" cmp intact "state/runs/$finished/journal.jsonl"
fi

for _ in 1 2 3 4 5 6; do "$OPSHOST" run status.lua & done
wait
lists_all "parallel runs"

run runs --procedure status.lua --prune 2200-01-01 --yes
exits 0 "the status runs are pruned"
lists_all "after that"
run resume "$finished" --rollback
exits 0 "they do not block a rollback"
finish
