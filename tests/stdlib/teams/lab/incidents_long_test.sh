#!/usr/bin/env bash
# Two laptops and a CI runner: generated incidents, and the slower situations. TEAM_SEEDS=301-600 chooses others.
# opshost: 2 parts
set -euo pipefail
part=${TEST_PART:-1} count=$((300 / ${TEST_PARTS:-1}))
seeds=$(((part - 1) * count + 1))-$((part * count))
STARTS=20 python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/situations.py" "$OPSHOST" simultaneous_starts
[[ $part != 1 ]] || python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/meetings.py" "$OPSHOST"
python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/search.py" "$OPSHOST" "${TEAM_SEEDS:-$seeds}"
