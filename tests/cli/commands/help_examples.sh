# shellcheck shell=bash
# Sourced after cli.sh by the two tests that run the examples of `opshost help` and of its topics. The examples come
# from the binary, so a new example fails one of the tests until that test runs it.
#
#   read_examples here|lab            the examples of this test; needs_lab divides them
#   stands_for TEXT OTHER             OTHER replaces TEXT in the examples taken from now on
#   take TOPIC FRAGMENT               sets $example to the one example of the topic that contains the fragment
#   run_line TOPIC FRAGMENT           takes a line for the shell, and runs it
#   run_line_on_terminal ...          the same at a terminal
#   run_lua TOPIC FRAGMENT [LUA]      takes a program, and runs it with LUA behind it
#   not_run TOPIC FRAGMENT REASON     an example that cannot run
#   finish_examples                   in place of finish

topics=() examples=() taken=() texts=() replacements=()
example=

mkdir "$TMPDIR/bin"
ln -s "$OPSHOST" "$TMPDIR/bin/opshost"
export PATH=$TMPDIR/bin:$PATH

# Prints the examples of a page, each with a NUL behind it. Code is indented and follows an empty line, unlike the
# further lines of a list item. A line for the shell is an example by itself; other code is one up to the next prose.
# A table, with its rule below the header, is none.
split_examples() {
  awk '
    function flush() { sub(/\n+$/, "", code); if (code != "" && code !~ /\n---+  ---/) printf "%s%c", code, 0; code = "" }
    /^$/ { may_be_code = 1; if (code != "") code = code "\n"; next }
    !may_be_code || !/^  / { may_be_code = 0; flush(); next }
    /^  (opshost|ssh|scp) / { flush(); for_shell = 1 }
    { code = code substr($0, 3) "\n" }
    for_shell && !/\\$/ { flush(); for_shell = 0 }
    END { flush() }'
}

# Converts the first section of `opshost help` to the layout of a topic: no indented prose, no text behind commands.
start_page() {
  "$OPSHOST" help | sed -E '/^Modules$/,$d; s/^  (opshost ([^ ]+ )*[^ ]+)  .*/      \1/; s/^ {2,4}//'
}

needs_lab() {
  [[ $1 == @(bundles|inventory|teams) ]] ||
    grep -qE '\b(ssh|scp|hosts read|docker|mysql|zk|keepalived|k8s|service|port_answers|ss)\b' <<<"$2"
}

read_examples() {
  local names topic text place
  names=$("$OPSHOST" help | sed -n '/^Topics$/,/^$/s/^  \([a-z][^ ]*\) .*/\1/p')
  for topic in start $names; do
    if [[ $topic == start ]]; then start_page; else "$OPSHOST" help "$topic"; fi | split_examples >"$TMPDIR/examples"
    while IFS= read -r -d '' text; do
      if needs_lab "$topic" "$text"; then place=lab; else place=here; fi
      [[ $place != "$1" ]] || topics+=("$topic") examples+=("$text")
    done <"$TMPDIR/examples"
  done
}

stands_for() { texts+=("$1") replacements+=("$2"); }

# A line break at the end of the fragment matches the end of an example that another one begins with.
take() {
  local i found=()
  for i in "${!examples[@]}"; do
    [[ ${topics[i]} != "$1" || ${examples[i]}$'\n' != *"$2"* ]] || found+=("$i")
  done
  if ((${#found[@]} != 1)); then
    echo "not ok  help $1 has ${#found[@]} examples for this test that contain '$2', expected 1"
    exit 1
  fi
  taken[found[0]]=yes
  example=${examples[found[0]]}
  for i in "${!texts[@]}"; do example=${example//"${texts[i]}"/"${replacements[i]}"}; done
}

# EXIT is the expected exit code, if it is not 0.
run_line() {
  take "$1" "$2"
  OPSHOST=bash run -c "$example"
  exits "${EXIT:-0}" "help $1: $example"
}

run_line_on_terminal() {
  take "$1" "$2"
  OPSHOST=bash on_terminal -c "$example"
  exits 0 "help $1: $example"
}

# BEFORE is Lua that the example goes on from.
run_lua() {
  take "$1" "$2"
  printf '%s\n' "${BEFORE:-}" "$example" "${3:-}" >example.lua
  run run --masked example.lua
  exits 0 "help $1: the program with $2"
}

not_run() {
  take "$1" "$2"
  printf 'not run help %s: %s\n        %s\n' "$1" "$example" "$3"
}

# shows PATTERN...: each extended regular expression matches a line of stdout.
shows() {
  local pattern
  for pattern; do holds "  shows $pattern" grep -qE -- "$pattern" "$TMPDIR/stdout"; done
}

finish_examples() {
  local i
  for i in "${!examples[@]}"; do
    # shellcheck disable=SC2034  # for not_ok
    what="help ${topics[i]}"
    [[ -n ${taken[i]:-} ]] || not_ok "no expectation in $0 for this example: ${examples[i]}"
  done
  finish
}
