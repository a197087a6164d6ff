#!/usr/bin/env bash
# opshost test: finding tests, exit codes, TAP, JUnit and LCOV; and the two walls between tests and real servers.
# opshost: not portable
# shellcheck disable=SC2016  # the backticks of messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

run test
exits 1 "no tests"
run test missing
exits 1 "a path that does not exist"

mkdir -p suite/{one,two,.git}
echo 'error "hidden folders are left out"' >suite/.git/x_test.lua
for name in one two; do
  echo "return '$name'" >"suite/$name/helper.lua"
  printf '\xef\xbb\xbflocal t = require "ops.test"\r\nt.test("own helper", function() t.equal(require "helper", "%s") end)\r\n' \
    "$name" >"suite/$name/a_test.lua"
done
run test suite/
exits 0 "each folder has its own modules"
prints 'ok    suite/one/a_test.lua: own helper
ok    suite/two/a_test.lua: own helper
2 passed, 0 failed; no server was contacted'
run test suite --filter two/
prints $'ok    suite/two/a_test.lua: own helper\n1 passed, 0 failed; no server was contacted'
run test suite --filter nothing
exits 1 "a filter without a match"
run test suite --point 1
exits 1 "a point without a crash test"

mkdir bad
echo '-- later' >bad/empty_test.lua
echo 'local = 1' >bad/syntax_test.lua
cat >bad/fails_test.lua <<'END'
local t = require "ops.test"
t.test('<a> & "b" # SKIP \27[2J\nok', function() t.equal({ a = { 1 } }, { a = { 2 } }) end)
t.test("exits", function() os.exit(0) end)
t.test("writes", function() require("local").write_file("written", "") end)
t.test("connects", function() require("ssh").connect { host = "127.0.0.1" } end)
END
run test bad --tap --junit out/junit.xml
exits 2 "failures"
same "TAP" 'TAP version 13
not ok 1 - bad/empty_test.lua: loading the file
not ok 2 - bad/fails_test.lua: <a> & "b" \# SKIP \\x1b[2J\\nok
not ok 3 - bad/fails_test.lua: exits
not ok 4 - bad/fails_test.lua: writes
not ok 5 - bad/fails_test.lua: connects
not ok 6 - bad/syntax_test.lua: loading the file
1..6' "$(grep -v '^#' "$TMPDIR/stdout")"
holds "an assertion names its line" grep -qxF '# bad/fails_test.lua:2: expected {a = {2}}' "$TMPDIR/stdout"
holds "a test file cannot change anything" test ! -e written
same "JUnit" '6 6 <a> & "b"' "$(python3 -c '
import sys, xml.etree.ElementTree as tree
suite = tree.parse(sys.argv[1]).find("testsuite")
print(suite.get("failures"), len(suite.findall("testcase/failure")), suite[1].get("name")[:9])' out/junit.xml)"
run test bad/fails_test.lua --filter writes --real
exits 0 "--real"
holds "allows it" test -e written
echo 'require("ops.test").test("waits", function() require("ops").sleep "1h" end)' >waits.lua
run test waits.lua --timeout 50ms
exits 2 "a test that takes too long"
run run waits.lua
exits 1 "a test file is no script"

cat >skips.lua <<'END'
local t = require "ops.test"
t.test("old server", function() t.skip "needs <8.0>\n"; error "not reached" end)
t.crash_test("crashes", function() t.skip "later" end)
t.failure_test("fails", function() t.skip "later" end)
t.test("passes", function() end)
END
run test skips.lua --tap --junit out/junit.xml
exits 0 "skipped tests"
prints 'TAP version 13
ok 1 - skips.lua: old server # SKIP needs <8.0>\n
ok 2 - skips.lua: crashes # SKIP later
ok 3 - skips.lua: fails # SKIP later
ok 4 - skips.lua: passes
1..4
# 1 passed, 0 failed, 3 skipped; no server was contacted'
same "JUnit" '3 3 needs <8.0>' "$(python3 -c '
import sys, xml.etree.ElementTree as xml
suite = xml.parse(sys.argv[1]).find("testsuite")
print(suite.get("skipped"), len(suite.findall("testcase/skipped")), suite[0][0].get("message"))' out/junit.xml)"

run new fresh
run test fresh_test.lua
exits 0 "the test of a new procedure"
holds "it leaves nothing" test ! -e fresh.txt -a ! -e state -a -z "$(find "$TMPDIR" -name 'opshost-test-*')"

cat >branch.lua <<'END'
for _ = 1, 3 do
  if ... == "a" then
    print "a"
  else
    print "b"
  end
end
END
echo 'require("ops.test").test("a", function(site) site:run { "branch.lua", "a" } end)' >branch_test.lua
run test branch_test.lua --coverage lcov.info
same "the lines that did not run" "branch.lua: 3 of 4 lines; not run: 5" "$(tail -n 1 "$TMPDIR/stdout")"
same "LCOV" "SF:branch.lua DA:1,1 DA:2,1 DA:3,1 DA:5,0 LF:4 LH:3 end_of_record" "$(paste -sd ' ' lcov.info)"

run run --mock-fd 9 fresh.lua
exits 1 "mocks without a test"
holds "nothing has run" test ! -e fresh.txt
cat >keep_test.lua <<'END'
local t = require "ops.test"
t.test("keeps its journal", function(site)
  site:host("local"):on("run", t.any, { exit_code = 1 })
  site:run("fresh.lua", { fails = "ensure.failed" })
  require("local").run(require("ops").shell 'cp -a "$TMPDIR"/opshost-test-*/*/state .')
end)
END
run test --real keep_test.lua
exits 0 "a copy of a test's journal"
run resume last
exits 5 "a real resume of it"
holds "says why" grep -qF 'this run was made by `opshost test`' "$TMPDIR/stderr"
holds "and changes nothing" test ! -e fresh.txt
finish
