#!/usr/bin/env bash
# Every function of a binding has an example that passes `opshost check`. The examples in declarations run here. Those of
# stdlib/internal/help/examples may need servers: the tests of each binding run them with tests/bindings/examples.lua.
set -euo pipefail

"$OPSHOST" types --reference reference >/dev/null

rm reference/ops*.md  # manual/ops_examples_slow_test.sh runs these

# The Lua blocks that are programs (they require something), one file each: reference/NAME.N.lua
for page in reference/*.md; do
  awk -v base="${page%.md}" '
    /^```lua$/ { inside = 1; text = ""; next }
    /^```$/ && inside {
      inside = 0
      if (text ~ /require[ (]"/) { file = base "." ++count ".lua"; printf "%s", text > file; close(file) }
      next
    }
    inside { text = text $0 "\n" }' "$page"
done

"$OPSHOST" check reference/*.lua

# The section of a function has a Lua block with its signature, and a second one with its example.
awk 'function finish() { if (blocks == 1 && name != "") { print "not ok  no example for " name; bad = 1 } }
  /^#+ / { finish(); blocks = 0; name = $1 == "###" ? $2 " in " FILENAME : "" }
  /^```lua$/ { blocks++ }
  END { finish(); exit bad }' reference/*.md

ran=0
failed=0
for example in reference/*.lua; do
  name=${example#reference/}
  listed=$OPSHOST_SOURCE/stdlib/internal/help/examples/${name%%.*}.txt
  if [[ -e $listed ]] && ! grep -qvxFf "$listed" "$example"; then continue; fi
  ran=$((ran + 1))
  if ! output=$("$OPSHOST" run "$example" 2>&1 </dev/null); then
    failed=$((failed + 1))
    printf 'not ok  %s\n%s\n%s\n' "$example" "$(cat "$example")" "$output"
  fi
done
echo "$ran examples, $failed failed"
((ran > 5 && failed == 0))
