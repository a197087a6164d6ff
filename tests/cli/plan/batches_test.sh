#!/usr/bin/env bash
# ctx:batches in a plan, and what a saved plan allows of the further batches.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

page_has() { holds "the page has: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
# saved CHANGE: the batch n makes this change for line n of the file `rows`, unless that is "gap". The plan has one row.
saved() {
  procedure_2 'ctx:batches("copy", { from = 1, needs_no_undo = true, run = function(n)
  local rows = require("ops.text").lines(machine.read_file("rows"))
  local row = rows[n]
  if row ~= "gap" then '"$1"' end
  return rows[n + 1] and n + 1
end })
ctx:step("swap", function() sh "swap" end)'
  printf '%s\n' gap "$2" >rows
  run plan --save plan.json p.lua
  exits 10 "the plan for $2"
}
# with_rows EXIT_CODE ROW...
with_rows() {
  printf '%s\n' "${@:2}" >>rows
  run run --as-planned plan.json
  exits "$1" "the further rows ${*:2}"
}

saved 'sh(row)' 'id>-1'
says <<'END'
The plan is saved. `opshost run --as-planned plan.json` stops before the first change that is not in it.
It allows any number of batches, in which only numbers and bound values differ from the first.
END
run show plan.json
page_has "* copy: further batches follow if there is more to do by then"
page_has "the saved plan allows any number of them, in which only numbers and bound values differ"
page_has '"id><number>"}), any number of times'
touch kill-'id>2.5'
with_rows 137 'id>10' 'id>2.5' 'id>70000' 2>/dev/null
run resume last
exits 0 "the resume is held to the plan, too"
logged "id>-1 id>10 id>2.5 id>2.5 id>70000 swap"
run plan --page p.lua
page_has "* copy: further batches follow"
run plan --json p.lua
same "the changes of the first batch, and the swap" 2 "$(jq '.changes | length' "$TMPDIR/stdout")"
same "such a plan is not exact" false "$(jq .exact "$TMPDIR/stdout")"

for pair in 'id>1 id<1' 'orders_1 orders_2' '10.0.0.1 10.0.0.2' 'http://a:81/1 http://a:82/1'; do
  saved 'sh(row)' "${pair% *}"
  with_rows 5 "${pair#* }"
  logged "${pair% *}"
done

saved 'machine.write_file("part-" .. n, "line one\nup to " .. row)' 2027-01-01T00:00
with_rows 0 2027-01-02T12:30
same "the second file" $'line one\nup to 2027-01-02T12:30' "$(cat part-3)"

saved 'sh(machine.run({ "echo", "-n", tostring(n) }).stdout .. ":" .. row)' 5
with_rows 0 6

procedure_2 'ctx:batches("copy", { from = 1, run = function(n) return n + 1 end })'
run plan p.lua
exits 10 "endless batches without a change"
page_has "its first 100 batches have no change"
procedure_2 'ctx:batches("copy", { from = 1, run = function(n) return n < 5 and n + 1 end })'
run plan p.lua
exits 0 "no batch has a change"

finish
