# shellcheck shell=sh disable=SC2086,SC2153,SC2154
# Runs "$@" in a container, and writes a mark to stdout and stderr before and after it. bindings/common/end_mark.cpp
# sends this file without its comments, and sets:
#   OPSHOST_MARK
#   OPSHOST_ENV    the variables that the shell has dropped, quoted for `env`; empty if they are unknown
#   OPSHOST_INPUT  the size of the program's input, if stdin then stays open as long as the connection; otherwise empty
# The program inherits each exported variable, so no other name may be assigned before it starts.

# Until the first mark, each exit is a refusal.
trap 'echo; exit 127' EXIT
case $1 in
  */*) OPSHOST_FILE=$1 ;;
  *) OPSHOST_FILE=$(IFS=:; set -f; for d in $PATH; do [ -f "$d/$1" ] && [ -x "$d/$1" ] && echo "$d/$1" && break; done) ;;
esac
{ [ -f "$OPSHOST_FILE" ] && [ -x "$OPSHOST_FILE" ] && [ -r /proc/self/stat ]; } || exit
[ "${OPSHOST_INPUT:-0}" = 0 ] || { head -c 1 && cat; } </dev/null >/dev/null 2>&1 || exit
# BusyBox may prefer its own program of that name.
[ "$(command -v "$1")" = "$OPSHOST_FILE" ] || { shift; set -- "$OPSHOST_FILE" "$@"; }
if [ -z "$BASH_VERSION" ] && [ "$OPSHOST_ENV" != ' ' ]; then
  { [ -n "$OPSHOST_ENV" ] && [ "${1#*=}" = "$1" ] && command -v env >/dev/null; } || exit
  eval "set -- env -- $OPSHOST_ENV \"\$@\""
fi
unset OPSHOST_ENV
trap - EXIT

# The shell outlives signals to the program's process group, and does not report them on stderr.
OPSHOST_SIGNALS='HUP INT QUIT TERM USR1 USR2 PIPE'
trap : $OPSHOST_SIGNALS
exec 3>&2 2>/dev/null
mark() { printf '\036%s' "$@"; printf '\036%s' "$@" >&3; }

# Docker delivers all that has entered its buffer of 1 MB. If the program may have filled that buffer, more marks push
# its output out of the pipes before the exec ends. Each write is short enough to be atomic.
mark_end() {
  m=$OPSHOST_MARK written='' n=0
  mark $m
  { read -r written; read -r written written; } </proc/self/io
  [ "$written" -lt 900000 ] && return
  m="$m $m $m $m $m $m $m $m"
  while [ $((n += 1)) -le 250 ]; do mark $m $m $m $m; done
}

mark $OPSHOST_MARK
if [ -z "$OPSHOST_INPUT" ]; then
  (exec "$@" 2>&3 3>&-)
  code=$?
  mark_end
  exit $code
fi

# If Docker cannot send output, it replaces the exit code with 126, and a resume needs that code. So the mark is written
# only while opshost is connected. The first part of this pipeline lives that long.
{
  trap '' $OPSHOST_SIGNALS
  read -r pid _ </proc/self/stat
  echo $pid
  [ $OPSHOST_INPUT = 0 ] || head -c $OPSHOST_INPUT
  exec >&- 3>&-
  read -r _
} | {
  trap : $OPSHOST_SIGNALS
  read -r OPSHOST_WATCHER
  ([ $OPSHOST_INPUT != 0 ] || exec </dev/null; exec "$@" 2>&3 3>&-)
  code=$?
  [ $OPSHOST_INPUT = 0 ] || cat >/dev/null
  kill -s KILL $OPSHOST_WATCHER && mark_end
  exit $code
}
