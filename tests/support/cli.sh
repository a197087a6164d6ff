# shellcheck shell=bash
# Sourced by tests/cli: runs opshost as a user does and compares everything the user sees.
#
#   run eval 'return 1'               runs $OPSHOST; stdin is empty unless redirected
#   exits 0 "an expression"           the exit code of that run
#   says <<'END' ... END              its whole stderr; times of log lines are HH:MM:SS
#                                     <*> stands for words that another test compares; see `alike`
#   prints "1"                        its whole stdout, without the last line break
#   on_terminal run p.lua             the same at a terminal; stdin is what the person types, stdout all that is shown
#   with_person FUNCTION repl         the same; the function prints the keys, and waits for answers in $TMPDIR/stdout
#   finish                            at the end of every test
: "${OPSHOST:?the binary to test}" "${OPSHOST_SOURCE:?the root of the project}"
exec </dev/null

checks=0
failures=0
what=

# In front of what runs in the background and is to be interrupted: bash has SIGINT ignored there.
# shellcheck disable=SC2034  # for the tests
readonly WITH_SIGINT=(env --default-signal=INT)

# Longer than anything here takes, so that what hangs is killed and reported.
readonly LIMIT=60

# Starts the test again in a mount namespace of its own, where it may mount. An ordinary user is root in a user namespace.
enter_mount_namespace() {
  [[ -z ${IN_NAMESPACE:-} ]] || return 0
  local unshare=(unshare --mount)
  ((EUID == 0)) || unshare+=(--map-root-user)
  if ! "${unshare[@]}" true 2>"$TMPDIR/reason"; then
    echo "skipped: no private mount namespace here: $(cat "$TMPDIR/reason")"
    exit 77
  fi
  IN_NAMESPACE=1 exec "${unshare[@]}" bash "$0"
}

run_at_most() {
  status=0
  timeout --kill-after=5 "$1" "$OPSHOST" "${@:2}" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
}
run() { run_at_most "$LIMIT" "$@"; }
# For the procedures of whole sites; their own waits end well before.
long() { run_at_most 600 "$@"; }

# in_terminal BEFORE WORDS...: BEFORE is for the shell in the terminal.
in_terminal() {
  local line
  # exec: dash stays as the parent otherwise, and dies of a SIGINT that opshost has served.
  printf -v line '%q ' exec "$OPSHOST" "${@:2}"
  status=0
  timeout --kill-after=5 "$LIMIT" script -qec "$1$line" /dev/null >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
  sed -i 's/\r$//' "$TMPDIR/stdout"
}

# opshost starts when the terminal has the lines. Later their echo would stand within its output, and the mode of the
# line editor would turn their line breaks into carriage returns, which end no answer to a question.
on_terminal() {
  local before=
  cat >"$TMPDIR/typed"
  [[ ! -s $TMPDIR/typed ]] || before='until read -t 0; do sleep 0.01; done; '
  in_terminal "$before" "$@" <"$TMPDIR/typed"
}

with_person() {
  : >"$TMPDIR/stdout"  # before the function looks at it
  in_terminal '' "${@:2}" < <("$1")
}

not_ok() {
  failures=$((failures + 1))
  printf 'not ok  %s: %s\n' "$what" "$1"
}

# accept_finished_run: after a resume. A run that was killed behind its last record is done. The number of kill points
# varies between runs, so any late point may be that one.
accept_finished_run() {
  ((status != 5)) || ! grep -q 'is done, there is nothing to resume' "$TMPDIR/stderr" || status=0
}

exits() {
  what=$2
  checks=$((checks + 1))
  if [[ $status != "$1" ]]; then
    not_ok "exit code $status, expected $1"
    cat "$TMPDIR/stderr"
    return
  fi
  printf 'ok      %s\n' "$what"
}

# Without the warning about the unfinished runs that a test's earlier cases have left; locked_slow_test.sh tests for it.
seen_stderr() {
  sed -E '/ other runs are not finished: /d
    s/^[0-9]{2}:[0-9]{2}:[0-9]{2} /HH:MM:SS /' "$TMPDIR/stderr"
}

same() {
  checks=$((checks + 1))
  [[ $2 == "$3" ]] && return
  not_ok "$1 differs"
  diff -u --label expected --label seen <(printf '%s\n' "$2") <(printf '%s\n' "$3") || true
}

# alike WHAT EXPECTED SEEN: as `same`, but <*> in EXPECTED stands for any text within a line. One quick test compares a
# message in full. The others keep its code, its values and its key words, so that a rewording does not fail them.
alike() {
  local pattern
  if [[ $2 == *'<*>'* ]]; then
    pattern=$(sed 's/[][\\*?(]/\\&/g; s/<\\[*]>/*/g' <<<"$2")
    # shellcheck disable=SC2053  # a pattern; with equally many lines, no * has matched a line break
    [[ $3 != $pattern || $(wc -l <<<"$2") != $(wc -l <<<"$3") ]] || set -- "$1" "$3" "$3"
  fi
  same "$@"
}

says() { alike stderr "$(cat)" "$(seen_stderr)"; }
says_nothing() { same stderr "" "$(seen_stderr)"; }
prints() { same stdout "$1" "$(tr '\0' '@' <"$TMPDIR/stdout")"; }

# refusal WHAT MESSAGE: with exit code 5, and that as the whole first line of what it says, without its place.
refusal() {
  exits 5 "$1"
  alike "$1: what it says" "opshost: $2" \
    "$(grep -m 1 '^opshost: ' "$TMPDIR/stderr" | sed -E 's#^opshost: [^ ]*\.lua:[0-9]+: #opshost: #')"
}
# not_held NAME SEEN: the message of a precondition, for `alike`.
not_held() { echo "<*>\"$1\"<*>\"$2\"<*> [procedure.require]"; }

# holds "what" COMMAND...: any other condition. If it fails on the output of a run, that output is shown, indented, so that
# the summary of tools/run-tests has it.
holds() {
  what=$1
  checks=$((checks + 1))
  if "${@:2}"; then
    printf 'ok      %s\n' "$what"
  else
    not_ok "${*:2}"
    [[ ${*: -1} != "$TMPDIR"/std@(out|err) ]] || tail -n 40 "${*: -1}" | sed 's/^/ | /'
  fi
}

# changes_of RUN: the changes that it has sent, one a line. If `show` fails, that is a line too, so that no test takes it
# for a run without changes.
changes_of() {
  "$OPSHOST" show --json "$1" | jq -nr 'input.records | (map(select(.k == "outcome" and .error == null).id)) as $sent
    | .[] | select(.k == "intent" and IN(.id; $sent[])) | "\(.function) \(.subject)"' || echo "cannot show the run $1"
}

# wait_until COMMAND...: up to 20 s.
wait_until() {
  local deadline=$((SECONDS + 20))
  until "$@"; do
    if ((SECONDS > deadline)); then
      echo "gave up waiting for: $*"
      return 1
    fi
    sleep 0.02
  done
}

finish() {
  echo "$checks checks, $failures failed"
  ((checks > 0 && failures == 0))
}
