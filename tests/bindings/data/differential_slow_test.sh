#!/usr/bin/env bash
# The editors against each format's own parser. SEED=N repeats a run.
# Debian's python3 has the modules of packages.txt; another one in PATH may not.
texts=100
[[ -z ${OPSHOST_TEST_SAMPLE:-} ]] || texts=30
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/bindings/data/differential/compare.py" "${SEED:-1}" "$texts"
