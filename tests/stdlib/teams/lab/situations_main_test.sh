#!/usr/bin/env bash
# Two laptops and a CI runner: single situations.
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/situations.py" "$OPSHOST"
