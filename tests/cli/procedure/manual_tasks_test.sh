#!/usr/bin/env bash
# Manual tasks stay done, fences are checked again, and a rollback asks for undos. Every printed command can be pasted.
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# paste [N]: runs the first or Nth command that the last question has printed.
paste() {
  local command
  command=$(grep '^  opshost resume ' "$TMPDIR/stderr" | sed -n "${1:-1}p")
  eval "run ${command#  opshost }"
}
asks() {
  exits 3 "$2"
  holds "$2: the question is $1" grep -qF "the question \"$1\" needs an answer" "$TMPDIR/stderr"
}

procedure 'ctx:manual("press", { text = "Press Failover." })
local mode = ctx:choose("mode", { text = "Which?", choices = { "drain", "don'\''t wait" } })
ctx:confirm("sure", { text = "Sure?" })
local ticket = ctx:input("a=b", { text = "Ticket?" })
ctx:manual("change the password", { text = "Change it." })
ctx:step("end", { run = function() machine.write_file("end", mode .. " " .. ticket) end })'
run run p.lua
asks press "a task without a terminal"
paste
asks mode "a confirmed task is not ordered again"
cp "$TMPDIR/stderr" question
hide_ids
says <<'SAYS'
opshost: /PWD/p.lua:5: the question "mode" needs an answer: Which?
Done by hand: "press"
The run RUN is waiting for an answer [answer.needed].
There is no terminal. Valid answers: "drain", "don't wait". Answer with:
  opshost resume RUN --answer mode=drain
  opshost resume RUN --answer 'mode=don'\''t wait'
`opshost run` takes --answer, too, or a JSON file with --answers
SAYS
run resume last --answer mode=fast
refusal "an invalid answer" '<*>"fast"<*>"mode" is not valid<*>"drain", "don'\''t wait" [procedure.refused]'
run resume last --answer mode
exits 1 "--answer without an answer"
cp question "$TMPDIR/stderr"
paste 2
asks sure "a choice with a quote"
paste
asks a=b "the command repeats a choice that a resume asks for again"
paste
asks "change the password" "a path with an equals sign"
paste
exits 0 "an answer after the word password is not masked"
holds "the answers arrive" grep -qx "don't wait ANSWER" end
run show last
same "the tasks in their order, with the person and the time" $'press\nchange the password' \
  "$(sed -En 's/^  (.*): "done" \(manual, by --answers\), '"$(id -un)"' on .* at [0-9:]{8}$/\1/p' "$TMPDIR/stdout")"

# resume_after TASK: confirms it, fails before anything is done, and resumes.
resume_after() {
  rm -rf state ready
  procedure "ctx:manual('task', { $1 })"'
ctx:require("ready", function() return machine.exists("ready") ~= nil end)'
  run run p.lua --answer "task=${2:-done}"
  touch ready
  run resume last
}
resume_after 'text = "Make sure that the old primary is off."'
asks task "a fence by its text"
resume_after 'text = "Pause the agent.", recheck = true'
asks task "a fence by its option"
resume_after 'text = "Press it.", answer = "pressed", recheck = false' pressed
exits 0 "an action with its own answer"
resume_after 'text = "Power off db1.", answer = "fenced"' fenced
asks task "the fence of a released library"
holds "it is not ordered" grep -q "was already confirmed by $(id -un) on .* Do not repeat it" "$TMPDIR/stderr"
paste
exits 0 "it still holds"

rm -rf state
procedure 'local function step(name)
  ctx:step(name, { run = function() machine.write_file(name, "") end, undo = function() machine.run { "rm", name } end })
end
step("first")
ctx:manual("pause", { text = "Pause it.", undo = "Resume it.", timeout = "1ms",
  done = function() return machine.exists("paused") ~= nil end })
step("second")
ctx:manual("announce", { text = "Announce it." })
ctx:manual("rule", { text = "Add the rule.", undo = "Remove the rule." })
ctx:manual("reload", { text = "Reload.", undo = "Reload again." })'
run plan --page p.lua
holds "the page counts tasks" grep -q '^2 changes and 4 manual tasks. A rollback undoes 5 of them' "$TMPDIR/stdout"
run run p.lua
touch paused
run resume last --answer announce=done --answer rule=done
asks reload "a task that was done without an answer is seen by its function"
run plan --rollback --page last
same "the plan of the rollback" $'undo: rule\nundo: second\nundo: pause\nundo: first' "$(grep -o 'undo: [a-z]*' "$TMPDIR/stdout")"
run resume last --rollback
asks "undo: rule" "the latest task is undone first"
holds "an unconfirmed task is named" grep -q '"reload" was ordered but not confirmed.*Reload again' "$TMPDIR/stderr"
holds "no step is undone before it" test -e second
paste
asks "undo: pause" "then the earlier one"
holds "the step between them is undone" test ! -e second -a -e first
paste
exits 2 "the undo is confirmed, but its function shows no effect"
rm paused
run resume last
exits 7 "the undo is not ordered again"
hide_ids
says <<'SAYS'
HH:MM:SS warning: the task "reload" was ordered but not confirmed. If somebody has begun it, undo it first: Reload again.
opshost: the task "reload" was ordered but not confirmed. If somebody has begun it, undo it first: Reload again.
opshost: the run RUN is rolled back, except for manual steps: "announce". Undo them by hand
SAYS
holds "the first step is undone last" test ! -e first

procedure 'ctx:manual("rule", { text = "Add the rule.", undo = "Remove the rule." })
ctx:manual("close", { text = "Close the ticket." })'
run plan p.lua
exits 10 "a plan with nothing but tasks"
holds "it counts them" grep -q '^2 manual tasks; ' "$TMPDIR/stdout"
run run p.lua --answer rule=done
holds "a rollback is offered" grep -q -- '--rollback' "$TMPDIR/stderr"
run resume last --rollback --skip-step rule
exits 7 "a skipped undo stays pending"
on_terminal resume last --rollback <<<$'yes\ndone'
exits 0 "the undo at a terminal"
holds "a wrong answer gets the valid one" grep -q 'not a valid answer. Valid answer: "done"' "$TMPDIR/stdout"

procedure 'ctx:step("x", { run = function() ctx:manual("rule", { text = "Add it.", undo = "Remove it." }) end })'
run run p.lua
holds "an undo that no rollback would find is refused" grep -q 'procedure.step_in_step' "$TMPDIR/stderr"
finish
