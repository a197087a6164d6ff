#!/usr/bin/env bash
# A resume, a rollback and a clean-up keep the promises of a run: the point of no return, questions before changes, the
# checks before a restart, no restart without a reason, and exit code 0 only if the service is back.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }

# service BODY [FIELDS]: the script has stopped(options, body), a block that holds while the file `down` exists.
service() {
  rm -f down
  echo old >conf
  echo replica >role
  procedure_2 'local on = require("ops.ensure").on(ctx, machine)
local function step(name) ctx:step(name, { run = function() sh(name) end, undo = function() sh("un" .. name) end }) end
local function is_replica() return machine.read_file "role" == "replica\n" end
local function stopped(options, body)
  options.active = function() return machine.exists "down" ~= nil end
  options.enter = function() sh "stop" machine.write_file("down", "") end
  options.leave = function() sh "start" machine.delete "down" end
  ctx:during("stopped", options, body)
end
local function restarted(body) ctx:handler("restart", { run = function() sh "save" sh "restart" end }, body) end
assert(on and step and is_replica and stopped and restarted)
'"$1" "${2:-}"
  sed -i 's/ctx:handler("restart", { run/ctx:handler("restart", { repeatable = true, run/' p.lua
}

echo "== the point of no return"
service 'stopped({}, function() step "move" ctx:point_of_no_return("writes", "clients write") end)'
run plan --page p.lua
shows 'After the point of no return, a rollback is refused.'
run run p.lua
run resume last --rollback --yes
exits 5 "the leave of a body that has ended passes the point"
logged "stop move start"
run show last
holds "show offers no rollback" test "$(grep -c -- --rollback "$TMPDIR/stdout")" = 0
service 'stopped({}, function() step "move" end)'
run run p.lua
sed -i 's/step "move" end/step "move" ctx:point_of_no_return("writes", "clients write") end/' p.lua
run resume last --rollback --yes --edited
exits 5 "the replay finds a point that the journal lacks"
mentions 'it has passed the point of no return "stopped/writes"'

service 'step "move" ctx:point_of_no_return("writes", "clients write") stopped({}, function() step "next" end)'
touch fail-stop
run run p.lua
run resume last --rollback
exits 5 "so does an enter that may have taken effect"

service 'ctx:cleanup("open", function() sh("open", { repeatable = true }) end)
step "move" ctx:point_of_no_return("writes", "clients write")'
run run p.lua
run resume last --rollback --yes
exits 5 "and a clean-up at the normal end of its group"

service 'stopped({ on_failure = "leave", recheck = false }, function()
  step "move" ctx:point_of_no_return("writes", "clients write")
end)'
run plan --page p.lua
shows 'No listed change passes the point of no return'
run run p.lua
run resume last --rollback --yes
exits 0 "the end of a silence does not"

failing='stopped({ verify = function() return true end }, function()
  step "move" ctx:point_of_no_return("writes", "clients write") ctx:require("ready", function() return false end)
end)'
service "$failing"
run run p.lua
run resume last --rollback
exits 0 "nor the leave of a rollback"
service "$failing"
run run p.lua
run cleanup last
run resume last --rollback
exits 3 "after a clean-up has left the block, a rollback asks"
logged "stop move start"
answers continue
exits 0 "and takes the answer"
logged "stop move start stop unmove start"

service "$failing"
run run p.lua
rm down
run plan --page --rollback last
shows 'and somebody has ended "stopped"'
run resume last --rollback
exits 3 "it asks, too, if a person has ended the block"
logged "stop move"

service 'stopped({}, function() step "move" ctx:require("ready", function() return false end) end)'
run run p.lua
rm down
run plan --page --rollback last
shows 'Somebody has ended "stopped"'
run resume last --rollback
exits 3 "before any point, the question about a failed block says that a person has ended it"
mentions 'Somebody has ended "stopped". The undos may discard what has happened since'
logged "stop move"

service 'ctx:cleanup("open", function() sh("open", { repeatable = true }) end)
step "move" ctx:point_of_no_return("writes", "clients write") ctx:require("ready", function() return false end)'
run run p.lua
on_terminal resume last --rollback <<<stop
shows 'It then failed, and the clean-up "open" has run'
logged "move open"
run resume last --rollback
exits 3 "after a clean-up behind the point, an unattended rollback asks, too"
mentions 'A rollback would discard what has happened since'
answers continue
logged "move open unmove"

