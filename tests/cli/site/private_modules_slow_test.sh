#!/usr/bin/env bash
# A library's internal/ promises nothing. An exported file runs after an upgrade while the modules that it needs exist.
# shellcheck disable=SC2016 # the backticks are text
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

put() { mkdir -p "$(dirname "$1")" && cat >"$1"; }
lacks() { ! grep -qF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr"; }

printf 'scripts = ["team", "vendor"]\n' >opshost.toml
put team/site.lua <<<'return {}'
put vendor/shop/library.lua <<<'local library = require "ops.library" return library.define { summary = "s", version = "1.0.0" }'
put vendor/shop/internal/greeting.lua <<<'return function() return "hello " .. require "shop.internal.deep.name" end'
put vendor/shop/internal/deep/name.lua <<<'return "one"'
put vendor/shop/internal/unused.lua <<<'-- A script that only the library runs.
print "unused"'
put vendor/shop/hello.lua <<<'print(require "shop.internal.greeting"())'
put vendor/shop/deploy.lua <<'END'
return require("ops.procedure").define { summary = "Deploy", uses = { ["local"] = "change" }, run = function(ctx)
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
prints "2 files written to team"
run scripts export all
holds "an export of everything has no private module" test ! -e all/shop/internal
run scripts --all --json
holds "nor has the list" lacks shop.internal.
run check team
exits 0 "a copy uses what its original uses"
says_nothing
put outside.lua <<<'print(require "shop.internal.greeting")'
run check outside.lua
exits 0 "a use from outside"
says <<<'outside.lua:1:15: warning: shop.internal.greeting is private to shop, and any upgrade may change or remove it. Use a module outside of internal/, or copy the code that you need'

put vendor/shop/internal/deep/name.lua <<<'return "two"'
run run shop.hello
exits 0 "an upgrade has changed a private module"
prints "hello two"
mv vendor/shop/internal/{greeting,welcome}.lua
run run --unchecked shop.deploy
exits 1 "an upgrade has renamed one"
said 'deploy.lua requires the module "shop.internal.greeting", which does not exist'
mv vendor/shop/internal/{welcome,greeting}.lua

put team/shop/internal/greeting.lua <<<'return print'
put team/tools/internal/mine.lua <<<'return {}'
put team/tools/main.lua <<<'return require "tools.internal.mine"'
run check team
exits 0 "a replaced private module; internal/ outside of a library"
said 'team/shop/internal/greeting.lua:1:1: warning: this file replaces the private module shop.internal.greeting, so any upgrade may break the library'
finish
