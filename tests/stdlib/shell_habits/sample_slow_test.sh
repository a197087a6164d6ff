#!/usr/bin/env bash
# Two generated procedures for each habit: see main.py.
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/shell_habits/main.py" "$OPSHOST" --count 38
