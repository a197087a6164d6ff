#!/usr/bin/env bash
# ops.template against Debian's python3-jinja2. SEED=N gives other templates.
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/stdlib/ops/template/compare.py" "${SEED:-1}" 1000
