#!/usr/bin/env bash
# A resume asks before it stores another value of a secret than the finished steps have. Logins may change.
# shellcheck disable=SC2016  # the variables are for the shell of a step
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# interrupted USE [SOURCE]: two steps use the secret, and the run stops between them. USE has `name` and `secret`.
interrupted() {
  rm -rf state one two ready
  procedure "local secret = ${2:-ops.secret.env 'PW'}
local function step(name, run) ctx:step(name, { run = run }) end
local function use(name) $1 end"'
use("one")
ctx:require("ready", function() return step and machine.exists("ready") ~= nil end)
use("two")'
  PW=first-value run run p.lua
  exits 5 "a run that stops"
  touch ready
}
write='step(name, function() machine.write_file(name, secret) end)'

interrupted "$write"
holds "the journal has no plain checksum" test "$(grep -rc "$(printf first-value | sha256sum | cut -c1-12)" state/runs/*/journal.jsonl)" = 0
PW=second-value run resume last
exits 3 "a changed value"
hide_ids
same "the question" "$(cat <<'SAYS'
opshost: /PWD/p.lua:6: the question "changed env PW" needs an answer: The secret from env PW has another value than the one that the run has stored in "one". The step "two" would store the new value, and finished steps keep the old one. Restore the old value, or roll back, or accept the new one.
If the procedure generates this secret, let its next run use ctx:secret, which gives a resume the same value.
The run RUN is waiting for an answer [answer.needed].
There is no terminal. Valid answers: "accept", "stop". Answer with:
  opshost resume RUN --answer 'changed env PW=accept'
  opshost resume RUN --answer 'changed env PW=stop'
SAYS
)" "$(head -n 6 "$TMPDIR/stderr")"
PW=second-value on_terminal resume last <<<stop
exits 5 "stop, at a terminal"
holds "nothing was written" test ! -e two
PW=first-value run resume last
exits 0 "the old value again"

interrupted "$write" 'ops.secret.command { "cat", "/proc/sys/kernel/random/uuid" }'
run resume last
exits 3 "a generated value"
eval "run $(grep -m 1 -o 'resume .*accept.*' "$TMPDIR/stderr")"
exits 0 "the printed command accepts it"

interrupted "$write"
rm state/runs/*/digest-key
PW=second-value run resume last
exits 0 "without the key nothing is compared"

check() {
  interrupted "$3" "${4:-}"
  PW=second-value API_TOKEN=second-value run resume last
  exits "$1" "$2"
}
export API_TOKEN=first-value
check 3 "a ready step" 'require("ops.ensure").on(ctx, machine):file(os.getenv("PWD") .. "/" .. name, ops.secret.format("a=%s\n", secret))'
check 3 "the input of a command" 'step(name, function() machine.run({ "cat" }, { stdin = ops.secret.format("app:%s", secret) }) end)'
check 3 "a variable that a shell line stores" 'step(name, function() machine.run(ops.shell [[echo "$P" >out]], { env = { P = secret } }) end)'
check 3 "a token in a file" "$write" 'ops.secret.env "API_TOKEN"'
check 0 "a login in a variable" 'step(name, function() machine.run(ops.shell "true >out", { env = { MYSQL_PWD = secret } }) end)'
check 0 "the input of a login" 'step(name, function() machine.run({ "sh", "-c", "cat", "login" }, { stdin = secret }) end)'
check 0 "a token as input" 'step(name, function() machine.run({ "cat" }, { stdin = secret }) end)' 'ops.secret.env "API_TOKEN"'
check 0 "a value that was not stored before" 'if name == "two" then '"$write"' else step(name, function() machine.run { "true" } end) end'
finish
