#!/usr/bin/env bash
# The mode of new files with keys; files without a diff; names of steps that end in the middle of an assignment.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
umask 022

steps() {
  cat >p.lua <<END
local machine = require "local"
return require("ops.procedure").define { summary = "s", uses = { ["local"] = "change" }, run = function(ctx)
  local on = require("ops.ensure").on(ctx, machine)
  $1
  return on ~= nil
end }
END
}
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }

printf '%s\n' '-----BEGIN RSA PRIVATE KEY-----' bm90IGEga2V5 '-----END RSA PRIVATE KEY-----' >key
printf '%s\n' '-----BEGIN CERTIFICATE-----' bm90IG9uZQ== '-----END CERTIFICATE-----' >certificate
printf '%s\n' '{"private_key": "-----BEGIN PRIVATE KEY-----\nbm90IGEga2V5\n-----END PRIVATE KEY-----\n"}' >account
echo "grep -e '-----BEGIN PRIVATE KEY-----' /etc/ssl/*" >script
echo old >existing
steps 'for _, name in ipairs { "key", "certificate", "account", "script" } do on:copy(name, name .. ".new") end
  on:template("key", "rendered") on:file("both", machine.read_file "certificate" .. machine.read_file "key")
  on:copy("key", "shared", { mode = "0640" }) on:copy("key", "existing", { mode = "0644" })'
run plan --page p.lua
exits 10 "a plan with keys"
holds "it has the mode" grep -qE 'key.new.*mode 0600' "$TMPDIR/stdout"
run run p.lua
exits 0 "their run"
same "the modes" "600 644 600 644 600 600 640 644" \
  "$(stat -c %a {key,certificate,account,script}.new rendered both shared existing | paste -sd ' ')"
echo old >existing
steps 'on:copy("key", "existing")'
run run p.lua
exits 5 "a key for a file that everybody can read"
same "that file" old "$(cat existing)"

printf '%s\n' '# valid login shells' /bin/sh >shells
echo swordfish >passwords.txt
steps 'ctx:step("s", { run = function()
  machine.write_file("shells", "# valid login shells\n/bin/sh\n/bin/zsh\n")
  for _, name in ipairs { "key", "passwords.txt" } do machine.edit(name, function(text) return text .. "x\n" end) end
end })'
run plan --page p.lua
exits 10 "files that mention credentials"
shows '+ /bin/zsh'
shows 'key: the text has a private key'
shows "passwords.txt: no diff, because the file's name suggests credentials"

for match in 'password=' 'password = ' ' *token=' 'secret=\"' "psk='" '\"token\": \"' "IDENTIFIED BY '"; do
  rm -rf state
  : >conf
  steps "on:line('conf', \"${match#' *'}x\", { match = \"$match\" })
    ctx:step('last', { run = function() machine.run { 'sh', '-c', 'echo \"it is over\" >&2; exit 1' } end })"
  for command in "plan --json p.lua" "run --json p.lua" "show --json last"; do
    read -ra words <<<"$command"
    run "${words[@]}"
    holds "$match: $command is JSON" python3 -c 'import json, sys; json.load(open(sys.argv[1]))' "$TMPDIR/stdout"
    shows 'it is over'
  done
  run show last
  shows 'it is over'
  run plan --page p.lua
  shows 'it is over'
done
finish
