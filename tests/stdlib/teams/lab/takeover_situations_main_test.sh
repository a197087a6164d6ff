#!/usr/bin/env bash
# When a takeover is refused, when it asks, and what it fences.
unset OPSHOST_HOST_RECORDS
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/takeover_situations.py" "$OPSHOST"
