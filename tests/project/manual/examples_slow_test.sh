#!/usr/bin/env bash
# Each Lua block of the README, docs/start and docs/guides passes `opshost check` and runs, exactly as the page has it.
# examples/PAGE.lua has the simulated hosts and the expected results. The coverage shows that each line has run.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
here=$OPSHOST_SOURCE/tests/project/manual

python3 "$here/save_examples.py" >examples
mapfile -t examples <examples
run check --scripts "$OPSHOST_SOURCE/examples" "${examples[@]}"
exits 0 "each example passes the check"
prints "no problems in any of them"

# The check of a directory also loads its site.lua, and compares the settings and hooks with the libraries.
site_key='^(return \{)? *(settings|steps|checks|hooks) = \{'
for example in "${examples[@]}"; do
  if ! grep -qE "$site_key" "$example" || grep -qF '.define {' "$example"; then continue; fi
  install -D -m 644 "$example" "sites/$example/site.lua"
  run check --scripts "$OPSHOST_SOURCE/examples" "sites/$example"
  exits 0 "$example as site.lua"
done

for test in "$here"/examples/*.lua; do cp "$test" "$(basename "$test" .lua)/page_test.lua"; done
cp "$here/page.lua" .
printf '[web]\nweb1\nweb2\nweb3\n' >hosts.ini
(cd testing && "$OPSHOST" new deploy && "$OPSHOST" plan --record deploy.rec deploy.lua) >/dev/null || (($? == 10))
rm testing/deploy_test.lua
mkdir writing-a-library/etcd
cp -r "$OPSHOST_SOURCE"/examples/etcd/{library.lua,lib} writing-a-library/etcd
echo 'return { settings = { etcd = { archives = "." } } }' >writing-a-library/site.lua
cat >writing-a-library/set_key.lua <<LUA
local keys = require "$(basename "$(grep -lF '"keys.set"' writing-a-library/line_*.lua)" .lua)"
return require("ops.procedure").define { summary = "Set a key", uses = { ssh = "change" }, run = function(ctx)
  keys.set(ctx, require("ssh").connect { host = "web1" }, { key = "/mode", value = "on" })
end }
LUA
holds "the tests of the pages" "$OPSHOST" test --scripts . --coverage lcov.info

# The tests on the pages have run too, but the coverage leaves them out.
grep '_test\.lua$' examples >have_run
awk -F : '$1 == "SF" { file = $2 } $1 == "LF" { lines = $2 } $1 == "LH" && $2 == lines { print file }' lcov.info |
  sed "s|^$PWD/||" >>have_run

while read -r page test text; do
  holds "$test reads $page.md" grep -qE "$page\.md|guide_example" "$OPSHOST_SOURCE/tests/$test"
  grep -rlF --exclude=page_test.lua -- "$text" "$page" >found || true
  same "the number of examples with $text in $page.md" 1 "$(wc -l <found)"
  cat found >>have_run
done < <(grep '^[^#]' "$here/examples_run_elsewhere.txt")

# The tests of examples/etcd run these.
for file in "$OPSHOST_SOURCE"/examples/etcd/{library,lib/key}.lua; do
  for example in "${examples[@]}"; do
    if [[ $example == writing-a-library/* ]] && cmp -s "$example" "$file"; then echo "$example"; fi
  done
done >>have_run
same "examples that no test runs completely" "" "$(grep -vxFf have_run examples)"
finish
