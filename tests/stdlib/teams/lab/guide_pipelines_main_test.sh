#!/usr/bin/env bash
# The commands of the guide's pipelines, each job on a new runner.
unset OPSHOST_HOST_RECORDS
exec /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/guide_pipelines.py" "$OPSHOST"
