#!/usr/bin/env bash
# `recreate` refuses a container that others link to or share a network with.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export DOCKER_HOST=unix://$LAB_DOCKER_SOCKET

main=main-$$ web=web-$$ side=side-$$
trap 'docker rm -f "$main" "$web" "$side" >/dev/null 2>&1' EXIT
again() { run eval "require('docker').connect('$DOCKER_HOST'):container('${2:-$main}'):recreate { grace = 0, ${1:-} } return 'done'"; }

docker run -d --name "$main" "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
again
exits 0 "one on which nobody hangs"
holds "nothing is said" test ! -s "$TMPDIR/stderr"

docker run -d --name "$web" --link "$main:db" "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
docker run -d --name "$side" --network "container:$main" "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
docker kill "$side" >/dev/null
id=$(docker inspect -f '{{.Id}}' "$main")
again
same "the container after the refusal" "$id" "$(docker inspect -f '{{.Id}}' "$main")"
holds "the refusal" grep -qF "container $main was not recreated: others refer to the old one by its id: $web links to it, \
$side uses its network. They would not start again; set ignore_dependents = true, and recreate them afterwards" "$TMPDIR/stderr"
again "ignore_dependents = true"
exits 0 "one on which others hang"
holds "both are named" grep -q "container $main is being recreated, but others refer to the old one by its id: " "$TMPDIR/stderr"
holds "who links to it" grep -q "$web links to it" "$TMPDIR/stderr"
holds "who uses its network" grep -q "$side uses its network" "$TMPDIR/stderr"
holds "what becomes of them" grep -q "; recreate them too, or they will not start again" "$TMPDIR/stderr"
again "start = true" "$side"
exits 0 "a recreated dependent starts"
finish
