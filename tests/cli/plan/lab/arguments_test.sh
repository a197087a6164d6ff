#!/usr/bin/env bash
# A plan rejects every argument that a run rejects. Each declared change is called with wrong values in each of its
# arguments, in a plan and in a run.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
calls=$OPSHOST_SOURCE/tests/cli/plan/lab/wrong_arguments.lua
docker() { command docker -H "unix://$LAB_DOCKER_SOCKET" "$@"; }
docker run -d --name wrong-arguments lab/busybox:1 sleep 600 >/dev/null

run types --reference reference
# The changes of k8s and keepalived are written in Lua, which runs in a plan, too.
same "every declared change is called" "" "$(comm -23 <(
  for module in local http ssh docker mysql zk; do
    awk '/^###+ `/ { name = $0; sub(/^#+ `/, "", name); sub(/[(`].*/, "", name) }
      /^Changes / { print name }' "reference/$module.md"
  done | sort -u | tee declared) <("$OPSHOST" run "$calls" | sort -u | tee called))"
holds "the reference has them" test "$(wc -l <declared)" -gt 50

# One plan for each, because a plan ends where it needs to read what an earlier change may have altered.
mapfile -t names <called
for name in "${names[@]}"; do
  run plan "$calls" "$name"
  grep '^rejected ' "$TMPDIR/stdout" || true
done >planned
long run "$calls" "${names[@]}"
exits 0 "the run"
grep '^rejected ' "$TMPDIR/stdout" >ran
# The plan rejects more: some calls of the run fail on their missing target before all arguments are used.
same "the plan rejects the same calls, with the same messages" "" "$(grep -avxFf planned ran || true)"
holds "they are many" test "$(wc -l <ran)" -gt 300
finish
