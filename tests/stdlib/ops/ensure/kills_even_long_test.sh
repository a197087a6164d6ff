#!/usr/bin/env bash
# The steps on files, killed at the even points of the journal. kills_long_test.sh has the odd ones.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"

all_file_steps
keeps_promises files_are_right
survives_kills 2
finish
