#!/usr/bin/env bash
# One of 53 parts of matrix.py, chosen by the commit. The number is prime, so a part has every kind of fault.
set -euo pipefail
seed=$("$OPSHOST_SOURCE/tests/support/seed_of_commit")
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/own_steps/matrix.py" "$OPSHOST" --part "$((seed % 53 + 1))/53"
