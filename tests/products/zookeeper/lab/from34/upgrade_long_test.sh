#!/usr/bin/env bash
# Upgrades from 3.4 to 3.8 with a writing client: from an archive, from a URL, and from packages.
set -euo pipefail
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$OPSHOST_SOURCE/tests/support exec /usr/bin/python3 "${0%/*}/../scenarios.py" \
  upgrade download packages
