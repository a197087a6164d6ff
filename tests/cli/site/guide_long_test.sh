#!/usr/bin/env bash
# The settings, hooks and copy in docs/guides/customising.md have at most ten lines, and pass `check` and `test` after the
# library has changed. guide_slow_test.sh has the page's first four examples.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/guide_example.sh"

cp -r "$OPSHOST_SOURCE"/examples/libraries/* "$OPSHOST_SOURCE/tests/cli/site/edits.lua" .
mkdir -p edit1/ark/lib edit2 edit3
guide_example database_stop_order >edit1/site.lua
guide_example container_steps >edit1/ark/lib/container_steps.lua
guide_example "DBA agrees" >edit2/site.lua
guide_example /opt/site/monitor >edit3/site.lua
while read -r edit library module; do
  holds "$edit is short" test "$(wc -l <"$edit/site.lua")" -le 10
  run scripts export "$edit" "$module"
  sed -i '1i local _ = "a later version"' "$edit/${module//.//}.lua"
  if [[ -d $library/scripts ]]; then
    mv "$edit/site.lua" edited.lua
    cp -r "$library"/scripts/* "$edit"
    mv "$edit/site.lua" "$edit/recorded.lua"
    sed '/^return {/a hooks = require("recorded").hooks,' edited.lua >"$edit/site.lua"
  fi
  run check "$edit"
  exits 0 "check $edit"
done <<'END'
edit1 ark ark.maintenance.stop
edit2 hotdb hotdb.steps.program
edit3 tianqing tianqing.steps.package
END
long test edits.lua
cat "$TMPDIR/stdout"
exits 0 "their tests"

run help ark.settings
holds "help has type and default" grep -qxF 'times.grace = "30s"  -- duration' "$TMPDIR/stdout"
finish
