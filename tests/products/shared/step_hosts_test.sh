#!/usr/bin/env bash
# A hook's `step.host` is the machine that the step works on: in the recorded runs, and in the source of the libraries.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# replay LIBRARY RECORDING COMMAND: the run of a recording, with a hook that logs the host of each step.
replay() {
  rm -rf site && cp -r "$OPSHOST_SOURCE/examples/libraries/$1" site && mkdir -p site/scripts
  echo 'return {}' >site/scripts/recorded.lua
  [[ ! -e site/scripts/site.lua ]] || mv site/scripts/site.lua site/scripts/recorded.lua
  cat >site/scripts/site.lua <<END
local function log(ctx, step) ctx:log(("HOST %s OF %s"):format(tostring(step.host), step.path)) end
return { hooks = require("recorded").hooks, steps = { [($3)[1]] = { ["*"] = { after = log, always = false } } } }
END
  cat >site/hosts_test.lua <<END
require("ops.test").test("hosts", function(site)
  site:replay "$2"
  print(site:run($3, { inventory = "site.yml", scripts = "scripts" }).output)
end)
END
  run test site/hosts_test.lua
  exits 0 "the replay of $1/$2"
  ((status == 0)) || cat "$TMPDIR/stdout"
  holds "its hosts" python3 -B "$OPSHOST_SOURCE/tests/products/shared/step_hosts.py" "$TMPDIR/stdout" "site/$2"
}
replay hotdb pair.rec '{ "hotdb.upgrade.pair", nodes = { "hotdb1", "hotdb2" },
  package = "hotdb-server-2.5.4-20200320-linux.tar.gz", sql = "hotdb_config_2.5.4.sql" }'
replay tianqing upgrade.rec '{ "tianqing.upgrade", target = "tianqing", package = "tianqing-server_10.7.0.2800.tar.gz",
  password = "env:LAB_TIANQING_PASSWORD", first = "10.5.0.1000" }'
replay ark stop.rec '{ "ark.maintenance.stop", target = "ark1", writable_side = "outage" }'
replay ark recover.rec '{ "ark.recover" }'

# The recordings lack most procedures. HotDB has no default that suits all of them, so each step names its host.
# Tianqing's default is the cluster, so each step that sends a command to a machine does.
cat >lacking.lua <<'END'
local ops = require "ops"
for i = 2, #ops.args do
  for call in require("local").read_file(ops.args[i]):gmatch "ctx:%l+%b()" do
    local is_step = call:find "^ctx:step" or call:find "^ctx:wait" or call:find "^ctx:manual"
    if is_step and call:find(ops.args[1]) and not call:find "host = " then print((call:match '"(.-)"')) end
  end
end
END
mapfile -t files < <(find "$OPSHOST_SOURCE/scripts/hotdb" -name '*.lua')
run run lacking.lua '{' "${files[@]}"
same "steps of HotDB without a host" "" "$(cat "$TMPDIR/stdout" "$TMPDIR/stderr")"
mapfile -t files < <(find "$OPSHOST_SOURCE/scripts/tianqing" -name '*.lua')
for pattern in ':run%(' '%.ssh:'; do
  run run lacking.lua "$pattern" "${files[@]}"
  same "steps of Tianqing without a machine" "" "$(cat "$TMPDIR/stdout" "$TMPDIR/stderr")"
done
finish
