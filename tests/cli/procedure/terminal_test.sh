#!/usr/bin/env bash
# What a procedure asks a person at a terminal: questions, acts of theirs, steps in doubt, what to do after a failure.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
times_shown() { grep -cF -- "$1" "$TMPDIR/stdout"; }

# Questions -----------------------------------------------------------------------------------------------------------

procedure 'ctx:confirm("sure", { text = "Sure?" })
local way = ctx:choose("way", { text = "Which way?", choices = { "left", "right" } })
local who = ctx:input("who", { text = "For whom?" })
ctx:manual("cable", { text = "Plug it in.", answer = "plugged" })
ctx:step("go", { run = function() machine.write_file("went", way .. " for " .. who) end })'
on_terminal run p.lua <<'END'
perhaps
yes
up
right

Kim
done
plugged
END
exits 0 "answers, after some that are none"
holds "they are used" test "$(cat went)" = 'right for Kim'
shows 'Sure?'
shows '[y/N] '
shows 'left/right? '
shows 'Plug it in.'
shows 'When it is done, type: plugged'
holds "each wrong one is said to be none" test "$(times_shown 'That is not a valid answer.')" = 4
run show last
for path in sure way who cable; do
  holds "$path: the journal has who answered" grep -qE "\"k\":\"answer\",.*\"path\":\"$path\",.*\"by\":\"terminal\"" state/runs/*/journal.jsonl
done

rm -r state went
on_terminal run p.lua <<'END'
what
what
what
END
exits 5 "three that are none"
shows 'the question "sure" was not answered; nothing that depends on it was started [procedure.refused]'
on_terminal resume last <<'END'

END
exits 5 "an empty line is a no"
shows 'the answer to "sure" was no; nothing that depends on it was started [procedure.refused]'
holds "nothing was done" test ! -e went

# An act of a person that a machine can look at.
procedure 'ctx:manual("cable", { text = "Plug it in.", timeout = "50ms", every = "10ms",
  done = function() return machine.exists("cable") ~= nil, "no link" end })'
on_terminal run p.lua <<<"done"
exits 2 "said to be done, and it is not"
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
shows 'the manual step "cable" was confirmed, but 50ms later its `done` is still false; last seen: "no link"'
touch cable
on_terminal resume last
exits 0 "done by now: nobody is asked"
holds "no question" test "$(times_shown 'type: done')" = 0

# A step in doubt -----------------------------------------------------------------------------------------------------

rm -r state
in_doubt='ctx:step("send", { run = function() machine.run({ "sh", "-c", "echo x >>sent; test -e mended" }) end })'
procedure "$in_doubt"
run run p.lua
exits 2 "a change of which nobody can tell"
on_terminal resume last <<'END'
again
stop
END
exits 5 "stop"
shows 'The step "send" has a change that is not repeatable'
shows 'retry/skip/repl/stop? '
shows 'the step "send" is in doubt, and the answer was to stop; check what it changed, then resume'
holds "nothing was sent again" test "$(wc -l <sent)" = 1
touch mended
on_terminal resume last <<<retry
exits 0 "retry"
holds "it was sent again" test "$(wc -l <sent)" = 2

# After a failure -----------------------------------------------------------------------------------------------------

rm -r state
failing='ctx:step("make", { run = function() machine.mkdir("made") end,
  undo = function() machine.delete("made", { recursive = true }) end })
ctx:step("break", { run = function() if not machine.exists("mended2") then ctx:fail("broken", 1) end end })'
procedure "$failing" 'on_failure = "ask",'
on_terminal run p.lua <<<stop
exits 2 "a failure, and it stops here"
shows 'The run failed: '
shows 'Stop here (it can be resumed), roll back, or retry?'
shows 'stop/rollback/retry? '
holds "what was done stays" test -d made
touch mended2
on_terminal resume last
exits 0 "resumed"

rm -r state made mended2
on_terminal run --yes p.lua <<<rollback
exits 2 "taken back instead"
holds "what was done is undone" test ! -e made
run runs
holds "and the run is over" grep -q ' rolled_back ' "$TMPDIR/stdout"
run run p.lua
exits 2 "nobody to ask: it stops"
holds "what was done stays" test -d made

rm -r state made
procedure "$failing" 'on_failure = "rollback",'
run run p.lua
exits 2 "a procedure that takes back what it did"
holds "without being asked" test ! -e made
run resume last
exits 5 "nothing is left to resume"

# A resume without a run ----------------------------------------------------------------------------------------------

procedure_2 'ctx:step("a", { run = function() sh "a" end, undo = function() sh "undo-a" end })
ctx:step("b", function() sh "b" end)' 'params = { target = require("ops.procedure").param.host { doc = "the host" } },'
run resume
exits 1 "there is no run"
first_line "opshost: resume needs RUN, and there is no unfinished run to resume"
run run p.lua --target done1
touch fail-b
for host in web1 web2 web3; do run run p.lua --target "$host"; done
rm fail-b
: >log
run resume
exits 1 "without a terminal it lists the unfinished runs"
hide_ids
same "the list" "opshost: resume needs RUN. The unfinished runs:
 run procedure hosts state stopped
 RUN /PWD/p.lua web3 failed AGE
 RUN /PWD/p.lua web2 failed AGE
 RUN /PWD/p.lua web1 failed AGE
\`opshost resume --help\` shows the usage." "$(sed -E 's/ [0-9][0-9a-z.]* ago$/ AGE/' "$TMPDIR/stderr" | tr -s ' ')"
on_terminal resume --in-doubt retry <<<$'4\n2'
exits 0 "the chosen run is resumed"
shows "The list has no such run."
logged "b"
on_terminal resume <<<$'1\nrollback'
exits 7 "an answer that starts another resume"
same "the offers" 1 "$(times_shown "Resume which run? Type its number, or Enter for none: ")"
logged "b undo-a"
on_terminal resume --rollback <<<""
exits 5 "not even the only run is a default"
holds "it is the one that is left" grep -qE '^  1  .* web1  ' "$TMPDIR/stdout"
shows "opshost: no run was chosen; nothing was changed"
on_terminal resume --rollback <<<1
exits 7 "the chosen run is rolled back"
shows "Roll back which run? "
logged "b undo-a undo-a"
on_terminal resume --rollback </dev/null
exits 1 "none is left"
shows "there is no unfinished run to roll back; \`opshost runs\` lists the finished ones"

# A bug in C++ --------------------------------------------------------------------------------------------------------

ulimit -c 0
procedure_2 'ctx:step("a", { repeatable = true, run = function() sh "a" end })'
OPSHOST_KILL_AT=4 OPSHOST_KILL_BY_ASSERTION=yes run run p.lua 2>/dev/null
exits 134 "a failed assertion"
# Only release builds have libstdc++'s assertions.
if [[ $OPSHOST == */@(release|static*)/opshost ]]; then mentions "Assertion '!empty()' failed"; fi
hide_ids
same "the message" "opshost: crashed: an internal check failed (SIGABRT). This is a bug in opshost.
Please report it with the lines above, the command line, and the output of \`opshost version\`.
The journal of the run is kept, and a procedure can be resumed.
  what was done: opshost show RUN
  to continue: opshost resume RUN" "$(sed -n '/^opshost: /,/to continue/p' "$TMPDIR/stderr")"
run resume last
exits 0 "the crashed run is resumed"

# The prompt has switched the terminal's echo off.
crash_at_prompt() {
  wait_until grep -qs '> ' shown && kill -s ABRT "$(<pid)"
  wait_until test -s mode-after
}
printf '%s\n' 'stty -g >mode-before' "sh -c 'echo \$\$ >pid; exec \"\$OPSHOST\" repl'" 'stty -g >mode-after' >crash.sh
crash_at_prompt | TERM=xterm timeout "$LIMIT" script -qec 'sh crash.sh' /dev/null >shown
holds "a crash at a terminal" grep -q "This is a bug in opshost" shown
same "the terminal's mode" "$(<mode-before)" "$(<mode-after)"

finish
