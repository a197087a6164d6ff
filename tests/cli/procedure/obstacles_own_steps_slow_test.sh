#!/usr/bin/env bash
# Obstacles of a rollback beside the script's own steps, whose undos a plan does not follow.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

mkdir -p build/conf
echo 'port = 80' >build/conf/app.ini
tar -C build -czf release.tar.gz .

# script BODY: a new host, and p.lua. own(NAME, COMMAND, UNDO) is a step of the script.
script() {
  rm -rf state host
  mkdir -p host/releases/{0,1}
  ln -s releases/1 host/current
  echo old >host/conf
  cat >p.lua <<END
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local function sh(line) machine.run({ "sh", "-c", line }, { repeatable = true }) end
return procedure.define { summary = "x", uses = { ["local"] = "destroy" }, run = function(ctx)
  local on = ensure.on(ctx, machine)
  local function own(name, line, undo)
    ctx:step(name, { run = function() sh(line) end, undo = undo and function() sh(undo) end })
  end
  $1
end }
END
}
ran() {
  script "$1"
  run run p.lua
  exits 0 "the run"
}
restores_conf() {
  run resume last --rollback
  exits "${2:-7}" "$1"
  same "the file" old "$(<host/conf)"
}
current() { same "the link" "$1" "$(readlink host/current)"; }

ran 'on:file("host/conf", "new\n") own("tune", "echo tuned >>host/conf", "sed -i /tuned/d host/conf")
  own("other", "true") on:line("host/conf", "x=1")'
restores_conf "the run's own later write is no foreign change"
ran 'ctx:during("maintenance", { enter = function() sh "sed -i 1iclosed host/conf" end,
  leave = function() sh "sed -i /closed/d host/conf" end }, function() on:line("host/conf", "x=1") end)'
restores_conf "a block that edits the file" 0

ran 'own("copy", "cp host/conf host/saved", "cp host/saved host/conf") on:line("host/conf", "x=1")'
echo foreign >host/conf
run resume last --rollback --obstacles keep
exits 7 "an undo of the script that overwrites a kept file"
said "host/conf was to be kept, but has changed during the rollback"
same "the copy" foreign "$(find state -path '*/found-*/conf' -exec cat {} +)"

ran 'own("unpack", "cp -r build host/releases/2", "rm -r host/releases/2") on:link("host/current", "releases/2")'
rmdir host/releases/1
run plan --rollback --obstacles keep last
holds "the plan leaves the undo out" grep -q 'does not run: its undo may remove' "$TMPDIR/stdout"
run resume last --rollback --obstacles keep
exits 7 "a release that a step of the script has made"
holds "it stays" test -d host/current/conf

ran 'on:archive("release.tar.gz", "host/releases/2") on:link("host/latest", "releases/2")
  on:link("host/current", "latest") own("migrate", "touch host/migrated", "rm host/migrated")'
rmdir host/releases/1
is_predicted() { touch host/releases && run plan --rollback --page last && grep -q '! obstacle: ' "$TMPDIR/stdout"; }
wait_until is_predicted
run resume last --rollback
exits 2 "a deleted release behind a step of the script"
holds "that step is not undone" test -e host/migrated
run resume last --rollback --obstacles keep
holds "a link on the way stays" test -d host/current/conf

release='on:archive("release.tar.gz", "host/releases/2") on:link("host/previous", "releases/1")
  on:link("host/current", "releases/2") on:file("host/conf", "new\n")'
script "$release own('prune', 'rmdir host/releases/0') own('check', 'false')"
ln -s releases/0 host/previous
run run p.lua --on-failure rollback
exits 2 "an automatic rollback, and a link to something older than the run"
current releases/1
script "$release own('prune', 'rmdir host/releases/1') own('check', 'false')"
run run p.lua --on-failure rollback
exits 2 "an automatic rollback that cannot go back"
same "the host is whole" "releases/2 new" "$(readlink host/current) $(<host/conf)"

can_only_keep() {
  run resume last --rollback --json
  same "$1" "[false]" "$(jq -c '[.error.detail.obstacles[].can_restore]' "$TMPDIR/stdout")"
}
script 'on:tree("build", "host/site")'
mkdir -p host/site/conf
echo 'port = 79' >host/site/conf/app.ini
run run p.lua
rm -r host/site/conf
can_only_keep "a file of a tree whose directory is gone"
ran 'on:archive("release.tar.gz", "host/app") on:directory("host/app/conf", { mode = "0700" })'
echo 'port = 81' >host/app/conf/app.ini
run resume last --rollback
exits 2 "a member in a directory that another step has changed"
same "nothing is undone" 700 "$(stat -c %a host/app/conf)"
finish
