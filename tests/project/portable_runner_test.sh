#!/usr/bin/env bash
# `make test` with an executable from elsewhere runs each kind of script test, reports a failure, and names what it leaves out.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

mkdir -p tools tests/{support,part/lab} examples/{more,runbooks}
cp "$OPSHOST_SOURCE/tools/test-portable" tools/
cp "$OPSHOST_SOURCE/tests/support/in_temp_dir" tests/support/
echo 'require("ops.test").test("passes", function() end)' | tee tests/part/lua_test.lua >examples/more/one_test.lua
echo 'exit 0' >tests/part/passing_test.sh
echo 'echo no mounts; exit 77' >tests/part/shell_test.sh
printf '# opshost: not portable\nexit 1\n' >tests/part/python_test.sh
echo 'error "not of the tier quick"' |
  tee tests/part/{a_slow,a_long,a_full,lab/a,lab/a_main}_test.lua >examples/runbooks/a_test.lua
echo zk >tests/part/lab/lab_groups
executable=$OPSHOST OPSHOST=$PWD/tools/test-portable

run "$executable"
exits 0 "no test fails"
same "the count" "3 passed, 0 failed, 1 skipped" "$(tail -n 1 "$TMPDIR/stdout")"
holds "it names what it leaves out" grep -qx ' *tests/part/python_test.sh' "$TMPDIR/stdout"

echo 'echo the cause; exit 1' >tests/part/shell_test.sh
run "$executable"
exits 1 "a test fails"
holds "its output is shown" grep -qx ' *the cause' "$TMPDIR/stdout"
finish
