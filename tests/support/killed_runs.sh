# shellcheck shell=bash
# Sourced after cli.sh by the tests of a product's library: runs of its procedures that are killed at each of their points
# and resumed. The test defines `procedure VERB NAME WORDS...`.

# begun_and_killed NAME WORDS...: a procedure that is killed at its first point that is not in the file `points`.
begun_and_killed() {
  # In braces, so that the shell does not report the kill.
  { OPSHOST_KILL_NEW=$PWD/points procedure run "$@"; } 2>/dev/null
  exits 137 "$1, killed"
}
# is_rolled_back: whether the last run has recorded the end of its rollback. A resume behind that has nothing to do.
is_rolled_back() {
  grep -q '"k":"rollback".*"state":"done"' "$(find "$OPSHOST_STATE/runs" -name journal.jsonl | sort | tail -n 1)"
}
# skip_equal_points: adds the points to `points` that would only repeat the last kill.
skip_equal_points() {
  local last point number equal=()
  last=$(tail -n 1 points)
  # After a write the disk has what it has before the next one.
  [[ $last != journal.before_write* ]] || equal+=("${last/before_write/written}")
  # Each resume begins an attempt. Facts that are named after it would be new points for ever; two attempts are enough.
  for point in "$last" "${equal[@]}"; do
    if [[ $point =~ ^(.*\ fact\ .*attempt\ )([0-9]+)$ ]] && ((BASH_REMATCH[2] >= 2)); then
      for number in {2..99}; do equal+=("${BASH_REMATCH[1]}$number"); done
    fi
  done
  ((${#equal[@]} == 0)) || printf '%s\n' "${equal[@]}" >>points
}
# resumed_all_along: resumes the last run and kills it at its next point, until it is through. `points` has all points.
# shellcheck disable=SC2154  # status is that of cli.sh
resumed_all_along() {
  local options=(--yes) kills=0 part=${TEST_PART:-1}/${TEST_PARTS:-1}
  [[ ! -e answers.json ]] || options+=(--answers answers.json)
  while ((status == 137)) && ! is_rolled_back; do
    kills=$((kills + 1))
    skip_equal_points
    { OPSHOST_KILL_NEW=$PWD/points OPSHOST_KILL_PART=$part long resume "${options[@]}" last; } 2>/dev/null
    accept_finished_run
  done
  echo "killed at $kills points"
}
# killed_all_along NAME WORDS...: a procedure that is killed at each of its points.
killed_all_along() {
  : >points
  # The first point is before the run exists: it is begun again.
  begun_and_killed "$@"
  begun_and_killed "$@"
  resumed_all_along
  exits 0 "$1, killed all along"
  # The fifth kind is for files that are written over ssh, which not every procedure does.
  holds "$1: at points of every kind" test "$(cut -d ' ' -f 1 points | grep -v '^ssh\.' | sort -u | wc -l)" = 4
}
# middle_point KIND FILE: the number of the point of this kind in the middle of those that a run has passed.
middle_point() { grep -n "^$1\b" "$2" | cut -d : -f 1 | awk '{ at[NR] = $1 } END { print at[int((NR + 1) / 2)] }'; }
