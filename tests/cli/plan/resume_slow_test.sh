#!/usr/bin/env bash
# `plan --resume` lists what a resume sends, and a resume can be held to it.
# shellcheck disable=SC2016  # for Lua
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
source "$OPSHOST_SOURCE/tests/support/resume_plan.sh"
export OPSHOST_STATE=$PWD/state

shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
# Runs the first command in the last output that has these words.
follow() {
  local line
  line=$(grep -o -m 1 -- "opshost $1[^\`]*" "$TMPDIR/stderr")
  eval "run ${line#opshost }"
}

# Kinds of interruption ----------------------------------------------------------------------------------------------------

for failing in out-a second-a restart-a in-a first-b; do
  procedure_of_all_kinds
  touch "fail-$failing"
  run run p.lua
  exits 2 "$failing fails"
  rm fail-*
  case $failing in
    second-a) options=(--answer a/drain/paused/migrate=continue) ;;
    *) options=(--in-doubt retry) ;;
  esac
  resumes_as_planned "after $failing" 0 "${options[@]}"
done
holds "the fact is the recorded one" grep -qx 'stamp = 0' b/app.conf
for point in 20 35 50; do killed_at "$point"; done

procedure_of_all_kinds
touch kill-first-a
run run p.lua 2>/dev/null
run plan --resume last
exits 10 "a step in doubt"
shows 'a/drain/paused/pause: finished earlier'
shows 'a/drain/paused/migrate: the resume will ask: '
shows 'this plan assumes the answer retry'
run plan --resume last --page
shows 'The run asks; this plan assumes: retry'
shows 'Finished earlier, and not listed: 1 step.'
resumes_as_planned "its first change is done" 0 --in-doubt skip
logged "out-a first-a second-a restart-a in-a out-b first-b second-b restart-b in-b"

# The service was put back, and a finished file was edited: the block is entered again, and the handler follows.
procedure_of_all_kinds
sed -i 's/{ enter = /{ on_failure = "leave", enter = /' p.lua
touch fail-restart-a
run run p.lua
rm fail-*
sed -i 's/"stamp = "/"time = "/' p.lua
run resume last --edited
exits 3 "the steps in a block that was left may be outdated"
mapfile -t keep < <(grep -oE "[^']* \(outdated\)(@[0-9]+)?=keep" "$TMPDIR/stderr" | sort -u | sed 's/^/--answer=/')
resumes_as_planned "a block that was left" 0 --edited "${keep[@]}"
logged "out-a first-a second-a in-a out-a restart-a in-a out-b first-b second-b restart-b in-b"
holds "the file has the edit" grep -qx 'time = 0' a/app.conf

procedure_2 'ctx:handler("reload", { run = function() sh("reload") end }, function()
  ctx:rolling({ "a", "b", "c" }, { serial = 1, max_fail = 2 }, function(host)
    ctx:step("work", { repeatable = true, run = function() sh(host) end })
  end)
end)'
touch fail-a fail-b
run run p.lua
rm fail-*
resumes_as_planned "a skipped host" 7 --skip-host b --answer 'half changed=yes'
resumes_as_planned "the late host" 0
logged "c reload a reload b reload"

procedure_2 'local color = ctx:choose("color", { text = "Which?", choices = { "red", "blue" }, default = "red" })
ctx:step("paint", { run = function() sh(color) end })
ctx:try("optional", function() ctx:step("extra", { run = function() sh("extra") end }) end, { "local.exit" })
ctx:step("dry", { repeatable = true, run = function() sh("dry-" .. color) end })
ctx:manual("inspect", { text = "Look at it" })'
touch fail-extra fail-dry-blue
run run p.lua --answer color=blue
exits 2 "a run with an answer and a caught failure"
rm fail-*
resumes_as_planned "the recorded answer and branch" 0 --answer inspect=done
logged "blue dry-blue"

# A corrected handler under a saved plan -----------------------------------------------------------------------------------

procedure_2 'ctx:handler("restart", { repeatable = true, run = function() machine.run({ "tuoch", "restarted" }) end }, function()
  require("ops.ensure").on(ctx, machine):file("app.conf", "new\n")
end)'
run plan --save plan.json p.lua
run run --as-planned plan.json
exits 2 "the handler fails"
sed -i s/tuoch/touch/ p.lua
run resume last --edited
exits 5 "the correction is not in the plan"
mentions 'the command differs from change 2 of the plan plan.json: planned `tuoch restarted`, now `touch restarted`'
follow "plan --resume"
exits 10 "the printed command plans the rest"
follow resume
exits 0 "the next printed command finishes the run"
holds "the handler has run" test -e restarted

# What a saved plan is for -------------------------------------------------------------------------------------------------

three='for _, name in ipairs { "one", "two", "three" } do
  ctx:step(name, { repeatable = true, run = function() sh(name) end, undo = function() sh("undo-" .. name) end })
