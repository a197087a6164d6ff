#!/usr/bin/env bash
# make install: what a person and the shells look for is where they look, and it works from there.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

build=$(dirname "$OPSHOST")
if ! grep -qsxF "CMAKE_HOME_DIRECTORY:INTERNAL=$OPSHOST_SOURCE" "$build/CMakeCache.txt"; then
  echo "skipped: $OPSHOST was not built here"
  exit 77
fi

status=0
DESTDIR=$PWD/stage cmake --install "$build" --prefix "/opt/our tools" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
exits 0 "into a folder with a blank"
says_nothing
cd "stage/opt/our tools"
for file in share/man/man1/opshost.1 share/bash-completion/completions/opshost share/zsh/site-functions/_opshost \
  share/fish/vendor_completions.d/opshost.fish share/doc/opshost/{LICENSE,NOTICE,CHANGELOG.md}; do
  holds "$file" test -s "$file"
done
holds "the examples" diff -r --exclude=try "$OPSHOST_SOURCE/examples" share/opshost/examples
holds "the manual" diff -r "$OPSHOST_SOURCE/docs" share/opshost/docs
holds "its links" env OPSHOST_SOURCE="$PWD/share/opshost" python3 "$OPSHOST_SOURCE/tests/project/manual/links.py"
holds "the built-in scripts" diff -r "$OPSHOST_SOURCE/scripts" share/opshost/scripts
holds "nothing else" test "$(find . -mindepth 1 -maxdepth 2 -printf '%P ' | tr ' ' '\n' | sort | xargs)" = \
  "bin bin/opshost share share/bash-completion share/doc share/fish share/man share/opshost share/zsh"
OPSHOST=$PWD/bin/opshost run eval '1 + 1'
exits 0 "the installed one runs"
prints 2
same "it needs no newer libgcc than Debian 12 has, as std::format would" 0 "$(grep -ac 'GCC_1[3-9]\.' bin/opshost)"
finish
