#!/usr/bin/env bash
# The shell mode, `:save --changes` and the pager, at a pseudo-terminal with hosts that are this machine.
set -euo pipefail
PYTHONPATH=$OPSHOST_SOURCE/tests/support exec python3 -B "${BASH_SOURCE[0]%/*}/shell_mode.py"