end'
procedure_2 "$three"
touch fail-two fail-three
run run p.lua
first=$(basename state/runs/*)
mkdir elsewhere
cd elsewhere
run plan --resume last --save left.json
cd ..
hide_ids
says <<'END'
The plan is saved. This command resumes the run, and stops before the first change that is not in the plan:
  opshost resume RUN --as-planned /PWD/elsewhere/left.json
END
mv elsewhere/left.json .
run show left.json
shows "command: resume $first"
for words in "" p.lua; do
  run run --as-planned left.json $words
  exits 1 "the plan of a resume starts no run"
  mentions "the plan left.json has only what is left of the run $first, so it cannot start a new run"
done
run run p.lua
run resume last --as-planned left.json
exits 1 "nor does it resume another one"
mentions "the plan left.json is for the resume of the run $first, not of "
run abandon last --reason test
rm fail-two
run resume "$first" --ignore-later-runs
run resume "$first" --ignore-later-runs --as-planned left.json
exits 5 "the run has moved on"
mentions "the plan left.json is out of date: the run $first has made changes since it was saved"

procedure_2 "$three"
touch fail-two fail-three
run run p.lua
rm fail-two
run plan --resume last --save left.json
run resume last --as-planned left.json
exits 2 "a resume fails under its plan"
run resume last --as-planned left.json --on-failure rollback
exits 2 "the plan still holds for that run"
logged "one two undo-three undo-two undo-one"

procedure_2 "$three"
touch fail-three fail-undo-one
run run p.lua
run plan --resume last --save left.json
run resume last --rollback
run resume last --as-planned left.json
exits 5 "a run that is rolling back"
mentions "is rolling back, so a resume would continue the rollback"
run plan --resume last --json
exits 10 "its plan is that of the rollback"
same "the steps" "undo: one" "$(jq -r '.changes[].step' "$TMPDIR/stdout")"
rm fail-*
run resume last
run plan --resume last
mentions "procedure.nothing_to_do"

# A finished write in an unfinished step -----------------------------------------------------------------------------------

write='machine.write_file("app.conf", machine.read_file("app.conf") .. ("line\n"):rep(20), { mode = "0600" })'
step="ctx:step('configure', function() $write sh 'migrate' sh 'start' end)"
echo old >app.conf
procedure_2 "$step"
fails_at start
resumes_as_planned "the write is replayed" 0 --in-doubt retry
logged "migrate start"

procedure_2 "ctx:during('drain', { enter = function() sh 'out' end, leave = function() sh 'in' end }, function() $step end)"
fails_at start
run cleanup last
answers continue
run plan --resume last --json --in-doubt retry
# The block is entered again before the replay.
same "changes with the diff of that write" "local.run local.run local.run 0" \
  "$(jq -r '[.changes[].function, ([.changes[].diff // empty] | length)] | join(" ")' "$TMPDIR/stdout")"

procedure_2 'ctx:step("one", function() sh "one" end)
ctx:step("two", function() ctx:describe { diff = "-a\n+b\n" } end)'
run plan --json p.lua
same "the diff of a step without a change" "[null]" "$(jq -c '[.changes[].diff]' "$TMPDIR/stdout")"

# A plan that has run ------------------------------------------------------------------------------------------------------

procedure_2 'ctx:step("once", function() sh("once") end)'
echo 'require("local").run({ "true" })' >plain.lua
for script in p.lua plain.lua; do
  run plan --save plan.json "$script"
  run run --as-planned plan.json
  exits 0 "the first run of the plan of $script"
  says_nothing
  run run --as-planned plan.json
  exits 0 "the second one"
  mentions "has already done the plan plan.json; nothing was sent"
  run run --as-planned plan.json "$script"
  exits 5 "the second one with its whole command line"
  hide_ids
  mentions 'the plan plan.json has already run: the run RUN (done) has sent an unrepeatable change. Nothing was sent. To make the changes again, save a new plan'
  run plan --save plan.json "$script"
  run run --as-planned plan.json
  exits 0 "a new plan with the same changes"
done
echo 'require("local").run({ "true" }, { repeatable = true })' >plain.lua
run plan --save plan.json plain.lua
run run --as-planned plan.json
run run --as-planned plan.json
exits 0 "a plan with only repeatable changes runs again"
says_nothing

# Leaving the plan ---------------------------------------------------------------------------------------------------------

procedure_2 'ctx:step("first", function() machine.run { "true" } end)
for _, name in ipairs { "sign", "publish" } do
  ctx:step(name, function()
    machine.run({ "tee", "-a", "signed" }, { stdin = machine.read({ "od", "-An", "-N8", "-tx1", "/dev/urandom" }).stdout })
    machine.run { "test", "!", "-e", "fail." .. name }
  end)
end'
run plan --save plan.json p.lua
run run --as-planned plan.json
exits 5 "an input that is never the planned one"
hide_ids
mentions "opshost resume RUN --without-plan"
run run --as-planned plan.json p.lua
exits 5 "the plan of a stopped run"
mentions "prints the commands that continue that run"
run resume last --without-plan --as-planned plan.json
exits 1 "both options"
touch fail.sign
run plan --resume last --without-plan
exits 10 "the plan of that resume"
run resume last --without-plan
exits 2 "it has left the plan"
rm fail.sign
run resume last --in-doubt retry
exits 0 "later resumes need no plan either"
same "each input was sent once" 2 "$(wc -l <signed)"
run show last
holds "show names the operator" grep -q "left with --without-plan by .*$(id -un)" "$TMPDIR/stdout"
run report last
holds "the report says so too" grep -rq "Plan: left with --without-plan by" "$TMPDIR/stdout" ./*.html

procedure_2 '' 'params = { release = require("ops.procedure").param.string {} },'
for value in v2.1修复 web1,网站2; do
  run plan --save plan.json p.lua --release "$value"
  run run --as-planned plan.json
  exits 0 "$value is no secret"
done

finish
