#!/usr/bin/env bash
# A large journal takes no memory in the commands for other runs.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/large_journal.sh"

stopped_run unrelated
mkfifo gate
CHANGES=6000 NAMES=5 "$OPSHOST" run daemon.lua <gate &
daemon=$!
exec 3>gate
wait_until test -e ready
is_small runs --json
same "the live script" "running $daemon" "$(jq -r '.[0] | "\(.state) \(.process.pid)"' "$TMPDIR/stdout")"
exec 3>&-
wait "$daemon"
NAMES=5 run run procedure.lua
exits 1 "a large procedure"
large=$OPSHOST_STATE/runs/$(latest)
holds "its journal is large" test "$(stat -c %s "$large/journal.jsonl")" -gt 8000000
is_small runs --json
same "the states" "failed true,done false" "$(jq -r '.[:2] | map("\(.state) \(.unfinished)") | join(",")' "$TMPDIR/stdout")"
listed=$(cat "$TMPDIR/stdout")
sed -i '$d' "$large/condensed.jsonl"
is_small runs --json
prints "$listed"
is_small show "$id"
is_small resume "$id"
is_small resume "$id" --rollback

finish
