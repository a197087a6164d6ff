#!/usr/bin/env bash
# A rollback finds the target of a step that only the journal has: through the script's connection, or its own.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
scratch_parent=$LAB_SSH_DISK
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/targets.sh"
export LAB_SSH_PASSWORD

# rolls_back WHAT PLACE OPTIONS DELETED [FIRST_LINE]: the lines that match DELETED are gone before the rollback.
rolls_back() {
  echo old >"$scratch/conf"
  cat >p.lua <<LUA
local ssh = require "ssh"
local function connect(number, options)
  options.host, options.port, options.known_hosts = "127.9.0." .. number, $LAB_SSH_PORT, "$LAB_SSH_KNOWN_HOSTS"
  return ssh.connect(options)
end
return require("ops.procedure").define { summary = "x", uses = { ssh = "change", docker = "change" },
  run = function(ctx)
    ${5:-}
    local on = require("ops.ensure").on(ctx, $2, { backups = "$scratch/backups", $3 })
    on:file("$scratch/conf", "new\n")
    on = nil collectgarbage() collectgarbage()
  end }
LUA
  run run --unchecked p.lua
  exits 0 "$1: the run"
  same "$1: the new file" new "$(cat "$scratch/conf")"
  sed -Ei "/$4/d" p.lua
  run resume last --rollback --edited
  exits 0 "$1: the rollback"
  same "$1: the old file" old "$(cat "$scratch/conf")"
}

KEY="user = '$LAB_SSH_KEY_USER', key = '$LAB_SSH_KEY'"
PASSWORD="user = '$LAB_SSH_PASSWORD_USER', password = require('ops.secret').env('LAB_SSH_PASSWORD')"
rolls_back "a jump host with a password" "connect(2, { $KEY, via = connect(1, { $PASSWORD }) })" "as_user = 'root'" "on:file"
rolls_back "the login in the journal" "connect(2, { $KEY, as_user = 'root', via = connect(1, { $KEY }) })" "" "on:file|on = "
rolls_back "a connection that the script has closed" "connect(2, { $KEY, as_user = 'root' })" "" "on:file|on = " \
  "connect(2, { $KEY }):close()"
in_container
rolls_back "a container" "$place" "" "on:file"
finish
