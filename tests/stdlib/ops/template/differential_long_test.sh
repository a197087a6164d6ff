#!/usr/bin/env bash
# differential_slow_test.sh with many more templates.
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/stdlib/ops/template/compare.py" "${SEED:-2}" 10000
