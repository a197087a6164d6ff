#!/usr/bin/env bash
# One part of all faults with all actions of the operator: see matrix.py.
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/own_steps/matrix.py" "$OPSHOST" --part 25/25
