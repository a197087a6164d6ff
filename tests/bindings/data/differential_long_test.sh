#!/usr/bin/env bash
# differential_slow_test.sh with many more texts. SEED=N gives other texts.
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/bindings/data/differential/compare.py" "${SEED:-2}" 2000
