#!/usr/bin/env bash
# Generated procedures have no fault, and a stop rarely needs a second command: see main.py.
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/shell_habits/main.py" "$OPSHOST" --count 500 --min-share 90