echo "== an irreversible step"
switch='step "demote"
ctx:step("promote", { irreversible = "b takes writes", run = function() sh "promote" end })
step "route" ctx:step("warm", function() sh "warm" end) machine.read { "false" }'
service "$switch" 'on_failure = "rollback",'
run run p.lua --yes
exits 3 "an automatic rollback asks before its first undo"
mentions 'The rollback would undo earlier steps, such as "demote", but cannot undo:'
mentions '"promote": b takes writes'
run plan --page --rollback last
shows 'the rollback asks first'
asks 'b takes writes' --rollback --yes
logged "demote promote route warm"
answers continue
logged "demote promote route warm unroute undemote"

service "$switch"
fails_at promote
asks 'b takes writes' --rollback

service "${switch/step \"demote\"/}" 'on_failure = "rollback",'
run run p.lua
logged "promote route warm unroute"

marked=${switch/irreversible =/needs_no_undo = true, irreversible =}
service "${marked/function() sh \"warm\" end/{ needs_no_undo = true, run = function() sh \"warm\" end \}}"
run run p.lua
run plan --page --rollback last
same "the plan lists only the irreversible step" "promote" "$(grep -oE 'promote|warm' "$TMPDIR/stdout" | sort -u)"
run resume last --rollback --json
exits 0 "needs_no_undo lets the rollback pass"
same "so does the report" '["promote"]' "$(jq -c .not_undone "$TMPDIR/stdout")"

service "${switch/irreversible =/undo = function() sh \"unpromote\" end, irreversible =}"
run run p.lua
run resume last --rollback
exits 7 "an irreversible step with an undo is undone without a question"
mentions 'Undone, but irreversible:'
mentions '  promote: b takes writes'
run show last
shows 'promote: b takes writes'

echo "== questions come first"
service 'stopped({}, function()
  for _, name in ipairs { "copy1", "copy2" } do ctx:step(name, { repeatable = true, run = function() sh(name) end }) end
  step "migrate"
end)'
fails_at migrate
rm down
asks 'may be outdated'
answers repeat
exits 0 "one command answers the questions of both copies"

service 'stopped({}, function()
  ctx:step("copy", { repeatable = true, run = function() sh "copy" end })
  step "migrate"
end)'
fails_at migrate
rm down
asks 'may be outdated'
mentions '"stopped" is no longer in effect: somebody else has ended it'
logged "stop copy"
answers repeat
exits 0 "one command answers both questions"
logged "stop copy stop copy migrate start"

service 'stopped({}, function() step "migrate" end)'
fails_at migrate
rm down
on_terminal resume last <<<stop
exits 5 "at a terminal, stop changes nothing"
logged "stop"
on_terminal resume last <<<retry
exits 0 "and an answer is asked for once"
logged "stop stop migrate start"

service 'stopped({}, function() step "migrate" end)'
touch kill-migrate
run run p.lua
rm down
asks 'no answer was recorded'
logged "stop migrate"

service 'ctx:each({ "a", "b" }, { on_error = "collect" }, function(name)
  ctx:step("first", { repeatable = name == "a", run = function() sh(name) end })
end)
if machine.exists "fail-a" then ctx:fail "both have failed" end'
touch fail-a fail-b
run run p.lua
rm fail-a fail-b
asks 'b/first'
logged ""

service 'stopped({}, function() ctx:require("is a replica", is_replica) step "migrate" end)'
echo primary >role
run run p.lua
holds "the first entry of a block stays after a failed check" test -e down
rm down
run resume last --verbose
exits 5 "the check needs the block"
logged "stop stop start"
mentions 'leaving "stopped" again'

service 'stopped({}, function() ctx:confirm("go", { text = "Go?" }) step "migrate" end)'
run run p.lua
rm down
asks 'Go?'
logged "stop"
on_terminal resume last <<<no
exits 5 "the script's own question comes before the block is entered again"
logged "stop"
on_terminal resume last <<<yes
exits 0 "and only once"
logged "stop stop migrate start"

