# shellcheck shell=sh disable=SC2016,SC2154
# Ends a line when a stage of a pipeline fails, so that `dump | gzip >new && mv new old` keeps the old file. pipefail
# would instead flip `if x | grep -q y` whenever x gets SIGPIPE, and let the line continue after that `&&`.
# stages.lua makes each stage but the last the function opshost_body, in a subshell that calls these functions.
# start.lua sets opshost_waits, and may renumber the descriptors 8 and 9. This runs in bash, dash and BusyBox.
trap 'opshost_ended=1; set +e; exit 125' USR2

# opshost_leave STATUS WORD OPTIONS: keeps $?, $_ and $- for the stage, and turns off what would disturb the check.
opshost_leave() {
  set +aex
  # shellcheck disable=SC3041
  [ -z "${BASH_VERSION-}" ] || set +E
  # shellcheck disable=SC2034
  opshost_before=$1 opshost_word=$2 opshost_options=$3
}
# A trace would count as output on stderr.
opshost_enter() {
  case $opshost_options in *a*) set -a ;; esac
  case $opshost_options in *e*) set -e ;; esac
  case $opshost_options:$opshost_if_quiet in *x*:) set -x ;; esac
}
opshost_status() { return "$opshost_before"; }

# Copies its input to stderr, and prints "said" if there was any.
opshost_pass_errors() {
  opshost_break=
  ! IFS= read -r opshost_first || opshost_break='\n'
  [ -n "$opshost_first$opshost_break" ] || return 0
  echo said
  printf "%s$opshost_break" "$opshost_first" >&2
  command -p cat >&2
}

opshost_parent() {
  { read -r opshost_stat <"/proc/$1/stat"; } 2>/dev/null || { ps -o ppid= -p "$1" | tr -d ' '; return; }
  opshost_stat=${opshost_stat##*) ? }
  echo "${opshost_stat%% *}"
}

# opshost_end_line SIGNAL: the line's shell runs its trap for USR2 after its present command. That is too late for
# `rm $(a | b)`, where USR1 kills it instead. The subshells between it and this one are killed too.
opshost_end_line() {
  opshost_pid=$(exec /bin/sh -c 'echo $PPID') opshost_shells='' IFS=' '
  while opshost_pid=$(opshost_parent "$opshost_pid" 2>/dev/null) && [ "$opshost_pid" != $$ ]; do
    if [ "${opshost_pid:-0}" -le 1 ]; then
      # A background command may have outlived the line, whose pid may be in use again.
      [ -n "$opshost_waits" ] || kill -s USR1 $$
      return
    fi
    opshost_shells="$opshost_pid $opshost_shells"
  done
  [ -n "$opshost_shells" ] || { kill -s USR2 $$; return; }
  kill -s "$1" $$
  # shellcheck disable=SC2086
  kill -s USR1 $opshost_shells
}

# opshost_stage SIGNAL NAME PASSING IF_CLOSED IF_QUIET ARGUMENT...: runs the stage, and exits with its code. The lists
# have the codes that are no failure: always, if the reader has closed the pipe, and without output on stderr.
opshost_stage() {
  opshost_signal=$1 opshost_name=$2 opshost_passing="0 $3" opshost_if_closed=$4 opshost_if_quiet=$5
  shift 5
  if [ -z "$opshost_if_quiet" ]; then
    opshost_body "$@"
    opshost_code=$?
  else
    { opshost_code=$({ { opshost_body "$@" 2>&1 >&8 8>&- 9>&-; echo "=$?=" >&9; } | opshost_pass_errors; } 9>&1); } 8>&1
    case $opshost_code in *said*) ;; *) opshost_passing="$opshost_passing $opshost_if_quiet" ;; esac
    opshost_code=${opshost_code#*=}
    opshost_code=${opshost_code%=*}
  fi
  case " $opshost_passing " in *" $opshost_code "*) exit "$opshost_code" ;; esac
  # A pipe without a reader polls as ready. This subshell holds it open, so the reader has not seen the end of its input.
  # shellcheck disable=SC3045
  case " $opshost_if_closed " in *" $opshost_code "*) ! read -r -t 0 _ <&1 2>/dev/null || exit "$opshost_code" ;; esac
  # A line that sets pipefail handles the failures itself.
  case $(set +o) in *'-o pipefail'*) exit "$opshost_code" ;; esac
  echo "opshost: $opshost_name failed with exit code $opshost_code in a pipeline, so the line was ended." \
    "To allow that, write { COMMAND || true; } | ..." >&2
  opshost_end_line "$opshost_signal"
  exit "${opshost_code:-125}"
}

opshost_kill_tree() {
  # shellcheck disable=SC2046
  set -- "$1" $(cat "/proc/$1/task/$1/children" 2>/dev/null)
  kill "$1" 2>/dev/null
  shift
  for opshost_child; do opshost_kill_tree "$opshost_child"; done
}

# For `A | B &`. `kill %1` reaches only this subshell, which has to pass it on.
opshost_job_stage() {
  trap 'IFS=" "; opshost_kill_tree $!; exit 143' TERM HUP
  { opshost_stage "$@" <&9 9<&- & } 9<&0
  wait $!
}
