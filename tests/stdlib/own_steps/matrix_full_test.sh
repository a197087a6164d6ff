#!/usr/bin/env bash
# All faults with all actions of the operator: see matrix.py.
# opshost: 25 parts
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/own_steps/matrix.py" "$OPSHOST" --part "${TEST_PART:-1}/${TEST_PARTS:-1}"
