#!/usr/bin/env bash
# A few generated pipelines; see ../pipelines.py.
unset OPSHOST_HOST_RECORDS
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/pipelines.py" "$OPSHOST" 1 10
