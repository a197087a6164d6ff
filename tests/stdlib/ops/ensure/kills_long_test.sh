#!/usr/bin/env bash
# The steps on files, killed at every point of one run, and at the odd points of separate runs. The even points are in
# kills_even_long_test.sh, because one test of all points would reach its time limit.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"

all_file_steps
keeps_promises files_are_right
survives_every_kill
survives_kills 2 1
finish
