#!/usr/bin/env bash
# A team's own library has what the built-in ones have: settings, hooks, copies, files, help and a recorded version.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

git() { command git -c user.name=test -c user.email=test@example.org -c protocol.file.allow=always "$@" >/dev/null 2>&1; }
top=$PWD
mkdir upstream team
cd upstream
run new --library web
exits 0 "a new library"
run check .
exits 0 "it has no finding"
run test
exits 0 "its tests pass without a flag"
rm -r web
cp -r --no-preserve=mode "$OPSHOST_SOURCE/tests/cli/site/shop" .
sed -i 's|^  assumptions = .*|&\n  hooks = { ["shop.drain"] = "take it out of the pool {host}" },|
  s|^    port = .*|&\n    times = { stop = param.duration { default = "1m" } }, owner = param.string { doc = "who runs it" },|' \
  shop/library.lua
git init
git add .
git commit -m first
commit=$(command git rev-parse --short=12 HEAD)

cd ../team
git init
git submodule add ../upstream vendor/shop
echo 'scripts = [".", "vendor/shop"]' >opshost.toml
ours() { printf 'return { settings = { shop = { owner = "ops", %s } }, %s }\n' "${1:-}" "${2:-}" >"$top/team/site.lua"; }
mkdir sub
cd sub
run run shop.configure
exits 1 "a required setting"
said 'the library shop needs the setting "owner" (who runs it); set it under settings.shop in site.lua'
ours 'port = 9090' 'steps = { ["shop.configure"] = { ["write the configuration"] = {
  before = function(ctx) ctx:log("our hook") end } } }'
run run shop.configure
exits 0 "from a subdirectory, without flags"
printed "our hook"
same "the file" "port = 9090 workers = 4" "$(xargs <shop.conf)"
run show last
printed "library    shop 0.1.0, commit $commit, $top/team/vendor/shop/shop"
run run shop.doctor
exits 0 "its doctor"
run check ..
exits 0 "check"
run help shop
printed "shop.configure  Write the configuration of shop"
printed "shop.drain  take it out of the pool {host}"
run help shop.settings
printed 'times.stop = "1m"  -- duration'
printed "owner = nil  -- string, required"
run scripts settings shop
same "the origins" "port $top/team/site.lua 9090" "$(grep ^port "$TMPDIR/stdout" | tr -s ' ')"
run eval 'local s = require("shop.library").settings print(s.times.stop, pcall(function() return s.prot end))'
printed $'60\tfalse'
printed 'declares no setting "prot"; did you mean "port"?'

cd ..
run scripts export . shop.configure
exits 0 "export"
echo '-- ours' >>shop/configure.lua
echo '-- theirs' >>vendor/shop/shop/configure.lua
run scripts diff
same "both diffs" "+-- ours +-- theirs" "$(grep '^+-' "$TMPDIR/stdout" | xargs)"
run plan shop.configure
said "the original shop.configure has changed since"
mkdir shop/lib
printf '%s\n' 'local original = require "shop.lib.assumptions"' 'print(#original.list .. " of the original")' \
  'return original' >shop/lib/assumptions.lua
run run shop.doctor
printed "1 of the original"
run scripts export . shop/templates/shop.conf.j2
echo 'listen {{ port }}' >shop/templates/shop.conf.j2
run scripts diff shop/templates/shop.conf.j2
printed "+listen {{ port }}"
run run shop.configure
same "the site's template" "listen 9090" "$(cat shop.conf)"
echo 'scripts = ["vendor/shop", "."]' >opshost.toml
run plan shop.configure
said "shop/configure.lua is not used, because the library's own directory is searched first"
said "shop/templates/shop.conf.j2 is not used"
echo 'scripts = [".", "vendor/shop"]' >opshost.toml
rm -r shop shop.conf

run bundle --program "$OPSHOST" . ../packed
exits 0 "a bundle"
(cd / && "$top/packed/opshost" run shop.configure >/dev/null)
same "it has the template" "port = 9090 workers = 4" "$(xargs <../packed/site/shop.conf)"
echo 'password = hunter2-in-a-template' >vendor/shop/shop/templates/login
run bundle --program "$OPSHOST" . ../second
exits 1 "a secret among a library's files"
rm vendor/shop/shop/templates/login

refused() {
  run run shop.configure
  exits 1 "$1"
  said "$2"
  holds "nothing was written" test ! -e shop.conf
}
ours 'prot = 1'
refused "an unknown setting" 'the setting "prot" is unknown, so the library does not read it; did you mean "port"?'
ours 'times = { stop = "soon" }'
refused "a wrong value" 'the setting "times.stop" is wrong: expected'
ours '' 'hooks = { ["shop.drian"] = function() end }'
run check site.lua
said 'the library shop has no hook "shop.drian"; did you mean "shop.drain"?'
ours '' 'hooks = { ["shop.removed_meanwhile"] = function() end }'
run check site.lua
exits 1 "a hook that the library does not have"
ours
manifest=vendor/shop/shop/library.lua
while IFS='|' read -r edit message; do
  sed "$edit" ../upstream/shop/library.lua >"$manifest"
  refused "$edit" "$message"
done <<'END'
s/requires = "[^"]*"/requires = "99.1", added = library.later()/|the library shop needs opshost 99.1 or newer, and this is
s/default = 8080/default = "many"/|the default of settings.port: expected
s/param.integer {.*}/8080/|settings.port must be param.string{...}
s/summary/sumary/|did you mean "summary"?
s/^return //|the file must end with `return library.define { ... }`
s/"shop.drain"/"drain"/|`hooks` must have names that start with "shop"
END
cp ../upstream/shop/library.lua "$manifest"
cp -r ../upstream/shop .
refused "two libraries" "there are two libraries with the name shop: $PWD/shop/library.lua and $PWD/$manifest"
rm -r shop

mkdir -p scripts/hotdb
echo 'return { root = "/opt/ours" }' >scripts/hotdb/site.lua
run eval --scripts scripts 'local site = require "hotdb.site" print(site.root, site.owner.user)'
exits 0 "a copy in a folder that is named like the built-in one"
prints $'/opt/ours\thotdb'

mkdir tianqing
echo 'return "ours"' >tianqing/library.lua
run eval 'print(require "tianqing.library", require("tianqing.site").data)'
prints $'ours\t/qaxdata'
run eval 'print(require("local").read_file(require("hotdb.library"):path "site.lua"):match("Settings of a %a+"))'
prints "Settings of a HotDB"
finish
