#!/usr/bin/env bash
# ensure.container with kills, with new settings, and from the states that a crash or another person leaves.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/containers/containers.sh"

steps "$REPLACEMENT"
keeps_promises is_replaced
survives_every_kill
survives_kills "${STRIDE:-11}"
steps "$UPGRADE"
keeps_promises is_upgraded
survives_every_kill

# opshost dies inside of the call that recreates: after the rename, or after the creation.
for is_created in false true; do
  afresh
  engine pull -q "$next" >/dev/null
  : >points
  while ! grep -qs '/recreates"' "$OPSHOST_STATE"/runs/*/journal.jsonl; do
    if has_begun; then killed_at_new_point resume last; else killed_at_new_point run p.lua; fi
  done
  engine stop shop >/dev/null
  engine rename shop "shop.old-$(engine inspect -f '{{.Id}}' shop | cut -c-12)"
  if $is_created; then engine create --name shop "$next" sleep 1 >/dev/null; fi
  long resume last
  exits 0 "a resume after half of a recreation"
  same "the state" "$after" "$(picture)"
  rolls_back "half of a recreation"
done

is_new() { same "the new container" running "$(engine inspect -f '{{.State.Status}}' shop2)"; }
steps "$(container "image = '$next', command = { 'sleep', '3000' }, grace = '0s', pull = 'always'" shop2)"
keeps_promises is_new

steps "$(container "image = '$next', command = { 'sh', '-c', 'echo no licence; exit 3' }" shop2)"
long run p.lua
mentions "it has ended with exit code 3. Its last output:"
mentions "no licence"
rolls_back "a container that ends"

steps "$UPGRADE"
long run p.lua
engine rename shop shop.mine
engine create --name shop "$next" true >/dev/null
long resume --rollback last
mentions "[ensure.changed]"
engine rm shop >/dev/null
engine rename shop.mine shop
rolls_back "after the other container is gone"

engine stop shop >/dev/null
steps "$(container "image = '$LAB_DOCKER_IMAGE'")"
long run p.lua
same "a stopped container is started" "$before" "$(picture)"
long resume --rollback last
same "and stopped again" exited "$(engine inspect -f '{{.State.Status}}' shop)"
finish
