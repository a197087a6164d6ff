#!/usr/bin/env bash
# After the last change that has taken effect, a resume reads and checks again.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

check='local function holds() return not machine.exists("behind") end'

echo "== checks"
for gate in 'ctx:require("c", holds)' 'ctx:wait("c", holds, { timeout = 0 })'; do
  procedure_2 "$check
    $gate"'; ctx:step("s", function() sh "a" end)' 'on_failure = "rollback",'
  rm -f behind && touch kill-a
  run run p.lua 2>/dev/null
  : >log && touch behind
  asks '"c" no longer holds' --in-doubt retry
  asks '"c" no longer holds' --in-doubt retry --yes
  logged ""
  answers continue
  exits 0 "only continue answers a failed check, and it starts no rollback"
  logged a

  procedure_2 "$check
    $gate"'; ctx:rolling({ "x", "y" }, { max_fail = 1 }, function(name) ctx:step("s", function() sh(name) end) end)'
  rm behind && fails_at x && touch behind
  run resume last --in-doubt retry
  exits 0 "a change on a later host has used the check"

  procedure_2 "$check"'
    ctx:rolling({ "x", "y" }, { serial = 2 }, function(name) '"$gate"'; ctx:step("s", function() sh(name) end) end)'
  rm behind && fails_at x && touch behind
  asks '"x/c" no longer holds' --in-doubt retry

  procedure_2 "$check"'
    ctx:step("s", function() for _, name in ipairs { "a", "b" } do '"$gate"'; sh(name) end end)'
  rm behind
  run plan p.lua
  exits 10 "a check inside a step is planned"
  fails_at b && touch behind
  run resume last --in-doubt retry
  logged a
  rm behind
  run resume last --in-doubt retry
  exits 0 "inside a step, only the check before the unfinished change is made again"
  logged "a b"
done

echo "== a block that is entered again"
block() {
  procedure_2 "$check"'
  ctx:during("stopped", { enter = function() sh "stop" end, leave = function() sh "start" end, on_failure = "leave",
    '"${2:-}"' }, function()
    ctx:require("c", holds)
    ctx:step("copy", { repeatable = true, run = function() sh "copy" end })
    '"$1"'
    ctx:step("switch", function() sh "switch" end)
  end)'
}
block 'ctx:confirm("go", { text = "Switch?" })'
run run p.lua
run plan --resume last --yes
holds "the plan has the repeated step" grep -qx "stopped/copy:" "$TMPDIR/stdout"
touch behind
asks 'It had passed before "stopped" was left' --yes
rm behind
run resume last --yes
exits 0 "a copy that no change has followed runs again"
logged "stop copy start stop start stop copy switch start"
for answer in "repeat copy switch" "keep switch"; do
  block ""
  fails_at switch
  asks "may overwrite newer data" --in-doubt retry
  : >log
  answers "${answer%% *}"
  exits 0 "after a later change: ${answer%% *}"
  logged "stop ${answer#* } start"
done
block "" "recheck = false"
fails_at switch && touch behind
run resume last --in-doubt retry
exits 0 "a silence repeats nothing"
logged "stop copy start stop switch start"

echo "== finished ready steps"
for loop in each rolling; do
  procedure_2 'ctx:'$loop'({ "x", "y" }, '"$([[ $loop == each ]] && echo '{ on_error = "collect" }' || echo {})"', function(name)
    ctx:handler("restart", { run = function() sh("restart-" .. name) end }, function()
      require("ops.ensure").on(ctx, machine):file("release-" .. name, "2")
    end)
  end)
  if machine.exists("fail-restart-y") then ctx:fail("y has failed") end'
  printf 1 | tee release-x >release-y
  fails_at restart-y
  printf 3 >release-x
  asks "These finished steps no longer hold"
  logged restart-x
  printf 2 >release-x
  run resume last
  exits 0 "a restart does not explain the deployment of a colleague"
done

