#!/usr/bin/env bash
# A saved plan accepts a time at the planned distance from the clock of the run, and no other one.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state
is_after() { (($(date +%s) > $1)); }

FIXED=$(($(date +%s) + 86400))
export AHEAD=3600 WORD=a FIXED
FORMS=(
  'machine.run { "true", os.date("!%Y-%m-%dT%H:%M:%SZ"), os.date("!%Y-%m-%dT%H:%M:%SZ", later), word }'
  'machine.run { "true", word .. os.date("%F") .. " " .. os.date("%F %T", later) }'
  'machine.run { "true", "--until=" .. later .. word }'
  'machine.run { "true", ("%d000 %s"):format(later, word), os.getenv "FIXED" }'
  'machine.run({ "true", word }, { timeout = later })'
  'machine.run(ops.shell("true " .. os.date("%H:%M:%S", later) .. " " .. word))'
  'machine.write_file("token", "a\nuntil " .. os.date("%c", later) .. "\n" .. later .. " " .. word .. "\n")'
)
write() {
  procedure 'local word = os.getenv "WORD"
local later = ctx:fact("later", function() return os.time() + tonumber(os.getenv "AHEAD") end)
ctx:step("first", { repeatable = true, run = function() machine.run { "test", "!", "-e", "broken" } end })
ctx:step("s", { run = function() '"$1"' end })'
  mv p.lua "p$2.lua"
}
for i in "${!FORMS[@]}"; do
  write "${FORMS[i]}" "$i"
  run plan --unchecked --save "$i.json" "p$i.lua"
  exits 10 "the plan of ${FORMS[i]}"
done
holds "it says how times are compared" grep -q "the same distance from the run's clock" "$TMPDIR/stderr"
run show 2.json
holds "the review has the distance" grep -qE -- '--until=<[0-9]{10} or now \+ 1h>a' "$TMPDIR/stdout"

wait_until is_after "$(date +%s)"
for i in "${!FORMS[@]}"; do
  run run --unchecked --as-planned "$i.json"
  exits 0 "a later run of ${FORMS[i]}"
  rm -rf state
  for other in AHEAD=7200 AHEAD=3000 WORD=b; do
    (export "${other?}" && "$OPSHOST" run --unchecked --as-planned "$i.json" 2>refusal >&2) || true
    holds "$other is refused" grep -q 'gate.not_planned' refusal
    rm -rf state
  done
done
FIXED=$((FIXED + 3600)) run run --unchecked --as-planned 3.json
exits 5 "another constant"
rm -rf state

touch broken
run run --unchecked --as-planned 0.json
exits 2 "a run that fails after its fact"
rm broken
wait_until is_after "$(($(date +%s) + 3))"
run resume last --yes
exits 0 "its resume sends the time of the fact"

# shellcheck disable=SC2016  # for Lua
echo 'require("http").post("http://127.0.0.1:9/", { json = { ["$timed"] = "a", b = 1 } })' >mark.lua
run plan --save mark.json mark.lua
exits 10 "a field with the name that marks times in a saved plan"
finish
