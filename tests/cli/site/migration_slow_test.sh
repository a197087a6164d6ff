#!/usr/bin/env bash
# `scripts migrate` loses no edit of an exported copy: it merges the edit, or leaves a conflict that refuses the run.
# tests/project/released_exports_long_test.sh migrates the libraries of the last release.
# shellcheck disable=SC2016 # the backticks are text
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

put() { mkdir -p "$(dirname "$1")" && cat >"$1"; }
printf 'scripts = ["team", "vendor"]\n' >opshost.toml

# The library, and a fresh export of its script.
exported() {
  rm -rf team vendor before
  put vendor/shop/library.lua <<<'local library = require "ops.library" return library.define { summary = "s", version = "1.0.0" }'
  put vendor/shop/deploy.lua <<'END'
local greeting = "the shop is opening"
print(greeting)
print("drain the balancer")
print("stop the workers")
print([[
copy the release
migrate the database
warm the caches
]])
print("start the workers")
print("enable the balancer")
END
  mkdir team
  run scripts export team shop.deploy
}
ours() { sed -i "$1" team/shop/deploy.lua; }
theirs() { sed -i "$1" vendor/shop/deploy.lua; }
migrate() { cp -a team before && run scripts migrate team; }
is_unchanged() { diff -r before team; }

exported
migrate
exits 0 "a current copy"
prints $'team has no exported module to migrate\nno problems'
holds "stays as it is" is_unchanged

# Merges ------------------------------------------------------------------------------------------------------------------
exported
ours '1i -- Ours.
s/stop the workers/stop them gently/; $a print("call the owner")'
chmod 640 team/shop/deploy.lua
theirs 's/warm the caches/&\nand the indexes/'
run scripts diff
said 'Alternatively, `opshost scripts migrate '"$PWD"'/team` moves your edits into the present library.'
migrate
exits 0 "edits at the start, in the middle and at the end"
prints "your edit           result  now at
shop/deploy.lua:1   merged  shop/deploy.lua:1
shop/deploy.lua:5   merged  shop/deploy.lua:5
shop/deploy.lua:13  merged  shop/deploy.lua:14
The copies now match the present libraries. The former files are in team/.before-migration-1.
no problems"
holds "the former files are kept" diff -r before/shop team/.before-migration-1/shop
same "the mode" 640 "$(stat -c %a team/shop/deploy.lua)"
run run shop.deploy
says_nothing
merged=$(cat "$TMPDIR/stdout")
same "both changes" "stop them gently,and the indexes,call the owner" "$(grep 'gently\|indexes\|owner' <<<"$merged" | paste -sd ,)"
rm -r before
migrate
holds "a second migration changes nothing" is_unchanged

for saved in 's/$/\r/' '1s/^/\xef\xbb\xbf/'; do
  exported
  ours 's/stop the workers/stop them gently/'
  ours "$saved"
  truncate -s -1 team/shop/deploy.lua
  [[ $saved != *'\r'* ]] || truncate -s -1 team/shop/deploy.lua
  theirs 's/warm the caches/&\nand the indexes/'
  migrate
  exits 0 "saved on Windows, without a last line break: $saved"
  same "only the edit differs" 1 "$(diff vendor/shop/deploy.lua team/shop/deploy.lua | grep -c '^>')"
done

exported
ours '/start the workers/a print(greeting)'
theirs 's/greeting/banner/'
migrate
exits 1 "a merged edit that uses a name which is gone"
said "team/shop/deploy.lua:11:7: "

# Conflicts ---------------------------------------------------------------------------------------------------------------
exported
ours 's/migrate the database/migrate our database/'
theirs 's/migrate the database/migrate the schema/'
migrate
exits 1 "both have changed a line, inside a long string"
says <<<'opshost: 1 edit could not be merged. A procedure that loads a file with a conflict is refused. Make each edit by hand, and delete its block from <<<<<<< to >>>>>>>. Then run `opshost check team`'
same "the block" '<<<<<<< your edit of shop/deploy.lua:7
 copy the release
-migrate the database
+migrate our database
 warm the caches
>>>>>>> make this edit in the code, and delete this block' "$(sed -n '/^<</,/^>>/p' team/shop/deploy.lua)"
ours '/^<</,/^>>/d; /migrate the schema/{s/the/our/; h; s/.*/<<<<<<< your edit of shop\/deploy.lua:7/; G}'
for command in "run --unchecked shop.deploy" "run team/shop/deploy.lua" "check team" "scripts migrate team"; do
  # shellcheck disable=SC2086  # several words
  run $command
  exits 1 "$command refuses what Lua would accept"
  said "team/shop/deploy.lua:7: this edit was not merged. Make it by hand, and delete its block from <<<<<<< to >>>>>>>"
done
ours '/^<</d'
run run shop.deploy
exits 0 "the conflict is resolved"
printed "migrate our schema"

exported
ours 's/stop the workers/stop them gently/'
cat team/shop/.deploy.lua.base >>vendor/shop/deploy.lua
migrate
exits 1 "the edited lines exist twice now"
printed CONFLICT

exported
ours 's/stop the workers/stop them gently/'
sed -i 's/$/\r\r/' team/shop/deploy.lua team/shop/.deploy.lua.base
run_at_most 10 scripts migrate team
exits 1 "line breaks that were converted twice"
holds "the edit is kept" grep -q '^+.*stop them gently' team/shop/deploy.lua

exported
ours '/stop the workers/d'
theirs '/stop the workers/d; 1a print("stop the workers")'
migrate
exits 1 "the library has only moved a line that the site has deleted"
printed CONFLICT

