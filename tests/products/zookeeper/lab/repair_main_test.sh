#!/usr/bin/env bash
# A member with a truncated log is rebuilt, and a backup is restored after the loss of all data directories.
set -euo pipefail
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$OPSHOST_SOURCE/tests/support exec /usr/bin/python3 "${0%/*}/scenarios.py" \
  truncated_log total_loss
