#!/usr/bin/env bash
# Host:get in a plan and under --observe-only: the destination stays as it is, and later reads see the download.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$TMPDIR/state
mkdir work && cd work

host="require('ssh').connect { host = '127.9.0.1', name = 'web1', port = $LAB_SSH_PORT, user = 'root',
  key = '$LAB_SSH_KEY', known_hosts = '$LAB_SSH_KNOWN_HOSTS' }"
procedure() {
  cat >../p.lua <<END
local machine, ops, host = require "local", require "ops", $host
return require("ops.procedure").define { summary = "s", uses = { ssh = "${2:-observe}", ["local"] = "observe" },
  run = function(ctx) $1 end }
END
}
picture() { find . "$TMPDIR" -mindepth 1 \( -path './*' -o -name 'opshost-*' \) -printf '%p %i %s %T@\n' | sort; }
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
version=$(cat /etc/debian_version)
echo "the last good backup" >backup
ln -s backup latest
before=$(picture)

procedure 'ctx:step("fetch", { run = function() host:get("/etc/debian_version", "latest") end })
  ctx:step("another", { done = function() return machine.exists("new") ~= nil end,
    run = function() host:get("/etc/debian_version", "new") end })
  ops.try(function() host:get("/missing", "new") end, { "ssh.not_found" })
  print(machine.read_file("backup") .. machine.read_file("./new") .. machine.stat("new").name)'
run plan ../p.lua
exits 10 "a plan of downloads"
prints "$version
$version
new
fetch: download /etc/debian_version from web1 to latest, which replaces that file
another: download /etc/debian_version from web1 to new
no changes, 2 downloads; the plan is exact"
run plan --page ../p.lua
shows "  ~ fetch     download /etc/debian_version from web1 to latest, which replaces that file"
shows "No changes. 2 downloads."

procedure 'host:get("/etc/debian_version", "backup") io.write(machine.read(ops.shell "cat <backup").stdout)'
run plan ../p.lua
exits 10 "a command that reads the download"
same "its output" "$version" "$(head -n 1 "$TMPDIR/stdout")"
shows "the plan is not exact"

procedure 'local copy = machine.temp() .. "/copy" host:get("/etc/debian_version", copy) io.write(machine.read_file(copy))'
run plan ../p.lua
exits 0 "a download to a temporary directory"
run run --observe-only ../p.lua
exits 0 "the same under --observe-only"

procedure 'host:get("/etc/debian_version", "missing/backup")'
run plan ../p.lua
exits 2 "a destination without its directory"

run eval --observe-only "($host):get('/etc/debian_version', 'latest')"
exits 5 "--observe-only"
holds "it says why" grep -qF 'Host:get would replace "latest" on this machine, and this was started with --observe-only; download to a new path [gate.observe_only]' "$TMPDIR/stderr"

procedure 'ctx:step("dump", { run = function() host:run(ops.shell "echo dump >/tmp/dump") end })
  ctx:step("fetch", { run = function() host:get("/tmp/dump", "backup") end })
  ctx:step("send", { run = function() host:put("backup", "/tmp/dump.copy") end })
  ctx:step("sum", { run = function() host:run { "echo", machine.checksum("backup") } end })' change
run plan --save ../plan.json ../p.lua
exits 10 "a download of a file that the run creates"
shows '<the download backup>'
run plan --page ../p.lua
same "its step is not called unchanged" 0 "$(grep -c '^Unchanged' "$TMPDIR/stdout" || true)"
same "the files after all of these" "$before" "$(picture)"
run run --as-planned ../plan.json ../p.lua
exits 0 "the run follows that plan"
same "its download" dump "$(cat backup)"

procedure 'host:get("/etc/debian_version", "backup")
  ctx:step("send", { run = function() host:put("backup", "/tmp/version") end })' change
run plan --save ../plan.json --record ../plan.rec ../p.lua
exits 10 "a saved plan that sends the download"
holds "it has the checksum of the download" grep -qF "$(sha256sum </etc/debian_version | cut -c -64)" ../plan.json
same "temporary copies in the recording" 0 "$(grep -c 'opshost-\|divert' ../plan.rec || true)"
run run --as-planned ../plan.json ../p.lua
exits 0 "the run follows it"
finish
