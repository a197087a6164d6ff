#!/usr/bin/env bash
# Times, escaping, HMAC and CSV give the results of Python's standard library, on seeded inputs.
# opshost: not portable
set -euo pipefail
python3 -B "$OPSHOST_SOURCE/tests/stdlib/ops/like_python.py"