# The host x is finished and y has failed, when x loses its files and its backups.
rebuilt() {
  procedure_2 "$check"'
  ctx:rolling({ "x", "y" }, { serial = 1 }, function(name)
    local on = require("ops.ensure").on(ctx, machine, { backups = "'"$PWD"'/backups-" .. name })
    ctx:require("c", holds)
    ctx:during("out", { enter = function() sh("out-" .. name) end, leave = function() sh("in-" .. name) end,
      repeatable = true, on_failure = "leave" }, function()
      ctx:handler("restart", { repeatable = true, run = function() sh("restart-" .. name) end }, function()
        on:directory(name)
        on:file(name .. "/conf", "a 1\n")
        on:line(name .. "/conf", "b 2")
      end)
    end)
  end)'
  rm -rf x y backups-* behind && mkdir x y && echo old | tee x/conf >y/conf
  fails_at restart-y
  : >log
}
rebuilt
rm -r x backups-x
asks 'It enters these blocks again: "x/out"'
answer=$(grep -o 'finished steps@[0-9a-f]*=repeat' "$TMPDIR/stderr")
run plan --resume --page --answer "$answer" last
holds "the plan has the repeated steps" grep -q 'x/conf' "$TMPDIR/stdout"
touch behind
run resume last --answer "$answer"
exits 3 "the check before the repeated steps is made again"
mentions '"x/c" no longer holds'
rm behind && touch kill-out-x
run resume last 2>/dev/null
: >log
run resume last
exits 0 "the steps of a rebuilt host are applied again, also after a kill"
logged "out-x restart-x in-x out-y restart-y in-y"
: >log
same "the file" "a 1 b 2" "$(xargs <x/conf)"
run resume last --rollback
exits 7 "a rollback without the first backup"
mentions "x/conf: its backup from before the run is gone"
logged "out-x restart-x in-x out-y restart-y in-y"
same "the other host" old "$(cat y/conf)"

rebuilt
printf 'a 5\nb 2\n' >x/conf
asks 'It also repeats the later steps on the same subjects: "x/out/line x/conf b 2"'
printf 'a 6\nb 2\n' >x/conf
answers repeat
exits 3 "an edit after the question is not overwritten"
same "that edit" "a 6 b 2" "$(xargs <x/conf)"
on_terminal resume last <<<repeat
exits 0 "repeat at a terminal"
same "the file" "a 1 b 2" "$(xargs <x/conf)"
run resume last --rollback
exits 0 "a rollback after a repetition"
same "the files" "old old" "$(cat [xy]/conf | xargs)"

procedure_2 'require("ops.ensure").on(ctx, machine):copy("source", "copy") ctx:step("s", function() sh "a" end)'
echo 1 >source
fails_at a
echo 2 >source && rm copy
asks 'The resume cannot apply them again' --in-doubt retry --edited --yes

procedure_2 'require("ops.ensure").on(ctx, machine):file("conf", "2")
ctx:step("edits", function() machine.run { "sed", "-i", "s/2/3/", "conf" } end)
ctx:step("s", function() sh "a" end)'
fails_at a
run resume last --in-doubt retry
exits 0 "a later command of the run explains a difference"

procedure_2 'ctx:during("out", { enter = function() sh "out" end, leave = function() sh "in" end, timeout = 0,
  verify = function() return machine.read_file("conf") == "good" end }, function()
  ctx:handler("restart", { run = function() sh "restart" end }, function()
    require("ops.ensure").on(ctx, machine):template("conf.j2", "conf")
  end)
end)'
printf bad >conf.j2
run run p.lua
printf good >conf.j2
run resume last --edited
exits 0 "a corrected template reaches a host that its block keeps out"
logged "out restart restart in"

procedure_2 'ctx:step("s", function() sh "a" end)'
mkdir group_vars && echo web1 >hosts.ini && echo "port: 1" >group_vars/all.yml && touch fail-a
run run -i hosts.ini p.lua
echo "port: 2" >group_vars/all.yml
run resume last --in-doubt retry
mentions "only a new run applies the new values: $PWD/group_vars/all.yml"

echo "== a failed step that the script no longer reaches"
prepare='if not machine.exists("made") then ctx:step("prepare", function() machine.mkdir("made"); sh "migrate" end) end'
for rest in "" 'ctx:step("release", function() sh "release" end)'; do
  procedure_2 "$prepare $rest"
  rm -rf made
  fails_at migrate
  asks 'The step "prepare" has not finished' --in-doubt retry
  logged ""
  answers skip-rest
  exits 0 "the operator has finished it"
