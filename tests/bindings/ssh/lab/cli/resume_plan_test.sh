#!/usr/bin/env bash
# The plan of a resume over ssh: it reads the state of an interrupted command, and leaves that for the resume.
# shellcheck disable=SC2016  # for the shell on the host
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
source "$OPSHOST_SOURCE/tests/support/resume_plan.sh"
export OPSHOST_STATE=$PWD/state

printf '%s\n' '[all:vars]' "known_hosts=$LAB_SSH_KNOWN_HOSTS" "user=$LAB_SSH_KEY_USER" "key=$LAB_SSH_KEY" \
  '[web]' "web1 address=127.9.0.1 port=$LAB_SSH_PORT" >hosts.ini
on_host() {
  ssh -F none -o BatchMode=yes -o UserKnownHostsFile="$LAB_SSH_KNOWN_HOSTS" -i "$LAB_SSH_KEY" -p "$LAB_SSH_PORT" \
    "$LAB_SSH_KEY_USER@127.9.0.1" "$1"
}
there=$(on_host 'mktemp -d')
trap 'on_host "touch $there/go; rm -r $there"' EXIT
on_host "echo old >$there/app.conf"

procedure 'local host = require("ssh").connect(ops.inventory.hosts()[1])
ctx:step("migrate", { run = function()
  host:run({ "sh", "-c", "echo x >>log; while test -e log -a ! -e go; do sleep 0.05; done; touch ended" }, { cwd = "'"$there"'" })
  host:run({ "true" })
end })
require("ops.ensure").on(ctx, host):file("'"$there"'/app.conf", "new\n")' 'uses = { ssh = "change" },'
"$OPSHOST" run --inventory hosts.ini p.lua &
wait_until on_host "test -e $there/log"
kill -s KILL $!
wait $! 2>/dev/null || true

run plan --resume last
exits 10 "a command that is still running"
holds "the plan says so" grep -q 'because its command is still running' "$TMPDIR/stdout"
holds "and continues" grep -q '^ *+new' "$TMPDIR/stdout"

on_host "touch $there/go"
wait_until on_host "test -e $there/ended"
run plan --resume last --json --save left.json
exits 10 "the command has ended"
same "the steps" "migrate,file $there/app.conf on web1" "$(jq -r '[.changes[].step] | join(",")' "$TMPDIR/stdout")"
on_host "echo other >$there/app.conf"
run resume last --as-planned left.json
exits 5 "another tool has written the file"
mentions "the file $there/app.conf on web1 has changed since the plan"
resumes_as_planned "a new plan" 0
same "the command ran once" "x new" "$(on_host "cat $there/log $there/app.conf" | xargs)"
finish
