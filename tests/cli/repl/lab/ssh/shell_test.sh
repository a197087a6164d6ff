#!/usr/bin/env bash
# `:sh HOST` beside OpenSSH, its record, and a group with a frozen host.
set -euo pipefail
PYTHONPATH=$OPSHOST_SOURCE/tests/support exec python3 -B "${BASH_SOURCE[0]%/*}/shell.py" "$@"
