#!/usr/bin/env bash
# After the operator has corrected a path, renamed a step or deleted a line, a resume finishes and a rollback restores.
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

ON='local on = require("ops.ensure").on(ctx, machine)'
picture() { find "$@" -printf '%p %m %l\n' | sort && grep -r '' "$@" | sort; }
# deployment BODY [FIELDS]: on the hosts a and b, in a block and a handler that log the files that they see.
deployment() {
  rm -rf a b && mkdir a b
  procedure_2 "$ON"'
ctx:rolling({ "a", "b" }, { serial = 1 }, function(host)
  ctx:during("drained", { enter = function() sh("drain-" .. host) end, leave = function() sh("return-" .. host) end,
    verify = function() return true end }, function()
    ctx:handler("restart", { repeatable = true, run = function()
      sh("restart-" .. host)
      machine.run { "sh", "-c", "ls $0 >>log", host }
    end }, function()
'"$1"'
    end)
  end)
end)' "${2:-}"
}
fails_on() {
  touch "fail-restart-$1"
  run run p.lua
  exits 2 "the restart of $1 fails"
  rm fail-*
  : >log
}

# A corrected path --------------------------------------------------------------------------------------------------------
deployment 'on:file(host .. "/shpo", "new\n")'
fails_on b
sed -i s/shpo/shop/ p.lua
run resume last --edited
exits 3 "a resume does not drain a finished host while the failed one is drained"
hide_ids
mentions 'with a further resume: opshost resume RUN --skip-host a'
run resume last --skip-host a
exits 7 "the printed command finishes the failed host"
run resume last
exits 0 "and a resume the other one"
logged "restart-b shop shpo return-b drain-a restart-a shop shpo return-a"
says <<END
HH:MM:SS warning: the edited script no longer reaches these steps, and what they left stays as it is:
    "a/drained/file a/shpo" created $PWD/a/shpo
    "b/drained/file b/shpo" created $PWD/b/shpo
END
: >log
run resume last --rollback
exits 0 "a later rollback needs no --edited"
logged "drain-a restart-a return-a drain-b restart-b return-b"

deployment 'on:file(host .. "/shpo", "new\n")' 'forbid_skips = "pairs",'
fails_on b
sed -i s/shpo/shop/ p.lua
run plan --rollback last
exits 10 "the plan of a rollback"
holds "it removes both files" test "$(grep -c '"restore", "[ab]/shpo"' "$TMPDIR/stdout")" = 2
touch fail-restart-a
run resume last --rollback --edited
exits 2 "a rollback whose last restart fails"
rm fail-*
run resume last
exits 0 "continues with that restart"
logged "restart-b return-b drain-a restart-a return-a"

deployment 'on:file(host .. "/shpo", "new\n")'
fails_on b
sed -i s/shpo/shop/ p.lua
run resume last --rollback --edited --skip-host a
exits 7 "a rollback without a host"
same "keeps only its file" a/shpo "$(find a b -type f)"

deployment 'on:file(host .. "/shpo", "new\n")'
fails_on b
sed -i s/shpo/shop/ p.lua
touch fail-restart-b
asks 'but b is still out of service' --edited --yes
run resume last --edited --answer "$(grep -om 1 'b (serial)@[0-9a-f]*=continue' "$TMPDIR/stderr")" --on-failure rollback
exits 2 "a resume that fails again, and rolls back by itself"
same "has removed the file of the old path" "" "$(ls b)"

deployment 'on:file(host .. "/shpo", "new\n", { name = "config" })'
fails_on a
sed -i s/shpo/shop/ p.lua
run resume last --edited
exits 0 "a resume with the corrected path of a step that has a name"
logged "restart-a shop shpo return-a drain-b restart-b shop return-b"
mentions "\"a/drained/config\" created $PWD/a/shpo"
run resume last --rollback
exits 0 "its rollback"
same "removes both files" "" "$(find a b -type f)"

procedure_2 "$ON"'
on:absent(machine.read_file("next"), { name = "remove" })
ctx:step("check", function() sh("check") end)'
touch one two fail-check && printf one >next
run run p.lua
rm fail-check && printf two >next && echo "-- edited" >>p.lua
run resume last --edited
holds "a path that the script reads is no correction" test ! -e one -a -e two

# A renamed step finds nothing to change, and its handler still has to run.
deployment 'on:file(host .. "/shop", "new\n", { name = "confgi" })'
fails_on a
sed -i s/confgi/config/ p.lua
run resume last --edited
exits 0 "a resume with a renamed step"
logged "restart-a shop return-a drain-b restart-b shop return-b"
mentions "\"a/drained/confgi\" created $PWD/a/shop; the script now has \"a/drained/config\" for it"

