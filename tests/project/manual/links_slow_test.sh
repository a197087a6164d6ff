#!/usr/bin/env bash
# Relative links and their anchors exist, the index reaches every page, and command lines name real commands and flags.
# The README has the figures of performance.md.
set -euo pipefail
exec python3 "$OPSHOST_SOURCE/tests/project/manual/links.py"
