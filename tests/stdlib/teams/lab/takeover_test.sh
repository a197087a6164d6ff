#!/usr/bin/env bash
# The takeover of docs/guides/teams.md with real ssh: the machine with the copies is a host of the inventory, and another
# account finishes a run that was killed during a drain.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
unset OPSHOST_HOST_RECORDS
# The logins have a /tmp of their own, and the lab's disk is too small for two executables.
world=$(mktemp -d "${LAB_SSH_DISK%/*}/takeover.XXXXXX")
trap 'rm -rf "$world"' EXIT
chmod 755 "$world"
mkdir -m 777 "$world/host"
install -d -o "$LAB_SSH_KEY_USER" "$world/ops1"
cp "$OPSHOST" "$world/program"
printf '#!/bin/sh\nOPSHOST_STATE=%s exec %s "$@"\n' "$world/ops1" "$world/program" >"$world/opshost"
chmod 755 "$world/opshost"

for member in alice bob; do
  mkdir -p "$world/$member/ops/.git"
  cd "$world/$member/ops"
  install -m 600 "$LAB_SSH_KEY" ../key
  cp "$LAB_SSH_KNOWN_HOSTS" ../known_hosts
  printf 'journal_copy = "ops1:%s"\ninventory = "hosts.ini"\n' "$world/opshost" >opshost.toml
  cat >hosts.ini <<END
web1 ansible_host=${LAB_SSH_ADDRESS_PREFIX}1
ops1 ansible_host=${LAB_SSH_ADDRESS_PREFIX}2
[all:vars]
ansible_port=$LAB_SSH_PORT
ansible_user=$LAB_SSH_KEY_USER
ansible_ssh_private_key_file=$world/$member/key
ansible_ssh_common_args='-o UserKnownHostsFile=$world/$member/known_hosts'
END
  cat >deploy.lua <<LUA
local ensure, procedure, ssh = require "ops.ensure", require "ops.procedure", require "ssh"
return procedure.define {
  summary = "Deploy", uses = { ssh = "change" }, params = { host = procedure.param.host {} },
  run = function(ctx, p)
    local host = ssh.connect(p.host)
    local function send(line) host:run({ "sh", "-c", line }, { cwd = "$world/host" }) end
    ctx:during("drained", { enter = function() send "echo drain >>log" end, leave = function() send "echo undrain >>log" end },
      function() ctx:step("migrate", function() send "cat gate; echo migrate >>log" end) end)
  end,
}
LUA
  cat >restart.lua <<LUA
return require("ops.procedure").define { summary = "Reboot", uses = { ssh = "destroy" }, run = function(ctx)
  require("ops.ensure").on(ctx, require("ssh").connect "ops1"):rebooted { command = { "touch", "$world/host/rebooted" }, timeout = 5 }
end }
LUA
done
chown -R nobody "$world/bob"
chmod 700 "$world/alice"

cd "$world/alice/ops"
export OPSHOST_STATE=$world/alice/state
run run restart.lua
exits 5 "the machine with the copy is not rebooted"
holds "by any name" test ! -e "$world/host/rebooted"
mkfifo -m 666 "$world/host/gate"
"$OPSHOST" run deploy.lua --host web1 &
exec 7>"$world/host/gate"
kill -KILL $!
{ wait $! || true; } 2>/dev/null
exec 7>&-

cd "$world/bob/ops"
as_bob() {
  status=0
  setpriv --reuid nobody --clear-groups --regid nogroup env HOME="$world/bob" OPSHOST_STATE="$world/bob/state" TMPDIR="$world/bob" \
    "$world/program" "$@" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
}
as_bob runs --state unfinished --json
id=$(jq -r '.[0].run' "$TMPDIR/stdout")
as_bob resume "$id" --take-over
exits 0 "another account finishes the run with one command"
cat "$TMPDIR/stderr"
same "each change is made once" "drain migrate undrain" "$(paste -s -d ' ' "$world/host/log")"
holds "the copy stays" cmp "$world/bob/state/runs/$id/journal.jsonl" "$world/ops1/runs/$id/journal.jsonl"

finish
