# shellcheck shell=bash
# For tests that plan a script which calls every reading function through call_reads.lua. Needs cli.sh.

# all_reads_were_called MODULE...: the last output names each function that these modules declare as reading.
# `close` only releases a handle.
all_reads_were_called() {
  local module declared
  "$OPSHOST" types --reference "$TMPDIR/reference" >/dev/null
  for module; do
    # shellcheck disable=SC2016  # for awk
    declared=$(awk '/^###+ `/ { name = $0; sub(/^#+ `/, "", name); sub(/[(`].*/, "", name) }
      /^(Only reads|Reads)/ && name !~ /:close$/ { print name }' "$TMPDIR/reference/$module.md")
    holds "the reference has the reads of $module" test -n "$declared"
    same "reads of $module that were not called" "" "$(awk 'NR == FNR { called[$0]; next } !($0 in called)' \
      "$TMPDIR/stdout" - <<<"$declared")"
  done
}
