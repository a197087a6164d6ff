#!/usr/bin/env bash
# The promises of resumes and rollbacks on 500 generated procedures. PROMISE_SEEDS=501-2000 chooses others.
# opshost: 4 parts
seeds=${PROMISE_SEEDS:-1-500}
mapfile -t part < <(seq $((${seeds%-*} + ${TEST_PART:-1} - 1)) "${TEST_PARTS:-1}" "${seeds#*-}")
((${#part[@]})) || exit 0
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/promises/search.py" "$OPSHOST" "${part[@]}"
