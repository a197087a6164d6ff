#!/usr/bin/env bash
# A deleted subtree comes back from an export, and existing nodes are overwritten only on request.
set -euo pipefail
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$OPSHOST_SOURCE/tests/support exec /usr/bin/python3 "${0%/*}/data.py" \
  deleted_subtree existing_nodes changed_meanwhile
