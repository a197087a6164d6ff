#!/usr/bin/env bash
# The tutorial shows real output: its files are saved, and its "$ commands" run in order in one shell.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
page=$OPSHOST_SOURCE/docs/start/tutorial.md
mkdir bin
ln -s "$OPSHOST" bin/opshost
export PATH=$PWD/bin:$PATH

# A block is a transcript if it starts with a prompt, and a file if it starts with a comment that names one.
awk '/^```/ { first = inside = !inside; file = ""; next }
     first { first = 0; if (/^\$ /) file = "shown"; else if (/^(--|#) [a-z_]+\.[a-z]+$/) file = $2 }
     file { print >file }' "$page"
same "every Lua block is a file" "$(grep -c '^```lua' "$page")" "$(find . -maxdepth 1 -name '*.lua' | wc -l)"

mapfile -t commands < <(sed -n 's/^\$ //p' shown)
codes=()
for command in "${commands[@]}"; do
  printf '$ %s\n' "$command"
  eval "$command" || codes+=("$?")
done >seen 2>&1

normalised() {
  sed -E 's/[0-9]{8}-[0-9]{6}-[0-9]{3}/RUN/g; s|of .*/upgrade.lua succeeded .* ago|of FILE succeeded|; s/^.*[0-9] Killed .*/Killed/' "$1"
}
same "the output" "$(normalised shown)" "$(normalised seen)"
same "exit codes other than 0: the plan and the crash" "10 137" "${codes[*]}"
finish
