#!/usr/bin/env bash
# tools/costs keeps the ledger of the tests complete, and each tier in its budget.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

mkdir -p build/tests
cat >build/tests/CTestTestfile.cmake <<'END'
foreach(name small lab.zk.up one_long two_long)
  add_test(${name} /bin/true --begin zk)
endforeach()
set_tests_properties(lab.zk.up PROPERTIES LABELS lab FIXTURES_SETUP lab.zk)
set_tests_properties(one_long two_long PROPERTIES LABELS "long;servers" FIXTURES_REQUIRED lab.zk)
END
OPSHOST=$OPSHOST_SOURCE/tools/costs
costs() { run "$@" --build build --ledger costs.tsv; }
ledger() { printf '%s\n' "$@" | tr ' ' '\t' >costs.tsv; }
row() { grep "^$1" costs.tsv | tr '\t' ' '; }
# refuses WHAT TEXT
refuses() {
  costs check
  exits 1 "$1"
  holds "it says: $2" grep -qF -- "$2" "$TMPDIR/stderr"
}
lab=("lab.zk.up on-demand 0 5 measured" "one_long shard-1 1 600 measured")

ledger "${lab[@]}" "small test 1 1 measured" "deleted ci 1 1 measured"
refuses "a new test" "two_long has no row"
refuses "a deleted test" "deleted is no test any more"
printf '%s\n' "two_long 2 30" "small 9 9" >build/costs.log
costs record
exits 0 "both are recorded"
same "the new test" "two_long shard-1 2.0 30.0 measured" "$(row two)"
same "a measured cost stays" "small test 1.0 1.0 measured" "$(row small)"

echo "two_long 2 700" >>build/costs.log
costs record 'two*'
refuses "tests of one lab take turns" "shard-1 takes 38.1 minutes, and its budget is 30"
costs balance
exits 0 "the shards are balanced"
same "only one test has moved" "on-demand shard-1 test shard-2" "$(cut -f 2 costs.tsv | xargs)"

lab+=("two_long full 1 9999 estimated")
ledger "${lab[@]}" "small test 1 100 measured" "step.compile test 1 110 measured"
refuses "compiling counts for make test" "make test takes 6.1 minutes"
ledger "${lab[@]}" "small test 1 100 measured" "step.build ci 1 1800 measured"
refuses "make test counts for CI" ".ci/run takes 55.4 minutes"
ledger "${lab[@]/shard-1/test}" "small test 1 1 measured"
refuses "a test that its tier would leave out" "one_long needs a lab"
ledger "${lab[@]}" "small tset 1 1 measured"
refuses "a misspelt tier" "costs.tsv:4: expected the five columns"
finish
