#!/usr/bin/env bash
# The prompt works while the journal's disk is full, and records again once the operator has freed it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

enter_mount_namespace

mkdir disk
mount -t tmpfs -o size=2m tmpfs disk
export OPSHOST_STATE=$PWD/disk/state
head -c 2000K /dev/zero >disk/filler
run repl <<'END'
machine = require "local"
machine.mkdir("before")
machine.run { "rm", "disk/filler" }
machine.mkdir("after")
END
exits 0 "the prompt frees the disk"
holds "all changes are made" test -d before -a -d after -a ! -e disk/filler
says <<'END'
HH:MM:SS warning: changes are sent, but not recorded: the disk of the journal is full or has failed [journal.full]
END
same "one run" 1 "$(find disk/state/runs -mindepth 1 -maxdepth 1 | wc -l)"
run show "$(basename disk/state/runs/*)"
holds "with the last change" grep -qF 'local.mkdir("after"): sent' "$TMPDIR/stdout"
umount disk
finish
