# shellcheck shell=sh disable=SC2016,SC2154,SC3028,SC3041,SC3044,SC3047
# Ends a line at its first failed statement. The line keeps that statement's exit code, unless `accept` would take it for
# a success. start.lua sets opshost_accepted and opshost_traps_errors. rewrite.lua puts in the calls of these functions,
# and sets opshost_ended wherever the line ends on purpose.
opshost_ended='' opshost_is_final='' opshost_forced=''

# Before the last pipeline of the line, whose failure skips nothing. Keeps $?, and exports nothing.
opshost_final() {
  case $- in *a*) set +a; opshost_is_final=1; set -a ;; *) opshost_is_final=1 ;; esac
  return "$1"
}

# opshost_stop CODE WHAT: sets opshost_forced. Without -e, the line's own clean-up cannot replace that code by accident.
opshost_stop() {
  set +e
  opshost_ended=1 opshost_forced=$1
  echo "opshost: $2 failed with exit code $1, so the line was ended. To allow that, write COMMAND || true" >&2
  case " $opshost_accepted " in " any " | *" $1 "*) opshost_forced=125 ;; esac
}
opshost_finish() { [ -z "$opshost_forced" ] || exit "$opshost_forced"; }

# opshost_on_error CODE PROGRAM FUNCTION: the last pipeline may call a function of a sourced file.
opshost_on_error() {
  case $-:$BASH_SUBSHELL in *e*:0) ;; *) return 0 ;; esac
  [ -z "$opshost_is_final" ] || [ -n "$3" ] || return 0
  case $2 in "" | *[!A-Za-z0-9_./-]*) opshost_stop "$1" "a statement" ;; *) opshost_stop "$1" "$2" ;; esac
  opshost_finish
}

# For shells without ERR, and for errors of the shell itself, such as a failed `.`. bash also runs it for a signal.
opshost_on_exit() {
  if [ -n "$opshost_ended$opshost_is_final" ] || [ "$1" = 0 ]; then return "$1"; fi
  if [ -n "${BASH_VERSION-}" ] && [ "$1" -gt 128 ]; then return "$1"; fi
  opshost_stop "$1" "a statement"
  return "$opshost_forced"
}
opshost_trap_exit() {
  # shellcheck disable=SC2064
  trap "opshost_on_exit \$? && :
$1
opshost_finish" EXIT
}
# Stands for the line's own `trap ACTION EXIT`, which would replace ours.
opshost_trap() {
  [ "$1" != -- ] || shift
  trap -- "$@" || return
  [ "$(exec /bin/sh -c 'echo $PPID')" = $$ ] || return 0
  case $1 in - | EXIT | 0) opshost_trap_exit : ;; *) opshost_trap_exit "$1" ;; esac
}

# opshost_after CODE FUNCTION WORD: after a statement inside a stage, where the shell ignores -e if && follows the
# pipeline. In a function, it acts only if that function is the stage. The last argument keeps $_.
opshost_after() {
  case $-:$2 in *e*: | *e*:"${opshost_name-}") [ "$1" = 0 ] || exit "$1" ;; esac
  return "$1"
}
# The same after a search, for which code 1 is no failure.
opshost_after_search() {
  case $1:$2 in 1: | 1:"${opshost_name-}") return 0 ;; esac
  opshost_after "$@"
}

if [ -n "${BASH_VERSION-}" ]; then
  shopt -s inherit_errexit 2>/dev/null
  # -E would also hand the line's own ERR trap to functions and subshells.
  [ -n "$opshost_traps_errors" ] || set -E
  trap 'opshost_on_error $? "${BASH_COMMAND%% *}" "${FUNCNAME-}"' ERR
fi
if [ -z "${BASH_VERSION-}" ] || [ "$opshost_accepted" != 0 ]; then opshost_trap_exit :; fi
set -e