done
procedure_2 "$prepare"
rm -r made
fails_at migrate
asks "no longer reaches it"
key=$(grep -oE '"path":"no answer.*' "$OPSHOST_STATE"/runs/*/journal* | grep -oE 'prepare \(not reached\)(@[0-9]+)?')
run resume last --answer "$key=skip-rest"
exits 0 "skip-rest by the question's own key"
procedure_2 'if not machine.exists("work") then
  ctx:step("prepare", function() machine.mkdir("work"); sh "migrate"; machine.run { "rmdir", "work" } end)
end'
fails_at migrate
answers retry
exits 3 "the retry does not reach the step"
rmdir work
answers skip-rest
exits 0 "the work by hand leads the script to the step again"
logged ""
procedure_2 'ctx:step("first", { run = function() sh "first" end, undo = function() sh "undo" end })'"$prepare"
rm -r made
fails_at migrate
asks "no longer reaches it"
answers --rollback
exits 7 "the offered rollback works"
logged "first undo"
procedure_2 "pcall(function() $prepare end) $rest"
rm -r made && touch fail-migrate
fails_at release
run resume last --in-doubt retry
exits 0 "pcall has handled it"

echo "== a finished step that the script no longer reaches, beside a change in doubt"
procedure_2 'ctx:each({ "a", "b" }, {}, function(name)
  if name == "b" then
    ctx:step("pay", function() machine.run({ "sleep", "60" }, { timeout = 0.2 }) end)
  else
    if not machine.exists("road") then ctx:step("mark", function() machine.mkdir("road") end) end
    ctx:step("late", function() sh "late" end)
  end
end)'
fails_at late
run resume last --in-doubt retry
mentions "[procedure.unvisited]"
same "commands that send the change again without saying so" 0 "$(grep -c 'ontinue.*: opshost .*pay@2=retry' "$TMPDIR/stderr")"
answers continue
exits 3 "the printed command asks about the change"
answers skip
exits 0 "its answer ends the run"

echo "== steps are not cut in two"
procedure_2 'local has_failed
ctx:each({ "x", "group" }, {}, function(name)
  if name == "x" then
    ops.wait_until(function() return machine.read_file("log") ~= "" end, { what = "the stop", every = "5ms" })
    has_failed = true
    ctx:fail("x has failed")
  end
  ctx:each({ "y" }, {}, function()
    ctx:step("upgrade", function()
      sh "stop"; ctx:wait("failure", function() return has_failed == true end, { every = "5ms" }); sh "start"
    end)
    ctx:step("next", function() sh "next" end)
  end)
end)'
run run p.lua
exits 2 "a begun function runs to its end, and no further"
logged "stop start"

for loop in "20 while not machine.exists('never') do" "2000 local n = 0; while not machine.exists('never') do n = n + 1"; do
  procedure_2 "ctx:step('s', function() sh 'a'; ${loop#* } ops.sleep(5) end end)"
  run plan p.lua
  holds "the plan of a loop ends" grep -q "after ${loop%% *} rounds" <(tr -s ' \n' ' ' <"$TMPDIR/stdout")
done
procedure_2 "ctx:step('s', function() for _ = 1, 30 do machine.exists('never'); sh 'a' end; sh 'last' end)"
run plan p.lua --details
holds "a counted loop is planned whole" grep -q last "$TMPDIR/stdout"

procedure_2 'local password = ctx:secret("password")
ctx:step("account", { done = function() return machine.exists("account") ~= nil end,
  run = function() machine.write_file("account", password) end })
require("ops.ensure").on(ctx, machine):file("login", password)'
run run p.lua
exits 0 "the first run generates a password"
run run p.lua
exits 3 "a second one asks before it writes one that the account lacks"
holds "the files agree" cmp account login
echo "== a repeated step gets its clean-up again"
procedure_2 'ctx:during("out", { on_failure = "leave", enter = function() sh "out" end, leave = function() sh "in" end }, function()
  ctx:group("g", function()
    ctx:cleanup("thaw", function() sh("thaw", { repeatable = true }) end)
    ctx:step("freeze", function() sh("freeze", { repeatable = true }) end)
  end)
  ctx:require("ready", function() return not machine.exists("fail-ready") end)
end)'
touch fail-ready
run run p.lua
rm fail-ready
run resume last
exits 0 "the resume"
logged "out freeze thaw in out freeze thaw in"

finish
