#!/usr/bin/env bash
# The README's first look at many hosts, with nothing but an ssh_config.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

export HOME=$PWD
mkdir -m 700 .ssh
cat >.ssh/config <<CONFIG
Host web* db1
  User $LAB_SSH_KEY_USER
  Port $LAB_SSH_PORT
  IdentityFile $LAB_SSH_KEY
  UserKnownHostsFile $LAB_SSH_KNOWN_HOSTS
Host web1
  HostName 127.9.0.1
Host web2
  HostName 127.9.0.2
Host db1
  HostName 127.9.0.3
CONFIG

run run "$OPSHOST_SOURCE/examples/many_hosts.lua" web1 web2 db1
exits 0 "hosts that ssh_config knows"
same "equal answers share their lines" "web1, web2, db1 (3):
  $(uname -sr)" "$(cat "$TMPDIR/stdout")"

run run "$OPSHOST_SOURCE/examples/many_hosts.lua" web1 nosuch.invalid
holds "one that fails is named" grep -qF "nosuch.invalid: connect: the name" "$TMPDIR/stdout"
holds "the other went on" grep -qxF "web1 (1):" "$TMPDIR/stdout"
finish
