#!/usr/bin/env bash
# A site.lua in the working directory is used, or there is a warning.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"

mkdir scripts ark
procedure ''
mv p.lua scripts
echo 'print "a status"' >scripts/status.lua
echo 'return { on_start = function() print "ours" end }' | tee ark/site.lua >site.lua
for command in "run scripts/p.lua" "plan scripts/p.lua" "run scripts/status.lua"; do
  # shellcheck disable=SC2086  # several words
  run $command
  exits 0 "$command"
  says <<END
HH:MM:SS warning: $PWD/site.lua is not used, so its settings and hooks do not apply. To use it, put \`--scripts $PWD\` directly after the command, or create an empty opshost.toml beside it
END
done
mv site.lua kept
echo 'return { steps = { ["p.lua"] = { a = { before = print } } } }' >site.lua
run run scripts/p.lua
exits 1 "it has hooks for this procedure"
mentions "$PWD/site.lua has hooks for p.lua, but is not used, so they would not run. To use it"
mv kept site.lua
run run --scripts . scripts/p.lua
says_nothing
prints ours
touch opshost.toml
run run scripts/p.lua
says_nothing
prints ours
iconv -t UTF-16 ark/site.lua >scripts/site.lua
run run scripts/p.lua
exits 1 "a site.lua as PowerShell saves it is refused, not ignored"
mentions "scripts/site.lua:1:1: the text is UTF-16; save it as UTF-8"
echo 'return {}' >scripts/site.lua
run run scripts/p.lua
holds "another one is found first" grep -qF "scripts/site.lua is found first" "$TMPDIR/stderr"
rm opshost.toml scripts/site.lua

echo 'print "a plain script"' >site.lua
run run scripts/p.lua
exits 0 "a script with that name"
says_nothing
cd ark
run run ../scripts/p.lua
exits 0 "the settings file of a library"
says_nothing
cd ..

echo 'return { settings = { ark = { times = { found_starting = "7s" } } } }' >common.lua
for source in 'local all = dofile "common.lua" all.hooks = {} return all' '  return dofile "common.lua"'; do
  echo "$source" >scripts/site.lua
  run eval --scripts scripts 'return require("ark.site").times.found_starting'
  prints 7s
done
finish
