#!/usr/bin/env bash
# The test commands, on a small project with the real rules and presets: what each selects, and how a run continues.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
unset AREA CONTINUE JOBS LIST ONLY_TESTS SHARD TESTED_SERVERS
# The CMake that has built opshost. Debian's comes first in a test's PATH, and is too old.
PATH=$(dirname "$OPSHOST_CMAKE"):$PATH

mkdir -p project/{cmake,docs,examples,scripts/{one,new},tools,tests/{support,lab,one/{data,lab},two,host}}
cd project
(cd "$OPSHOST_SOURCE" && cp --parents CMakePresets.json cmake/Test*.cmake tests/support/in_temp_dir \
  tools/{run-tests,test-{changed,long,release,selection.sh},changed-areas.awk} "$OLDPWD")
cat >CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 4.4)
project(small NONE)
enable_testing()
set(OPSHOST_TEST_BINARY /bin/true)
include(cmake/TestRules.cmake)
include(cmake/TestTiers.cmake)
opshost_lua_tests()
opshost_shell_tests()
opshost_assign_areas()
opshost_order_tests()
END
cat >tools/build <<'END'
#!/bin/sh
cmake --preset "$1" >/dev/null && echo executable >"build/$1/opshost"
END
cat >tests/support/in_lab <<'END'
#!/bin/bash
[[ $1 == --within ]] || exit 0
while [[ $1 != -- ]]; do shift; done
exec "${@:2}"
END
chmod +x tools/build tests/support/in_lab
cat >tests/areas <<'END'
sanitizer  -             host/
one-lab    one.lab       scripts/one/
one-other  one           scripts/one/
two        two|host      scripts/two/
END
printf '%s\n' db 'db2  # release' db3 >tests/one/lab/lab_groups
# Each notes that it has run. It fails, or kills ctest, if a file says so.
for name in one/{a,b_slow,c_main_long,d_long,e_full,stored_f_slow} one/lab/{g,h_main,i_long} two/{j,k_long,l_long,m_long}; do
  cat >"tests/${name}_test.sh" <<END
echo ${name##*/} >>"$HOME/ran"
[[ ! -e $HOME/kill-${name##*/} ]] || kill -KILL "\$(ps -o ppid= \$PPID)"
[[ ! -e $HOME/fail-${name##*/} ]]
END
done
echo '# opshost: any version' >>tests/one/lab/g_test.sh
touch README.md tests/host/n_test.lua tests/one/data/rows scripts/one/stop.lua
echo build >.gitignore
git init -q
git add .
git -c user.name=test -c user.email=test@example.invalid commit -qm first
tools/build release

source tools/test-selection.sh
tool() { OPSHOST=$PWD/tools/$1 run "${@:2}"; }
# selects WHAT NAMES: the output of the last command.
selects() {
  exits 0 "$1"
  same "$1" "$2" "$(sort "$TMPDIR/stdout" | xargs)"
}
# has_run WHAT NAMES: since the last call.
has_run() {
  same "$1" "$2" "$(sort "$HOME/ran" | xargs)"
  : >"$HOME/ran"
}

same "make test" "host.n one.a two.j" "$(test_names test | sort | xargs)"
same "the slow tests" "one.b_slow one.stored_f_slow" "$(test_names test-slow | sort | xargs)"
same "make test-lab" one.lab.h_main "$(test_names test-lab)"
same "the labs of make test-release" "db db2" "$(lab_groups test-release | xargs)"
same "only make ci-full" "one.e_full one.lab.g.db2 one.lab.g.db3" "$(test_names test-full -L tier-full | sort | xargs)"
LIST=yes tool test-release
selects "make test-release" "host.n one.c_main_long one.lab.g one.lab.h_main.db2 one.stored_f_slow"
LIST=yes tool test-long one
selects "an area with its parts" "one.c_main_long one.d_long one.lab.g one.lab.h_main.db2 one.lab.h_main.db3 one.lab.i_long"
LIST=yes SHARD=2 tool test-long one
selects "a shard of an area" "one.c_main_long one.d_long"
LIST=yes SHARD=1/3 tool test-long
selects "every third area" "host.n two.k_long two.l_long two.m_long"
tool test-long tw
exits 2 "an unknown area"
says <<<'make test-long: there is no area "tw". The areas are: sanitizer one-lab one-other two'
SHARD=3/4 tool test-long one
exits 2 "a shard without tests"
ONLY_TESTS=l_long tool test-long
exits 0 "a name that only one area has"
has_run "that test" l_long
ONLY_TESTS=nothing tool test-release
exits 2 "a name that no test has"

export JOBS=1
touch "$HOME/fail-k_long" "$HOME/kill-m_long"
tool test-long two
exits 1 "ctest is killed"
has_run "before the kill" "k_long l_long m_long"
rm "$HOME/fail-k_long" "$HOME/kill-m_long"
CONTINUE=yes tool test-long two
exits 0 "the run continues"
has_run "the failed and the interrupted test" "k_long m_long"
CONTINUE=yes tool test-long two
exits 0 "everything has passed"
has_run "nothing runs twice" ""
touch "$HOME/fail-l_long"
tool test-long two
exits 1 "a test that has passed fails"
has_run "without CONTINUE all run" "k_long l_long m_long"
CONTINUE=yes tool test-long two
exits 1 "its last result counts"
has_run "that test" l_long
rm "$HOME/fail-l_long"
echo another >build/release/opshost
CONTINUE=yes tool run-tests test-long -L area-two
has_run "with another executable" "k_long l_long m_long"
echo changed >tests/one/data/rows
CONTINUE=yes tool run-tests test-long -L area-two
has_run "with another test file" "k_long l_long m_long"

echo 'echo "not ok  a check in a subshell"' >tests/two/j_test.sh
tool run-tests test
exits 1 "a failed check counts, whatever the exit code"
has_run "the other quick test" a
mkdir build/other
echo "subdirs(\"$PWD/build/release\")" >build/other/CTestTestfile.cmake
tool run-tests --test-dir build/other -R '^two.j$'
exits 1 "the tests of another folder"
holds "its summary names the failed check" grep -qx '    not ok  a check in a subshell' "$TMPDIR/stdout"
git checkout -q tests/two

LIST=yes tool test-changed
prints "== the areas that the changes since $(git rev-parse --short HEAD) touch
one-lab               tests/one/data/rows
one-other             tests/one/data/rows"
git checkout -q .
echo '# changed' >>tests/two/j_test.sh
tool test-changed
exits 0 "a changed test"
has_run "its area" "j k_long l_long m_long"
touch "$HOME/fail-j"
tool test-changed
exits 1 "a short test fails"
has_run "no long test follows" j
git checkout -q .
git rm -q scripts/one/stop.lua
touch scripts/new/start.lua
LIST=yes tool test-changed
exits 0 "a source without an area"
says <<<"make test-changed: tests/areas has no area for these files, so no test runs for them: scripts/new/start.lua"
holds "a deleted source counts" grep -qx 'one-lab  *scripts/one/stop.lua' "$TMPDIR/stdout"
tool test-changed yesterday
exits 2 "no commit"
finish
