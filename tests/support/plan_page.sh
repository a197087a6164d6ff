# shellcheck shell=bash
# Sourced after cli.sh: checks that the plan page of the last `run` is short enough to be read and signed.

# page_fits LINES [FILE]
page_fits() {
  local file=${2:-$TMPDIR/stdout}
  cat "$file"
  holds "the page has $(wc -l <"$file") of at most $1 lines" test "$(wc -l <"$file")" -le "$1"
  holds "and at most 100 columns" test "$(LC_ALL=C.UTF-8 wc -L <"$TMPDIR/stdout")" -le 100
}

# changes_fit LINES: the same for its changes, without diffs, guards, preconditions and the sections after them.
changes_fit() {
  sed -E '/^(Unchanged, unless|Questions$|Clients may notice$)/,$d; /^      [-+ ] /d; /^ +[][#] /d; /^$/d' \
    "$TMPDIR/stdout" >"$TMPDIR/changes"
  holds "the page has changes" grep -qE '^[ ?] [-+~>] ' "$TMPDIR/changes"
  page_fits "$1" "$TMPDIR/changes"
}
