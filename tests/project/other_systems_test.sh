#!/usr/bin/env bash
# On a system that is not Debian, make try and make test use a container, or say what to install.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

mkdir bin
for program in sh dirname getconf; do ln -s "$(command -v "$program")" bin/; done
# make_there TARGET: with only these programs.
make_there() {
  status=0
  env -u MAKEFLAGS -u MAKELEVEL -u BASE PATH="$PWD/bin" "$(command -v make)" -s -C "$OPSHOST_SOURCE" CONTAINER=yes "$1" \
    >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" </dev/null || status=$?
}

make_there try
exits 2 "without an engine"
same "the advice" "opshost: make try needs Debian 12 or 13, or a container of it: install Docker or Podman, then run it again" \
  "$(head -n 1 "$TMPDIR/stderr")"

for engine in podman docker; do
  printf '#!/bin/sh\necho "%s $*" >>%s/calls\n' "$engine" "$PWD" >"bin/$engine"
  chmod +x "bin/$engine"
  : >calls
  make_there test
  exits 0 "with $engine"
  same "the calls" "$engine build --target test --tag opshost-test --build-arg BASE=docker.io/library/debian:12-slim .
$engine run --rm --init --volume opshost-build:/src/build opshost-test make test" "$(cat calls)"
done

# shellcheck disable=SC2016  # for that script
printf '#!/bin/sh\n[ "$1" = build ]\n' >bin/docker
make_there test
exits 2 "a failure in the container is a failure of make"
finish
