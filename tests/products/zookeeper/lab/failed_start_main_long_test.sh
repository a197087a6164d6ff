#!/usr/bin/env bash
# A server that exits after its start ends the run with its own error, and the run continues after the correction.
set -euo pipefail
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$OPSHOST_SOURCE/tests/support exec /usr/bin/python3 "${0%/*}/failed_start.py" \
  bad_setting foreign_directory port_in_use restore own_commands
