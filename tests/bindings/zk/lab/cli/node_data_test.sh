#!/usr/bin/env bash
# The data of a node may be a password, so only its size and checksum are stored.
# opshost: one version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state
nowhere() { ! grep -rF -- "$1" state "$TMPDIR/stdout" "$TMPDIR/stderr"; }
mkdir state

cat >p.lua <<'END'
return require("ops.procedure").define { summary = "x", uses = { zk = "change", ["local"] = "change" }, run = function(ctx)
  local z, word = require("zk").connect { hosts = os.getenv "LAB_ZK_CONNECT" }, "Tr0ub" .. (os.getenv "WORD" or "4dor")
  ctx:step("create", { run = function() z:create("/shop", word) end })
  ctx:step("set", { run = function() z:set("/shop", "user: shop\npassword: " .. word) z:create("/limit", "max=100") end })
  ctx:step("both", { run = function()
    z:transaction { { op = "create", path = "/shop/a", data = "<password>" .. word .. "</password>" },
      { op = "set", path = "/shop", data = word } }
  end })
  ctx:step("last", { run = function() require("local").run { "printenv", "PASS" } end })
end }
END
for option in --details --json --page; do
  run plan "$option" p.lua
  holds "plan $option" nowhere Tr0ub
done
holds "the page shows data that is no secret" grep -qE '^ +< max=100$' "$TMPDIR/stdout"
run plan --save state/plan p.lua
WORD=4dur run run --as-planned state/plan p.lua
exits 5 "other data of the same size departs from the plan"
mentions 'the new data of the node /shop differs from'
run run --verbose --events state/events --as-planned state/plan p.lua
exits 2 "the run makes the changes"
holds "the saved plan, the log, the events and the journal" nowhere Tr0ub
holds "the journal has size and checksum" grep -qF \
  "\"arguments\":[\"/shop\",{\"bytes\":9,\"sha256\":\"$(printf Tr0ub4dor | sha256sum | cut -c 1-64)\"}" state/runs/*/journal.jsonl
run report last state/report.html
exits 0 "a report"
holds "has no data" nowhere Tr0ub

sed -i 's/step("create"/step("renamed"/' p.lua
PASS=1 run resume last --edited --without-plan
exits 3 "a renamed step would create the node again"
sed -i 's/step("renamed"/step("create"/' p.lua
PASS=1 run resume last --edited --answer last=retry
exits 0 "the resume"
run eval 'zk.connect { hosts = os.getenv "LAB_ZK_CONNECT" }:get("/shop").data'
prints Tr0ub4dor
finish
