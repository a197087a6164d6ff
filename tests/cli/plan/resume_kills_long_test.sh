#!/usr/bin/env bash
# The plan of a resume has the changes of that resume, wherever the run was killed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
source "$OPSHOST_SOURCE/tests/support/resume_plan.sh"
export OPSHOST_STATE=$PWD/state

point=1
while killed_at "$point"; do point=$((point + 1)); done
holds "the run has many kill points" test "$point" -gt 50
finish
