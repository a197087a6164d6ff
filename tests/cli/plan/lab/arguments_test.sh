#!/usr/bin/env bash
# A plan rejects every argument that a run rejects. Each declared change is called with wrong values in each of its
# arguments, in a plan and in a run, and both must give the same errors.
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
      /^(Changes |A change that cannot be undone)/ { print name }' "reference/$module.md"
  done | sort -u | tee declared) <("$OPSHOST" run "$calls" names | sort -u))"
holds "the reference has them" test "$(wc -l <declared)" -gt 50

long plan "$calls" try
exits 10 "the plan"
grep '^rejected ' "$TMPDIR/stdout" >planned
long run "$calls" try
exits 0 "the run"
grep '^rejected ' "$TMPDIR/stdout" >ran
same "the same calls are rejected, with the same messages" "$(cat ran)" "$(cat planned)"
holds "they are many" test "$(wc -l <ran)" -gt 300
finish
