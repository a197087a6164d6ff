#!/usr/bin/env bash
# ensure.container pulls an image and upgrades a container, and its rollback starts the old one.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/containers/containers.sh"

steps "$UPGRADE"
keeps_promises is_upgraded
holds "the plan has the difference" grep -qF "image $LAB_DOCKER_IMAGE -> $next, env MODE" <(tr -s '\n ' ' ' <page)

steps "$(container "image = '$next', env = { MODE = 'broken' }")"
long run --on-failure rollback p.lua
mentions "cannot start the container shop on"
mentions "its health check fails"
same "the state after the rollback" "$before" "$(picture)"

for bad in "image = '$next-none'|docker.not_found" "image = '$next', hostname = 'x'|replace = true"; do
  steps "$(container "${bad%|*}")"
  run plan p.lua
  holds "the plan refuses ${bad%|*}" grep -qF "${bad#*|}" "$TMPDIR/stdout" "$TMPDIR/stderr"
done
finish