service 'stopped({}, function() ctx:manual("disk", { text = "Replace the disk." }) end)'
run run p.lua
rm down
asks 'Replace the disk'
holds "a manual task keeps its block" test -e down

echo "== a check lasts until the restart"
restart='ctx:require("is a replica", is_replica)
restarted(function() on:file("conf", "new\n") end)'
service "$restart"
touch kill-save
run run p.lua
echo primary >role
asks 'The precondition "is a replica" no longer holds'
logged "save"

service "$restart"
fails_at restart
echo down >role
asks 'The handler "restart" has failed, which may be the cause'
answers continue
exits 0 "the resume repairs a failed handler"

service "$restart"
run run p.lua
echo primary >role
run plan --page --rollback last
shows 'the precondition "is a replica" does not hold'
on_terminal resume last --rollback --yes <<<stop
exits 5 "at a terminal a rollback asks"
shows 'The precondition "is a replica" does not hold, and the rollback would run the handler "restart".'
asks 'The precondition "is a replica" does not hold' --rollback --yes
same "the file" new "$(cat conf)"
touch kill-save
answers continue
asks 'The precondition "is a replica" does not hold' --rollback
echo replica >role
run resume last
exits 0 "an answer holds for one attempt"

# hosts CHECK: rolls a, b and c; `role` has the primary. The file `broken` makes the release fail on that host.
hosts() {
  rm -f broken
  service 'step "migrate"
ctx:rolling({ "a", "b", "c" }, { serial = 1 }, function(name)
  local function is_fit() return machine.read_file "role" ~= name .. "\n" end
  local function release()
    ctx:handler("restart", { run = function() sh("restart-" .. name) end }, function() step(name) end)
    if machine.exists "broken" and machine.read_file "broken" == name then
      ctx:step("break", function() machine.write_file("role", machine.read_file "next-role") end)
      ctx:fail "it is broken"
    end
  end
  '"$1"'
end)'
}
for check in 'ctx:require("fit", is_fit) release()' 'ctx:guard("fit", is_fit, release)' \
  'ctx:wait("fit", is_fit, { timeout = 0.1, every = 0.05 }) release()' \
  'ctx:during("out", { enter = function() end, leave = function() end }, function() ctx:guard("fit", is_fit, release) end)'; do
  hosts "$check"
  run run p.lua
  echo b >role
  : >log
  asks 'fit" does not hold' --rollback
  logged "unc restart-c una restart-a"
  answers continue
  exits 0 "the printed command finishes the host that was left"
  logged "unc restart-c una restart-a unb restart-b unmigrate"
done

for role in c b; do
  hosts 'ctx:require("fit", is_fit) release()'
  printf c >broken
  echo $role >next-role
  run run p.lua --on-failure rollback
  undone=$(grep -o 'un[a-z]*' log | xargs)
  if [[ $role == c ]]; then
    same "an automatic rollback repairs the host that it has broken" "unc unb una unmigrate" "$undone"
  else
    exits 3 "but it asks about any other"
    same "after the rest" "unc una" "$undone"
  fi
done
hosts 'ctx:require("fit", is_fit) release()'
printf c >broken
on_terminal run p.lua --on-failure rollback <<<continue
same "so it does at a terminal" "unc una unb unmigrate" "$(grep -o 'un[a-z]*' log | xargs)"

service 'ctx:require("baked", is_replica, { in_rollback = false }) ctx:wait("quiet", is_replica, { in_rollback = false })
restarted(function() step "edit" end)'
run run p.lua
echo broken >role
run resume last --rollback
exits 0 "checks of the new release do not stop a rollback"

service 'ctx:wait("recovered", function()
  local is_late = machine.exists "late" ~= nil
  if is_late then machine.read { "rm", "late" } end
  return not is_late
end, { every = 0.01 })
restarted(function() step "edit" end)'
run run p.lua
touch late
run resume last --rollback
exits 0 "a wait gets its timeout"

service 'ctx:rolling({ "a", "b" }, { serial = 1 }, function(name)
  ctx:wait("is a replica", function() return machine.read_file "role" ~= name .. "\n" end, { timeout = 0 })
  ctx:during("out", { enter = function() sh("out-" .. name) end, leave = function() sh("in-" .. name) end }, function()
    ctx:step("up", { run = function() sh "up" end, undo = function() machine.write_file("role", "a\n") end })
  end)
