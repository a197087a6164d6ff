#!/usr/bin/env bash
# docs/start/incident.md shows real output: its "$ commands" run in order in one shell. "..." matches any text.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
mkdir bin
ln -s "$OPSHOST" bin/opshost
export PATH=$PWD/bin:$PATH

awk '/^```/ { inside = !inside; file = /lua/ ? "release.lua" : "shown"; next } inside { print >file }' \
  "$OPSHOST_SOURCE/docs/start/incident.md"
mapfile -t commands < <(sed -n 's/^\$ //p' shown)
codes=()
for command in "${commands[@]}"; do
  printf '$ %s\n' "$command"
  eval "$command" || codes+=("$?")
done >seen 2>&1

# Prints the first command whose output is not as shown.
first_difference() {
  python3 - <<'END'
import re
shown, seen = (open(name).read().split("\n$ ") for name in ("shown", "seen"))
for expected, actual in zip(shown, seen, strict=True):
    if not re.fullmatch(".*".join(map(re.escape, expected.split("..."))), actual, re.S):
        print(actual)
        break
END
}
difference=$(first_difference)
same "output that differs" "" "$difference"
same "exit codes other than 0: the failure, the crash, the question, the refused undo and what stays" "2 137 3 2 7" "${codes[*]}"
finish
