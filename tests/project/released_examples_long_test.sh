#!/usr/bin/env bash
# The examples of the last release, as a user has copied them, pass `check` and their tests.
# Each edit below is an upgrade step of the changelog.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
readonly RELEASE=852ebf27
git -C "$OPSHOST_SOURCE" cat-file -e $RELEASE 2>/dev/null || { echo "the history of the repository is missing" && exit 77; }
git -C "$OPSHOST_SOURCE" archive $RELEASE examples | tar -x

mapfile -t files < <(find examples -name '*.lua' | sort)
long check "${files[@]}"
exits 0 "check"

sed -i '/host.files\["\/data\/myid"\]/a require "zookeeper.testing.host"(host)' examples/procedures/zookeeper_restart_test.lua
(cd "$OPSHOST_SOURCE" && cp --parents examples/libraries/*/*.rec examples/libraries/hotdb/*_test.lua "$OLDPWD")

# The long tests only add crash points, as does a whole run of the others.
for file in "${files[@]}"; do
  [[ $file == *_test.lua && $file != *_long_test.lua ]] || continue
  OPSHOST_TEST_SAMPLE=yes long test "$file"
  exits 0 "$file"
  ((status == 0)) || tail -n 40 "$TMPDIR/stdout"
done
finish
