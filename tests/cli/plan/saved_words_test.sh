#!/usr/bin/env bash
# A saved plan is readable: its masks, and the reason why a run leaves it.
# shellcheck disable=SC2016  # backticks in messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
diff_lines() { sed -n 's/^      \([-+] \)/\1/p' "$TMPDIR/stdout"; }

harmless=('PasswordAuthentication yes' 'PermitEmptyPasswords yes' 'HostKey /etc/ssh/ssh_host_rsa_key' 'key_buffer_size = 64M'
  'auth_basic "Staff";' 'token_ttl = 60' 'password_min_length = 12' 'ssl_certificate_key /etc/ssl/a.key;' 'secret_backend = vault')
printf '%s\n' 'PasswordAuthentication no' 'password = hunter2old' >app.conf
printf '%s\n' "${harmless[@]}" 'password = hunter2' 'requirepass hunter2' 'api_key: hunter2' 'auth_pass hunter2' \
  'url = postgres://app:hunter2@db/shop' 'export DB_PASSWORD="hunter2"' '<password>hunter2</password>' >new.conf
procedure_2 'require("ops.ensure").on(ctx, machine):copy("new.conf", "app.conf")
ctx:step("rotate the key of the service", { run = function()
  machine.run { "true", "set", "PasswordAuthentication", "yes" }
  machine.run { "true", "--key", "/etc/ssl/b.key", "--reload" }
  machine.run { "true", "auth", "plainword" }
  machine.run { "true", "login", "--pin", "4711" }
end })'
run plan --page --save plan.json p.lua
live=$(diff_lines)
run show plan.json
exits 0 "the review"
same "its diff" "$live" "$(diff_lines)"
for line in "${harmless[@]}" 'rotate the key of the service' 'true set PasswordAuthentication yes' '/etc/ssl/b.key --reload'; do
  shows "$line"
done
holds "the file has no password" test "$(grep -c -e hunter2 -e plainword -e '[ "]4711' plan.json)" = 0
run run --as-planned plan.json
exits 0 "the run makes the same diff"

# departs BODY COMMAND MESSAGE: the command runs between the plan and the run.
departs() {
  echo old | tee app.conf >word
  rm -f current && ln -s one current
  procedure_2 "local on, word = require('ops.ensure').on(ctx, machine), machine.read_file('word'):match('%w+')
$1"
  run plan --save plan.json p.lua
  eval "$2"
  run run --as-planned plan.json
  exits 5 "$1"
  mentions "$3; it was not sent"
}
departs 'on:file("app.conf", "new")' 'echo other >app.conf' \
  'the file app.conf has changed since the plan, so change 1 of the plan plan.json differs'
departs 'on:link("current", "two")' 'ln -sfn three current' \
  'current has changed since the plan, so change 1 of the plan plan.json differs'
departs 'on:file("app.conf", word)' 'echo new >word' \
  'the new content of the file app.conf differs from change 1 of the plan plan.json'
departs 'on:file("app.conf", "old\n")' 'echo other >app.conf' \
  'the plan plan.json has no change in the step "file app.conf", and this is "write app.conf"'
departs 'ctx:step("s", { run = function() machine.run { "echo", word } end })' 'echo new >word' \
  'the command differs from change 1 of the plan plan.json: planned `echo old`, now `echo new`'
departs 'ctx:step("s", { run = function() machine.run({ "cat" }, { stdin = word }) end })' 'echo new >word' \
  'the command `cat` differs from change 1 of the plan plan.json in the option `stdin`'
departs 'ctx:step("s", { sensitive = true, run = function() machine.run { "echo", word } end })' 'echo hunter2 >word' \
  'now local.run(***)'
finish
