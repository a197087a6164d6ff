#include "bindings/ssh/exec/job_script.hpp"

namespace opshost::ssh {

// Storage: a job is a folder with the files boot (id of the machine's boot), out, err, pid, start (start time of the
// pid, since pids are reused), said (stderr of the shell that waits for the job), and finally code: the exit code, and
// the signal's name or "cwd". The folder is created with one mkdir after all input has arrived, so a name starts only
// once, even with several callers. Home directories may be shared between hosts, so each host has a folder of its own.
// Files that are written later exist from the start under another name, and are written in place (1<>): this works even
// if the disk is full by then. If the disk is full at the start, no other place is tried, because a later call would
// not search there.
//
// A full disk cuts the output, and the command may not notice. So room is reserved for the start of each output, less
// on a nearly full disk. If the disk is full at the end, and an output has used up its reserve, the file `code` gets
// the word "full".
//
// Answers: the answer's line starts with the mark, and stderr has a line with only the mark, because a login may print
// lines before them. After the mark comes "never", "running PID", "ended CODE HOW OUT ERR FOLDER" (HOW: "-", the
// signal's name, or "cwd"; OUT and ERR: sizes of the outputs; FOLDER: only if its disk was full), "unknown WHY" or
// "noplace WHY". `run`, `wait`, `tail` and `since` add output. `stream` is a `run` that sends the output while it is
// written, before that line.
const std::string kJobScript = R"sh(
verb=$1 name=$2 mark=$3
shift 3
mask=$(umask)
umask 077
say() { printf '%s%s\n' "$mark" "$1"; echo "$mark" >&2; }
no_place() { say "noplace $1"; exit 0; }
command -v setsid >/dev/null || no_place 'setsid (util-linux) is not installed there'
base=${HOME:-/nonexistent}/.opshost/jobs
full() { no_place "nothing can be written in $base: its disk may be full, or the login's quota used up"; }
if ! said=$(LC_ALL=C mkdir -p "$base" 2>&1) || [ ! -w "$base" ]; then
  case $said in *'No space left'* | *quota*) full ;; esac
  other=/var/tmp/opshost-$(id -u)
  mkdir "$other" 2>/dev/null
  if [ -L "$other" ] || [ ! -d "$other" ] || [ ! -O "$other" ] || [ ! -w "$other" ]; then
    no_place "neither $base nor $other can be written by this login"
  fi
  base=$other
fi
base=$base/$(uname -n)
mkdir "$base" 2>/dev/null
d=$base/$name
boot=$(cat /proc/sys/kernel/random/boot_id 2>/dev/null)

