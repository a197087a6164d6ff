#!/usr/bin/env bash
# What is in a release: nothing of the place where it was built, and the parts that its list names.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

list=$(dirname "$OPSHOST")/opshost.cdx.json
if [[ ! -e $list ]]; then
  echo "SKIPPED: only a release has a list of its parts; tools/static trixie makes one"
  exit 77
fi

holds "no path of the build" test "$(grep -aoE "(/src|$OPSHOST_SOURCE)/(host|bindings|build)/" "$OPSHOST" | wc -l)" = 0
"$OPSHOST" version --libs >libraries
same "its list of parts" "the file is this one
what is named: yes
what opshost names itself: yes" "$(python3 - "$list" "$OPSHOST" libraries <<'PY'
import hashlib
import json
import sys

parts = json.load(open(sys.argv[1]))
about = parts["metadata"]["component"]
is_this = about["hashes"][0]["content"] == hashlib.sha256(open(sys.argv[2], "rb").read()).hexdigest()
print("the file is", "this one" if is_this else "another")
versions = {part["name"]: part["version"] for part in parts["components"]}
expected = {"libc6-dev", "libssl-dev", "libssh2-1-dev", "libluajit-5.1-dev", "rapidjson-dev", "libstdcxx-devel_linux-64"}
print("what is named:", "yes" if expected <= set(versions) else versions)
packages = open(sys.argv[3]).read().split("\nrunning with these")[0]
named = dict(line.split() for line in packages.splitlines() if line.startswith("  "))
other = {name: version for name, version in named.items() if versions.get(name, version) != version}
print("what opshost names itself:", other or "yes")
PY
)"
finish
