#!/usr/bin/env bash
# A stop that is abandoned after the scale-down of a DRDS node: the start puts the node back, also after a second stop.
# And the resume of a procedure that has called a recovery does not repeat its closing check.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

usual_answers
mkdir failing
cat >failing/site.lua <<'END'
local lab = dofile(os.getenv("OPSHOST_SOURCE") .. "/tests/lab/ark/scripts/site.lua")
local shown = lab.hooks["ark.drds.node"]
lab.hooks["ark.drds.node"] = function(args)
  local text = shown(args)
  assert(not text:find("UNUSED"), "the console is down")
  return text
end
return lab
END
inventory_entry() { engine ark3 exec "$(container drds-manager_drds)" drds-console show 10.96.14.41; }
before=$(inventory_entry)

for stops in 1 2; do
  OPSHOST_SCRIPTS=$PWD/failing:$OPSHOST_SCRIPTS procedure run stop ark1 --writable-side outage
  holds "the stop ends after the scale-down" grep -qF "the console is down" "$TMPDIR/stderr"
  holds "the node is in no instance" grep -q UNUSED <(inventory_entry)
  long abandon last --reason "no maintenance today"
  exits 0 "it is abandoned"
  if ((stops == 2)); then
    procedure run stop ark1 --writable-side outage
    exits 0 "a second stop"
  fi
  procedure run start ark1
  exits 0 "the start after $stops stop(s)"
  same "the node after $stops stop(s)" "$before" "$(inventory_entry)"
done

cat >caller.lua <<'END'
return require("ops.procedure").define {
  summary = "Recover, then ask", uses = require("ark.lib.recovery.component").USES,
  run = function(ctx)
    ctx:call("ark.recovery.txc", { target = "ark3" })
    ctx:manual("stop it", { text = "Stop the TXC server.", answer = "stopped" })
  end,
}
END
long run --inventory "$LAB_ARK_INVENTORY" --yes caller.lua
exits 3 "a procedure waits after a recovery"
engine ark3 stop "$(container txc-server_txc_3)" >/dev/null
long resume last --answer "stop it=stopped"
exits 0 "its resume, after the recovered container was stopped on purpose"
engine ark3 start "$(container txc-server_txc_3)" >/dev/null
finish
