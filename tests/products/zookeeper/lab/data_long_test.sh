#!/usr/bin/env bash
# ACLs that clients set during an import, killed imports, an export from a compressed snapshot, a restore onto an
# ensemble with another history, members that boot during a restore, and a recovery with db.autocreate=false.
# Also an export of the state before a deletion. PARTS chooses among them.
set -euo pipefail
all="before_deletion changed_acl killed_import compressed_snapshot other_history booted_during_restore without_autocreate"
read -ra parts <<<"${PARTS:-$all}"
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$OPSHOST_SOURCE/tests/support exec /usr/bin/python3 "${0%/*}/data.py" \
  "${parts[@]}"
