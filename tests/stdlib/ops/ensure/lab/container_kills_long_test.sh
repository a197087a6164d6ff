#!/usr/bin/env bash
# The steps on files, resumed from every point of the journal, and rolled back from some; STRIDE=1 takes all.
# opshost: 2 parts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
scratch_parent=$LAB_SSH_DISK
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/targets.sh"

in_container
copies_large_files
all_file_steps
keeps_promises files_are_right
stride=${STRIDE:-13} part=${TEST_PART:-1} parts=${TEST_PARTS:-1}
if ((part == parts)); then survives_every_kill; fi
survives_kills $((stride * parts)) $((stride * part))
finish
