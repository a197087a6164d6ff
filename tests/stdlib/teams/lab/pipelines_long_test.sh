#!/usr/bin/env bash
# 200 generated pipelines; see ../pipelines.py.
unset OPSHOST_HOST_RECORDS
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/pipelines.py" "$OPSHOST" 11 200