# All steps on paths, between steps that stay -----------------------------------------------------------------------------
mkdir -p source/sub site/gone && echo 1 >source/sub/one && echo '{{ port }}' >source/template && tar -cf shop.tar source
echo rows >site/gone/rows && echo a=1 >site/ini && echo old >site/kept && ln -s kept site/link
before=$(picture site)
procedure_2 "$ON"'
on:file("site/kept", "first\n")
on:file("site/kept", "hunter-2031\n", { name = "second", sensitive = true }) -- old
on:line("site/kept", "third")
on:line("site/ini", "b=2") on:block("site/ini", "c=3", { marker = "# {mark} shop" }) on:setting("site/ini", "a", 4, { format = "ini" }) -- old
on:template("source/template", "site/rendered", { vars = { port = 80 } }) on:copy("shop.tar", "site/copy") -- old
on:link("site/link", "ini") on:absent("site/gone", { recursive = true }) on:directory("site/new") -- old
on:archive("shop.tar", "site/new/release") on:tree("source", "site/new/tree") -- old
ctx:step("check", function() sh("check") end)'
touch fail-check
run run p.lua
exits 2 "a run with every kind of step"
sed -i '/-- old$/d' p.lua
run resume last --rollback --edited
exits 7 "is rolled back after their lines were deleted"
same "the files" "$before" "$(picture site)"
holds "a sensitive step stays so" test -z "$(grep -l hunter "$TMPDIR"/std* state/runs/*/journal*)"

# A guard ---------------------------------------------------------------------------------------------------------------
procedure_2 "$ON"'
ctx:guard("open", function() return machine.exists("open") ~= nil end, function()
  on:file("shpo", "new\n")
end, { in_rollback = true })
ctx:step("check", function() sh("check") end)'
touch open fail-check
run run p.lua
rm open
sed -i '/shpo/d' p.lua
run resume last --rollback --edited
holds "the undo of a deleted step keeps its guard" test "$status" != 0 -a -e shpo
touch open
run resume last --rollback --edited
exits 7 "and runs when that allows it"
holds "the file is gone" test ! -e shpo

# Own steps ---------------------------------------------------------------------------------------------------------------
MIGRATE='ctx:step("migarte", { run = function() sh("migrate-" .. host) end, undo = function() sh("revert-" .. host) end })'
deployment "$MIGRATE"
fails_on b
sed -i s/migarte/migrate/ p.lua
run resume last --edited
exits 3 "a resume asks before a renamed step runs again"
logged ""
mentions 'These steps have made changes, but the edited script has not reached them:'
mentions '  a/drained/migarte'
mentions " --edited --answer 'a/drained/migarte (not reached)@"

deployment "$MIGRATE"
fails_on b
sed -i /migarte/d p.lua
run resume last --edited
exits 3 "and after its line was deleted"
asks 'has not reached them' --yes
answers continue
exits 0 "one answer covers all hosts"
logged "restart-b return-b"
mentions '"b/drained/migarte" made changes'

deployment 'ctx:step("warm " .. host, function() sh("warm-" .. host) end)'
fails_on a
sed -i 's/^ctx:step("warm/ctx:step("new", function() sh("new-" .. host) end) &/' p.lua
run resume last --edited
exits 0 "a new step before a finished one needs no confirmation"

deployment "$MIGRATE"' on:file(host .. "/shop", "new\n")'
fails_on b
sed -i /migarte/d p.lua
run resume last --rollback --edited
exits 5 "a rollback stops before its first change"
mentions 'the changes of the step "b/drained/migarte": the script no longer reaches the step, and its `undo` is unknown'
logged ""
run resume last --rollback --edited --obstacles keep
exits 7 "a rollback that keeps the changes of an unknown step"
logged "restart-b return-b drain-a restart-a return-a"
run resume last
mentions "there is nothing to resume"

deployment "$MIGRATE" 'forbid_skips = "pairs",'
fails_on b
sed -i /migarte/d p.lua
for words in "" "--rollback --obstacles keep"; do
  # shellcheck disable=SC2086  # several words
  run resume last --edited --yes $words
  exits 5 "a procedure without skips refuses: $words"
  mentions 'End this run with `opshost abandon'
  logged ""
done

# Another branch of an unedited script ----------------------------------------------------------------------------------
procedure_2 "$ON"'
if not machine.exists("mark") then on:file("mark", "") ctx:step("migrate", function() sh("migrate") end) end'
touch fail-migrate
run run p.lua
run resume last --edited --yes
exits 3 "a resume of an unedited script that misses a failed step"
answers '--rollback.*'
exits 7 "the printed rollback"
holds "has undone the step" test ! -e mark
run run p.lua
asks "no longer reaches it"
answers skip-rest
exits 0 "the answer also covers the finished steps of that branch"

finish
