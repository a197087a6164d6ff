#!/usr/bin/env bash
# A library's internal/ promises nothing, and an exported file still works after an upgrade: it has its own copies.
# shellcheck disable=SC2016 # the backticks are text
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

put() { mkdir -p "$(dirname "$1")" && cat >"$1"; }
lacks() { ! grep -qF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr"; }
copies() { find "$1" -path '*/internal/copy_*' -name '*.lua' | sed -E 's|.*/copy_[0-9a-f]{8}/||' | sort | xargs; }

# A team's library --------------------------------------------------------------------------------------------------------
printf 'scripts = ["team", "vendor"]\n' >opshost.toml
put team/site.lua <<<'return {}'
put vendor/shop/library.lua <<<'local library = require "ops.library" return library.define { summary = "s", version = "1.0.0" }'
put vendor/shop/internal/greeting.lua <<<'return function() return "hello " .. require "shop.internal.deep.name" end'
put vendor/shop/internal/deep/name.lua <<<'return "one"'
put vendor/shop/internal/parts/a.lua <<<'return "part one"'
put vendor/shop/internal/unused.lua <<<'-- A script that only the library runs.
print "unused"'
put vendor/shop/hello.lua <<<'print(require "shop.internal.greeting"(), require("shop.internal.parts." .. "a"))'
cp vendor/shop/hello.lua vendor/shop/second.lua
put vendor/shop/deploy.lua <<'END'
return require("ops.procedure").define { summary = "Deploy", api = 1, uses = { ["local"] = "change" }, run = function(ctx)
  ctx:step("write", { repeatable = true, run = function()
    require("local").write_file("out/text", require "shop.internal.greeting"())
  end })
end }
END
run check vendor
exits 0 "the library uses its own"
says_nothing
run help shop
holds "the help has no private module" lacks internal
run scripts export team shop.hello shop.deploy
prints "5 files written to team"
same "indirect, lazy and computed names" "deep/name.lua greeting.lua parts/a.lua" "$(copies team)"
first=$(echo team/shop/internal/copy_*)
rm "$first/greeting.lua"
run scripts export team shop.hello
exits 0 "a second export restores a copy"
prints "1 file written to team"
run scripts diff
prints ""
run plan --save plan.json shop.deploy
run run shop.deploy
exits 2 "an unfinished run"

# The upgrade changes one private module, and removes another.
rm vendor/shop/internal/deep/name.lua
put vendor/shop/internal/greeting.lua <<<'return function() return "hello two" end'
for command in "run shop.hello" "run team/shop/hello.lua"; do
  # shellcheck disable=SC2086 # two words
  run $command
  exits 0 "$command after the upgrade"
  prints $'hello one\tpart one'
  said "the private module shop.internal.greeting has changed since"
done
run run shop.second
prints $'hello two\tpart one'
says_nothing
mkdir out
run resume last
exits 0 "the run resumes"
same "what it wrote" "hello one" "$(cat out/text)"
rm out/text
run run --as-planned plan.json
exits 0 "the saved plan"
same "what it wrote" "hello one" "$(cat out/text)"
put team/deploy_test.lua <<'END'
local test = require "ops.test"
test.test("it writes the old text", function(site)
  local here = site:host "local"
  here.files["out/text"] = ""
  site:run { "shop.deploy" }
  test.equal(here.files["out/text"], "hello one")
end)
END
run test team/deploy_test.lua
exits 0 "an offline test"
run check team
exits 0 "check after the upgrade"
says_nothing
run scripts export team shop.hello
exits 1 "an outdated export is not overwritten"
run scripts export team shop.second
exits 0 "a later export beside the earlier copies"
run run shop.second
prints $'hello two\tpart one'
run run shop.hello
prints $'hello one\tpart one'

echo 'return "our part"' >"$first/parts/a.lua"
run scripts diff shop.hello
printed '+return "our part"'
printed '+return function() return "hello two" end'
printed '+++ shop.internal.deep.name, now removed'
said '`opshost scripts merged shop.hello` switches it to new copies'
run scripts merged shop.hello
exits 0 "merged"
says_nothing
run run shop.hello
exits 0 "it has the new modules, and the edit"
prints $'hello two\tour part'
says_nothing
run run shop.second
exits 0 "the edit has not spread"
prints $'hello two\tpart one'
run scripts merged shop.deploy
said "$first any more. Delete it when its runs are finished."
rm -r "$first"
run run shop.deploy
exits 0 "without the old copies"

# Files that were copied by hand ------------------------------------------------------------------------------------------
cp vendor/shop/hello.lua team/shop/hello.lua
run check team
said 'hello.lua:1:15: warning: shop.internal.greeting is private to shop, and any upgrade may change or remove it. Run `opshost scripts merged shop.hello` to give this file a copy of it'
run scripts merged shop.hello
run check team
exits 0 "after that command"
says_nothing
put team/shop/internal/greeting.lua <<<'return print'
put team/tools/internal/mine.lua <<<'return {}'
put team/tools/main.lua <<<'return require "tools.internal.mine"'
run check team
exits 0 "a replaced private module; internal/ outside of a library"
says <<<'team/shop/internal/greeting.lua:1:1: warning: this file replaces the private module shop.internal.greeting, so any upgrade may break the library. Export the file that uses the module, and edit the copy that comes with it'
finish
