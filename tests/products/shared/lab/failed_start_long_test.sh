#!/usr/bin/env bash
# A start that fails under systemd or Docker says why, and a slow one is waited for. A timeout would have another text.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

cat >start.lua <<'LUA'
local procedure, list = require "ops.procedure", require "ops.list"
return procedure.define {
  summary = "start", uses = { ssh = "change" },
  params = { host = procedure.param.string { doc = "host" }, kind = procedure.param.string { doc = "kind" } },
  run = function(ctx, p)
    local host = require("ssh").connect { host = p.host, as_user = "root" }
    local control = require("shared.service").open(host, { [p.kind] = "probe" }, function() return { "true" } end)
    local watch = require("shared.lib.server.start_failure").watch(ctx, "the probe", control, {
      files = "echo /run/probe.out", arguments = {}, banners = { "^begins" },
      errors = function(lines) return list.filter(lines, function(line) return line:find("^ERROR") end) end })
    ctx:step("start", { repeatable = true, timeout = 90, every = 0.5, run = function() watch:restart(20) end,
      verify = watch:checking(function() return host:exists("/run/probe.ready") ~= nil end) })
  end,
}
LUA
mentions() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
start() { long run --yes --inventory hosts.ini start.lua --host "$1" --kind "$2"; }
# unit SCRIPT LINE...
unit() {
  printf '%s\n' "$1" | on node1 'cat >/run/probe.sh'
  printf '%s\n' '[Unit]' StartLimitIntervalSec=0 '[Service]' 'ExecStart=sh /run/probe.sh' "${@:2}" |
    on node1 'systemctl stop probe 2>/dev/null || :; cat >/run/systemd/system/probe.service && systemctl daemon-reload'
  start node1 service
}

unit 'echo "ERROR first: password=hunter2secret"; exit 1'
exits 2 "a simple unit"
mentions "Its last error in the journal:"
mentions "ERROR first: password= ***"

unit 'echo begins; echo ERROR second; sleep 0.3; exit 1' Restart=always RestartSec=0
exits 2 "a crash loop"
mentions "the probe exits after each start, and is restarted"
mentions "ERROR second"

# As with zkServer.sh, each start overwrites the file.
for attempt in first second; do
  unit '(sleep 1; echo ERROR third) >/run/probe.out &' Type=oneshot RemainAfterExit=yes
  exits 2 "a wrapper that stays active, at the $attempt attempt"
  mentions "Its last error in /run/probe.out:"
done

unit 'exit 7'
exits 2 "an exit without an error"
mentions "status=7"
same "errors of earlier starts" 0 "$(grep -c ERROR "$TMPDIR/stderr" || true)"

unit '(echo ERROR harmless; sleep 13; touch /run/probe.ready; exec sleep 60) &' Type=oneshot RemainAfterExit=yes
exits 0 "a slow start behind a wrapper"
on node1 'rm /run/probe.ready'

unit '[ -e /run/probe.tried ] || { touch /run/probe.tried; echo ERROR once; exit 1; }
  touch /run/probe.ready; exec sleep 60' Restart=on-failure RestartSec=4
exits 0 "a second attempt of systemd that succeeds"
on node1 'systemctl stop probe && rm /run/systemd/system/probe.service /run/probe.* && systemctl daemon-reload'

for policy in no always; do
  on dk1 "docker create --name probe --restart $policy lab/busybox:1 sh -c 'echo ERROR fourth >&2; exit 1'" >/dev/null
  start dk1 container
  exits 2 "a container with the restart policy $policy"
  mentions "Its last error in the log of the container:"
  on dk1 'docker rm --force probe' >/dev/null
done
finish
