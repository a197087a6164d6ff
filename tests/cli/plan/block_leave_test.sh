#!/usr/bin/env bash
# The plan page does not call it a loss if `leave` is declared to delete only what `enter` has created.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >p.lua <<'END'
local http = require "http"
return require("ops.procedure").define { summary = "Silence", uses = { http = "destroy" }, run = function(ctx)
  ctx:during("silenced", {
    enter = function() return http.post("http://alerts.invalid/silences").body end,
    leave = function(id) http.delete("http://alerts.invalid/silence/" .. id) end,
    deletes_only_its_own = true,
  }, function()
    ctx:step("purge", function() http.delete "http://shop.invalid/cache" end)
  end)
end }
END
run plan --page p.lua
exits 10 "the plan"
same "what cannot be undone" purge "$(sed -n '/^Cannot be undone/,/^$/s/^  \([^:]*\):.*/\1/p' "$TMPDIR/stdout")"
sed -i /deletes_only_its_own/d p.lua
run plan --page p.lua
holds "any other deletion is listed" grep -qF 'silenced (leave)' <(sed -n '/^Cannot be undone/,/^$/p' "$TMPDIR/stdout")
finish
