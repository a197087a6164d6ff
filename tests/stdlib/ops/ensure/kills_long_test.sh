#!/usr/bin/env bash
# The steps on files, killed at every point of the journal.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"

all_file_steps
keeps_promises files_are_right
survives_every_kill
survives_kills 1
finish
