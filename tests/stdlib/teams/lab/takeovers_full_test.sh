#!/usr/bin/env bash
# 200 generated takeovers; see ../takeovers.py.
unset OPSHOST_HOST_RECORDS
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/takeovers.py" "$OPSHOST" 1 210
