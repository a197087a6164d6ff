#!/usr/bin/env bash
# A host that is this machine and has a default user: nothing runs as the user of opshost instead.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=dumb OPSHOST_STATE=$PWD/state
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
echo 'here ansible_connection=local ssh_as_user=daemon' >hosts.ini
chmod go-w hosts.ini
# root needs no sudo. For other users, this one prints the value of -u, as `id -un` would.
mkdir bin
# shellcheck disable=SC2016  # for the stand-in
printf '%s\n' '#!/bin/sh' 'echo "$3"' >bin/sudo
chmod +x bin/sudo
PATH=$PWD/bin:$PATH

on_terminal repl -i hosts.ini <<'END'
:sh here id -un
"list: " .. here:read({ "id", "-un" }, { cwd = "/" }).stdout
"line: " .. here:read(ops.shell "id -un", { cwd = "/" }).stdout
:save session.lua
END
shows "here: daemon"
shows "list: daemon"
if ((EUID == 0)); then
  shows "line: daemon"
else
  shows 'on this machine only a list of words can run as daemon; write { "sh", "-c", LINE }'
fi
holds "a saved shell line keeps its user" grep -qF 'as_user = "daemon"' session.lua
holds "a saved call is left out" grep -qF -- \
  "-- left out, because it ran on this machine as daemon; use the module \`local\` with as_user:" session.lua
finish
