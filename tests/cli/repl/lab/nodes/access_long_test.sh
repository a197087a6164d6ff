#!/usr/bin/env bash
# An incident at the prompt with a plain Ansible inventory: access, groups, completion, Ctrl-C and the pager.
set -euo pipefail
PYTHONPATH=$OPSHOST_SOURCE/tests/support exec python3 -B "${BASH_SOURCE[0]%/*}/access.py"
