#!/usr/bin/env bash
# `eval` and a piped prompt read a stream to its end when their output is redirected.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state DOCKER_HOST=unix://$LAB_DOCKER_SOCKET

docker run --name streams --network none lab/busybox:1 seq 2 >/dev/null
logs='require("docker").connect():container("streams"):logs()'
run eval "$logs"
prints $'1\n2'
run repl <<<"$logs"
prints $'1\n2'
run eval --json "$logs"
same "JSON" '1 2' "$(jq -r .text "$TMPDIR/stdout" | xargs)"

silent='require("docker").connect():events { container = "none", timeout = "100ms" }'
run eval "$silent"
exits 2 "a stream that fails"
run repl <<<"$silent"
exits 2 "a stream that fails at a piped prompt"
docker rm streams >/dev/null
finish
