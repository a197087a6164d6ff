#!/usr/bin/env bash
# Wrong owners, firewalls between peers, a standalone member, and starts that fail.
set -euo pipefail
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$OPSHOST_SOURCE/tests/support exec /usr/bin/python3 "${0%/*}/scenarios.py" \
  owners_and_links failed_starts
