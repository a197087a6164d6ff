#!/usr/bin/env bash
# The steps on files, resumed from every point of the journal, and rolled back from some; STRIDE=1 takes all.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
scratch_parent=$LAB_SSH_DISK
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/targets.sh"

over_ssh
copies_large_files
all_file_steps
keeps_promises files_are_right
survives_every_kill
survives_kills "${STRIDE:-13}"
finish