start_of() { sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d' ' -f20; }
alive() { [ -f "$d/pid" ] && [ "$(start_of "$(cat "$d/pid")")" = "$(cat "$d/start")" ]; }
# Another call may be creating the job right now: wait for it.
started() {
  n=0
  while [ -d "$d" ] && [ ! -f "$d/pid" ] && [ ! -f "$d/code" ] && [ $n -lt 100 ]; do n=$((n + 1)); sleep 0.05; done
}
# size FILE; piece FILE FROM TO: bytes FROM to TO of the file
size() { { wc -c <"$1"; } 2>/dev/null || echo 0; }
piece() { [ "$3" -le "$2" ] || tail -c "+$(($2 + 1))" "$1" | head -c "$(($3 - $2))"; }
ended() {
  read -r code how disk <"$d/code"
  say "ended $code ${how:--} $(size "$d/out") $(size "$d/err")${disk:+ $d}"
}
state() {
  started
  if [ ! -d "$d" ]; then say never
  elif [ -f "$d/code" ]; then ended
  elif [ "$(cat "$d/boot" 2>/dev/null)" != "$boot" ]; then say "unknown the host was restarted while it ran"
  elif alive; then say "running $(cat "$d/pid")"
  elif [ -f "$d/code" ]; then ended
  elif [ ! -f "$d/pid" ]; then say "unknown it was being started when something ended it"
  else say "unknown its processes are gone, and it left no exit code"
  fi
}
# Jobs that ended more than a week ago and were not deleted.
forget_old() {
  find "$base" -mindepth 2 -maxdepth 2 -name code -mtime +7 \
    -exec sh -c 'for code; do rm -rf "${code%/code}"; done' sh {} + 2>/dev/null
}
# take_input BYTES: opens the input as descriptor 4; fails if the connection was lost before all of it
# arrived. The input may contain a secret: its file is unlinked at once, so it disappears with its last reader.
take_input() {
  exec 4</dev/null
  [ "$1" -gt 0 ] || return 0
  input=$(mktemp "$base/.in.XXXXXX" 2>/dev/null) || full
  exec 3>"$input" 4<"$input" 5<"$input"
  rm -f "$input"
  cat >&3 2>/dev/null || full
  [ "$(($(wc -c <&5)))" = "$1" ]
}
ends_as() { echo "$@" 1<>"$d/code.new"; mv "$d/code.new" "$d/code"; }
# begin BYTES CWD COMMAND...
begin() {
  forget_old
  take_input "$1" || return 1
  exec 3>&- 5<&-
  if ! mkdir "$d" 2>/dev/null; then
    exec 4<&-
    [ -d "$d" ] || full
    return 1
  fi
  if ! { echo "$boot" >"$d/boot" && echo >"$d/start" && echo >"$d/pid.new" && echo >"$d/code.new"; } 2>/dev/null; then
    rm -rf "$d"
    full
  fi
  cwd=$2
  shift 2
  if [ -n "$cwd" ]; then
    sh -c 'cd -- "$1"' sh "$cwd" 2>"$d/err" || { ends_as 125 cwd; return 0; }
    cd -- "$cwd"
  fi
  # Not with "&", which would start the command with SIGINT and SIGQUIT ignored. A second setsid forks, because it leads
  # a process group. `run` waits for the end anyway.
  forks=setsid
  [ "$verb" != run ] || forks=
  { setsid $forks /bin/sh -c '
    d=$1 mask=$2; shift 2
    # Otherwise bash would not report the signal that ends the command.
    [ -z "$BASH_VERSION" ] || set +o posix
    trap : TERM INT HUP
    sed "s/.*) //" /proc/$$/stat 2>/dev/null | cut -d" " -f20 1<>"$d/start"
    echo $$ 1<>"$d/pid.new"
    : >"$d/out"; : >"$d/err"
    reserve=0
    for size in 4096 65536; do fallocate -n -l $size "$d/out" && fallocate -n -l $size "$d/err" && reserve=$size; done
    exec 2>"$d/said"
    # A stop may come as soon as the pid is stored; it must not reach only this shell.
    (mv "$d/pid.new" "$d/pid" && umask "$mask" && exec "$@") >>"$d/out" 2>>"$d/err"
    code=$? how=
    # Only a message of the shell proves a signal: a program may exit with any number.
    if [ $code -gt 128 ] && [ -s "$d/said" ]; then how=$(kill -l $code); fi
    disk=
    if ! printf "%65536s" "" >"$d/probe"; then
      [ $(wc -c <"$d/out") -lt $reserve ] && [ $(wc -c <"$d/err") -lt $reserve ] || disk=full
    fi
    true >"$d/probe"
    echo $code ${how:--} $disk 1<>"$d/code.new"; mv "$d/code.new" "$d/code"' job "$d" "$mask" "$@" <&4 4<&-
  } >/dev/null 2>&1
  exec 4<&-
}
tell() {
  state
  [ ! -f "$d/out" ] || tail -c "$1" "$d/out"
  [ ! -f "$d/err" ] || tail -c "$1" "$d/err" >&2
  return 0
}
await() {
  started
  while alive && [ ! -f "$d/code" ]; do sleep 0.1; done
}
# Sends the output while it is written, until the job ends.
follow() {
  started
  o=0 e=0 over=
  while [ -z "$over" ]; do
    # Check this before reading the output, so that no output is missed.
    if [ -f "$d/code" ] || ! alive; then over=yes; fi
    to=$(size "$d/out"); piece "$d/out" "$o" "$to"; o=$to
    to=$(size "$d/err"); piece "$d/err" "$e" "$to" >&2; e=$to
    [ -n "$over" ] || sleep 0.1
  done
}
least() { if [ "$1" -lt "$2" ]; then echo "$1"; else echo "$2"; fi; }
# since OUT ERR MOST: the state, and the output from these offsets on, at most MOST bytes of each.
since() {
  state
  piece "$d/out" "$1" "$(least "$(size "$d/out")" "$(($1 + $3))")"
  piece "$d/err" "$2" "$(least "$(size "$d/err")" "$(($2 + $3))")" >&2
}
# Running processes of its session. The pid of the leader is not reused while one of them runs.
# Without cat, sed would stop at a process that ends while it is read.
members() { cat /proc/[0-9]*/stat 2>/dev/null | sed -n "s/^\([0-9]*\) (.*) [^ZX] [0-9]* [0-9]* $p .*/\1/p"; }
hit() { for m in $(members); do kill -s "$1" "$m" 2>/dev/null; done; }
# gone TENTHS: true if all end within this time, in tenths of a second
gone() {
  n=0
  while [ -n "$(members)" ]; do [ $n -lt "$1" ] || return 1; n=$((n + 1)); sleep 0.1; done
}
# stop TENTHS: SIGTERM to all its processes, after this time SIGKILL to the rest.
stop() {
  started
  p=$(cat "$d/pid" 2>/dev/null)
  if [ -n "$p" ] && [ "$(cat "$d/boot")" = "$boot" ] && { alive || [ ! -e "/proc/$p" ]; }; then
    hit TERM
    if ! gone "$1"; then
      hit KILL
      gone 20 || { set -- $(members); say "running $1"; return; }
      [ -f "$d/code" ] || ends_as 137 KILL
    fi
  fi
  state
}

# Takes the name of a job that has not begun. A start that arrives later finds a job that has failed.
claim() {
  if mkdir "$d" 2>/dev/null; then
    : >"$d/claimed"; : >"$d/out"
    echo 'the command was not started, because another machine has taken its run over' >"$d/err"
    ends_as 125 -
  fi
  [ -d "$d" ] || full
}
status() { if [ -f "$d/claimed" ]; then say never; else state; fi; }

case $verb in
  start) begin "$@"; state ;;
  status) status ;;
  claim) claim; status ;;
  run)
    most=$1
    shift
    begin "$@"
    await
    tell "$most" ;;
  stream)
    begin "$@"
    follow
    state ;;
  wait) await; tell "$1" ;;
  since) since "$@" ;;
  tail) tell "$1" ;;
  stop) stop "$1" ;;
  forget)
    if alive; then state; else rm -rf "$d"; state; fi ;;
esac
)sh";

}  // namespace opshost::ssh
