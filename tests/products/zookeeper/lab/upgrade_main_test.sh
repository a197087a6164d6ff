#!/usr/bin/env bash
# opshost: one version
# An upgrade under writes stops one member at a time, the leader last. from34/ upgrades between two releases.
set -euo pipefail
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$OPSHOST_SOURCE/tests/support exec /usr/bin/python3 "${0%/*}/scenarios.py" \
  other_directory
