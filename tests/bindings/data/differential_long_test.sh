#!/usr/bin/env bash
# differential_test.sh with many more texts, and with another seed in each run. SEED=N repeats a run.
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/bindings/data/differential/compare.py" "${SEED:-$RANDOM}" 3000
