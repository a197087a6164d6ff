#!/usr/bin/env bash
# Who links to a container or uses its network is named before it is made anew.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export DOCKER_HOST=unix://$LAB_DOCKER_SOCKET

main=main-$$ web=web-$$ side=side-$$
trap 'docker rm -f "$main" "$web" "$side" >/dev/null 2>&1' EXIT
again() { run eval "require('docker').connect('$DOCKER_HOST'):container('$main'):recreate({ grace = 0 }) return 'done'"; }

docker run -d --name "$main" "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
again
exits 0 "one on which nobody hangs"
holds "nothing is said" test ! -s "$TMPDIR/stderr"

docker run -d --name "$web" --link "$main:db" "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
docker run -d --name "$side" --network "container:$main" "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
again
exits 0 "one on which others hang"
holds "both are named" grep -q "container $main is being recreated, but others refer to the old one by its id: " "$TMPDIR/stderr"
holds "who links to it" grep -q "$web links to it" "$TMPDIR/stderr"
holds "who uses its network" grep -q "$side uses its network" "$TMPDIR/stderr"
holds "what becomes of them" grep -q "; recreate them too, or they will not start again" "$TMPDIR/stderr"
finish
