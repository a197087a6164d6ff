#!/usr/bin/env bash
# opshost: one version
# On a machine with Linux 3.10 (CentOS 7): a procedure over ssh, and programs that ssh_config names.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state HOME=$PWD

mkdir -m 700 .ssh
cat >.ssh/config <<CONFIG
Match originalhost web1 exec "test -e .ssh/config"
  HostName 127.9.0.1
Host *
  User $LAB_SSH_KEY_USER
  Port $LAB_SSH_PORT
  IdentityFile $LAB_SSH_KEY
  UserKnownHostsFile $LAB_SSH_KNOWN_HOSTS
CONFIG
cat >note.lua <<'LUA'
local machine, ssh = require "local", require "ssh"
return require("ops.procedure").define { summary = "x", uses = { ssh = "change", ["local"] = "change" },
  run = function(ctx)
    local host = ssh.connect { host = "web1" }
    ctx:step("note", { run = function() host:run { "sh", "-c", "echo one >note" } end })
    ctx:step("edit", { run = function() host:edit("note", function(text) return text .. "two\n" end) end })
    ctx:step("here", { run = function() machine.write_file("copy", host:read_file("note")) end })
    ctx:step("program", { run = function() machine.run { "sh", "-c", "echo three >>copy" } end })
  end }
LUA
printf '#!/bin/sh\nexec %q %q "$@"\n' "$OPSHOST_SOURCE/tests/support/on_old_kernel" "$OPSHOST" >old
chmod +x old
OPSHOST=$PWD/old
run run note.lua
exits 0 "a procedure"
says_nothing
same "what it did" $'one\ntwo\nthree' "$(cat copy)"
run man
exits 0 "the manual page"
finish
