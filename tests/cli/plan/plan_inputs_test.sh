#!/usr/bin/env bash
# A saved plan and a run are bound to site.lua and to their other inputs, but a rollback is held to no plan.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"
umask 022

# refused WHAT DIFFERENCE WORDS...
refused() {
  run run --as-planned plan.json "${@:3}" p.lua
  exits 5 "$1"
  same "its message" "opshost: the plan plan.json was made with other inputs:
  $2
Nothing was sent. Use the files and the --scripts of the plan, or save a new plan [gate.not_planned]" \
    "$(head -n 3 "$TMPDIR/stderr")"
  traced ""
}

mkdir -p team copies/ark/lib
site "steps = { ['p.lua'] = { first = { before = function(ctx) mark(ctx, 'drain') end } } }"
mv site.lua team
echo 'return require "ark.lib.guards"' >copies/ark/lib/guards.lua
echo one >source
steps "require 'ark.lib.guards' mark(ctx, 'first') require('ops.ensure').on(ctx, machine):copy('source', 'out')
  mark(ctx, 'last')"

run plan --save plan.json p.lua
refused "a new site.lua" "this run would use $PWD/team/site.lua, and the plan has not" --scripts team
run plan --save plan.json --scripts copies p.lua
refused "a missing copy of a library" "the plan has used $PWD/copies/ark/lib/guards.lua, and this run would not"
run plan --save plan.json --scripts team p.lua
refused "a missing site.lua" "the plan has used $PWD/team/site.lua, and this run would not"
cp -r team moved
echo 'return {}' >team/site.lua
refused "a removed hook" "$PWD/team/site.lua has changed since the plan" --scripts team
echo two >source
refused "an edited source" "$PWD/source has changed since the plan" --scripts moved
echo one >source
touch fail.last
run run --as-planned plan.json --scripts moved p.lua
exits 1 "the same inputs in another folder"
echo '-- a comment' >>p.lua
run resume last --rollback --edited
exits 0 "a rollback with an edited script"
traced "+drain +first -first -drain"

fresh
touch fail.first
run run p.lua
rm fail.first
run resume last --scripts moved
exits 3 "a resume with a site.lua that the run did not have"
said "$PWD/moved/site.lua (added)"
traced ""
touch fail.last
run resume last --scripts moved --edited
rm fail.last
run resume last
exits 0 "it is accepted once"
traced "+drain +first +last"
finish
