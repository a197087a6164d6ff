#!/usr/bin/env bash
# Generated procedures have no fault, and a stop rarely needs a second command: see main.py.
set -euo pipefail
play() { python3 -B "$OPSHOST_SOURCE/tests/stdlib/shell_habits/main.py" "$OPSHOST" "$@"; }
play --count 500 --min-share 90 --max-commands 3
# A second resume follows only a new failure, such as a replica that has fallen behind meanwhile.
play --count 200 --min-share 100 --max-commands 2 --terminal
