#!/usr/bin/env bash
# The short form of kill_long_test.sh.
# opshost: not portable
set -euo pipefail
export KILL_STEP=7
[[ -z ${OPSHOST_TEST_SAMPLE:-} ]] || KILL_STEP=19
exec bash "${0%/*}/kill_long_test.sh"