end)'
run run p.lua
: >log
on_terminal resume last --rollback --yes <<<stop
shows 'The condition "a/is a replica" does not hold, and the rollback would enter "a/out".'
logged "out-b in-b"

service 'local seen = {}
ctx:require("is a replica", function() seen[#seen + 1] = "x" return is_replica() end)
restarted(function() ctx:step("edit", { run = function() sh "edit" end, undo = function() sh("undo-" .. #seen) end }) end)
machine.read { "false" }' 'on_failure = "rollback",'
sed -i 's/sh "save"/machine.write_file("role", "primary")/' p.lua
run run p.lua
logged "edit restart undo-1 restart"

service 'ctx:require("is a replica", is_replica)
ctx:each({ "a", "b" }, {}, function(name) restarted(function() step(name) end) end)'
run run p.lua
echo primary >role
: >log
on_terminal resume last --rollback --yes <<<stop
exits 5 "a check before a loop is asked about before any host"
logged ""

echo "== the restart of a plain step"
# plain STEPS: rolls a and b behind a check. own(NAME, RUN, UNDO) is a step that sends these words for the host.
plain() {
  service 'ctx:rolling({ "a", "b" }, { serial = 1 }, function(name)
  local function own(step_name, forward, back)
    ctx:step(step_name, { run = function() sh(forward .. "-" .. name) end, undo = function() sh(back .. "-" .. name) end })
  end
  ctx:require("fit", function() return machine.read_file "role" ~= name .. "\n" and own ~= nil end)
  '"$1"'
end)'
}
for steps in 'own("new", "restart", "old")' 'own("out", "stop", "start") own("in", "start", "stop")' \
  'ctx:step("edit", { run = function() sh "edit" end, undo = function() sh("restart-" .. name) end })'; do
  plain "$steps"
  run run p.lua
  echo b >role
  : >log
  asks 'The precondition "b/fit" does not hold, and the rollback would undo "b/' --rollback
  same "the hosts that are rolled back" a "$(cut -d- -f2 log | sort -u)"
done
answers continue
logged "restart-a restart-b"

for steps in 'own("column", "add", "drop")' \
  'ctx:step("out", { run = function() sh "stop" end, undo = function() sh "restart" end })'; do
  plain "$steps"
  run run p.lua
  echo b >role
  run resume last --rollback
  exits 0 "the check before any other step stops no rollback"
done

plain 'own("new", "restart", "old")
  if name == "b" then ctx:step("break", function() machine.write_file("role", "b\n") end) ctx:fail "it is broken" end'
run run p.lua --on-failure rollback
logged "restart-a restart-b old-b old-a"

echo "== no restart without a reason"
service 'step "first"
restarted(function() on:file("conf", "new\n") end)
ctx:step("edit", { run = function() machine.run { "sh", "-c", "echo more >>conf" } end, undo = function() sh "unedit" end })'
run run p.lua
: >log
run resume last --rollback --obstacles keep
exits 7 "saving a copy of a kept file is no reason"
logged "unedit unfirst"

service 'restarted(function() on:file("conf", "new\n") end)'
fails_at restart
echo repaired >conf
run resume last --rollback --obstacles keep
logged "save save restart"

service 'restarted(function() on:file("conf", "new\n") end)'
run run p.lua
echo edited >conf
: >log
run plan --page --rollback last --obstacles keep
shows 'does not run, because nothing inside it is restored'
shows 'No changes.'
run resume last --rollback --obstacles keep
exits 7 "all is kept"
logged ""

service 'restarted(function() on:file("conf", "new\n") end)'
run run p.lua
echo old >conf
run resume last --rollback --obstacles keep
exits 0 "a file that is restored by hand gets its restart"
logged "save restart save restart"

echo "== a state that the rollback finds"
for answer in none keep end; do
  service 'stopped({}, function() step "up" end)'
  run run p.lua
  touch down
  run plan --page --rollback last
  shows 'is in effect again, although the run had left it'
  if [[ $answer == none ]]; then
    asks 'that state is in effect again' --rollback --yes
    logged "stop up start"
    answers keep
  else
    on_terminal resume last --rollback --yes <<<"$answer"
  fi
  if [[ $answer == end ]]; then
    exits 0 "the service has crashed"
    logged "stop up start unup start"
  else
    exits 7 "the state stays with the answer $answer"
    logged "stop up start unup"
    run show last
    shows '"stopped": it is in effect again'
  fi
done

service 'step "first" stopped({}, function() step "up" end)
ctx:step("crash", { needs_no_undo = true, run = function() machine.write_file("down", "") end }) machine.read { "false" }'
run run p.lua --on-failure rollback
exits 3 "an automatic rollback asks about that state at its end"
logged "first stop up start unup unfirst"
answers end
exits 0 "and the answer starts the service"
logged "first stop up start unup unfirst start"

service 'ctx:confirm("go", { text = "Go?" }) stopped({ verify_after_leave = true, verify = is_replica }, function()
  step "convert"
end)' 'replaceable = true, params = { host = require("ops.procedure").param.host { doc = "its host", default = "db1" } },'
touch fail-convert
run run p.lua --yes
run run p.lua --if-locked replace
asks 'whether it is safe to leave' --rollback
holds "the work of a replaced run is not undone, so the service stays stopped" test -e down
rm -f fail-convert

service 'ctx:group("first", function() stopped({}, function() ctx:step("x", function() sh "x" end) end) end)
stopped({ verify = function() return true end }, function() step "up" end)'
fails_at up
run resume last --rollback --yes
exits 7 "a state that another block of the run holds is no foreign one"

service 'stopped({}, function() on:file("conf", "bad\n") end)'
sed -i 's/sh "start"/machine.run { "grep", "-v", "bad", "conf" } &/' p.lua
run run p.lua
run resume last --rollback --in-doubt retry
exits 0 "a leave that fails because of the body does not prevent its undos"
same "the file" old "$(cat conf)"

echo "== a check after leave"
service 'stopped({ verify_after_leave = true, timeout = 0, verify = function()
  return machine.exists "down" == nil and is_replica()
end }, function() step "up" end)'
echo broken >role
run run p.lua
exits 2 "the check fails"
logged "stop up start"
run resume last --rollback
exits 2 "it fails in the rollback, too"
run resume last
exits 2 "and in its second attempt"
echo replica >role
run resume last
exits 0 "until the service is healthy"
logged "stop up start stop unup start"

service 'stopped({ verify_after_leave = true, timeout = 0, verify = function() return machine.exists "down" == nil end },
  function() on:file("conf", "bad\n") end)'
sed -i 's/machine.delete "down"/if machine.read_file "conf" ~= "bad\\n" then & end/' p.lua
run run p.lua --on-failure rollback
exits 2 "an automatic rollback starts a service that has just failed to start"
logged "stop start start"
holds "and the service is back" test ! -e down

echo "== a state that ends during the undos"
service 'stopped({ verify = function() return true end }, function()
  ctx:step("up", { run = function() sh "up" end, undo = function() sh "unup" machine.delete "down" end })
end)'
run run p.lua
asks 'may have reverted the undos' --rollback
run cleanup last
exits 3 "a clean-up does not settle that question"

echo "== an inner enter in doubt"
service 'stopped({ verify = is_replica }, function()
  ctx:during("drained", { enter = function() sh "drain" end, leave = function() sh "undrain" end, verify = is_replica },
    function() step "up" end)
end)'
run run p.lua
touch fail-drain
run resume last --rollback
rm -f fail-drain down
asks 'drained (enter) (2)' --rollback
holds "the rollback asks before it stops the service" test ! -e down

echo "== printed commands"
service 'restarted(function()
  if machine.read_file "conf" ~= "new\n" then on:file("conf", "new\n") end
  ctx:require("ready", is_replica)
end)'
echo primary >role
run run p.lua
echo replica >role
run resume last --answer 'file conf (not reached)=continue'
exits 5 "no answer ends a run without the handler of a step that it has missed"
holds "and none is printed" test "$(grep -c 'not reached)=continue' "$TMPDIR/stderr")" = 0

service 'ctx:confirm("go", { text = "Go?" }) ctx:input("who", { text = "Who?" }) step "up"'
run run p.lua --yes
holds "none has --yes" test "$(grep -c -- ' --yes' "$TMPDIR/stderr")" = 0
mentions '--answer go=yes --answer who=ANSWER'

finish
