#!/bin/sh
# The network between opshost and the hosts of an incident. It is first in PATH as `sh`, so it gets every command:
#   sh -c SCRIPT NAME PATH VERB [STEP]
# It injects the fault of FAULT="KIND HOST STEP COUNT" at the COUNTth matching call; HOST and STEP are patterns.
# Each call adds a line to the file `effects`: HOST STEP VERB APPLIED FAULT FLAGS...

# A cancelled change still runs to its end, so that the log is exact.
trap '' TERM PIPE
# A script that starts `sh` itself gets the real one.
PATH=${PATH#*:}
script=$2 backup='' step=- applied=no fault=none
path=$4
# The reads with which a rollback looks ahead have their paths only among the arguments.
if [ "$3" != own ] && [ "${4:-/dev/null}" = /dev/null ]; then
  for argument; do
    case $argument in "$script") ;; *hosts/* | *flags/*) path=$argument ;; esac
  done
fi
host=${path##*hosts/}
host=${host##*flags/}
host=${host%%/*}
case $3,$5 in
  own,*) verb=$5 step=$6 ;;
  *,file | *,link | *,directory | *,absent) verb=apply ;;
  *,restore) verb=undo ;;
  *) verb='read' ;;
esac
if [ "$3" != own ] && [ "$verb" != read ]; then
  # Each ready step has its own backup directory, which is the first line of stdin.
  IFS= read -r backup || exit 1
  step=${backup##*hosts/"$host"/}
  step=${step%%/*}
fi
shift 2
flags=
for flag in flags/"$host"/*; do flags="$flags ${flag##*/}"; done

log() { echo "$host $step $verb $applied $fault$flags" >>effects; }

# shellcheck disable=SC2254  # The fault has patterns.
choose_fault() {
  case "$host $step" in $2\ $3) ;; *) return ;; esac
  count=1
  while read -r earlier_host earlier_step _; do
    case "$earlier_host $earlier_step" in $2\ $3) count=$((count + 1)) ;; esac
  done <effects
  if [ "$count" = "$4" ]; then fault=$1; fi
}

if [ -e "flags/$host/dead" ]; then
  fault=unreachable
elif [ -n "${FAULT:-}" ]; then
  set -f
  # shellcheck disable=SC2086  # Four arguments.
  choose_fault $FAULT
fi

status=255
case $fault in
  unreachable | *-before) ;;
  *)
    if [ -n "$backup" ]; then
      # The output is captured, because opshost may be gone.
      output=$({ echo "$backup" && cat; } | sh -c "$script" "$@")
      status=$?
      echo "$output"
    else
      (shift && eval "$script")
      status=$?
    fi
    if [ $status = 0 ]; then applied=yes; fi
    ;;
esac
log

case $fault in
  none) exit $status ;;
  pause) bin/opshost pause "${run:-last}" >/dev/null && exit $status ;;
  unhealthy) : >"flags/$host/unhealthy" && exit $status ;;
  die-*) : >"flags/$host/dead" ;;
  KILL-*) kill -s KILL $PPID ;;
  INT-twice) kill -s INT $PPID && kill -s TERM $PPID ;;
  INT | TERM-* | HUP-*)
    trap - TERM
    kill -s "${fault%-*}" $PPID
    # A read hangs until opshost cancels it. opshost waits for the answer of a change.
    if [ "$verb" = read ]; then exec sleep infinity; fi
    if [ "$fault" = INT ]; then exit $status; fi
    ;;
esac
echo "$host: injected fault: $fault" >&2
exit 255
