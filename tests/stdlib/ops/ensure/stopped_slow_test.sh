#!/usr/bin/env bash
# Ensure:stopped with an init script. The file `unit` has the state of the service, which crashes with a bad program.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state PATH=$PWD/bin:$PATH

mkdir bin
cat >bin/service <<'END'
#!/bin/sh
case $2 in
  status) case $(cat unit) in running) exit 0 ;; failed) exit 1 ;; *) exit 3 ;; esac ;;
  stop) echo stop >>log; echo stopped >unit ;;
  start)
    echo "start-$(cat program)" >>log
    if grep -q bad program; then echo failed; else echo running; fi >unit
    ! grep -q 'very bad' program ;;
esac
END
cat >bin/systemctl <<'END'
#!/bin/sh
case "$*" in
  "show -p LoadState,ActiveState,SubState"*) sed 's/running/active/; s/stopped/inactive/; s/^/ActiveState=/' unit ;;
  start* | stop*) service "$3" "$1" ;;
esac
END
chmod +x bin/*

# upgrade RELEASE [BODY]: BODY comes first in the block.
# The timeout also interrupts a poll, so it must hold a whole one, which starts two programs, under a sanitizer too.
upgrade() {
  echo old >program
  echo running >unit
  procedure_2 'local on = require("ops.ensure").on(ctx, machine)
on:stopped("shop", { timeout = "2s", every = "500ms", verify = function() return not machine.exists "sick" end }, function()
  '"${2:-}"'
  on:file("program", "'"$1"'\n")
  ctx:step("migrate", function() sh "migrate" end)
end)'
}

upgrade new
run plan --page p.lua
exits 10 "the plan"
same "its order" "stop program migrate start" "$(sed '/^Clients may notice/,$d' "$TMPDIR/stdout" |
  grep -oE '(stop|start) the service|~ program|> migrate' | sed -E 's/ the service//; s/^. //' | xargs)"
run run p.lua
exits 0 "the run"
run resume last --rollback
exits 7 "its rollback"
logged "stop migrate start-new stop start-old"

upgrade new
echo stopped >unit
run run p.lua
exits 0 "a service that was not running"
run resume last --rollback
exits 7 "stays stopped, also in a rollback"
logged "migrate"

upgrade new
fails_at migrate
mentions 'Still in effect: "shop stopped"'
run cleanup last
exits 3 "a clean-up does not start a half-migrated service unasked"
run resume last --rollback
exits 7 "a rollback needs no answer"
logged "stop start-old"

upgrade new 'ctx:require("has a backup", function() return false end)'
run run p.lua
exits 5 "a false check before any change"
logged "stop start-old"

upgrade bad
run run p.lua
exits 2 "the new release crashes"
mentions "the service has failed"
run resume last --rollback
exits 7 "the rollback starts the old one"
logged "stop migrate start-bad start-old"

upgrade 'very bad'
run run p.lua
exits 2 "the start itself fails"
run resume last --rollback
exits 7 "the rollback does not start that release again"
logged "stop migrate start-very bad start-old"

upgrade bad
sed -i 's/^on:stopped/pcall(on.stopped, on, /; s/on, (/on, /' p.lua
run run p.lua
exits 2 "a failed check after the start cannot be caught"

for answer in end keep; do
  upgrade new
  echo failed >unit
  run run p.lua
  exits 3 "a run asks about a service that it finds crashed"
  logged ""
  answers "$answer"
  exits 0 "the answer $answer"
  if [[ $answer == end ]]; then logged "migrate start-new"; else logged "migrate"; fi
done

upgrade bad
run run p.lua
echo fixed >program
run resume last
logged "stop migrate start-bad start-fixed"

upgrade new
run run p.lua
echo stopped >unit
asks "that state is in effect again" --rollback
answers keep
exits 7 "somebody has stopped it"
mentions 'start the service shop by hand'
logged "stop migrate start-new"

upgrade new
sed -i '/ctx:step("migrate"/d' p.lua
run run p.lua
echo hotfix >program
run plan --page --rollback last --obstacles keep
holds "the plan leaves the block out" grep -q 'is not entered, because nothing inside it is restored' "$TMPDIR/stdout"
run resume last --rollback --obstacles keep
exits 7 "a rollback that keeps everything"
logged "stop start-new"

upgrade new
touch sick
run run p.lua
exits 2 "the script's own check fails"
rm sick
run resume last
exits 0 "a resume checks again, without a restart"
logged "stop migrate start-new"

# again BODY [BEFORE]: the program is new already.
again() {
  procedure_2 'local on, names = require("ops.ensure").on(ctx, machine), { "program" }
'"${2:-}"'
on:stopped("shop", {}, function() for _, name in ipairs(names) do on:file(name, "new\n", { name = name }) end '"$1"' end)
ctx:step("last", { repeatable = true, done = function() return not machine.exists "fail-last" end, run = function() sh "last" end })'
}
echo new >program
echo running >unit
again ''
run plan p.lua
exits 0 "the plan of a body with nothing to do is empty"
fails_at last
run resume last
exits 0 "its run is resumed"
logged "last"
again 'ctx:handler("reload", { run = function() sh "reload" end }, function() on:file("program", "new\n") end)'
run run p.lua
exits 0 "a handler in the body is no work"
logged ""
again 'on:file("other", "x")'
run run p.lua
logged "stop start-new"
again '' 'on:file("configuration", "x")'
run run p.lua
same "an earlier change may need the restart" "stop start-new" "$(xargs <log)"
for code in 'assert(machine.read_file "unit" == "stopped\n")' 'ctx:fact("f", function() return 1 end)'; do
  again "$code"
  run run p.lua
  exits 0 "other code in the body"
  logged "stop start-new"
done

finish
