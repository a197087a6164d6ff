#!/usr/bin/env bash
# A stopped release among other runs, in 100 generated incidents.
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/promises/neighbours.py" "$OPSHOST" 1 100
