#!/usr/bin/env bash
# `run --journal-copy`: another machine has the journal before each change, and only one of the two journals goes on.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/bindings/ssh/lab/cli/tracked_world.sh"
source "$OPSHOST_SOURCE/tests/bindings/ssh/lab/cli/standby.sh"

# In a folder that the login of the standby can read, too. Between its changes it waits for a line in the pipe `gate`.
mkdir "$standby/site"
cat >"$standby/site/steps.lua" <<LUA
local machine, procedure = require "local", require "ops.procedure"
local function add(name) machine.run { "sh", "-c", "echo \$0 >>$world/log", name } end
return procedure.define {
  summary = "x", uses = { ["local"] = "destroy" },
  run = function(ctx)
    assert(#ctx:fact("long", function() return ("x"):rep(40000) end) == 40000)
    ctx:step("one", { run = function() add "one" end })
    ctx:step("two", { run = function()
      if machine.exists("$world/gate") then machine.read({ "cat", "$world/gate" }, { timeout = "10m" }) end
      add "two"
    end })
  end,
}
LUA
cd "$standby/site"

# begin: a run that has made its first change, and waits. It has opened the pipe when this shell has.
begin() {
  fresh_machines
  install -m 666 /dev/null "$world/log"
  mkfifo "$world/gate"
  "$OPSHOST" run --journal-copy "$copy" steps.lua >"$TMPDIR/first" 2>&1 &
  first=$!
  exec 7>"$world/gate"
  rm "$world/gate"
  id=$(run_id)
}
go_on() {
  exec 7>&-
  status=0
  { wait "$first" || status=$?; } 2>/dev/null
  cp "$TMPDIR/first" "$TMPDIR/stderr"
}
# The standby stays out of order, so that no new connection comes between.
cut_connection() {
  touch "$standby/down"
  kill -KILL "$(pgrep -P "$first" -x ssh)"
  wait_until copy_is_free
}
lose_standby() {
  begin
  cut_connection
  go_on
}
made() { same changes "$1" "$(paste -s -d ' ' "$world/log")"; }
# The key of the digests stays on the machine of the run.
same_journals() { holds "$1" diff -r -x 'copy*' -x digest-key "$OPSHOST_STATE/runs/$id" "$standby/state/runs/$id"; }
tells() {
  sed -Ei "s/[0-9-]{10}T[0-9:.]{12}Z/TIME/; s|$copy|COPY|g; s/[0-9]{8}-[0-9]{6}-[0-9]{3}/RUN/g" "$TMPDIR/stderr"
  sed -i "s|$world|WORLD|g; s/opshost on $(hostname)\./opshost on FIRST./" "$TMPDIR/stderr"
  says
}

begin
there resume --take-over "$id"
exits 5 "a copy that hears from its run is not resumed"
tells <<'END'
opshost: this is a copy of the journal of the run RUN, and it is in use; if the run's machine is lost, the copy is unlocked after a minute [procedure.run_busy]
What to do: wait until it has ended.
END
there show "$id"
holds "it is shown as a copy" grep -qxF "journal    a copy of the journal on $(hostname)" "$TMPDIR/stdout"
cut_connection
rm "$standby/down"
go_on
exits 0 "a broken connection is made anew"
says_nothing
made "one two"
same_journals "the copy is the same to the last record"
run show "$id"
holds "the run names its copy" grep -qxF "journal    copied to $copy" "$TMPDIR/stdout"

begin
kill -KILL "$first"
go_on
exits 137 "the first machine is lost"
wait_until copy_is_free
cp -a "$standby/state" "$TMPDIR/before"
there resume --yes "$id"
exits 3 "a person has to know that"
tells <<'END'
opshost: This is a copy of the journal of the run RUN, last written at TIME by opshost on FIRST.
The procedure uses `local`, which is this machine from now on.
Changes could be made twice, unless that opshost has ended and the run has not continued there without this copy.
There is no terminal to confirm this; if you are sure, add --take-over [answer.needed]
To answer yes: opshost resume --yes RUN --take-over
END
holds "the question leaves the copy as it is" diff -r "$TMPDIR/before" "$standby/state"
holds "the standby's own login resumes the run" ssh -n standby "$standby/opshost" resume --take-over "$id"
made "one two"
for option in --yes --take-over --journal-copy=none; do
  run resume "$option" "$id"
  exits 5 "the first machine is back, and does not resume it with $option"
  tells <<'END'
opshost: the run RUN has a journal of its own on COPY: it was begun, resumed or abandoned there [journal.copy_taken]
What to do: `opshost show RUN` has its latest journal. A run that was resumed on the copy's machine itself continues only there; abandon it here.
END
done
run resume --journal-copy "standby:$standby/./opshost" "$id"
exits 1 "a machine with another journal of the run keeps no copy"
tells <<END
opshost: standby:$standby/./opshost has another journal of the run RUN, so it cannot keep a copy; name another machine, or resume without --journal-copy
\`opshost resume --help\` shows the usage.
END
rm -r "$standby/state/runs/$id"
run resume "$id"
exits 2 "nor when the run is deleted there"
tells <<'END'
opshost: the copy of the journal on COPY no longer exists; unless the run was continued there and was pruned since, --take-over makes a new one [journal.copy_lost]
What to do: resume the run when that machine answers, or without the copy: --journal-copy none.
END
made "one two"

begin
cut_connection
there resume --take-over "$id"
exits 0 "taken over although the first opshost lives"
rm "$standby/down"
go_on
exits 5 "that one sends nothing more"
tells <<'END'
opshost: steps.lua:2: local.run: the run RUN has a journal of its own on COPY: it was begun, resumed or abandoned there [journal.copy_taken]
Step: two  (steps.lua:8)
  not applied: `sh -c 'echo $0 >>WORLD/log' two`
What to do: `opshost show RUN` has its latest journal. A run that was resumed on the copy's machine itself continues only there; abandon it here.
The run RUN continues from its journal on COPY.
END
made "one two"

lose_standby
exits 2 "without the standby no change is sent"
tells <<'END'
opshost: steps.lua:2: local.run: the copy of the journal on COPY cannot be reached; stderr: out of order [journal.copy_lost]
Step: two  (steps.lua:8)
  not applied: `sh -c 'echo $0 >>WORLD/log' two`
What to do: resume the run when that machine answers, or without the copy: --journal-copy none.
The run RUN is not finished. To continue: opshost resume RUN
END
run resume "$id"
exits 2 "nor by a resume"
made "one"
rm "$standby/down"
run resume "$id"
exits 0 "when it answers, the run goes on without a doubt"
made "one two"
same_journals "and the copy gets what it lacks"

lose_standby
run resume --yes --journal-copy none "$id"
exits 3 "a copy that cannot be asked is given up only by a person"
tells <<'END'
opshost: the copy of the journal on COPY cannot be reached; stderr: out of order
Changes could be made twice. Make sure that nobody has resumed the run RUN there, and nobody will.
Later changes could be overwritten. Make sure that no later run of the team has changed the same things.
There is no terminal to confirm this; if you are sure, add --take-over [answer.needed]
To answer yes: opshost resume --yes --journal-copy none RUN --take-over
END
run resume --take-over --journal-copy none "$id"
exits 0 "who says so"
tells <<'END'
HH:MM:SS warning: the later runs of the team are unknown: the copy of the journal on COPY cannot be reached; stderr: out of order
HH:MM:SS warning: a copy of the journal on COPY is out of date from now on; abandon the run RUN there
END
made "one two"

lose_standby
rm "$standby/down"
run resume --journal-copy standby:/no/such/opshost "$id"
exits 2 "a new copy that cannot be reached"
holds "does not cost the old one" test -e "$standby/state/runs/$id/journal.jsonl"
run resume --journal-copy none "$id"
exits 0 "a copy that answers is given up without a question"
holds "and deleted" test ! -e "$standby/state/runs/$id"

lose_standby
rm -r "$standby"/{down,state}
run resume --take-over "$id"
exits 0 "a standby that has lost its disk gets a new copy, if a person says so"
same_journals "a whole one"

lose_standby
rm "$standby/down"
run abandon "$id" --reason "by hand"
exits 0 "abandoned"
says_nothing
same_journals "the copy knows that"

fresh_machines
{ OPSHOST_KILL_AT=12 run run steps.lua; } 2>/dev/null
exits 137 "a run without a copy"
id=$(run_id)
run resume --answers missing.json --journal-copy "$copy" "$id"
exits 1 "a resume that fails before its journal names the new copy"
holds "leaves no journal there" test ! -e "$standby/state/runs/$id/journal.jsonl"
run resume --in-doubt skip --journal-copy "$copy" "$id"
exits 0 "gets one when it is resumed"
same_journals "with all its records and values"

fresh_machines
touch "$standby/down"
run run steps.lua --journal-copy "$copy"
exits 2 "no run begins without its copy"
tells <<'END'
opshost: the run was not begun: the copy of the journal on COPY cannot be reached; stderr: out of order [journal.no_copy]
What to do: check that `ssh MACHINE opshost version` works without a prompt, or run without a copy: --journal-copy none.
END
holds "it leaves no run" test ! -e "$OPSHOST_STATE/runs"
echo "require('local').run { 'touch', '$world/log' }" >plain.lua
run run --journal-copy "$copy" plain.lua
exits 1 "a plain script has no copy, so it changes nothing"
tells <<'END'
opshost: plain.lua:1: local.run: --journal-copy is for the steps of a procedure, and this change of plain.lua is not in a step; nothing was sent [usage.option]
END
holds "neither has made a change" test ! -e "$world/log"
run run --journal-copy=-oProxyCommand=x steps.lua
exits 1 "no option for ssh"
tells <<'END'
opshost: --journal-copy takes MACHINE (an ssh destination), MACHINE:/path/of/opshost or none, got "-oProxyCommand=x"
`opshost run --help` shows the usage.
END

finish
