#!/usr/bin/env bash
# The promises of resumes and rollbacks on a few generated procedures. These seeds try the promises 9 to 13, and the
# plan of a retried `enter`.
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/promises/search.py" "$OPSHOST" 6 11 13 14 25 29
