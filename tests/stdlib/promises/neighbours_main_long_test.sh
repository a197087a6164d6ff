#!/usr/bin/env bash
# A stopped release among other runs, in 400 further generated incidents.
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/promises/neighbours.py" "$OPSHOST" 101 500