exported
ours 's/the shop is opening/we are opening/'
for name in open reopen; do cp vendor/shop/{deploy,$name}.lua; done
theirs '1,2d'
migrate
exits 1 "the edited lines have moved to other modules"
holds "the block names them all" grep -qF "Similar code is in shop.open (line 1), shop.reopen (line 1);" team/shop/deploy.lua

exported
put vendor/shop/internal/ports.lua <<<$'local ports = { http = 80, https = 443 }\nreturn ports'
put team/shop/internal/copy_1f0c9e2a/.ports.lua.base <vendor/shop/internal/ports.lua
sed s/80/8080/ vendor/shop/internal/ports.lua >team/shop/internal/copy_1f0c9e2a/ports.lua
theirs '1i require "shop.internal.ports"'
cp vendor/shop/deploy.lua team/shop/.deploy.lua.base
ours '1i require "shop.internal.copy_1f0c9e2a.ports"'
cp team/shop/deploy.lua team/mine.lua
migrate
exits 1 "a script of the site needs a private copy"
said 'team/mine.lua is no export, but requires "shop.internal.copy_1f0c9e2a.ports", which the migration removes.'
holds "nothing has changed" is_unchanged
rm team/mine.lua
migrate
exits 1 "the edit of a private copy would now affect the whole library"
printed "shop/internal/copy_1f0c9e2a/ports.lua:1  CONFLICT  shop/internal/ports.lua:1"
holds "its directory is gone" test ! -e team/shop/internal/copy_1f0c9e2a
run run shop.deploy
exits 1 "the procedure that had the edit is refused"
said "team/shop/internal/ports.lua:1: this edit was not merged"

# Built-in modules that have moved ------------------------------------------------------------------------------------------
# moved: an edited copy of mysql_ha.lib.flags under its former name.
moved() {
  exported
  run scripts export team mysql_ha.lib.flags
  mv team/mysql_ha/{lib,internal}
  sed -i '1a -- Ours.' team/mysql_ha/internal/flags.lua
  chmod 600 team/mysql_ha/internal/flags.lua
}
moved
run eval 'require "mysql_ha.lib.flags"'
said 'which has moved, so the library would run without your changes. `opshost scripts migrate '"$PWD"'/team` moves your'
migrate
exits 0 "a module that has moved"
same "its files" ".flags.lua.base flags.lua" "$(find team/mysql_ha -type f -printf '%f\n' | sort | xargs)"
same "its edit and its mode" "-- Ours. 600" "$(sed -n 2p team/mysql_ha/lib/flags.lua) $(stat -c %a team/mysql_ha/lib/flags.lua)"

moved
rm -r team/shop
cp team/mysql_ha/internal/{.flags.lua.base,flags.lua}
migrate
exits 0 "the same without edits"
printed "mysql_ha/internal/flags.lua  removed"

moved
put team/mysql_ha/lib/flags.lua <<<'return require "mysql_ha.lib.flags"'
migrate
exits 1 "the site replaces the new module already"
said "Move that file away, migrate again, and then repeat its changes. Nothing was changed"
holds "nothing has changed" is_unchanged

moved
mv team/mysql_ha/internal/{flags,dropped}.lua
mv team/mysql_ha/internal/.{flags,dropped}.lua.base
migrate
exits 1 "an edited module without a successor"
said "team/mysql_ha/internal/dropped.lua has edits, but its library has dropped that module without a successor"
holds "nothing has changed" is_unchanged

# An error in the middle ------------------------------------------------------------------------------------------------------
moved
ours '/stop the workers/a print("wait for the workers")'
theirs '1i -- Version 2.'
ln -s missing team/mysql_ha/lib
migrate
exits 1 "a directory cannot be created"
said "Until you repeat this command, the libraries refuse to run with team/"
rm team/mysql_ha/lib
run run shop.deploy
exits 1 "a run in between"
said "was interrupted, so its copies may lack your edits"
ours '$a -- Later.'
run scripts migrate team
exits 1 "an edit in between"
said "team/shop/deploy.lua has changed since the migration began"
holds "is kept" grep -q Later team/shop/deploy.lua
mv team/shop/deploy.lua later.lua
run scripts migrate team
exits 0 "the same command finishes the migration"
same "each edit is there once" "1 1" "$(grep -c 'wait for' team/shop/deploy.lua) $(grep -c Ours team/mysql_ha/lib/flags.lua)"
holds "with the former files" cmp before/shop/deploy.lua team/.before-migration-1/shop/deploy.lua

# What is left alone ----------------------------------------------------------------------------------------------------------
exported
run scripts export team ark.site ark.lib.guards
echo '-- older' | tee -a team/ark/.site.lua.base >>team/ark/lib/.guards.lua.base
put team/ark/site.lua <<<'return { parallel = 2 }'
put team/ark/lib/guards.lua <<<'return require "ark.lib.guards"'
migrate
exits 0 "settings, and a file that loads its original"
holds "stay as they are" is_unchanged
run scripts diff
holds "and no migration is advised" test "$(grep -c migrate "$TMPDIR/stderr")" = 0
run scripts migrate team/ark
exits 1 "the directory of a library"
said "Give the folder that you have exported to"
exported
theirs '1i -- Version 2.'
run scripts migrate .
exits 1 "the directory above the script folder"
said '`opshost scripts migrate '"$PWD"'/team`'
run scripts migrate nowhere
exits 1 "a missing folder"
said "nowhere is not a folder"
finish
